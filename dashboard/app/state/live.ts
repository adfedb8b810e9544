/** The events of the worker's client. They are the only way in which a page learns of a change on the ledger. */
import { computed, effect, signal, untracked } from '@preact/signals';
import type { PageEvent } from '../worker/live.ts';
import { call } from '../worker/rpc/call.ts';
import { connectionState, networkStatus } from './network.ts';
import { session } from './session.ts';

const RETRY_MS = 5_000;

/** `off` until the first page has loaded, and while nobody is signed in. */
export const liveState = signal<'off' | 'live' | 'lost' | 'stale'>('off');
/** The block time of the last change that reached this page. */
export const changedAtMs = signal<number | undefined>(undefined);

/** The reads on this page whose reload has failed, and that still show an earlier result. */
export const failedReloads = signal<readonly object[]>([]);
/** The parts of this page that show nothing, because they could not reach the node. */
export const unreachedParts = signal<readonly { retry: () => void }[]>([]);
/** The patient of each share whose chart has been open. */
export const patientsByGrant = new Map<string, string>();

/** Called when a write of this page begins. Its result is called at the end, without an argument after a failure. */
type WriteListener = () => (written?: { patient: string; isCommitted: boolean }) => void;

const writeListeners = new Set<WriteListener>();
const listeners = new Set<(event: PageEvent) => void>();

/** Listens until the returned function is called. */
export function onClientEvent(listener: (event: PageEvent) => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

export function onOwnWrite(listener: WriteListener): () => void {
  writeListeners.add(listener);
  return () => void writeListeners.delete(listener);
}

export const announceWrite: WriteListener = () => {
  const ends = [...writeListeners].map((listener) => listener());
  return (written) => ends.forEach((end) => end(written));
};

function dispatch(event: PageEvent): void {
  if (event.kind === 'connection') liveState.value = event.state;
  if (event.kind === 'patients' && event.timeMs !== undefined) changedAtMs.value = event.timeMs;
  for (const listener of listeners) listener(event);
}

const isWorking = computed(
  () =>
    connectionState.value !== 'lost' &&
    networkStatus.value?.condition === 'working' &&
    networkStatus.value.indexing === undefined,
);

/** Runs the signed-in person's client until the returned function is called. */
export function followClient(): () => void {
  const attempt = signal(0);
  const stopClient = effect(() => {
    const tried = attempt.value;
    if (session.value.kind !== 'signed-in') return undefined;
    const stop = new AbortController();
    let timer = 0;
    liveState.value = 'live';
    call('live.follow', undefined, { signal: stop.signal, onPart: dispatch }).catch(() => {
      if (stop.signal.aborted) return;
      liveState.value = 'lost';
      timer = window.setTimeout(() => (attempt.value = tried + 1), RETRY_MS);
    });
    return () => {
      stop.abort();
      window.clearTimeout(timer);
      liveState.value = 'off';
    };
  });
  // Whatever was loaded during an outage or indexing may be incomplete, even if nothing has changed since.
  let wasWorking = true;
  const stopRecovery = effect(() => {
    if (isWorking.value && !wasWorking) untracked(() => dispatch({ kind: 'patients', patients: undefined }));
    wasWorking = isWorking.value;
  });
  return () => {
    stopClient();
    stopRecovery();
  };
}
