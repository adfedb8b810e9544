import { csvCell } from './csv-cell.ts';
import { createRecordContext } from '../meaning/record-context.ts';
import { measurementOf } from '../display/measurements/series.ts';
import { at, numberOf, objectsOf, textOf, unitOf, type JsonObject, type Resource } from '../resource.ts';
import { analyteByCode } from '../laboratory/analytes.ts';
import { LOINC, vitalSignOf } from '../vitals/vital-sign-codes.ts';
import { decodeSamples } from '../vitals/sampled-data.ts';

/** One person's statistics for one measure in one unit. */
export interface CohortRow {
  /** The person's pseudonym in this export. */
  readonly person: string;
  /** The person's sex; empty if the export does not include it. */
  readonly sex: string;
  readonly born: string;
  readonly system: string;
  readonly code: string;
  /** The measure's name, taken from our own tables and never from the record. Empty for an unknown code. */
  readonly name: string;
  readonly unit: string;
  /**
   * The number of exact values. Values known only as a bound appear in the CSV file but not in these
   * statistics.
   */
  readonly count: number;
  readonly lowest: number;
  readonly mean: number;
  readonly highest: number;
}

/** New columns go last, because scripts may read by position. */
const HEADER = 'person,sex,born,system,code,unit,date,comparator,value,name,time\r\n';
const DATE_TIME = /^(.+T.+?)(Z|[+-]\d{2}:\d{2})$/;

/** The values of one component of an observation. */
interface Values extends Pick<CohortRow, 'person' | 'sex' | 'born' | 'system' | 'code' | 'name' | 'unit'> {
  readonly date: string;
  /** `timeMs` is an offset from `date`. */
  readonly values: readonly { readonly timeMs: number; readonly value: number; readonly bound?: string }[];
}

/**
 * The numeric measurements of a research export, both summarised by person and measure and listed
 * individually as CSV (RFC 4180). They are built only from the de-identified resources, so they reveal no
 * more than the export.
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
    csv: [HEADER, ...all.map(csvRows)],
  };
}

function valuesIn(part: JsonObject): Pick<Values, 'system' | 'code' | 'name' | 'unit' | 'values'>[] {
  const codings = objectsOf(at(part, 'code')).flatMap((concept) => objectsOf(concept['coding']));
  const [coding] = codings;
  const [system, code] = [textOf(coding?.['system']), textOf(coding?.['code'])];
  if (system === undefined || code === undefined) return [];
  const quantity = part['valueQuantity'] ?? at(part, 'valueSampledData', 'origin');
  const unit = unitOf(quantity) ?? '';
  const value = numberOf(at(part, 'valueQuantity', 'value')) ?? numberOf(part['valueInteger']);
  const bound = textOf(at(part, 'valueQuantity', 'comparator'));
  const one =
    value === undefined ? undefined : [{ timeMs: 0, value, ...(bound === undefined ? {} : { bound }) }];
  const name = codings.map(measureName).find((found) => found !== undefined) ?? '';
  return [{ system, code, name, unit, values: one ?? decodeSamples(0, part['valueSampledData']) }];
}

function measureName(coding: JsonObject): string | undefined {
  const code = coding['system'] === LOINC ? (textOf(coding['code']) ?? '') : '';
  return analyteByCode(code)?.name ?? vitalSignOf(code)?.display;
}

/** The time `laterMs` after a dateTime, with the same UTC offset; empty if the export has no times of day. */
function timeAfter(start: string, laterMs: number): string {
  const [, clock, zone] = DATE_TIME.exec(start) ?? [];
  const moment = new Date(clock === undefined ? Number.NaN : Date.parse(`${clock}Z`) + laterMs);
  return Number.isNaN(moment.getTime()) ? '' : moment.toISOString().replace(/(?:\.000)?Z$/, zone ?? '');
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

function csvRows({ person, sex, born, system, code, name, unit, date, values }: Values): string {
  const head = [person, sex, born, system, code, unit].map(csvCell).join(',');
  const rows = values.map(({ timeMs, value, bound = '' }) => {
    const time = timeAfter(date, timeMs);
    const day = (time || date).slice(0, 10);
    return `${head},${csvCell(day)},${csvCell(bound)},${value},${csvCell(name)},${time}\r\n`;
  });
  return rows.join('');
}
