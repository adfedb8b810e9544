import { signal } from '@preact/signals';
import type { BlockEvent, NodeStatus } from '#client/sdk';
import { subscribeToNodeEvents } from './event-stream.ts';

const BLOCKS_KEPT_MAX = 20;

/** The node's unverified report about itself and the network. Its figures are current only on pages that need details. */
export const networkStatus = signal<NodeStatus | undefined>(undefined);
/** Newest first. */
export const recentBlocks = signal<readonly BlockEvent[]>([]);
export const connectionState = signal<'waiting' | 'connected' | 'lost'>('waiting');
/** When the last event arrived, in Unix milliseconds. */
export const lastEventAtMs = signal(0);
/** Increments when a consult note arrives. */
export const consultRevision = signal(0);

let stream: ReturnType<typeof subscribeToNodeEvents> | undefined;

/** Reopens the stream, so that after a sign-in it belongs to the new session. */
export function reconnectNetworkEvents(): void {
  stream?.reopen();
}

/** Subscribes to the node's events, once for the life of the page. */
export function watchNetwork(onSessionEnded: (isClosed: boolean) => void, needsDetails: () => boolean): void {
  if (stream !== undefined) return;
  stream = subscribeToNodeEvents('/api/v1/events', {
    onSessionEnded,
    needsDetails,
    onConsult: () => (consultRevision.value += 1),
    onStatus: (next) => {
      // A restart of the network from backups undoes blocks.
      if (next.height < (networkStatus.value?.height ?? 0))
        recentBlocks.value = recentBlocks.value.filter(({ height }) => height <= next.height);
      networkStatus.value = next;
    },
    onBlock: (block) => {
      recentBlocks.value = [block, ...recentBlocks.value.filter(({ height }) => height !== block.height)]
        .toSorted((a, b) => b.height - a.height)
        .slice(0, BLOCKS_KEPT_MAX);
    },
    onConnection: (state) => {
      connectionState.value = state;
      if (state === 'connected') lastEventAtMs.value = Date.now();
    },
  });
}
