// Runs before every `*.vite.test.ts` and `*.vite.slow.test.ts`.
import { vi } from 'vitest';

// Icons say nothing, and their library takes seconds to load.
vi.mock(
  'lucide-preact',
  () => new Proxy({}, { has: () => true, get: (_, name) => (name === 'then' ? undefined : () => null) }),
);
// Only a built script has an address that the page's policy accepts.
vi.mock('../../../../dashboard/app/trusted-types.ts', () => ({ trustedScriptUrl: String }));
// happy-dom would send a page's requests to whatever listens on port 3000 of this machine.
if ('document' in globalThis)
  globalThis.fetch = () => Promise.reject(new TypeError('No network in this test.'));
