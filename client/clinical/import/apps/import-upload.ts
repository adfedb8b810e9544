/**
 * Imports an app's upload from a file. Earlier releases read some of its lists as tables, and a repeated
 * import must give the same records, so the table reader's record of an entry is kept where there is one.
 */
import { at, codingsOf, objectsOf } from '../../resource.ts';
import { measure, measureBloodPressure } from '../../fhir/measure.ts';
import { vitalSignOf } from '../../codes/vital-sign-codes.ts';
import { withForm } from '../earlier-conversions/earlier-forms.ts';
import { rejection, WarningCounter, type ParsedItem, type RejectCode } from '../import-item.ts';
import { observationItem, type ReadingForm } from '../observation-item.ts';
import { isAveragedPressure } from './health-auto-export.ts';
import { askFirst } from '../table/first-pass.ts';
import { isInFuture } from '../table/parse-time.ts';
import type { TableImportOptions } from '../table/table-options.ts';
import { readAppEntry, type AppEntry, type AppReading, type AppUpload } from './app-upload.ts';

type ReadTable = (name: string) => Promise<ParsedItem[]>;

/** Reasons that overrule the table reader. */
const NOT_MEASURED: readonly RejectCode[] = ['not-a-reading', 'column-summary'];
const OTHER_PEOPLE: readonly RejectCode[] = ['person-missing', 'other-person', 'owner-unknown'];
/** The line of a list's first entry. A table's heading is line 1. */
const FIRST_LINE = 2;

/** Whether the app's reader understands any entry. A file that only resembles an upload is read as tables. */
export const isUnderstood = ({ lists }: AppUpload): boolean =>
  lists.some((list) =>
    list.entries.some((entry) => {
      const read = readAppEntry(list, entry);
      return typeof read !== 'string' || read === 'not-a-reading';
    }),
  );

export async function* importAppUpload(
  { lists, grid, hasOnlyBodyMeasures }: AppUpload,
  options: TableImportOptions,
  readTable: ReadTable,
): AsyncGenerator<ParsedItem> {
  const { subject, nowMs = Date.now() } = options;
  const futureIn = (read: AppEntry): string | undefined =>
    typeof read === 'string'
      ? undefined
      : read.find(({ effective }) => isInFuture(effective, undefined, nowMs))?.effective;
  for (const list of options.future ? [] : lists)
    for (const [i, entry] of list.entries.entries()) {
      const time = futureIn(readAppEntry(list, entry));
      const about = { column: list.name, samples: [time ?? ''], proposed: 'skip' };
      if (time) yield* askFirst([], options, [rejection(FIRST_LINE + i, 'future', about)]);
    }
  const warnings = new WarningCounter();
  for (const list of lists) {
    const about = list.name === '' ? {} : { column: list.name };
    const rows = objectsOf(list.entries);
    const table = await readTable(list.name);
    // No app writes a list about several people, and only the table reader can ask whose rows to take.
    if (table.some((item) => item.kind === 'reject' && OTHER_PEOPLE.includes(item.code))) {
      yield* table;
      continue;
    }
    const records = table.filter((item) => item.kind === 'record');
    const byLine = Map.groupBy(records, ({ line }) => line);
    const isDaily =
      list.read !== undefined && !hasOnlyBodyMeasures && (grid === 'day' || list.averagedBy === 'day');
    for (let i = rows.length; i < list.entries.length; i += 1) warnings.add('bad-value', 1, about);
    for (const [i, row] of rows.entries()) {
      const line = FIRST_LINE + i;
      const earlier = byLine.get(line) ?? [];
      const isAverage = isDaily || (list.averagedBy === 'hour' && isAveragedPressure(row));
      const read = isAverage ? 'column-summary' : readAppEntry(list, row);
      if (futureIn(read)) warnings.add('future', line, about);
      else if (typeof read !== 'string') {
        // The table reader does not know every way in which an app marks the limit of its sensor.
        const same = earlier.filter(
          ({ resource }) =>
            codingsOf(resource['code'])[0]?.code === read[0]?.code &&
            (read[0]?.comparator === undefined || at(resource, 'valueQuantity', 'comparator') !== undefined),
        );
        // Of an interval with two extremes, the table reader takes only the average.
        if (same.length >= read.length) yield* same;
        else
          for (const one of read)
            yield same.reduce(withForm, observationItem({ ...one, line, subject }, formOf(one), about));
      } else if (earlier.length > 0 && !NOT_MEASURED.includes(read)) yield* earlier;
      else warnings.add(read, line, about);
    }
  }
  yield* warnings.take();
}

function formOf({ code, effective, values, comparator }: AppReading): ReadingForm {
  const [value = 0, diastolic = 0] = values;
  const sign = vitalSignOf(code);
  return {
    key: `app|${code}|${effective}|${comparator ?? ''}${values.join('|')}`,
    make: (context) =>
      sign === undefined
        ? measureBloodPressure({ value }, { value: diastolic }, context)
        : measure(sign, { value, ...(comparator && { comparator }) }, context),
  };
}
