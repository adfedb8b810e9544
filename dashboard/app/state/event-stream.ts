import type { BlockEvent, NodeStatus } from '#client/sdk';
import { openEventSource, type StreamMessage } from './event-source.ts';

/** Longer than a tab with the stream needs to say that it is lost: then another takes its place. */
const LEADER_SILENCE_MAX_MS = 30_000;
/** Of the lock and of the channel. */
const NAME = 'phr-live';

export interface NodeEventListener {
  onStatus(status: NodeStatus): void;
  onBlock(block: BlockEvent): void;
  /** Something has come for the person of which no block tells. */
  onConsult(): void;
  onConnection(state: 'connected' | 'lost'): void;
  /** The session that the stream was opened with is over. */
  onSessionEnded(isClosed: boolean): void;
}

/**
 * Follows the events of the node and comes back by itself. Of all tabs of a browser one has the stream and tells the others:
 * over HTTP/1.1 a browser opens six connections to a node, and the seventh tab would wait for ever.
 */
export function subscribeToNodeEvents(url: string, listener: NodeEventListener): { reopen: () => void } {
  const channel = new BroadcastChannel(NAME);
  let stream: ReturnType<typeof openEventSource> | undefined;
  let silence = 0;
  const hear = ({ kind, data }: StreamMessage): void => {
    if (kind === 'session') listener.onSessionEnded(data.includes('closed'));
    else if (kind === 'block') listener.onBlock(JSON.parse(data) as BlockEvent);
    else if (kind === 'advice') listener.onConsult();
    else listener.onConnection(kind === 'lost' ? 'lost' : 'connected');
    if (kind === 'status') listener.onStatus(JSON.parse(data) as NodeStatus);
    window.clearTimeout(silence);
    if (stream === undefined) silence = window.setTimeout(() => wait(true), LEADER_SILENCE_MAX_MS);
  };
  const lead = (): Promise<never> => {
    window.clearTimeout(silence);
    stream = openEventSource(url, (message) => {
      hear(message);
      channel.postMessage(message);
    });
    return new Promise(() => undefined);
  };
  /** Until the tab that has the stream is closed, or another takes it away because it is silent. */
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
  channel.addEventListener('message', ({ data }: MessageEvent<StreamMessage | 'reopen'>) => {
    if (data === 'reopen') stream?.reopen();
    else if (stream === undefined) hear(data);
  });
  const reopen = (): void => (stream === undefined ? channel.postMessage('reopen') : stream.reopen());
  wait(false);
  // A new tab learns at once what the others know: the node says it to every new stream.
  reopen();
  return { reopen };
}
