import { csvCell } from './csv-cell.ts';
import { createRecordContext } from '../display/record-context.ts';
import { measurementOf } from '../display/measurements/series.ts';
import { at, numberOf, objectsOf, textOf, unitOf, type JsonObject, type Resource } from '../resource.ts';
import { decodeSamples } from '../vitals/sampled-data.ts';

/** What one person has of one measure in one unit. */
export interface CohortRow {
  /** The pseudonym of the export. */
  readonly person: string;
  /** Empty where the export does not say. */
  readonly sex: string;
  readonly born: string;
  readonly system: string;
  readonly code: string;
  readonly unit: string;
  /** Of exact values: one that is only known to lie beyond a limit is in the file, and in none of these figures. */
  readonly count: number;
  readonly lowest: number;
  readonly mean: number;
  readonly highest: number;
}

const COLUMNS = ['person', 'sex', 'born', 'system', 'code', 'unit', 'date', 'comparator', 'value'] as const;

/** The values that one part of an observation has. */
interface Values extends Pick<CohortRow, 'person' | 'sex' | 'born' | 'system' | 'code' | 'unit'> {
  readonly date: string;
  readonly values: readonly { readonly value: number; readonly bound?: string }[];
}

/**
 * The measured numbers of an export for research: summed up by person and measure, and one by one as CSV (RFC 4180). Made of
 * what has passed alone, so that neither says more than the export does.
 *
 * @param passed the resources that `exportForResearch` wrote
 */
export function cohortTable(
  passed: readonly Resource[],
  nowMs: number,
): { rows: CohortRow[]; csv: string[] } {
  const people = new Map(
    passed.filter(({ resourceType }) => resourceType === 'Patient').map((one) => [textOf(one['id']), one]),
  );
  const all = passed.flatMap((resource): Values[] => {
    const found = measurementOf({ recordId: '', resource }, createRecordContext([resource], { nowMs }));
    const person = textOf(at(resource, 'subject', 'reference'))
      ?.split('/')
      .at(-1);
    if (found === undefined || person === undefined) return [];
    const patient = people.get(person);
    const who = {
      person,
      sex: textOf(patient?.['gender']) ?? '',
      born: textOf(patient?.['birthDate']) ?? '',
    };
    return found.parts.flatMap((part) =>
      valuesIn(part).map((one) => ({ ...who, date: found.written, ...one })),
    );
  });
  const groups = Map.groupBy(all, ({ person, system, code, unit }) =>
    JSON.stringify([person, system, code, unit]),
  );
  return {
    rows: [...groups].toSorted(([a], [b]) => (a < b ? -1 : 1)).flatMap(([, group]) => rowOf(group)),
    csv: [`${COLUMNS.join(',')}\r\n`, ...all.map(csvRows)],
  };
}

function valuesIn(part: JsonObject): Pick<Values, 'system' | 'code' | 'unit' | 'values'>[] {
  const [coding] = objectsOf(at(part, 'code')).flatMap((concept) => objectsOf(concept['coding']));
  const [system, code] = [textOf(coding?.['system']), textOf(coding?.['code'])];
  if (system === undefined || code === undefined) return [];
  const quantity = part['valueQuantity'] ?? at(part, 'valueSampledData', 'origin');
  const unit = unitOf(quantity) ?? '';
  const value = numberOf(at(part, 'valueQuantity', 'value')) ?? numberOf(part['valueInteger']);
  const bound = textOf(at(part, 'valueQuantity', 'comparator'));
  const one = value === undefined ? undefined : [{ value, ...(bound === undefined ? {} : { bound }) }];
  return [{ system, code, unit, values: one ?? decodeSamples(0, part['valueSampledData']) }];
}

function rowOf(group: readonly Values[]): CohortRow[] {
  const exact = group.flatMap(({ values }) =>
    values.flatMap(({ value, bound }) => (bound === undefined ? [value] : [])),
  );
  const [first] = group;
  if (first === undefined || exact.length === 0) return [];
  const { date: _, values: __, ...about } = first;
  return [
    {
      ...about,
      count: exact.length,
      lowest: exact.reduce((a, b) => Math.min(a, b)),
      mean: exact.reduce((a, b) => a + b) / exact.length,
      highest: exact.reduce((a, b) => Math.max(a, b)),
    },
  ];
}

function csvRows({ person, sex, born, system, code, unit, date, values }: Values): string {
  const head = [person, sex, born, system, code, unit, date].map(csvCell).join(',');
  return values.map(({ value, bound = '' }) => `${head},${csvCell(bound)},${value}\r\n`).join('');
}
