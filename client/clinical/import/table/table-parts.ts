/** Reads the tables of one file together: the sheets of a workbook, or the lists of a JSON file. */
import { RecordsError } from '../../records-error.ts';
import { codingsOf, at, textOf } from '../../resource.ts';
import { WarningCounter, type ParsedItem } from '../import-item.ts';
import { normalizeHeading } from './column-heading.ts';
import { isMonthName } from './parse-time.ts';
import { kindOfName, TablePeople } from './table-people.ts';
import { isPlanned } from './column-heading.ts';
import type { TableImportOptions } from './table-options.ts';
import { TableReader } from './table-reader.ts';
import type { SourceRow } from './table-row.ts';
import type { TableSurvey } from './table-survey.ts';

export interface TablePart {
  readonly name: string;
  readonly rows: () => AsyncIterable<SourceRow> | Iterable<SourceRow>;
  readonly survey?: TableSurvey;
}

/** The number of rows sampled from each part to detect whether the parts are about different people. */
const SURVEY_ROWS = 500;

async function* readPart(
  part: TablePart,
  options: TableImportOptions,
  rowsMax = Infinity,
): AsyncGenerator<ParsedItem> {
  const table = TableReader.open({ ...options, part: part.name, survey: part.survey });
  let count = 0;
  for await (const row of part.rows()) {
    yield* table.push(row);
    count += 1;
    if (count >= rowsMax) break;
  }
  yield* table.end();
}

export const isUnreadable = (error: unknown): error is RecordsError =>
  error instanceof RecordsError && error.code.startsWith('no-');

/** @throws RecordsError as `TableReader`, when no part is a table of readings */
export async function* readParts(
  all: readonly TablePart[],
  given: TableImportOptions,
): AsyncGenerator<ParsedItem> {
  const options = { ...given, tablePeople: new TablePeople() };
  const parts: TablePart[] = [];
  for (const part of all)
    parts.push(
      all.length > 1 && isPlanned(part.name)
        ? part
        : { ...part, survey: await TableReader.survey(part.rows, { ...options, part: part.name }) },
    );
  const measured = parts.filter(({ survey }) => survey);
  const [only] = parts;
  if (only && parts.length === 1) return yield* readPart(only, options);
  const people = await peopleAmong(measured, options);
  const covers = measured.flatMap(({ survey }) => (survey?.hasHeading === false && survey.owner) || []);
  const cover =
    people.length === 0 && new Set(covers.map(({ born }) => born)).size === 1 ? covers[0] : undefined;
  const warnings = new WarningCounter();
  /**
   * The columns of parts that are not tables of readings. They are reported only if no part is such a table.
   */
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
        for await (const item of readPart(part, { ...options, cover })) {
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

/**
 * Returns the names of parts that may be about different people. A part qualifies if it shares a measure with
 * a part that has an unrecognised name, or if generically named parts give different values for the same
 * measure and time. Beside such parts, every other unrecognised name qualifies too.
 */
async function peopleAmong(parts: readonly TablePart[], options: TableImportOptions): Promise<string[]> {
  const hasMonths =
    parts.filter(({ name }) => normalizeHeading(name).split(' ').some(isMonthName)).length > 1;
  const namesByMeasure = new Map<string, Set<string>>();
  const firstValues = new Map<string, { readonly name: string; readonly values: string[] }>();
  const people = new Set<string>();
  for (const part of parts) {
    const { name } = part;
    const isGeneric = kindOfName(name, hasMonths) === 'generic';
    for await (const { measure, time, value } of sample(part, options)) {
      namesByMeasure.set(measure, (namesByMeasure.get(measure) ?? new Set<string>()).add(name));
      if (!isGeneric) continue;
      const first = firstValues.get(`${measure} ${time}`) ?? { name, values: [value] };
      firstValues.set(`${measure} ${time}`, first);
      if (first.name === name) first.values.push(value);
      else if (!first.values.includes(value)) people.add(first.name).add(name);
    }
  }
  for (const names of namesByMeasure.values())
    if (names.size > 1 && [...names].some((name) => kindOfName(name, hasMonths) === 'unknown'))
      for (const name of names) people.add(name);
  if (people.size > 0)
    for (const names of namesByMeasure.values())
      for (const name of names) if (kindOfName(name, hasMonths) === 'unknown') people.add(name);
  return [...people];
}

/**
 * Samples the measures in the first rows of a part. Open questions get arbitrary answers, since the results
 * are not stored.
 */
async function* sample(part: TablePart, options: TableImportOptions) {
  const { stepDays: _, people: __, ...answers } = options;
  const units = [...(answers.units ?? []), ...['kg', 'cm', 'mg/dL'].map((unit) => ({ unit }))];
  const attempts: TableImportOptions[] = [{ zone: 'UTC', ...answers, units }];
  try {
    for (const attempt of attempts)
      for await (const item of readPart(part, attempt, SURVEY_ROWS)) {
        if (item.kind === 'reject' && item.code === 'date-order-missing' && attempts.length === 1)
          attempts.push({ ...attempt, dateOrder: 'dmy' });
        if (item.kind !== 'record' || item.person !== undefined) continue;
        const { code, effectiveDateTime, valueQuantity, component } = item.resource;
        const measure = codingsOf(code)[0]?.code ?? textOf(at(code, 'text')) ?? '';
        yield { measure, time: textOf(effectiveDateTime), value: JSON.stringify(valueQuantity ?? component) };
      }
  } catch (error) {
    if (!isUnreadable(error)) throw error;
  }
}
