import { isObject, parseReference, textOf, toR4, type JsonObject } from '#client/clinical';
import {
  dateSpans,
  numberSpan,
  parseDateSpan,
  stringValues,
  tokenValues,
  valuesAtPath,
  type NumberSpan,
  type TimeSpan,
} from './element-values.ts';
import { fhirError } from '../fhir-error.ts';
import type { SearchParameter, SearchParameterKind } from './parameters.ts';

/** Tests an element against one value of a search parameter. */
export type ValueMatcher = (value: unknown) => boolean;

const PREFIXES = ['eq', 'ne', 'gt', 'lt', 'ge', 'le', 'sa', 'eb', 'ap'] as const;
type Prefix = (typeof PREFIXES)[number];

export const SEARCH_MODIFIERS: Readonly<Record<SearchParameterKind, readonly string[]>> = {
  composite: [],
  date: ['missing'],
  number: ['missing'],
  quantity: ['missing'],
  reference: ['missing', 'identifier'],
  string: ['missing', 'exact', 'contains'],
  token: ['missing', 'text', 'not'],
  uri: ['missing'],
};

/** Whether any value at the parameter's elements passes. */
export const matchesAnyValue = (
  resource: JsonObject,
  parameter: SearchParameter,
  test: ValueMatcher,
): boolean => parameterValues(resource, parameter).some(test);

/** Cached, because a search reads each resource many times, and `toR4` remembers only those that it changed. */
const r4Forms = new WeakMap<JsonObject, JsonObject>();

function r4FormOf(resource: JsonObject): JsonObject {
  const form = r4Forms.get(resource) ?? toR4(resource);
  r4Forms.set(resource, form);
  return form;
}

/** The values of the parameter's elements. Its paths are those of R4, whatever version the resource has. */
export const parameterValues = (resource: JsonObject, { paths, target }: SearchParameter): unknown[] =>
  paths
    .flatMap((path) => (path === '' ? [resource] : valuesAtPath(r4FormOf(resource), path)))
    .filter((value) => target === undefined || (referencedType(value) ?? target) === target);

/** The target type of a Reference, if it states one. */
export const referencedType = (value: unknown): string | undefined =>
  isObject(value)
    ? (parseReference(textOf(value['reference']) ?? '').type ?? textOf(value['type']))
    : undefined;

/** Splits at each separator that is not escaped, and keeps the escapes: http://hl7.org/fhir/R4/search.html#escaping */
export function splitEscaped(text: string, separator: ',' | '|' | '$'): string[] {
  const parts: string[] = [];
  let start = 0;
  for (let i = 0; i < text.length; i += 1) {
    if (text[i] === '\\') i += 1;
    else if (text[i] === separator) {
      parts.push(text.slice(start, i));
      start = i + 1;
    }
  }
  return [...parts, text.slice(start)];
}

export const unescaped = (text: string): string => text.replaceAll(/\\([$,|\\])/g, '$1');

/**
 * @param text one value, with its escapes
 * @throws FhirError for a value that does not fit the parameter
 */
export function createMatcher(
  parameter: SearchParameter,
  modifier: string | undefined,
  text: string,
): ValueMatcher {
  const { kind, name } = parameter;
  switch (kind) {
    case 'composite':
      return compositeMatcher(parameter, text);
    case 'token':
      return modifier === 'text' ? textMatcher(unescaped(text)) : tokenMatcher(text);
    case 'string':
      return stringMatcher(unescaped(text), modifier);
    case 'uri':
      return (value) => value === unescaped(text);
    case 'reference':
      return modifier === 'identifier' ? identifierMatcher(text) : referenceMatcher(unescaped(text));
    case 'date':
      return dateMatcher(name, text);
    case 'number':
    case 'quantity':
      return quantityMatcher(name, text);
  }
}

function compositeMatcher({ name, parts = [] }: SearchParameter, text: string): ValueMatcher {
  const values = splitEscaped(text, '$');
  if (values.length !== parts.length)
    throw fhirError(
      400,
      'value',
      `${name} must have the form ${parts.map((part) => part.name).join('$')}, such as 8480-6$gt140`,
      name,
    );
  const tests = parts.map((part, i) => [part, createMatcher(part, undefined, values[i] ?? '')] as const);
  return (value) => isObject(value) && tests.every(([part, test]) => matchesAnyValue(value, part, test));
}

export const foldText = (text: string): string =>
  text.normalize('NFKD').replaceAll(/\p{M}/gu, '').toLowerCase();

/** Parses a token. An undefined system or an empty code matches any value. */
export function parseToken(text: string): { system: string | undefined; code: string } {
  const [first = '', ...rest] = splitEscaped(text, '|').map(unescaped);
  return rest.length === 0 ? { system: undefined, code: first } : { system: first, code: rest.join('|') };
}

function tokenMatcher(text: string): ValueMatcher {
  const { system, code } = parseToken(text);
  return (value) =>
    tokenValues(value).some((token) => {
      if (token.code === undefined || (code !== '' && token.code !== code)) return false;
      // Only a plain `code` element has an implied system.
      return system === undefined || !isObject(value) || (token.system ?? '') === system;
    });
}

function textMatcher(text: string): ValueMatcher {
  const wanted = foldText(text);
  return (value) =>
    tokenValues(value).some(({ texts }) => texts.some((one) => foldText(one).includes(wanted)));
}

function stringMatcher(text: string, modifier: string | undefined): ValueMatcher {
  if (modifier === 'exact') return (value) => stringValues(value).includes(text);
  const wanted = foldText(text);
  if (modifier === 'contains')
    return (value) => stringValues(value).some((one) => foldText(one).includes(wanted));
  const begins = (one: string, word: string): boolean =>
    foldText(one).startsWith(word) || foldText(one).includes(` ${word}`);
  // A name is typed as one string, such as `luna mccullough`, but stored in parts.
  const words = wanted.split(/\s+/).filter((word) => word !== '');
  return (value) => {
    const texts = stringValues(value);
    return isObject(value)
      ? words.every((word) => texts.some((one) => begins(one, word)))
      : texts.some((one) => begins(one, wanted));
  };
}

/**
 * Matches references. An id on another server never matches a local id, and a value without a version matches
 * every version.
 */
function referenceMatcher(text: string): ValueMatcher {
  const wanted = parseReference(text);
  return (value) => {
    if (!isObject(value)) return value === text || textOf(value)?.startsWith(`${text}|`) === true;
    const { key, type, server, version } = parseReference(textOf(value['reference']) ?? '');
    if (server !== wanted.server || (wanted.version ?? version) !== version) return false;
    return key === wanted.key || key === `${type}/${text}`;
  };
}

function identifierMatcher(text: string): ValueMatcher {
  const isIt = tokenMatcher(text);
  return (value) => isObject(value) && value['identifier'] !== undefined && isIt(value['identifier']);
}

export function prefixed(text: string): [Prefix, string] {
  const prefix = PREFIXES.find((one) => text.startsWith(one));
  return prefix === undefined ? ['eq', text] : [prefix, text.slice(2)];
}

function dateMatcher(name: string, text: string): ValueMatcher {
  const [prefix, written] = prefixed(text);
  // An unencoded plus sign in a time zone arrives as a space.
  const wanted = parseDateSpan(written.replace(' ', '+'));
  if (wanted === undefined)
    throw fhirError(
      400,
      'value',
      `${name} must be a date such as ge2026-12-11 or 2026-12-11T08:30:00Z`,
      name,
    );
  return (value) => dateSpans(value).some((span) => compareDate(prefix, span, wanted));
}

/** http://hl7.org/fhir/R4/search.html#prefix */
function compareDate(prefix: Prefix, { fromMs, toMs }: TimeSpan, wanted: TimeSpan): boolean {
  const isWithin = fromMs >= wanted.fromMs && toMs <= wanted.toMs;
  const slackMs = Math.abs(Date.now() - wanted.fromMs) / 10;
  return {
    eq: isWithin,
    ne: !isWithin,
    gt: toMs > wanted.toMs,
    lt: fromMs < wanted.fromMs,
    // A period matches from its start until its end.
    ge: toMs > wanted.fromMs,
    le: fromMs < wanted.toMs,
    sa: fromMs >= wanted.toMs,
    eb: toMs <= wanted.fromMs,
    ap: fromMs < wanted.toMs + slackMs && toMs > wanted.fromMs - slackMs,
  }[prefix];
}

function quantityMatcher(name: string, text: string): ValueMatcher {
  const [prefix, written] = prefixed(text);
  const parts = splitEscaped(written, '|').map(unescaped);
  const [number = '', system = '', unit = ''] = parts;
  const wanted = /^[+-]?\d{1,20}(?:\.\d{1,20})?(?:[eE][+-]?\d{1,3})?$/.test(number)
    ? Number(number)
    : undefined;
  if (wanted === undefined || (parts.length !== 1 && parts.length !== 3))
    throw fhirError(
      400,
      'value',
      `${name} must be a number such as gt5.4 or 5.4|http://unitsofmeasure.org|mg`,
      name,
    );
  // Match at the written precision: 5.4 covers 5.35 up to 5.45.
  const [mantissa = '', exponent = '0'] = number.toLowerCase().split('e');
  const half = 10 ** (Number(exponent) - (mantissa.split('.')[1] ?? '').length) / 2;
  return (value) => {
    const span = numberSpan(value);
    if (span === undefined || !compareNumber(prefix, span, wanted, half)) return false;
    const { quantity } = span;
    if (unit === '' || !isObject(quantity)) return true;
    const isUnit = quantity['code'] === unit || (system === '' && quantity['unit'] === unit);
    return isUnit && (system === '' || quantity['system'] === system);
  };
}

/** Removes floating-point error from a sum of decimals. */
const rounded = (sum: number): number => Number(sum.toPrecision(15));

function compareNumber(prefix: Prefix, { low, high }: NumberSpan, wanted: number, half: number): boolean {
  const isEqual =
    (low === wanted && high === wanted) || (low >= rounded(wanted - half) && high < rounded(wanted + half));
  const slack = Math.abs(wanted) / 10;
  return {
    eq: isEqual,
    ne: !isEqual,
    gt: high > wanted,
    lt: low < wanted,
    ge: high >= wanted,
    le: low <= wanted,
    sa: low > wanted,
    eb: high < wanted,
    ap: low <= wanted + slack && high >= wanted - slack,
  }[prefix];
}
