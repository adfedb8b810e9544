/**
 * A checkpoint's mark that the chart has no messages so far, which spares a patient's first unread count the whole log.
 * Earlier releases refuse a further field, so the mark is a fingerprint among the pivots. They copy those into their
 * own checkpoints, but the mark names its height, so it lapses there.
 */
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { ChartRecords } from '../entries/chart-records.ts';
import type { Checkpoint } from './checkpoints.ts';
import type { CheckpointHistory } from './format.ts';

const MESSAGES = { keywords: ['type:Communication'], isByPeople: true };

async function markAt(height: number): Promise<number> {
  const { fingerprintOf } = await import('./format.ts').catch(throwUnreachable);
  return fingerprintOf(`no messages/${height}`);
}

const isMarked = async ({ history, height }: Checkpoint): Promise<boolean> =>
  history.pivots.has(await markAt(height));

/** The block time before which a chart has no message, as far as its checkpoint tells; otherwise 0. @internal */
export async function messagesStartMs(chart: ChartRecords, options: CallOptions): Promise<number> {
  const checkpoint = (await chart.checkpointState(options))?.checkpoint;
  return checkpoint && (await isMarked(checkpoint)) ? checkpoint.timeMs + 1 : 0;
}

/**
 * Moves the mark to the history of a new checkpoint at `height`, if it still holds. It reads no more of the log than
 * the writer has read anyway.
 * @param last the checkpoint through which the chart was read; undefined if all of it was
 */
export async function withMessagesMark(
  chart: ChartRecords,
  { history, height, last }: { history: CheckpointHistory; height: number; last: Checkpoint | undefined },
  options: CallOptions,
): Promise<CheckpointHistory> {
  const pivots = new Set(history.pivots);
  if (last && !pivots.delete(await markAt(last.height))) return history;
  const { hits, complete } = await chart.find({ ...MESSAGES, sinceMs: last ? last.timeMs + 1 : 0 }, options);
  if (complete && hits.length === 0) pivots.add(await markAt(height));
  return { ...history, pivots };
}

/** Whether a checkpoint has the mark although it covers a message. It searches the whole log. */
export async function hidesMessages(
  chart: ChartRecords,
  checkpoint: Checkpoint,
  options: CallOptions,
): Promise<boolean> {
  if (!(await isMarked(checkpoint))) return false;
  return (await chart.find(MESSAGES, options)).hits.some(({ timeMs }) => timeMs <= checkpoint.timeMs);
}
