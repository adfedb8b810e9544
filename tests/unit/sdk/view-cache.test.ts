import { setImmediate } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';
import { utf8 } from '#crypto';
import { ClientError } from '#node/api';
import {
  deferSaves,
  flushCachedViews,
  loadCachedView,
  saveCachedView,
} from '../../../client/sdk/reading/cache/view-cache.ts';
import { loadReadMarks, saveReadMarks } from '../../../dashboard/app/worker/browser-store/read-marks.ts';

it('asks the node for a view again after an outage', async () => {
  const lastView = vi.fn(() => Promise.resolve(utf8('{"keptAtMs":1,"view":"saved"}')));
  lastView.mockRejectedValueOnce(new ClientError('unreachable'));
  const load = loadCachedView.bind(null, { account: { lastView } } as never, 'units');
  expect([await load(), await load()]).toEqual([undefined, 'saved']);
});

it('blanks the pages of a view that it replaces without having loaded it', async () => {
  const lastView = () => Promise.resolve(utf8('{"keptAtMs":1,"pages":{"count":1}}'));
  const keepView = vi.fn(() => Promise.resolve());
  const client = { account: { lastView, keepView } } as never;
  saveCachedView(client, 'summary', undefined);
  await flushCachedViews(client);
  expect(keepView).toHaveBeenCalledWith('summary/0', new Uint8Array());
});

it('uploads a view once for work that changes it twice, also if the work fails', async () => {
  const keepView = vi.fn((_: string, bytes: Uint8Array) => Promise.resolve(bytes));
  const client = { account: { lastView: () => Promise.resolve(), keepView } } as never;
  const work = deferSaves(client, ['list'], async () => {
    saveCachedView(client, 'list', 'first');
    await setImmediate();
    saveCachedView(client, 'list', 'second');
    throw new ClientError('unreachable');
  });
  await expect(work).rejects.toBeInstanceOf(ClientError);
  await flushCachedViews(client);
  expect(keepView.mock.calls.map(([, bytes]) => JSON.parse(new TextDecoder().decode(bytes)).view)).toEqual([
    'second',
  ]);
});

it('reports an outage only to the concurrent caller that must reach the node', async () => {
  const client = { account: { lastView: () => Promise.reject(new ClientError('unreachable')) } } as never;
  const loads = [false, true].map((mustReachNode) => loadCachedView(client, 'units', { mustReachNode }));
  expect(await Promise.allSettled(loads)).toMatchObject([{ status: 'fulfilled' }, { status: 'rejected' }]);
});

it('keeps the read marks of other devices when one is saved during an outage', async () => {
  const lastView = vi.fn<() => Promise<Uint8Array>>().mockRejectedValue(new ClientError('unreachable'));
  const keys = { root: new Uint8Array(32).fill(1), id: new Uint8Array(32) };
  const client = { keys, account: { lastView, keepView: () => Promise.resolve() } } as never;
  await saveReadMarks(client, new Map([['here', { height: 2, records: 1, unread: 0 }]]));
  lastView.mockResolvedValue(utf8('{"keptAtMs":1,"view":[["there",1]]}'));
  expect([...(await loadReadMarks(client)).keys()]).toEqual(['here', 'there']);
});
