/** Converts Observations. Their tests, dates, units and doubts are the ones that the chart shows. */
import { gatewayQualityFlags } from '../measurement/plausibility.ts';
import { analyteCode } from '../laboratory/analytes.ts';
import { isVariantCode, testOfCode } from '../laboratory/known-tests.ts';
import type { RecordContext } from '../meaning/record-context.ts';
import { hasSpecimenWarning } from '../meaning/specimen.ts';
import { identifyTest, testIdentity } from '../meaning/test-identity.ts';
import { isTargetValue } from '../measurement/interpret.ts';
import { screenObservation, uncheckedReason, type ScreenedMeasurement } from '../measurement/screen.ts';
import { at, objectsOf, type JsonObject } from '../resource.ts';
import { LOINC } from '../codes/vital-sign-codes.ts';
import { hasReducedConsciousness } from '../vitals/bedside-findings.ts';
import {
  codeName,
  conceptCells,
  fhirConcept,
  hl7Concept,
  knownWords,
  MASKED,
  publishedCodes,
  type Concept,
} from './codes.ts';
import type { Converter, ParticipantContext, TimedRow } from './conversion.ts';
import { dateAfter, exportedDate, periodOf } from './dates.ts';
import { readStatus } from './events.ts';
import { convertResult, type Result } from './results.ts';
import type { OmissionReason } from './tables.ts';
import { fhirQuantity, readAmount } from './units.ts';

const CATEGORIES = 'social-history vital-signs imaging laboratory procedure survey exam therapy activity';
const FLAGS = 'N A AA H HH HU L LL LU < > POS NEG DET ND IND E RR NR WR R S I SDD NS';
/** LOINC and SNOMED CT codes for a person's age. This list and the next are model-labelled. */
const AGES = new Set('30525-0 21612-7 29553-5 21611-9 63900-5 397669002 424144002'.split(' '));
/** Codes for a birth date, an address, a postal code, and telephone, insurance and record numbers. */
const IDENTIFIERS = new Set([
  ...'21112-8 80904-6 56799-0 45401-7 42077-8 45396-9 45397-7 45400-9 46106-1 76435-7'.split(' '),
  ...'184099003 184097001 184102003 184103008 398093005 398225001'.split(' '),
]);

export const convertObservation: Converter = (observation, context) => {
  const { chart, dates } = context;
  const { status, state, doubt: statusDoubt } = readStatus(observation);
  // Some laboratories leave the status `registered` beside the first result.
  if (state !== 'done' && state !== 'planned') return 'not-done';
  if (isTargetValue(observation)) return 'target';
  const { measurements: all, written, timeMs, doubt } = screenObservation(observation, chart);
  const measurements = withoutRepeats(all, observation).flatMap(withoutGuess);
  const quality = gatewayQualityFlags(observation);
  if (doubt === 'implausible' && quality.includes(doubt)) return doubt;

  const results = measurements.map((one) => convertPart(one, observation, timeMs, context));
  const kept = results.filter((result) => typeof result !== 'string');
  const reasons = [
    ...results.flatMap((result) => (typeof result === 'string' ? result : (result.lost ?? []))),
    ...objectsOf(observation['component']).flatMap((part) =>
      isTargetValue(part, observation) ? ('target' as const) : [],
    ),
  ].filter((reason) => reason !== 'no-value');
  if (kept.length === 0) return reasons[0] ?? 'no-value';

  const own = results[measurements.findIndex(({ part }) => part === observation)];
  const start = exportedDate(written, dates);
  const end = exportedDate(at(observation, 'effectivePeriod', 'end'), dates);
  const timed = ({ offsetMs = 0, ...cells }: Result['rows'][number]): TimedRow => {
    const moment = exportedDate(dateAfter(written, offsetMs), dates);
    return {
      table: 'measurements',
      ...cells,
      status,
      date: moment?.slice(0, 10),
      time: moment?.includes('T') ? moment : undefined,
      timeMs: timeMs === undefined ? undefined : timeMs + offsetMs,
    };
  };
  return {
    members: {
      status,
      category: knownWords(observation['category'], CATEGORIES).map((code) =>
        hl7Concept('observation-category', code),
      ),
      ...(observation['effectivePeriod']
        ? { effectivePeriod: periodOf(start, end) }
        : { effectiveDateTime: start }),
      ...(typeof own === 'object'
        ? own.members
        : { code: fhirConcept(readTest(observation, observation, chart)) }),
      component: kept.filter((result) => result !== own).map(({ members }) => members),
    },
    rows: kept.flatMap(({ rows }) => rows.map(timed)),
    lost: reasons,
    doubts: [
      statusDoubt,
      quality.includes('clock') && 'clock',
      doubt === 'extreme-value' && 'extreme',
      measurements.some(({ part }) => testIdentity(part, observation, chart).qualifiers.length > 0) &&
        'qualified',
      hasSpecimenWarning(observation, chart) && 'specimen',
    ],
  };
};

/** A guess must not convert a unit, or turn a text such as "130/85" into two numbers. */
function withoutGuess(
  one: ScreenedMeasurement,
  _: number,
  all: ScreenedMeasurement[],
): ScreenedMeasurement[] {
  if (one.guess === undefined) return [one];
  const [first, other] = all.filter(({ part }) => part === one.part);
  return one === first
    ? [{ ...one, test: undefined, numbers: [], ...(other && { reported: undefined }) }]
    : [];
}

/** Drops a panel's own value, such as "130/85", where its components repeat it. */
function withoutRepeats(all: readonly ScreenedMeasurement[], observation: JsonObject): ScreenedMeasurement[] {
  const parts = new Set(objectsOf(observation['component']));
  const keyOf = ({ test, reported }: ScreenedMeasurement): string | undefined =>
    test && reported && `${test.code} ${reported.value}`;
  const stated = new Set(all.flatMap((one) => (parts.has(one.part) && keyOf(one)) || []));
  return all.filter((one) => parts.has(one.part) || !stated.has(keyOf(one) ?? ''));
}

/** The test's published codes, LOINC first. Without any, the LOINC code that the chart finds for it. */
function readTest(
  part: JsonObject,
  observation: JsonObject,
  chart: RecordContext,
  unit = '',
): Concept & { readonly variant: string | undefined } {
  const {
    test: named,
    loinc,
    isUnmapped,
  } = identifyTest(part, observation, chart, testIdentity(part, observation, chart).loinc);
  const test = isUnmapped ? undefined : named;
  const found = loinc ?? (test?.analyte ? analyteCode(test.analyte, unit) : test?.code);
  const own = publishedCodes(part['code']).toSorted(
    (a, b) => Number(b.system === LOINC) - Number(a.system === LOINC),
  );
  const codes = own.length > 0 ? own : publishedCodes({ coding: { system: LOINC, code: found } });
  const name =
    codes.map(codeName).find((one) => one !== undefined) ?? test?.analyte?.name ?? test?.sign?.display;
  const variant = isVariantCode(loinc ?? '') ? loinc : undefined;
  return { codes, name: codes.length > 0 ? name : undefined, variant };
}

/** A test's own `code` is that of its limits, which adjusted calcium shares with total calcium. */
function standardCodeOf({ test }: ScreenedMeasurement): string | undefined {
  if (test?.analyte === undefined || test.analyte === testOfCode(test.code).analyte) return test?.code;
  return analyteCode(test.analyte, test.unit ?? '') ?? test.analyte.codes[0];
}

function convertPart(
  one: ScreenedMeasurement,
  observation: JsonObject,
  timeMs: number | undefined,
  { chart, dates }: ParticipantContext,
): Result | OmissionReason {
  if (uncheckedReason(one) === 'implausible') return 'implausible';
  if (one.specimen === 'other' && one.test !== undefined) return 'other-specimen';
  const test = readTest(
    one.part,
    observation,
    chart,
    readAmount(one.standard['valueQuantity'], one.test)?.unit,
  );
  const cells = conceptCells(test);
  if (test.codes.length === 0)
    return { members: { code: MASKED, dataAbsentReason: MASKED }, rows: [cells], lost: ['uncoded'] };
  if (test.codes.some(({ code }) => IDENTIFIERS.has(code))) return 'identifying';

  const yearsAgo = new Date(chart.nowMs).getUTCFullYear() - new Date(timeMs ?? chart.nowMs).getUTCFullYear();
  const isAge = test.codes.some(({ code }) => AGES.has(code));
  const standardCode = test.variant ?? standardCodeOf(one);
  const value = convertResult(one, { observation, dates, isAge, yearsAgo, standardCode });
  // The chart adds a flag of its own to a level of consciousness.
  const flags = knownWords(
    (hasReducedConsciousness(one.part) ? one.part : one.standard)['interpretation'],
    FLAGS,
  );
  // A susceptibility may consist of its flag alone.
  const isFlagOnly = flags.length > 0 && (value === 'no-value' || value === 'free-text');
  const result = isFlagOnly ? { members: {}, rows: [{}], lost: [value] } : value;
  if (typeof result === 'string') return result;
  return {
    ...result,
    members: {
      code: fhirConcept(test),
      ...result.members,
      interpretation: flags.map((code) => hl7Concept('v3-ObservationInterpretation', code)),
      referenceRange: isAge ? [] : referenceRanges(one),
    },
    rows: result.rows.map((row) => ({ ...cells, ...row, flags: flags.join(' ') })),
  };
}

/** The plain reference ranges. One for an age, a group or a treatment would be misread without that condition. */
const referenceRanges = ({ standard, test }: ScreenedMeasurement): JsonObject[] =>
  objectsOf(standard['referenceRange'])
    .filter(
      ({ age, appliesTo, type }) => !age && !appliesTo && (!type || knownWords(type, 'normal').length > 0),
    )
    .map(({ low, high }) => ({
      low: fhirQuantity(readAmount(low, test)),
      high: fhirQuantity(readAmount(high, test)),
    }));
