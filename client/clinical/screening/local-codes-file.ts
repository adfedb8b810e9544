/** Reads and checks the file of an institution's local codes, flags and critical limits. docs/LOCAL-CODES.md describes it. */
import { en } from 'zod/locales';
import * as z from 'zod/mini';
import { CodedError, decodeTextFile, parseJsonFile } from '#base';
import { resolveTimeZoneInput } from '../datatypes/time-zone.ts';
import { jsonElements, jsonMembers, jsonValueSpan, type JsonSpan } from '../json-bytes.ts';
import { urgentMeasureOf, type LocalLimit } from '../laboratory/urgent-limits.ts';
import { convertValue, isBloodPressurePanel, testOfCode, type Test } from '../laboratory/known-tests.ts';
import { codeKey, type LocalCodes } from './local-codes.ts';
import type { LocalFlag, LocalTest } from '../laboratory/local-meaning.ts';

export const LOCAL_CODES_BYTES_MAX = 2 * 1024 * 1024;
const ADULT_YEARS = 18;
/** Maximum limits per test. It is small because every result stores the limits of its test. */
const LIMITS_PER_TEST_MAX = 8;
/** The factor by which a limit may be looser than its default before its unit is checked. */
const LOOSENESS_MAX = 1.5;
/** Another unit is suspected if it leaves less than this share of an entry's distance from the defaults. */
const BETTER_FIT = 0.35;
/** Its limits depend on the hours since the dose, so laboratories differ as much as its units do. */
const PARACETAMOL = '3298-7';

/** Thrown for an invalid local codes file. Each problem includes its location in the file. */
export class LocalCodesError extends CodedError<'local-codes-invalid'> {
  override readonly name = 'LocalCodesError';
  readonly problems: readonly string[];

  constructor(problems: readonly string[]) {
    super('local-codes-invalid', { message: problems.join('\n') });
    this.problems = problems;
  }
}

const MEANINGS = {
  'critical-high': 'HH',
  'critical-low': 'LL',
  critical: 'AA',
  high: 'H',
  low: 'L',
  abnormal: 'A',
  normal: 'N',
} as const;
const YEARS = { day: 1 / 365.25, week: 7 / 365.25, month: 1 / 12, year: 1 } as const;
const AGE = /^(\d{1,3}) (day|week|month|year)s?$/;

/** LOINC's check digit follows Luhn's algorithm. */
export function isLoincCode(code: string): boolean {
  const digits = /^\d{1,7}-\d$/.test(code) ? code.replace('-', '').split('').map(Number) : [1];
  const sum = digits.toReversed().reduce((total, digit, i) => {
    const weighted = digit * (1 + (i % 2));
    return total + (weighted > 9 ? weighted - 9 : weighted);
  }, 0);
  return sum % 10 === 0;
}

const listOf = <T extends z.ZodMiniType>(item: T) => z.prefault(z.array(item), []);

function yearsOf(age: string): number {
  const [, count, unit] = AGE.exec(age) ?? [];
  // Rounding up would put the first day of an age below it.
  return Math.floor(Number(count) * YEARS[unit as keyof typeof YEARS] * 1e4) / 1e4;
}

function fileSchema() {
  const text = z.string().check(z.trim(), z.minLength(1), z.maxLength(200));
  const note = z.optional(z.string());
  const loinc = text.check(z.refine(isLoincCode, 'is not a LOINC code: check its digits'));
  const limit = z.nullish(z.number());
  const writtenAge = text.check(z.regex(AGE, 'must be an age such as "28 days", "6 months" or "16 years"'));
  const age = z.optional(z.pipe(writtenAge, z.transform(yearsOf)));
  const zone = text.check(
    z.refine((name) => resolveTimeZoneInput(name) !== undefined, 'must be a zone such as Europe/Berlin'),
  );
  const codes = listOf(
    z.strictObject({
      code: text,
      loinc: z.nullable(loinc),
      unit: z.optional(text),
      bedside: z.optional(z.boolean()),
      note,
    }),
  );
  const means = z.enum(Object.keys(MEANINGS) as (keyof typeof MEANINGS)[]);
  const flags = listOf(z.strictObject({ flag: text, means: z.nullable(means), note }));
  const facility = z.string().check(z.trim(), z.maxLength(200));
  const confirmed = z.optional(z.boolean());
  const sender = z.strictObject({
    facility,
    confirmed,
    application: z.optional(text),
    category: z.optional(z.enum(['laboratory', 'imaging', 'procedure', 'vital-signs'])),
    obx14: z.optional(z.enum(['collected', 'reported'])),
    zone: z.optional(zone),
    flags,
    note,
  });
  return z.strictObject({
    version: z.literal(1),
    note,
    sources: listOf(
      z.strictObject({ facility: z.optional(facility), system: z.optional(text), confirmed, note, codes }),
    ),
    senders: listOf(sender),
    flags,
    limits: listOf(
      z.strictObject({ loinc, unit: text, low: limit, high: limit, fromAge: age, belowAge: age, note }),
    ),
  });
}

type CodesFile = z.output<ReturnType<typeof fileSchema>>;

interface Findings {
  readonly problems: string[];
  readonly warnings: string[];
}

const isConfirmed = ({ confirmed }: { readonly confirmed?: boolean | undefined }): boolean =>
  confirmed !== false;

/**
 * Reads the file of an institution's local codes, flags and critical limits, for the `localCodes` option of `connect`.
 * @throws LocalCodesError with every problem that it finds
 */
export function parseLocalCodes(file: Uint8Array | string): LocalCodes {
  const { json, text } = decodeLocalCodes(file);
  const parsed = fileSchema().safeParse(json, { error: en().localeError });
  if (!parsed.success)
    throw new LocalCodesError(
      parsed.error.issues.map(({ path, message }) => `${z.core.toDotPath(path) || 'the file'}: ${message}`),
    );
  const bytes = new TextEncoder().encode(text);
  const findings: Findings = { problems: [], warnings: repeatedMembers(bytes, jsonValueSpan(bytes, 0), []) };
  const { problems, warnings } = findings;
  const { sources, senders, flags, limits } = parsed.data;
  for (const [i, { facility, application }] of senders.entries())
    if (senders.findIndex((other) => other.facility === facility && other.application === application) < i)
      problems.push(`senders[${i}]: this sender is listed twice`);
  const local = {
    codes: readCodes(sources, findings),
    unmapped: new Set(
      sources
        .filter(isConfirmed)
        .flatMap((source) =>
          source.codes.flatMap(({ code, loinc }) => (loinc === null ? codeKey(source, code) : [])),
        ),
    ),
    bedside: new Set(
      sources
        .filter(isConfirmed)
        .flatMap((source) =>
          source.codes.flatMap(({ code, bedside }) => (bedside ? codeKey(source, code) : [])),
        ),
    ),
    flags: readFlags(flags, 'flags', problems),
    senders: senders
      .map((sender, i) => ({
        ...sender,
        flags: readFlags(sender.flags, `senders[${i}].flags`, problems),
      }))
      .filter(isConfirmed),
    limits: readLimits(limits, findings),
    warnings,
    unconfirmed: Object.entries({ sources, senders }).flatMap(([list, entries]) =>
      entries.flatMap((entry, i) => (isConfirmed(entry) ? [] : `${list}[${i}]`)),
    ),
  };
  if (problems.length > 0) throw new LocalCodesError([...problems, ...warnings]);
  return local;
}

/** @throws LocalCodesError */
export function decodeLocalCodes(file: Uint8Array | string): { json: unknown; text: string } {
  if (file.length > LOCAL_CODES_BYTES_MAX) throw new LocalCodesError(['the file is larger than 2 MiB']);
  try {
    const text = typeof file === 'string' ? file : decodeTextFile(file);
    return { json: parseJsonFile(text), text: text.trim() };
  } catch (error) {
    throw error instanceof SyntaxError ? new LocalCodesError([`the file is ${error.message}`]) : error;
  }
}

/** `JSON.parse` keeps only the last member of a name, so a second `limits` discards the first. */
function repeatedMembers(bytes: Uint8Array, span: JsonSpan, path: readonly (string | number)[]): string[] {
  const opening = String.fromCodePoint(bytes[span.start] ?? 0);
  if (opening === '[')
    return [...jsonElements(bytes, span)].flatMap((one, i) => repeatedMembers(bytes, one, [...path, i]));
  if (opening !== '{') return [];
  return [...Map.groupBy(jsonMembers(bytes, span), ({ name }) => name)].flatMap(([name, same]) => [
    ...(same.length > 1
      ? [`${z.core.toDotPath([...path, name])}: is repeated, and only the last one counts`]
      : []),
    ...same.flatMap(({ value }) => repeatedMembers(bytes, value, [...path, name])),
  ]);
}

function isMainCode(loinc: string): boolean {
  const { code } = testOfCode(loinc);
  return [code, ...Object.values(testOfCode(code).analyte?.units ?? {})].includes(loinc);
}

/**
 * Reports an entry that contradicts our tables. A test's equivalent codes grow with each release, which must not stop a
 * server, so an entry with such a code is only left out.
 */
function reportMismatch(problem: string, codes: readonly string[], { problems, warnings }: Findings): void {
  if (codes.every(isMainCode)) problems.push(problem);
  else warnings.push(`${problem} (this entry is ignored)`);
}

function readFlags(flags: CodesFile['flags'], place: string, problems: string[]): LocalFlag[] {
  for (const [i, { flag }] of flags.entries())
    if (flags.findIndex((other) => other.flag === flag) < i)
      problems.push(`${place}[${i}]: "${flag}" is listed twice`);
  return flags.flatMap(({ flag, means }) => (means === null ? [] : { flag, means: MEANINGS[means] }));
}

function readCodes(sources: CodesFile['sources'], findings: Findings): Map<string, LocalTest> {
  const { problems } = findings;
  const found = new Map<string, LocalTest>();
  for (const [i, source] of sources.entries()) {
    if (source.facility !== undefined && source.system !== undefined)
      problems.push(`sources[${i}]: give either "facility" or "system", not both`);
    for (const [k, { code, loinc, unit }] of source.codes.entries()) {
      if (loinc === null || !isConfirmed(source)) continue;
      const [place, test] = [`sources[${i}].codes[${k}]`, testOfCode(loinc)];
      if (found.has(codeKey(source, code)))
        problems.push(`${place}: "${code}" is listed twice for this source`);
      if (unit && test.unit && convertValue(1, unit, test.unit, test) === undefined)
        reportMismatch(`${place}: "${unit}" cannot be converted to ${test.unit}`, [loinc], findings);
      else found.set(codeKey(source, code), { code, loinc, unit });
    }
  }
  return found;
}

/** Converts each limit to the unit of its test. An unknown test uses the unit of its first limit. */
function readLimits(rows: CodesFile['limits'], findings: Findings): LocalLimit[] {
  /** Each limit with the code that the file gives for it. */
  const found = new Map<LocalLimit, string>();
  // If two limits overlap, the one under the test's main code applies.
  const mainFirst = [...rows.entries()].toSorted(
    ([, a], [, b]) => Number(isMainCode(b.loinc)) - Number(isMainCode(a.loinc)),
  );
  for (const [i, row] of mainFirst) {
    const report = (problem: string): void => void findings.problems.push(`limits[${i}]: ${problem}`);
    const test = testOfCode(row.loinc);
    const others = [...found.keys()].filter((other) => other.test === test.code);
    const unit = test.unit ?? others[0]?.unit ?? row.unit;
    const [low, high] = [row.low, row.high].map((value) =>
      typeof value === 'number' ? convertValue(value, row.unit, unit, test) : value,
    );
    // A limit without an age range applies only to adults, so that it is never used for a child by accident.
    const { belowAge: belowYears, fromAge: fromYears = belowYears === undefined ? ADULT_YEARS : 0 } = row;
    const end = belowYears ?? Infinity;
    const mismatch = (problem: string, ...codes: string[]): void =>
      reportMismatch(`limits[${i}]: ${problem}`, [row.loinc, ...codes], findings);
    const earlier = others.find(
      (other) => other.fromYears < end && fromYears < (other.belowYears ?? Infinity),
    );
    if (fromYears >= end) report('"fromAge" must be less than "belowAge"');
    if (row.low === undefined && row.high === undefined) report('give "low", "high" or both');
    else if ((row.low ?? -Infinity) >= (row.high ?? Infinity)) report('"low" must be less than "high"');
    else if (convertValue(1, row.unit, unit, test) === undefined)
      mismatch(`"${row.unit}" cannot be converted to ${unit}`);
    else if (isFarFromDefaults(test.code, low, high))
      mismatch(`it is more than 5 times above or below the default: is the unit really ${row.unit}?`);
    else if (earlier !== undefined)
      mismatch('another limit covers the same test and age', found.get(earlier) ?? row.loinc);
    else if (others.length === LIMITS_PER_TEST_MAX)
      mismatch(`a test can have at most ${LIMITS_PER_TEST_MAX} limits`);
    else {
      if (isBloodPressurePanel(test.code))
        findings.warnings.push(
          `limits[${i}]: it applies to neither pressure: use 8480-6 (systolic) or 8462-4 (diastolic)`,
        );
      // Its unit is probably wrong, so either side could switch an alert off.
      const doubt = isImpossible(test, { low, high })
        ? `it is not a possible limit for this test: is the unit really ${row.unit}?`
        : doubtAboutUnit(test, row);
      if (doubt) findings.warnings.push(`limits[${i}]: ${doubt} (this entry is ignored)`);
      else found.set({ test: test.code, unit, fromYears, belowYears, low, high }, row.loinc);
    }
  }
  return [...found.keys()];
}

/** Whether no patient would reach a limit, or every patient would. */
function isImpossible({ code, sign }: Test, { low, high }: Pick<LocalLimit, 'low' | 'high'>): boolean {
  const bands = urgentMeasureOf(code)?.bands ?? [];
  const [lows, highs] = [bands.flatMap(([, one]) => one ?? []), bands.flatMap(([, , one]) => one ?? [])];
  const lowest = lows.length === 0 ? 0 : Math.min(...lows);
  const highest = highs.length === 0 ? Infinity : Math.max(...highs);
  // The body keeps electrolytes and the pH in a narrow band, unlike enzymes and cell counts.
  const margin = highest < 10 * lowest ? 1.5 * (highest - lowest) : Infinity;
  const [min, max] = sign?.plausible ?? [Math.max(0, lowest - margin), highest + margin];
  const isOutside = [low, high].some((limit) => typeof limit === 'number' && (limit < min || limit > max));
  const isCrossed = (low ?? -Infinity) >= highest || (high ?? Infinity) <= lowest;
  return (sign !== undefined || bands.length > 0) && (isOutside || isCrossed);
}

/**
 * Catches a mix-up of units that are close, such as magnesium's mg/dL and mmol/L: a limit that drops many of the default's
 * alerts, in an entry that fits the defaults far better in another unit. A limit that is too strict only adds alerts.
 */
function doubtAboutUnit(test: Test, row: CodesFile['limits'][number]): string | undefined {
  const measure = urgentMeasureOf(test.code);
  if (measure === undefined || measure.code === PARACETAMOL) return undefined;
  const [, ...defaults] = measure.bands.find(([yearsMax]) => (row.belowAge ?? Infinity) <= yearsMax) ?? [];
  /** The logarithm of the factor by which each side is looser than its default. */
  const loosenessIn = (unit: string): number[] =>
    [row.low, row.high].flatMap((limit, side) => {
      const [value, usual] = [limit && convertValue(limit, unit, measure.ucum, test), defaults[side]];
      return value && usual ? Math.log(side === 0 ? usual / value : value / usual) : [];
    });
  const misfitIn = (unit: string): number => loosenessIn(unit).reduce((sum, one) => sum + Math.abs(one), 0);
  if (!loosenessIn(row.unit).some((one) => one > Math.log(LOOSENESS_MAX))) return undefined;
  const meant = Object.keys(test.analyte?.units ?? {}).find(
    (unit) => misfitIn(unit) < BETTER_FIT * misfitIn(row.unit),
  );
  return (
    meant &&
    `it looks like a limit in ${meant}: is the unit really ${row.unit}? If so, convert it to ${meant}`
  );
}

/** Catches unit mistakes: a haemoglobin limit of 7 g/L was meant as g/dL, and would suppress every alert. */
function isFarFromDefaults(code: string, ...limits: (number | null | undefined)[]): boolean {
  return limits.some((limit, side) => {
    const defaults = (urgentMeasureOf(code)?.bands ?? []).flatMap((band) => band[side + 1] ?? []);
    return (
      typeof limit === 'number' &&
      defaults.length > 0 &&
      defaults.every((one) => limit > one * 5 || limit < one / 5)
    );
  });
}
