/** Reads the tables of one file together: the sheets of a workbook, or the lists of a JSON file. */
import { RecordsError } from '../../records-error.ts';
import { codingsOf, at, textOf } from '../../resource.ts';
import { WarningCounter, type ParsedItem } from '../import-item.ts';
import { normalizeHeading, parseHeading } from './column-heading.ts';
import { columnRoleFor, isFillerWord } from './column-names.ts';
import { isMonthName } from './parse-time.ts';
import { isNeutralWord, isPlannedWord } from './qualifiers.ts';
import { TableReader, type TableImportOptions } from './table-reader.ts';
import type { SourceRow } from './table-row.ts';

export interface TablePart {
  readonly name: string;
  readonly rows: () => AsyncIterable<SourceRow> | Iterable<SourceRow>;
}

/** Rows of each part that are read ahead to see whether parts are about different people. */
const SURVEY_ROWS = 500;

async function* readPart(
  part: TablePart,
  options: TableImportOptions,
  rowsMax = Infinity,
): AsyncGenerator<ParsedItem> {
  const table = new TableReader({ ...options, part: part.name });
  let count = 0;
  for await (const row of part.rows()) {
    yield* table.push(row);
    count += 1;
    if (count >= rowsMax) break;
  }
  yield* table.end();
}

const isUnreadable = (error: unknown): error is RecordsError =>
  error instanceof RecordsError && error.code.startsWith('no-');

/** @throws RecordsError as `TableReader`, when no part is a table of readings */
export async function* readParts(
  parts: readonly TablePart[],
  options: TableImportOptions,
): AsyncGenerator<ParsedItem> {
  const [only] = parts;
  if (only && parts.length === 1) return yield* readPart(only, options);
  const measured = parts.filter(({ name }) => !isPlanned(name));
  const people = await peopleAmong(measured, options);
  const warnings = new WarningCounter();
  /** The columns of parts that are no tables of readings. They matter only if no part is one. */
  const unread: ParsedItem[] = [];
  let failure: RecordsError | undefined;
  let isRead = false;
  for (const part of parts) {
    const { name } = part;
    const isPerson = people.includes(name);
    if (!measured.includes(part)) warnings.add('not-a-reading', 1, { column: name });
    else if (isPerson && options.people === undefined)
      warnings.add('person-missing', 1, { column: name, choices: people });
    else if (isPerson && options.people?.includes(name) === false)
      warnings.add('other-person', 1, { column: name });
    else {
      let waiting: ParsedItem[] | undefined = [];
      try {
        for await (const item of readPart(part, options)) {
          const one = {
            ...item,
            part: name,
            ...(isPerson && item.kind === 'record' && { person: item.person ?? name }),
          };
          if (item.kind === 'reject' && waiting && waiting.length < SURVEY_ROWS * 4) waiting.push(one);
          else {
            yield* waiting ?? [];
            waiting = undefined;
            yield one;
          }
        }
        yield* waiting ?? [];
        isRead = true;
      } catch (error) {
        if (!isUnreadable(error)) throw error;
        unread.push(...(waiting ?? []));
        failure ??= error;
        warnings.add('file-unknown', 1, { column: name });
      }
    }
  }
  if (failure && !isRead && people.length === 0) {
    yield* unread;
    throw failure;
  }
  yield* warnings.take();
}

/** "Goals" and "Example 1", but not "Weight and goal". */
function isPlanned(name: string): boolean {
  const words = normalizeHeading(name).split(' ');
  return words.some(isPlannedWord) && words.every((word) => isPlannedWord(word) || isNeutralWord(word));
}

const PLAIN_NAME =
  /^(?:(?:sheet|tabelle|feuil|feuille|hoja|foglio|blad|planilha|arkusz|table|week|woche|kw|q|log|diary|entries)?\d*)$/;
/** Months that are first names as well. They count as months only beside other months. */
const isPlainName = (name: string, months: number): boolean =>
  parseHeading(name).role !== undefined ||
  normalizeHeading(name)
    .split(' ')
    .every(
      (word) =>
        PLAIN_NAME.test(word) ||
        isNeutralWord(word) ||
        isFillerWord(word) ||
        (months > 1 && isMonthName(word)),
    );

/**
 * The names of parts that may be about different people: they hold the same measure, and either their names do not say how they
 * differ ("Maria", "Jonas"), or their names say nothing ("Sheet1", "Sheet2") and they give different values for one time.
 */
async function peopleAmong(parts: readonly TablePart[], options: TableImportOptions): Promise<string[]> {
  const months = parts.filter(({ name }) => normalizeHeading(name).split(' ').some(isMonthName)).length;
  const surveyed = [];
  for (const part of parts) {
    const words = normalizeHeading(part.name);
    const isTelling =
      columnRoleFor(words) !== undefined ||
      words.split(' ').some((word) => /\D/.test(word) && isNeutralWord(word));
    surveyed.push({
      name: part.name,
      isPlain: isPlainName(part.name, months),
      isTelling,
      ...(await survey(part, options)),
    });
  }
  type Surveyed = (typeof surveyed)[number];
  const mayDiffer = (a: Surveyed, b: Surveyed): boolean => {
    if (!a.isPlain || !b.isPlain) return [...a.measures].some((measure) => b.measures.has(measure));
    if (a.isTelling || b.isTelling) return false;
    return [...a.values].some(([when, value]) => (b.values.get(when) ?? value) !== value);
  };
  const all = surveyed;
  return all.filter((a) => all.some((b) => a !== b && mayDiffer(a, b))).map(({ name }) => name);
}

/** What the first rows of a part measure. Open questions get any answer, since nothing of this is stored. */
async function survey(part: TablePart, options: TableImportOptions) {
  const units = [...(options.units ?? []), ...['kg', 'cm', 'mg/dL', 'mmol/L'].map((unit) => ({ unit }))];
  const { stepDays: _, people: __, ...answers } = options;
  const measures = new Set<string>();
  const values = new Map<string, string>();
  try {
    for await (const item of readPart(part, { zone: 'UTC', ...answers, units }, SURVEY_ROWS)) {
      if (item.kind !== 'record') {
        // Rows that wait for an answer show their measure by the column alone.
        if (
          item.code !== 'column-unknown' &&
          /missing|implausible/.test(item.code) &&
          item.code !== 'person-missing'
        )
          measures.add(`${item.code} ${item.about?.column}`);
        continue;
      }
      if (item.person !== undefined) continue;
      const { resource } = item;
      const measure = codingsOf(resource['code'])[0]?.code ?? textOf(at(resource, 'code', 'text')) ?? '';
      measures.add(measure);
      values.set(
        `${measure} ${textOf(resource['effectiveDateTime'])}`,
        JSON.stringify(resource['valueQuantity'] ?? resource['component']),
      );
    }
  } catch (error) {
    if (!isUnreadable(error)) throw error;
  }
  return { measures, values };
}
