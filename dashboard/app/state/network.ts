import { signal } from '@preact/signals';
import type { BlockEvent, NodeStatus } from '#client/sdk';
import { subscribeToNodeEvents } from './event-stream.ts';

const BLOCKS_KEPT_MAX = 20;

/** What the node says about itself and the network: its word, not proven. */
export const networkStatus = signal<NodeStatus | undefined>(undefined);
/** Newest first. */
export const recentBlocks = signal<readonly BlockEvent[]>([]);
export const connectionState = signal<'waiting' | 'connected' | 'lost'>('waiting');
/** When the last word came, Unix milliseconds. */
export const lastEventAtMs = signal(0);
/** Counts up when a note under a share has come. */
export const consultRevision = signal(0);

let stream: ReturnType<typeof subscribeToNodeEvents> | undefined;

/** Opens the stream anew: after a sign-in it is the one of that session. */
export function reconnectNetworkEvents(): void {
  stream?.reopen();
}

/** Starts to follow the node, once for the life of the page. */
export function watchNetwork(onSessionEnded: (isClosed: boolean) => void): void {
  if (stream !== undefined) return;
  stream = subscribeToNodeEvents('/api/v1/events', {
    onSessionEnded,
    onConsult: () => (consultRevision.value += 1),
    onStatus: (next) => {
      lastEventAtMs.value = Date.now();
      networkStatus.value = next;
    },
    onBlock: (block) => {
      recentBlocks.value = [block, ...recentBlocks.value.filter(({ height }) => height !== block.height)]
        .toSorted((a, b) => b.height - a.height)
        .slice(0, BLOCKS_KEPT_MAX);
    },
    onConnection: (state) => {
      connectionState.value = state;
    },
  });
}
