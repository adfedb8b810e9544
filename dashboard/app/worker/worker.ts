import './jitless.ts';
import { ClientError } from '#client/sdk';
import { AccountState } from './account/state.ts';
import { loadFastGroup } from './account/worker-backend.ts';
import { openStoreChannel } from './browser-store/store-channel.ts';
import { keepDeletingExpiredRows } from './cache/keyring-rows.ts';
import { COMMON_HANDLERS, loadStaffHandlers, type CallName } from './calls.ts';
import type { WorkerContext } from './rpc/context.ts';
import type { FromWorker, ToWorker } from './rpc/protocol.ts';
import { serializeError } from './rpc/serialize-error.ts';
import { runCall } from './rpc/screen-views.ts';

/**
 * The worker that holds the keys. The page calls it by name and gets plain data back; it never sees a key.
 */
const scope = globalThis as unknown as {
  postMessage(message: FromWorker): void;
  addEventListener(type: 'message', listener: (event: MessageEvent<ToWorker>) => void): void;
};
const receiveStored = openStoreChannel((question) => scope.postMessage(question));
const running = new Map<number, AbortController>();
/**
 * Calls that are aborted by a lock or a sign-out, because they would restore the keys or keep using them for
 * minutes. Entries of the outbox are aborted too, so that wiped keys cannot get them refused and dropped.
 */
const LONG_WORK: ReadonlySet<string> = new Set<CallName>([
  'account.unlock',
  'account.restoreSession',
  'account.refresh',
  'alerts.getWorklist',
  'doctor.countProfessionalTasks',
  'patient.uploadDocument',
  'patient.importFile',
  'patient.downloadAll',
  'record.saveStoredFile',
  'researcher.exportStudy',
  'team.arrangeCover',
  'team.endAllCover',
  'team.fillRoster',
  'doctor.watchOpenings',
  'doctor.addNote',
  'entry.addChartEntry',
  'entry.saveEntry',
  'patient.addObservations',
  'live.follow',
  'live.watchChart',
]);
const working = new Set<AbortController>();
const account = new AccountState(
  (session) => {
    scope.postMessage({ kind: 'session', session });
    if (session.kind !== 'signed-in' || session.person.role === 'patient') return;
    // Prefetch the script, so that it is available if the network fails later. Errors are reported by the
    // call that needs it.
    loadStaffHandlers().catch(() => undefined);
    // A chart's first screen shows its last note and smoking status, or its list of records.
    void Promise.allSettled([
      import('./record/record-view.ts'),
      import('./entry/history.ts'),
      import('./record/record-list.ts'),
    ]);
    // A clinician's page may not be idle for minutes, and every chart that she opens gains from it.
    if (['doctor', 'staff'].includes(session.person.role)) void loadFastGroup();
  },
  () => {
    for (const controller of working) controller.abort();
  },
);

const signedInId = ({ view }: AccountState): string | undefined =>
  view.kind === 'signed-in' ? view.person.id : undefined;

/** A call that waits for the script must not run with the keys of somebody who signs in meanwhile. */
async function findStaffHandler(name: string) {
  const caller = signedInId(account);
  const handlers = await loadStaffHandlers();
  if (signedInId(account) !== caller) throw new ClientError('no-keys');
  return handlers.get(name);
}

async function answer(id: number, name: string, input: unknown): Promise<void> {
  const controller = new AbortController();
  running.set(id, controller);
  if (LONG_WORK.has(name)) working.add(controller);
  let upkeep: Promise<unknown> = Promise.resolve();
  const context: WorkerContext = {
    signedIn: account.forCaller(),
    account,
    signal: controller.signal,
    progress: (step) => scope.postMessage({ kind: 'progress', id, step }),
    part: (output) => scope.postMessage({ kind: 'part', id, output }),
    outlast: (work) => void (upkeep = work),
  };
  try {
    const handler = COMMON_HANDLERS.get(name) ?? (await findStaffHandler(name));
    if (handler === undefined) throw new TypeError('unknown call');
    scope.postMessage({ kind: 'done', id, output: await runCall(name, handler, context, input) });
  } catch (error) {
    scope.postMessage({ kind: 'failed', id, error: serializeError(error) });
  } finally {
    running.delete(id);
    // A lock must also end the upkeep that follows the answer.
    working.add(controller);
    void upkeep.then(() => working.delete(controller));
    void account.saveHeight();
  }
}

keepDeletingExpiredRows();

scope.addEventListener('message', ({ data }) => {
  if (data.kind === 'abort') running.get(data.id)?.abort();
  else if (data.kind === 'stored') receiveStored(data);
  else void answer(data.id, data.name, data.input);
});
