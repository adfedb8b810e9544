import { expect, it, vi } from 'vitest';
import { utf8 } from '#crypto';
import { ClientError } from '#node/api';
import { loadCachedView } from '../../../client/sdk/reading/cache/view-cache.ts';

it('asks the node for a view again after an outage', async () => {
  const lastView = vi.fn(() => Promise.resolve(utf8('{"keptAtMs":1,"view":"saved"}')));
  lastView.mockRejectedValueOnce(new ClientError('unreachable'));
  const load = loadCachedView.bind(null, { account: { lastView } } as never, 'units');
  expect([await load(), await load()]).toEqual([undefined, 'saved']);
});
