/** Converts the structured part of a dosage. Its text is never parsed. */
import { decimalOf } from '../datatypes/decimal.ts';
import { at, objectsOf, type JsonObject } from '../resource.ts';
import { codeList, hl7Concept, knownWord, knownWords, publishedCodes } from './codes.ts';
import { exportedDate, periodOf, type DateRule } from './dates.ts';
import type { Row } from './tables.ts';
import { fhirQuantity, inYears, readAmount, type Amount } from './units.ts';

export interface Dosage {
  readonly row: Row<'dosages'>;
  readonly element: JsonObject;
  readonly isEmpty: boolean;
  /** Whether the source may say more about the amount or the schedule than the row. */
  readonly isPartial: boolean;
}

const EVENTS = 'MORN NOON AFT EVE NIGHT PHS HS WAKE C CM CD CV AC ACM ACD ACV PC PCM PCD PCV';
const SCHEDULES = 'BID TID QID AM PM QD QOD Q1H Q2H Q3H Q4H Q6H Q8H BED WK MO';

function exact(quantity: unknown): Amount | undefined {
  const amount = readAmount(quantity);
  return amount?.comparator === undefined ? amount : undefined;
}

function positive(value: unknown): number | undefined {
  const number = decimalOf(value) ?? 0;
  return number > 0 ? number : undefined;
}

const whole = (value: unknown): number | undefined =>
  Number.isInteger(positive(value)) ? positive(value) : undefined;

export function convertDosage(dosage: JsonObject, dates: DateRule): Dosage {
  // An administration has its dose and rate directly on the dosage.
  const [given = dosage] = objectsOf(dosage['doseAndRate']);
  const dose = exact(given['doseQuantity'] ?? given['dose']);
  const ends = ['low', 'high'].map((side) => exact(at(given, 'doseRange', side)));
  const [low, high] = dose === undefined && ends[0]?.unit === ends[1]?.unit ? ends : [];
  const rate = exact(given['rateQuantity']);
  const [source = {}] = objectsOf(at(dosage, 'timing', 'repeat'));
  const { repeat, cells } = readRepeat(source, dates);
  const schedule = knownWord(at(dosage, 'timing', 'code'), SCHEDULES);
  const route = publishedCodes(dosage['route']);
  const needed = dosage['asNeededCodeableConcept'] !== undefined || dosage['asNeededBoolean'];
  const asNeeded = typeof needed === 'boolean' ? needed : undefined;
  const sequence = whole(dosage['sequence']);
  const row = {
    dose: (dose ?? low)?.value,
    dose_max: high?.value,
    dose_unit: (dose ?? low)?.unit,
    rate: rate?.value,
    rate_unit: rate?.unit,
    ...cells,
    schedule: [schedule ?? [], repeat.dayOfWeek, repeat.when].flat().join(' '),
    as_needed: asNeeded,
    route: codeList(route),
  };
  const has = (pattern: RegExp): boolean => Object.keys(given).some((name) => pattern.test(name));
  const size = (holder: JsonObject, name: string): number => [holder[name] ?? []].flat().length;
  return {
    row: { sequence, ...row },
    element: {
      sequence,
      timing: { repeat, code: hl7Concept('v3-GTSAbbreviation', schedule) },
      asNeededBoolean: asNeeded,
      route: { coding: route },
      doseAndRate: [
        {
          doseQuantity: fhirQuantity(dose),
          doseRange: { low: fhirQuantity(low), high: fhirQuantity(high) },
          rateQuantity: fhirQuantity(rate),
        },
      ],
    },
    isEmpty: Object.values(row).every((cell) => cell !== 0 && !cell),
    isPartial:
      size(dosage, 'doseAndRate') > 1 ||
      Object.keys(dosage).some((name) => name.startsWith('maxDose')) ||
      at(dosage, 'timing', 'event') !== undefined ||
      (at(dosage, 'timing', 'code') !== undefined && (schedule ?? cells.period) === undefined) ||
      (has(/^dose/) && row.dose === undefined) ||
      (dosage['text'] !== undefined && row.dose === undefined && (given === dosage || rate === undefined)) ||
      (given !== dosage && dosage['text'] !== undefined && dosage['timing'] === undefined) ||
      (has(/^rate/) && rate === undefined) ||
      Object.keys(source).some((name) => size(source, name) > size(repeat, name)),
  };
}

function readRepeat(source: JsonObject, dates: DateRule) {
  const periodUnit = knownWord(source['periodUnit'], 's min h d wk mo a');
  const period = periodUnit === undefined ? undefined : positive(source['period']);
  const periodMax = period && positive(source['periodMax']);
  const [frequency, frequencyMax, count] = ['frequency', 'frequencyMax', 'count'].map((name) =>
    whole(source[name]),
  );
  const [date, ended] = ['start', 'end'].map((side) => exportedDate(at(source, 'boundsPeriod', side), dates));
  const bounds = (date ?? ended) === undefined ? exact(source['boundsDuration']) : undefined;
  const duration = bounds && inYears(bounds) !== undefined ? bounds : undefined;
  return {
    repeat: {
      boundsPeriod: periodOf(date, ended),
      boundsDuration: fhirQuantity(duration),
      count,
      frequency,
      frequencyMax,
      period,
      periodMax,
      periodUnit,
      dayOfWeek: knownWords(source['dayOfWeek'], 'mon tue wed thu fri sat sun'),
      when: knownWords(source['when'], EVENTS),
    },
    cells: {
      frequency,
      frequency_max: frequencyMax,
      period,
      period_max: periodMax,
      period_unit: periodUnit,
      count,
      date,
      ended,
      duration: duration?.value,
      duration_unit: duration?.unit,
    },
  };
}
