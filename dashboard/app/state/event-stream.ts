import { effect } from '@preact/signals';
import type { BlockEvent, NodeStatus } from '#client/sdk';
import { openEventSource, type StreamMessage } from './event-source.ts';

/**
 * Another tab takes over the stream after this much silence. The leader tab reports a lost connection well
 * within this time.
 */
const LEADER_SILENCE_MAX_MS = 30_000;
/** The stream turns quiet this long after the last tab asked for details. */
const DETAILS_MS = 15_000;
/** The name of both the lock and the channel. */
const NAME = 'phr-live';

export interface NodeEventListener {
  /** Whether this tab needs every block and status. It may read signals. */
  needsDetails(): boolean;
  onStatus(status: NodeStatus): void;
  onBlock(block: BlockEvent): void;
  /** Called for a new consult note, which is not announced by any block. */
  onConsult(): void;
  onConnection(state: 'connected' | 'lost'): void;
  /** Called when the session that the stream was opened with has ended. */
  onSessionEnded(isClosed: boolean): void;
}

/**
 * Subscribes to the node's events, and reconnects automatically. One tab holds the stream and relays it to
 * the others, because over HTTP/1.1 a browser opens only six connections to a node, and a seventh tab would
 * hang.
 */
export function subscribeToNodeEvents(url: string, listener: NodeEventListener): { reopen: () => void } {
  const channel = new BroadcastChannel(NAME);
  let stream: ReturnType<typeof openEventSource> | undefined;
  let silence = 0;
  let [detailsUntilMs, isQuiet] = [0, true];
  const chooseStream = (): void => {
    const wasQuiet = isQuiet;
    isQuiet = performance.now() >= detailsUntilMs;
    if (isQuiet !== wasQuiet) stream?.reopen();
  };
  const keepDetails = (): void => {
    detailsUntilMs = performance.now() + DETAILS_MS;
    chooseStream();
  };
  const announceNeeds = (): void => {
    if (!listener.needsDetails()) return chooseStream();
    channel.postMessage('details');
    keepDetails();
  };
  const watchLeader = (): void => {
    window.clearTimeout(silence);
    if (stream === undefined) silence = window.setTimeout(() => wait(true), LEADER_SILENCE_MAX_MS);
  };
  const hear = ({ kind, data }: StreamMessage): void => {
    if (kind === 'status' || kind === 'beat') queueMicrotask(announceNeeds);
    if (kind === 'session') listener.onSessionEnded(data.includes('closed'));
    else if (kind === 'block') listener.onBlock(JSON.parse(data) as BlockEvent);
    else if (kind === 'advice') listener.onConsult();
    else listener.onConnection(kind === 'lost' ? 'lost' : 'connected');
    if (kind === 'status') listener.onStatus(JSON.parse(data) as NodeStatus);
    watchLeader();
  };
  const lead = (): Promise<never> => {
    window.clearTimeout(silence);
    stream = openEventSource(
      url,
      () => isQuiet,
      (message) => {
        hear(message);
        channel.postMessage(message);
      },
    );
    return new Promise(() => undefined);
  };
  /** Holds the lock until this tab is closed, or another tab steals it because this one is silent. */
  const wait = (steal: boolean): void => {
    const locks = navigator.locks as LockManager | undefined;
    if (locks === undefined) {
      void lead();
      return;
    }
    locks.request(NAME, { steal }, lead).catch(() => {
      stream?.close();
      stream = undefined;
      wait(false);
    });
  };
  channel.addEventListener('message', ({ data }: MessageEvent<StreamMessage | 'reopen' | 'details'>) => {
    if (data === 'reopen') stream?.reopen();
    else if (data === 'details') keepDetails();
    else if (stream === undefined) hear(data);
  });
  const reopen = (): void => (stream === undefined ? channel.postMessage('reopen') : stream.reopen());
  effect(announceNeeds);
  watchLeader();
  wait(false);
  // Reopening gives a new tab the current state, since the node sends it to every new stream.
  reopen();
  return { reopen };
}
