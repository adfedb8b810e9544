import { session } from '../../state/session.ts';
import { trustedScriptUrl } from '../../trusted-types.ts';
import { answerStoreQuestion } from '../browser-store/page-database.ts';
import { CallError } from './call-error.ts';
import type { CallName, InputOf, OutputOf } from '../calls.ts';
import type { FromWorker, ProgressStep, ToWorker } from './protocol.ts';
// The bundler replaces this import with the URL of the built worker.
// oxlint-disable-next-line import/default
import workerUrl from '../worker.ts?worker&url';

export { workerUrl };

export interface CallInit<T = never> {
  signal?: AbortSignal;
  onProgress?: (step: ProgressStep) => void;
  /** Receives partial results before the call completes. */
  onPart?: (output: T) => void;
}

interface PendingCall {
  name: CallName;
  resolve: (output: unknown) => void;
  reject: (error: CallError) => void;
  onProgress: ((step: ProgressStep) => void) | undefined;
  onPart: ((output: never) => void) | undefined;
}

const pendingCalls = new Map<number, PendingCall>();
let worker: Worker | undefined;
let lastId = 0;

/**
 * Calls the worker, which holds the keys.
 * @throws CallError with user-facing text; `aborted` if `signal` ended it
 */
export function call<N extends CallName>(
  name: N,
  input: InputOf<N>,
  init: CallInit<OutputOf<N>> = {},
): Promise<OutputOf<N>> {
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  const id = ++lastId;
  if (init.signal?.aborted === true) return Promise.reject(new CallError({ code: 'aborted', facts: {} }));
  pendingCalls.set(id, { name, resolve, reject, onProgress: init.onProgress, onPart: init.onPart });
  init.signal?.addEventListener('abort', () => send({ kind: 'abort', id }), { once: true });
  send({ kind: 'call', id, name, input });
  return promise as Promise<OutputOf<N>>;
}

/** The calls for whose end no page waits. */
const BACKGROUND_CALLS: ReadonlySet<CallName> = new Set([
  'account.loadFastCrypto',
  'account.prepareSignIn',
  'doctor.loadChartScripts',
  'doctor.watchOpenings',
  'entry.loadOutboxScripts',
  'live.follow',
  'live.watchChart',
  'record.reportViewed',
]);

export const hasPendingCalls = (): boolean =>
  [...pendingCalls.values()].some(({ name }) => !BACKGROUND_CALLS.has(name));

function send(message: ToWorker): void {
  (worker ??= start()).postMessage(message);
}

function start(): Worker {
  const started = new Worker(trustedScriptUrl(workerUrl) as unknown as URL, {
    type: 'module',
    name: 'phr-keys',
  });
  started.addEventListener('message', ({ data }: MessageEvent<FromWorker>) => receive(data, started));
  started.addEventListener('error', () => {
    for (const each of pendingCalls.values())
      each.reject(new CallError({ code: 'worker-failed', facts: {} }));
    pendingCalls.clear();
    session.value = { kind: 'signed-out' };
    worker = undefined;
    started.terminate();
  });
  // Terminate the worker when the page enters the back/forward cache. WebKit would freeze it with its locks
  // held, and the next page would wait for them forever.
  window.addEventListener('pagehide', ({ persisted }) => {
    if (!persisted) return;
    started.terminate();
    window.addEventListener('pageshow', () => location.reload());
  });
  return started;
}

function receive(message: FromWorker, sender: Worker): void {
  if (message.kind === 'store') {
    void answerStoreQuestion(message).then((answer) => sender.postMessage(answer));
    return;
  }
  if (message.kind === 'session') {
    session.value = message.session;
    return;
  }
  const asked = pendingCalls.get(message.id);
  if (message.kind === 'progress') {
    asked?.onProgress?.(message.step);
    return;
  }
  if (message.kind === 'part') {
    asked?.onPart?.(message.output as never);
    return;
  }
  pendingCalls.delete(message.id);
  if (message.kind === 'done') asked?.resolve(message.output);
  else asked?.reject(new CallError(message.error));
}
