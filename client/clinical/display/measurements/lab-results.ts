import { codingsOf, objectsOf, unitOf, type JsonObject } from '../../resource.ts';
import { ucumOf } from '../../vitals/units.ts';
import { LOINC, OBSERVATION_CATEGORY } from '../../vitals/vital-sign-codes.ts';
import { wordsOf } from '../../search/tokenizer.ts';
import { conceptName } from '../datatypes/codeable-concept.ts';
import { flagsOfPart, referenceRanges, vitalSignOfPart, type ReferenceRange } from './flags.ts';
import { decimalOf } from '../datatypes/decimal.ts';
import { observationTitle } from '../resources/observation.ts';
import type { Phrase } from '../phrase.ts';
import type { RecordContext } from '../record-context.ts';
import {
  comparatorBound,
  isTargetValue,
  measurementOf,
  type Measurement,
  type SeriesReading,
  type SeriesRecord,
} from './series.ts';
import { quantityText, quantityUnitText } from '../datatypes/value.ts';

export interface LabResultPoint extends SeriesReading {
  readonly written: string;
  /** As the laboratory wrote it: `< 5 ng/L`. */
  readonly text: Phrase;
}

/** One test of a laboratory in one unit: its results in order of time. */
export interface LabResultSeries {
  /** The same for the same test in the same unit, in whatever record. */
  readonly key: string;
  /** A search for it finds every record with this test. */
  readonly keyword: string;
  readonly name: Phrase;
  readonly unit: string;
  /** The laboratory's own range for people like her, at the newest result that has one; null where none is certain. */
  readonly range: ReferenceRange | null;
  readonly readings: readonly LabResultPoint[];
}

type Found = Pick<LabResultSeries, 'key' | 'keyword' | 'name' | 'unit' | 'range'> & {
  readonly reading: LabResultPoint;
};

/**
 * Every numeric result that is no vital sign, by test and unit: by its LOINC code, or by its name where it has none. What
 * a laboratory measured is here also when it is a sign, such as glucose. Amended, struck and foreign results are in none.
 */
export function labResultSeries(records: readonly SeriesRecord[], context: RecordContext): LabResultSeries[] {
  const found = records
    .filter(({ isAmended }) => !isAmended)
    .flatMap((record) => {
      const measurement = measurementOf(record, context);
      return measurement?.parts.flatMap((part) => resultOf(part, measurement, context) ?? []) ?? [];
    });
  return [...Map.groupBy(found, ({ key }) => key).values()].flatMap((unordered): LabResultSeries[] => {
    // Records come newest first: of two with one time the one that was written last counts.
    const group = unordered.toReversed().toSorted((a, b) => a.reading.timeMs - b.reading.timeMs);
    const newest = group.at(-1);
    if (newest === undefined) return [];
    const { reading: _, ...test } = newest;
    const range = group.findLast((one) => one.range !== null)?.range ?? null;
    return [{ ...test, range, readings: group.map(({ reading }) => reading) }];
  });
}

const isLaboratory = (resource: JsonObject): boolean =>
  codingsOf(resource['category']).some(
    ({ system, code }) => system === OBSERVATION_CATEGORY && code === 'laboratory',
  );

function resultOf(part: JsonObject, measurement: Measurement, context: RecordContext): Found | undefined {
  const { resource, measured, doubts, parts: _, ...when } = measurement;
  const [quantity] = objectsOf(part['valueQuantity']);
  const value = decimalOf(quantity?.['value']);
  if (quantity === undefined || value === undefined || isTargetValue(part)) return undefined;
  if (vitalSignOfPart(part) !== undefined && !isLaboratory(resource)) return undefined;
  const ranges = referenceRanges(part, measured);
  const bound = comparatorBound(quantity['comparator']);
  return {
    ...testOf(part, resource, quantity),
    name: shortName(observationTitle(part, context.language)),
    unit: quantityUnitText(quantity),
    // Of several that may be meant none is certain.
    range: ranges.length === 1 ? (ranges[0] ?? null) : null,
    reading: {
      ...when,
      value,
      text: quantityText(quantity),
      ...(bound === undefined ? {} : { bound }),
      flags: doubts,
      outside: flagsOfPart(part, measured),
    },
  };
}

/** `Creatinine in Serum or Plasma`: LOINC's `[Mass/volume]` says what the unit beside it says better. */
const shortName = (name: Phrase): Phrase =>
  typeof name === 'string' ? name.replace(/ \[[^\]]+\](?= in )/, '') : name;

/** By what a test is known again, in this record and in a search. */
function testOf(
  part: JsonObject,
  resource: JsonObject,
  quantity: JsonObject,
): Pick<LabResultSeries, 'key' | 'keyword'> {
  const unit = ucumOf(unitOf(quantity) ?? '').replaceAll(/\s/g, '');
  const code = loincOf(part);
  // Of a panel without a code for each of its tests all are found by the panel.
  const whole = loincOf(resource);
  const [name, panel] = [part, resource].map((one) =>
    JSON.stringify(conceptName(one['code'], 'en')).toLowerCase(),
  );
  const longest = wordsOf(panel ?? '').toSorted((a, b) => b.length - a.length)[0] ?? 'type:observation';
  return {
    // Laboratories write `mg/dl` and `mg/dL`.
    key: `${code ?? (part === resource ? name : `${panel}/${name}`)}|${unit.replaceAll(/l\b/g, 'L')}`,
    keyword: code !== undefined ? `loinc:${code}` : whole === undefined ? longest : `loinc:${whole}`,
  };
}

const loincOf = (part: JsonObject): string | undefined =>
  codingsOf(part['code']).find(({ system }) => system === LOINC)?.code;
