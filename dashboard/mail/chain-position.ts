/**
 * Tracks which blocks have been read for notifications. A node that has installed a snapshot receives the older
 * blocks later, and one whose ledger was restored receives some heights twice, perhaps with other blocks.
 */
import type { NodeServices, NotificationTarget } from '#node/services';

const BLOCKS_AT_ONCE = 20;

interface Gap {
  readonly from: number;
  readonly to: number;
}

export interface ChainPosition {
  /** Every block up to this height has been read, except those in `gaps`. */
  readonly height: number;
  readonly gaps: readonly Gap[];
  /**
   * Notices up to this height were counted before the node started. A gap there is read only for urgent values,
   * which the ledger keeps from being mailed twice.
   */
  readonly counted: number;
}

/** @param saved the last `resumeHeight`, if any */
export function startPosition(saved: number | undefined, newest: number): ChainPosition {
  if (saved === undefined) return { height: newest, gaps: [], counted: newest };
  return { height: saved, gaps: saved > newest ? [{ from: newest + 1, to: saved }] : [], counted: saved };
}

/** The position of a node that has read nothing up to `height`. Newer blocks do not wait for those. */
export const unreadUpTo = (height: number): ChainPosition => ({
  height,
  gaps: height > 0 ? [{ from: 1, to: height }] : [],
  counted: 0,
});

/** The position once the block at `height` is known to be new, so that nothing from there on was read before. */
export function beforeNewBlock(position: ChainPosition, height: number): ChainPosition {
  const last = height - 1;
  return {
    height: Math.min(position.height, last),
    gaps: position.gaps.flatMap(({ from, to }) => (from > last ? [] : [{ from, to: Math.min(to, last) }])),
    counted: Math.min(position.counted, last),
  };
}

/** The height to save. It stays below a gap, because a repeated notice is better than a lost one. */
export const resumeHeight = ({ height, gaps, counted }: ChainPosition): number =>
  Math.min(height, ...gaps.filter(({ to }) => to > counted).map(({ from }) => Math.max(from - 1, counted)));

/** Reads one batch of each gap and of the new blocks. `hasMore` says whether to call again at once. */
export function readBatch(
  position: ChainPosition,
  newest: number,
  targetsAt: NodeServices['notificationTargets'],
): { position: ChainPosition; found: NotificationTarget[]; hasMore: boolean } {
  const { counted } = position;
  const found: NotificationTarget[] = [];
  const gaps: Gap[] = [];
  const height = Math.max(position.height, Math.min(newest, position.height + BLOCKS_AT_ONCE));
  let hasMore = height < newest;
  for (const { from, to } of position.gaps) {
    // While the node replays its past, the state shows alerts that were acknowledged long ago.
    const end = newest > counted ? Math.min(to + 1, from + BLOCKS_AT_ONCE) : from;
    let at = from;
    for (; at < end; at++) {
      const targets = targetsAt(at);
      if (targets === undefined) break;
      found.push(...(at > counted ? targets : targets.filter(({ kind }) => kind === 'urgent-value')));
    }
    if (at <= to) gaps.push({ from: at, to });
    hasMore ||= at > from;
  }
  for (let at = position.height + 1; at <= height; at++) {
    const [targets, last] = [targetsAt(at), gaps.at(-1)];
    if (targets !== undefined) found.push(...targets);
    else if (last?.to === at - 1) gaps.splice(-1, 1, { from: last.from, to: at });
    else gaps.push({ from: at, to: at });
  }
  return { position: { height, gaps, counted }, found, hasMore };
}
