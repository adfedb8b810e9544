import { isObject, objectsOf, type JsonObject } from '../resource.ts';
import { OFFSETS } from '../vitals/sampled-data.ts';
import { TIME_OF_DAY, type ResearchDates } from './dates.ts';

export interface SafeHarborFinding {
  /** Member names from the root, e.g. `component.code.text`. */
  readonly path: string;
  readonly what: 'identifying member' | 'date below the year' | 'contact or number' | 'free text';
}

const IDENTIFYING = new Set([
  'name',
  'telecom',
  'address',
  'identifier',
  'photo',
  'contact',
  'text',
  'div',
  'note',
  'contained',
  'extension',
  'modifierExtension',
  'serialNumber',
  'udiCarrier',
  'url',
  'attachment',
  'data',
  'performer',
  'recorder',
  'asserter',
  'encounter',
  'display',
  'valueString',
  'lotNumber',
  'location',
]);
const FULL_DATE = /\b\d{4}-\d{2}|\b\d{1,2}[./]\d{1,2}[./]\d{2,4}\b/;
const PSEUDONYM = /^(?:Patient\/)?[0-9a-f]{24}(?:-\d+)?$/;
/** An e-mail address, a telephone or social security number, an IP address. */
const CONTACT = /\S+@\S+\.\S+|\b\d{3}-\d{2}-\d{4}\b|(?:\+|\b00)\d[\d ()/-]{6,}\d|\b\d{1,3}(?:\.\d{1,3}){3}\b/;

/** The form of FHIR value set codes. Anything else is treated as free text. */
const CODE_WORD = /^[a-z]+(?:-[a-z]+)*$/;
const GENDERS: ReadonlySet<string> = new Set(['male', 'female', 'other', 'unknown']);
/** Members whose values are not value set codes. */
const WRITTEN: ReadonlySet<string> = new Set([
  'unit',
  'comparator',
  'reference',
  'data',
  'resourceType',
  'id',
  'when',
]);
const YEAR = /^\d{4}$/;
/** The largest bare integer accepted as a count. Postal codes and file numbers have more digits. */
const COUNT_MAX = 9_999;

const DAY = /^\d{4}-\d{2}-\d{2}$/;
const EVENT_DATE = /DateTime$|^(?:authoredOn|recordedDate|dateAsserted|when[A-Z]\w+|start|end)$/;
/** SampledData.data: decimals with at most six digits before the point, or the markers E, U and L. */
const SAFE_SAMPLES_PATTERN = /^(?:(?:-?\d{1,6}(?:\.\d+)?(?:e-\d{1,3})?|[EUL])(?: |$))+$/;
const DEPTH_MAX = 24;

/** Whether an extension holds nothing but the offsets of samples, in milliseconds. */
function isSampleOffsets({ url, valueCode, ...rest }: JsonObject): boolean {
  const offsets = typeof valueCode === 'string' ? valueCode.split(' ') : [''];
  return url === OFFSETS && Object.keys(rest).length === 0 && offsets.every((one) => /^\d{1,11}$/.test(one));
}

function findingIn(text: string, name: string, dates: ResearchDates): SafeHarborFinding['what'] | undefined {
  const isMoment = dates === 'times' && DAY.test(text.slice(0, 10)) && TIME_OF_DAY.test(text.slice(10));
  if (dates !== 'years' && EVENT_DATE.test(name) && (DAY.test(text) || isMoment)) return undefined;
  // Codes may contain hyphens and dots, and belong to a published system.
  if (name === 'system') return undefined;
  if (name === 'code') return /[\s@]|:\/\//.test(text) ? 'contact or number' : undefined;
  if (FULL_DATE.test(text)) return 'date below the year';
  if (CONTACT.test(text)) return 'contact or number';
  const isWord = name === 'gender' ? GENDERS.has(text) : CODE_WORD.test(text) || YEAR.test(text);
  return isWord || WRITTEN.has(name) ? undefined : 'free text';
}

/** `data` is treated as an attachment unless it is sampled data that contains only numbers. */
const isSamples = (name: string, child: unknown, path: readonly string[]): boolean =>
  name === 'data' &&
  path.at(-1) === 'valueSampledData' &&
  typeof child === 'string' &&
  SAFE_SAMPLES_PATTERN.test(child);

const isOffsets = (name: string, child: unknown, path: readonly string[]): boolean =>
  name === 'extension' &&
  path.at(-1) === 'valueSampledData' &&
  Array.isArray(child) &&
  child.every((one: unknown) => isObject(one) && isSampleOffsets(one));

const UNKNOWN =
  '[{"url":"http://hl7.org/fhir/StructureDefinition/data-absent-reason","valueCode":"unknown"}]';
const isUnknown = (name: string, child: unknown): boolean =>
  name === 'extension' && JSON.stringify(child) === UNKNOWN;

/**
 * Finds Safe Harbor identifiers in exported data, independently of the code that built it.
 * It recognises fields and patterns, not
 * meaning. `kept` says which shifted dates to accept; `true` means `moved`.
 */
export function safeHarborFindings(
  value: unknown,
  path: readonly string[] = [],
  kept: boolean | ResearchDates = 'years',
): SafeHarborFinding[] {
  const dates = kept === true ? 'moved' : kept || 'years';
  if (path.length > DEPTH_MAX) return [{ path: path.join('.'), what: 'identifying member' }];
  if (Array.isArray(value)) return value.flatMap((one: unknown) => safeHarborFindings(one, path, dates));
  const here = path.join('.');
  if (typeof value === 'string') {
    // Skip this export's pseudonyms, whose first digits can look like a telephone number.
    if (['reference', 'id'].includes(path.at(-1) ?? '') && PSEUDONYM.test(value)) return [];
    const what = findingIn(value, path.at(-1) ?? '', dates);
    return what === undefined ? [] : [{ path: here, what }];
  }
  if (typeof value === 'number' && path.at(-1) === 'valueInteger' && value > COUNT_MAX)
    return [{ path: here, what: 'contact or number' }];
  return objectsOf(value).flatMap((object: JsonObject) =>
    Object.entries(object).flatMap(([name, child]): SafeHarborFinding[] =>
      isSamples(name, child, path) ||
      isUnknown(name, child) ||
      (dates === 'times' && isOffsets(name, child, path))
        ? []
        : IDENTIFYING.has(name)
          ? [{ path: [...path, name].join('.'), what: 'identifying member' }]
          : safeHarborFindings(child, [...path, name], dates),
    ),
  );
}
