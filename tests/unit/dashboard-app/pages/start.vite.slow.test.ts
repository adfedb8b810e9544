import { render } from 'preact';
import { expect, it, vi } from 'vitest';

vi.mock('preact', async (original) => ({ ...(await original()), render: vi.fn() }));
vi.mock('../../../../dashboard/app/shell/shell.tsx', () => ({ Shell: vi.fn() }));
vi.mock('../../../../dashboard/app/router/location.ts', () => ({ interceptLinks: vi.fn() }));
vi.mock('../../../../dashboard/app/state/resume-session.ts', () => ({ resumeAndPersistSession: vi.fn() }));
vi.mock('../../../../dashboard/app/offline/register.ts', () => ({ registerServiceWorker: vi.fn() }));
vi.mock('../../../../dashboard/app/i18n/catalogue-ar.ts', () =>
  Promise.reject(new TypeError('Failed to fetch')),
);

it('starts although the Arabic texts do not load', async () => {
  vi.stubGlobal('location', { search: '?lang=ar' });
  vi.stubGlobal('document', { getElementById: () => ({ replaceChildren: vi.fn() }) });
  await import('../../../../dashboard/app/main.tsx');
  await vi.dynamicImportSettled();
  expect(render).toHaveBeenCalledOnce();
});
