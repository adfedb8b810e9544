/** Says what a column with an unknown heading probably holds, so that a message can name it. Nothing is read by this guess. */
import type { RejectDetails } from '../import-item.ts';
import { namesOtherEvent } from './column-names.ts';
import type { ImportColumn } from './header-row.ts';
import { parseTimeCell } from './parse-time.ts';
import { sampleCells, type SampleRows } from './time-columns.ts';

export function likelyContent({ index, text }: ImportColumn, rows: SampleRows): RejectDetails['holds'] {
  const cells = sampleCells(rows, index);
  const areMost = (test: (cell: string) => boolean): boolean => 2 * cells.filter(test).length > cells.length;
  if (areMost((cell) => parseTimeCell(cell)?.date !== undefined))
    return namesOtherEvent(text) ? undefined : 'dates';
  if (areMost((cell) => /^[<>]? ?\d[\d.,/]*$/.test(cell))) return 'numbers';
  return areMost((cell) => /^\p{L}/u.test(cell)) ? 'words' : undefined;
}
