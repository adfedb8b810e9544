/** Rebuilding derived data can delay a start by hours, so it reports its progress. */
import { decodeBlock } from '#consensus';
import type { LedgerStore } from '#storage';
import { StateStore } from '../ledger/state-store.ts';
import { createTimeSlicer, monotonicTime, systemClock } from '../runtime/clock.ts';
import type { NodeContext } from './node-context.ts';

const REPORT_INTERVAL_MS = 5_000;

/** `done` and `all` count the blocks of the state, or the bytes of the chain file for the database. */
export interface RebuildProgress {
  readonly part: 'database' | 'state';
  readonly done: number;
  readonly all: number;
}

type Context = Pick<NodeContext, 'clock' | 'logger' | 'onRebuilding'>;

/** Returns a function that passes progress on every few seconds, so that an ordinary start reports nothing. */
export function createRebuildReporter({
  clock,
  logger,
  onRebuilding,
}: Context): (progress: RebuildProgress) => void {
  let reportedMs = monotonicTime(clock);
  return (progress) => {
    if (monotonicTime(clock) - reportedMs < REPORT_INTERVAL_MS) return;
    reportedMs = monotonicTime(clock);
    logger.info({ ...progress }, 'rebuild-progress');
    onRebuilding?.(progress);
  };
}

/** Loads the state, and rebuilds any pages that it lacks without blocking the process. */
export async function loadState(context: Context, store: LedgerStore): Promise<StateStore> {
  const stateStore = new StateStore({ store, logger: context.logger });
  const head = store.head();
  if (head === undefined) return stateStore;
  const [report, step] = [createRebuildReporter(context), createTimeSlicer(systemClock)];
  for (const { height } of stateStore.load(decodeBlock(head.block).header.stateRoot)) {
    report({ part: 'state', done: height, all: head.height });
    await step();
  }
  return stateStore;
}
