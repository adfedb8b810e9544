import { isObject, textOf, type JsonObject } from '#client/clinical';
import {
  dateSpans,
  parseDateSpan,
  stringValues,
  tokenValues,
  valuesAtPath,
  type TimeSpan,
  type TokenValue,
} from './element-values.ts';
import { exactJsonNumber } from '../format/exact-json.ts';
import { fhirError } from '../fhir-error.ts';
import type { SearchParameter, SearchParameterKind } from './parameters.ts';

/** One value of a parameter, ready to be compared with what is at its elements. */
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

/** What stands at the parameter's elements. */
export const parameterValues = (resource: JsonObject, { paths, target }: SearchParameter): unknown[] =>
  paths
    .flatMap((path) => (path === '' ? [resource] : valuesAtPath(resource, path)))
    .filter((value) => target === undefined || mayBe(value, target));

/** What does not say where it leads may lead there. */
function mayBe(reference: unknown, type: string): boolean {
  const text = isObject(reference) ? textOf(reference['reference']) : undefined;
  const [, actual] = /(?:^|\/)([A-Z][A-Za-z]+)\/[^/]+(?:\/_history\/[^/]+)?$/.exec(text ?? '') ?? [];
  return actual === undefined || actual === type;
}

/** @throws FhirError for a value that is none of its kind */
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
      return modifier === 'text' ? textMatcher(text) : tokenMatcher(text);
    case 'string':
      return stringMatcher(text, modifier);
    case 'uri':
      return (value) => value === text;
    case 'reference':
      return modifier === 'identifier' ? identifierMatcher(text) : referenceMatcher(text);
    case 'date':
      return dateMatcher(name, text);
    case 'number':
    case 'quantity':
      return quantityMatcher(name, text);
  }
}

function compositeMatcher({ name, parts = [] }: SearchParameter, text: string): ValueMatcher {
  const values = text.split('$');
  if (values.length !== parts.length)
    throw fhirError(
      400,
      'value',
      `${name} takes ${parts.map((part) => part.name).join('$')}, such as 8480-6$gt140`,
      name,
    );
  const tests = parts.map((part, i) => [part, createMatcher(part, undefined, values[i] ?? '')] as const);
  return (value) => isObject(value) && tests.every(([part, test]) => matchesAnyValue(value, part, test));
}

const folded = (text: string): string => text.normalize('NFKD').replaceAll(/\p{M}/gu, '').toLowerCase();

function tokenMatcher(text: string): ValueMatcher {
  const bar = text.indexOf('|');
  const [system, code] = bar < 0 ? [undefined, text] : [text.slice(0, bar), text.slice(bar + 1)];
  const isIt = (token: TokenValue): boolean => {
    if (token.code === undefined || (code !== '' && token.code !== code)) return false;
    // A plain code has the system that its element implies.
    return system === undefined || token.system === undefined || token.system === system;
  };
  const isBare = ({ system: own }: TokenValue): boolean => own === undefined;
  return (value) => tokenValues(value).some((token) => isIt(token) && (system !== '' || isBare(token)));
}

function textMatcher(text: string): ValueMatcher {
  const wanted = folded(text);
  return (value) => tokenValues(value).some(({ texts }) => texts.some((one) => folded(one).includes(wanted)));
}

function stringMatcher(text: string, modifier: string | undefined): ValueMatcher {
  if (modifier === 'exact') return (value) => stringValues(value).includes(text);
  const wanted = folded(text);
  if (modifier === 'contains')
    return (value) => stringValues(value).some((one) => folded(one).includes(wanted));
  const begins = (one: string, word: string): boolean =>
    folded(one).startsWith(word) || folded(one).includes(` ${word}`);
  // A name is typed as it is said, `luna mccullough`, and lies in parts.
  const words = wanted.split(/\s+/).filter((word) => word !== '');
  return (value) => {
    const texts = stringValues(value);
    return isObject(value)
      ? words.every((word) => texts.some((one) => begins(one, word)))
      : texts.some((one) => begins(one, wanted));
  };
}

/** `Type/id` at the end of a reference, wherever its server is. */
const placeOf = (reference: string): string => reference.split('/').slice(-2).join('/');

function referenceMatcher(text: string): ValueMatcher {
  const wanted = text.includes('/') ? placeOf(text) : undefined;
  return (value) => {
    const reference = isObject(value) ? textOf(value['reference']) : textOf(value);
    if (reference === undefined) return false;
    return wanted === undefined
      ? reference === text || reference.endsWith(`/${text}`)
      : placeOf(reference) === wanted;
  };
}

function identifierMatcher(text: string): ValueMatcher {
  const isIt = tokenMatcher(text);
  return (value) => isObject(value) && value['identifier'] !== undefined && isIt(value['identifier']);
}

function prefixed(text: string): [Prefix, string] {
  const prefix = PREFIXES.find((one) => text.startsWith(one));
  return prefix === undefined ? ['eq', text] : [prefix, text.slice(2)];
}

function dateMatcher(name: string, text: string): ValueMatcher {
  const [prefix, written] = prefixed(text);
  // The plus of a time zone is a space where somebody forgot to encode it.
  const wanted = parseDateSpan(written.replace(' ', '+'));
  if (wanted === undefined)
    throw fhirError(400, 'value', `${name} takes a date such as ge2026-12-11 or 2026-12-11T08:30:00Z`, name);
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
    // Something that lasts counts from the moment that it begins, and until it ends.
    ge: toMs > wanted.fromMs,
    le: fromMs < wanted.toMs,
    sa: fromMs >= wanted.toMs,
    eb: toMs <= wanted.fromMs,
    ap: fromMs < wanted.toMs + slackMs && toMs > wanted.fromMs - slackMs,
  }[prefix];
}

function quantityMatcher(name: string, text: string): ValueMatcher {
  const [prefix, written] = prefixed(text);
  const [number = '', system = '', unit = ''] = written.split('|');
  const wanted = /^[+-]?\d{1,20}(?:\.\d{1,20})?(?:[eE][+-]?\d{1,3})?$/.test(number)
    ? Number(number)
    : undefined;
  if (wanted === undefined)
    throw fhirError(
      400,
      'value',
      `${name} takes a number such as gt5.4 or 5.4|http://unitsofmeasure.org|mg`,
      name,
    );
  // As exact as it was written: 5.4 is everything from 5.35 up to 5.45.
  const [mantissa = '', exponent = '0'] = number.toLowerCase().split('e');
  const half = 10 ** (Number(exponent) - (mantissa.split('.')[1] ?? '').length) / 2;
  return (value) => {
    const actual = exactJsonNumber(value) ?? (isObject(value) ? exactJsonNumber(value['value']) : undefined);
    if (actual === undefined || !compareNumber(prefix, actual, wanted, half)) return false;
    if (unit === '' || !isObject(value)) return true;
    const isUnit = value['code'] === unit || (system === '' && value['unit'] === unit);
    return isUnit && (system === '' || value['system'] === system);
  };
}

function compareNumber(prefix: Prefix, actual: number, wanted: number, half: number): boolean {
  const isEqual = Math.abs(actual - wanted) <= half;
  return {
    eq: isEqual,
    ne: !isEqual,
    gt: actual > wanted,
    lt: actual < wanted,
    ge: actual >= wanted,
    le: actual <= wanted,
    sa: actual > wanted,
    eb: actual < wanted,
    ap: Math.abs(actual - wanted) <= Math.abs(wanted) / 10,
  }[prefix];
}
