import { DAY_MS } from '#base';
import type { DroppedLines } from '../runtime/logger.ts';
import { describeTime } from './time-text.ts';

/** The warning about a log with a gap. It lasts for a day, so that a daily check sees it. */
export function droppedLinesWarning(
  program: string,
  dropped: DroppedLines | undefined,
  nowMs: number,
): string | undefined {
  if (dropped === undefined || nowMs - dropped.atMs > DAY_MS) return undefined;
  return `The ${program} dropped log lines that it could not write (${dropped.lines}, the last at ${describeTime(dropped.atMs)}). Check the disk or the program that takes its output.`;
}
