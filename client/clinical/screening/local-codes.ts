/**
 * Applies an institution's local codes, flags and limits to a record that is being written, and finds codes
 * that have no mapping.
 */
import { isLabResult } from '../category.ts';
import { conceptName } from '../datatypes/codeable-concept.ts';
import { unknownFlags } from '../measurement/flags.ts';
import { createRecordContext, type RecordContext } from '../meaning/record-context.ts';
import { parentsOf } from '../meaning/result-parents.ts';
import { HL7_SYSTEM } from '../codes/hl7-names.ts';
import { originOf, withOrigin } from '../identity/origin.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { observationsIn } from './urgent-findings.ts';
import type { LocalLimit } from '../laboratory/urgent-limits.ts';
import { interpretObservation } from '../measurement/interpret.ts';
import { labelsOf, type LocalFlag, type LocalMeaning, type LocalTest } from '../laboratory/local-meaning.ts';
import { loincCodesOf, testCodesOf, VITAL_SIGNS_PANEL } from '../codes/standard-codes.ts';

/** The source of a set of codes. If neither member is set, the codes are test names, as in a table. */
export interface CodeSource {
  /** The sending facility of HL7 v2 messages (MSH-4). */
  readonly facility?: string | undefined;
  /** The code system in FHIR resources. */
  readonly system?: string | undefined;
}

/** Settings for one HL7 v2 sender: its deviations from the standard, and defaults for data that it omits. */
export interface SenderHabits {
  /** MSH-4. */
  readonly facility: string;
  /** MSH-3. Without it, the entry covers the facility's other applications. */
  readonly application?: string | undefined;
  /** The category of all its reports. */
  readonly category?: 'laboratory' | 'imaging' | 'procedure' | 'vital-signs' | undefined;
  /**
   * The meaning of OBX-14. With `reported` it holds the report time, so results use their order's collection
   * time.
   */
  readonly obx14?: 'collected' | 'reported' | undefined;
  /** The zone of its times that have no offset. */
  readonly zone?: string | undefined;
  readonly flags: readonly LocalFlag[];
}

/** An institution's own codes, flags and critical limits. `parseLocalCodes` reads them from their file. */
export interface LocalCodes {
  /** Local tests, keyed by `codeKey`. */
  readonly codes: ReadonlyMap<string, LocalTest>;
  /** The codes that are listed without a LOINC code, keyed like `codes`. @internal */
  readonly unmapped?: ReadonlySet<string>;
  /** The codes that are bedside charting, keyed like `codes`. */
  readonly bedside?: ReadonlySet<string>;
  readonly flags: readonly LocalFlag[];
  readonly limits: readonly LocalLimit[];
  readonly senders?: readonly SenderHabits[];
  /** Mistakes in the file that an earlier release accepted. `phr codes check` refuses them. */
  readonly warnings?: readonly string[];
  /** The places of the drafted entries, which have no effect yet. @internal */
  readonly unconfirmed?: readonly string[];
}

/** A test code or flag that has no mapping. It contains no patient data. */
export interface UnmappedCode extends CodeSource {
  readonly kind: 'code' | 'flag';
  readonly code: string;
  /** The name that came with a test's code. */
  readonly name?: string;
  /** The LOINC code of the test that the name was matched to, if any. */
  readonly guess?: string;
}

const LABEL_LENGTH_MAX = 100;
const HL7_CODES = `${HL7_SYSTEM}:code:`;

/** Codes are case-sensitive, and names are not. */
export const codeKey = ({ facility, system }: CodeSource, code: string): string =>
  JSON.stringify([facility, system, (facility ?? system) === undefined ? code.toLowerCase() : code]);

/** The codes of a test with their sources, and then its name. */
function sourcedCodes(concept: unknown): (CodeSource & { code: string })[] {
  const coded = objectsOf(at(concept, 'coding')).flatMap((coding) => {
    const [system, code] = [textOf(coding['system']), textOf(coding['code'])?.trim()];
    return code === undefined ? [] : { ...sourceOf(system), code };
  });
  const name = textOf(at(concept, 'text'))?.trim();
  return name === undefined ? coded : [...coded, { code: name }];
}

function sourceOf(system: string | undefined): CodeSource {
  if (system === undefined) return {};
  if (!system.startsWith(HL7_CODES)) return { system };
  try {
    return { facility: decodeURIComponent(system.slice(HL7_CODES.length).split(':')[0] ?? '') };
  } catch {
    return { system };
  }
}

/**
 * Returns the resource with the applicable local code entries attached. Entries from an earlier version are
 * kept unless replaced.
 */
export function withLocalCodes(resource: Resource, local: LocalCodes | undefined): Resource {
  const parts = observationsIn(resource).flatMap((one) => [one, ...objectsOf(one['component'])]);
  if (local === undefined || parts.length === 0) return resource;
  const origin = originOf(resource);
  const mapped = parts.flatMap(({ code: concept }) =>
    sourcedCodes(concept)
      // Another laboratory may use the same name, so a name does not overrule a standard code.
      .filter(
        ({ facility, system }) => (facility ?? system) !== undefined || testCodesOf(concept).length === 0,
      )
      .flatMap(({ code, ...source }) => {
        const test = local.codes.get(codeKey(source, code));
        return test === undefined ? [] : { ...test, code };
      })
      .slice(0, 1),
  );
  const sent = new Set(parts.flatMap(({ interpretation }) => labelsOf(interpretation)));
  const codes = distinctBy([...mapped, ...(origin.local?.codes ?? [])], ({ code }) => code);
  const flags = distinctBy(
    [...local.flags.filter(({ flag }) => sent.has(flag)), ...(origin.local?.flags ?? [])],
    ({ flag }) => flag,
  );
  const coded = withOrigin(resource, { local: { codes, flags, limits: [] } });
  const context = createRecordContext([coded], { nowMs: 0 });
  const tests = new Set(
    observationsIn(coded).flatMap((one) =>
      interpretObservation(one, context).measurements.map(({ test }) => test?.code),
    ),
  );
  const own = local.limits.filter(({ test }) => tests.has(test));
  const kept = (origin.local?.limits ?? []).filter(({ test }) => !own.some((one) => one.test === test));
  const meaning: LocalMeaning = { codes, flags, limits: [...own, ...kept] };
  const isEmpty = codes.length + flags.length + meaning.limits.length === 0;
  return isEmpty ? resource : withOrigin(resource, { ...origin, local: meaning });
}

/**
 * Returns a stored resource without the mappings that the file has since withdrawn or changed, and with today's instead.
 * Undefined if it has none. A code that the file does not list may be another institution's, and so may a bare name.
 * @param isOwn whether the caller stored it
 */
export function withCorrectedCodes(
  resource: Resource,
  local: LocalCodes,
  isOwn: boolean,
): Resource | undefined {
  const origin = originOf(resource);
  const sent = observationsIn(resource)
    .flatMap((one) => [one, ...objectsOf(one['component'])])
    .flatMap(({ code }) => sourcedCodes(code))
    .filter(({ facility, system }) => isOwn || (facility ?? system) !== undefined);
  const isWrong = ({ code, loinc }: LocalTest): boolean => {
    const keys = sent.flatMap((one) => (one.code === code ? codeKey(one, code) : []));
    const [today] = keys.flatMap((key) => local.codes.get(key) ?? []);
    return today ? today.loinc !== loinc : keys.some((key) => local.unmapped?.has(key));
  };
  if (!origin.local?.codes.some(isWrong)) return undefined;
  const kept = { ...origin.local, codes: origin.local.codes.filter((one) => !isWrong(one)) };
  return withLocalCodes(withOrigin(resource, { ...origin, local: kept }), local);
}

/** Whether the institution has marked a result's code or its panel's as bedside charting, or those of all a report's results. */
export function isBedsideCharting(
  resource: JsonObject,
  context: RecordContext,
  { bedside }: Pick<LocalCodes, 'bedside'> = {},
): boolean {
  if (!bedside?.size) return false;
  const isMarked = (one: JsonObject | undefined): boolean =>
    sourcedCodes(one?.['code']).some(({ code, ...source }) => bedside.has(codeKey(source, code)));
  const results = objectsOf(resource['result']).map((one) => context.resolve(one, resource));
  return (
    [resource, ...parentsOf(resource, context)].some(isMarked) ||
    (results.length > 0 && results.every(isMarked))
  );
}

const distinctBy = <T>(all: readonly T[], keyOf: (one: T) => string): T[] =>
  [...Map.groupBy(all, keyOf).values()].flatMap((same) => same.slice(0, 1));

/**
 * Returns search keywords for the LOINC equivalents of a record's other codes, so that trends include the
 * record.
 */
export const localKeywords = (resource: JsonObject): string[] =>
  [
    ...(originOf(resource).local?.codes ?? []).map(({ loinc }) => loinc),
    ...[resource, ...objectsOf(resource['component'])].flatMap(({ code }) =>
      loincCodesOf(code).filter((loinc) => !labelsOf(code).includes(loinc)),
    ),
  ].map((code) => `loinc:${code}`);

/** The codes and flags in a record's results that are neither standard nor mapped by the institution. */
export const findUnmappedCodes = (resource: JsonObject, context: RecordContext): UnmappedCode[] =>
  observationsIn(resource).flatMap((observation) =>
    interpretObservation(observation, context).measurements.flatMap((one): UnmappedCode[] => {
      if (one.reported === undefined && !isLabResult(observation)) return [];
      const flags = unknownFlags(one.standard).map((code) => ({ kind: 'flag', code: cut(code) }) as const);
      const codes = one.isCoded ? [] : sourcedCodes(one.part['code']);
      const first = codes.find(({ code }) => code !== VITAL_SIGNS_PANEL);
      if (first === undefined) return flags;
      const name = textOf(conceptName(one.part['code'], 'en'));
      const known = {
        ...(name && { name: cut(name) }),
        ...(one.test && { guess: one.guess ?? one.test.code }),
      };
      return [{ kind: 'code', ...first, code: cut(first.code), ...known }, ...flags];
    }),
  );

const cut = (label: string): string => label.replaceAll(/\p{Cc}/gu, ' ').slice(0, LABEL_LENGTH_MAX);
