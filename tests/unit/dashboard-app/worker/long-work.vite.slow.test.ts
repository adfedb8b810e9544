import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';

vi.mock('#client/sdk', () => ({ mapPerClient: () => undefined }));
vi.mock('../../../../dashboard/app/worker/account/worker-backend.ts', () => ({}));
vi.mock('../../../../dashboard/app/worker/cache/keyring-rows.ts', () => ({
  keepDeletingExpiredRows: vi.fn(),
}));
vi.mock('../../../../dashboard/app/worker/calls.ts', () => ({
  COMMON_HANDLERS: { get: () => lockMeanwhile },
}));

function lockMeanwhile({ account, signal }: WorkerContext): void {
  account.lock();
  signal.throwIfAborted();
}

const scope = new EventTarget();

beforeAll(async () => {
  vi.stubGlobal('addEventListener', scope.addEventListener.bind(scope));
  vi.stubGlobal('BroadcastChannel', EventTarget);
  await import('../../../../dashboard/app/worker/worker.ts');
});
afterAll(() => vi.unstubAllGlobals());

it.each([
  'account.unlock',
  'patient.downloadAll',
  'researcher.exportStudy',
  'team.arrangeCover',
  'team.endAllCover',
  'team.fillRoster',
])('a lock stops %s', async (name) => {
  const answer = new Promise((resolve) => vi.stubGlobal('postMessage', resolve));
  scope.dispatchEvent(new MessageEvent('message', { data: { kind: 'call', id: 1, name } }));
  expect(await answer).toMatchObject({ kind: 'failed', error: { code: 'aborted' } });
});
