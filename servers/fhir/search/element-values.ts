import { exactJsonNumber } from '../format/exact-json.ts';
import { at, elementsOf, isObject, textOf, type JsonObject } from '#client/clinical';

/**
 * Every value at a path of element names. Arrays are flattened, and `effective` matches `effectiveDateTime`.
 */
export function valuesAtPath(resource: JsonObject, path: string): unknown[] {
  // `deceased()` is the only path that is not an element. A patient with no death information counts as
  // alive.
  if (path === 'deceased()') return [isDeceased(resource)];
  let here: unknown[] = [resource];
  let type = textOf(resource['resourceType']) ?? '';
  for (const step of path.split('.')) {
    const [name = '', system] = step.split(/[[\]]/);
    const names = memberNames(type, name);
    here = here.filter(isObject).flatMap((object) => names.flatMap((one) => object[one]));
    type = elementsOf(type)?.get(name)?.type ?? '';
    if (system !== undefined && system !== '')
      here = here.filter((value) => isObject(value) && value['system'] === system);
  }
  return here.filter((value) => value !== undefined && value !== null);
}

const isDeceased = ({ deceasedBoolean, deceasedDateTime }: JsonObject): boolean =>
  deceasedBoolean === true || deceasedDateTime !== undefined;

const choices = new Map<string, readonly string[]>();

/** The JSON names of an element: a choice such as `effective[x]` has one for each of its types. */
export function memberNames(type: string, name: string): readonly string[] {
  const elements = elementsOf(type);
  if (elements === undefined || (elements.get(name)?.type ?? '[x]') !== '[x]') return [name];
  const names =
    choices.get(`${type}.${name}`) ??
    [...elements].flatMap(([member, { type: of }]) =>
      member === name + of.charAt(0).toUpperCase() + of.slice(1) ? member : [],
    );
  if (names.length === 0) return [name];
  choices.set(`${type}.${name}`, names);
  return names;
}

/** The closed interval that a number, a Quantity or a Range stands for. */
export interface NumberSpan {
  readonly low: number;
  readonly high: number;
  /** The Quantity that has the unit. */
  readonly quantity?: unknown;
}

export function numberSpan(value: unknown): NumberSpan | undefined {
  const plain = exactJsonNumber(value);
  if (plain !== undefined) return { low: plain, high: plain };
  if (!isObject(value)) return undefined;
  const number = exactJsonNumber(value['value']);
  if (number === undefined) {
    const [from, to] = [numberSpan(value['low']), numberSpan(value['high'])];
    const known = from ?? to;
    return known && { low: from?.low ?? -Infinity, high: to?.high ?? Infinity, quantity: known.quantity };
  }
  // A result of ">100" is above 100, and not equal to it.
  const comparator = textOf(value['comparator']) ?? '';
  const step = comparator.endsWith('=') ? 0 : Math.abs(number) * Number.EPSILON || Number.MIN_VALUE;
  if (comparator.startsWith('>')) return { low: number + step, high: Infinity, quantity: value };
  if (comparator.startsWith('<')) return { low: -Infinity, high: number - step, quantity: value };
  return { low: number, high: number, quantity: value };
}

export interface TokenValue {
  readonly system: string | undefined;
  readonly code: string | undefined;
  readonly texts: readonly string[];
}

/** Codes of a concept, coding, identifier, contact, code or boolean. */
export function tokenValues(value: unknown): TokenValue[] {
  if (typeof value === 'string' || typeof value === 'boolean')
    return [{ system: undefined, code: String(value), texts: [] }];
  if (!isObject(value)) return [];
  const text = textOf(value['text']);
  if (Array.isArray(value['coding']) || text !== undefined) {
    const codings = [value['coding']].flat().flatMap(tokenValues);
    return text === undefined ? codings : [...codings, { system: undefined, code: undefined, texts: [text] }];
  }
  const display = textOf(value['display']) ?? textOf(at(value, 'type', 'text'));
  const code = textOf(value['code']) ?? textOf(value['value']);
  return [{ system: textOf(value['system']), code, texts: display === undefined ? [] : [display] }];
}

/** Texts of a name, address or plain string. */
export function stringValues(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([name, child]) =>
    name === 'id' || name === 'use' || name === 'period' || name === 'type'
      ? []
      : [child].flat().filter((one) => typeof one === 'string'),
  );
}

/** A time interval in milliseconds; the end is exclusive. */
export interface TimeSpan {
  readonly fromMs: number;
  readonly toMs: number;
}

const WRITTEN =
  /^(\d{4})(?:-(\d{2})(?:-(\d{2})(?:T(\d{2}):(\d{2})(?::(\d{2})(?:\.(\d{1,9}))?)?(Z|[+-]\d{2}:\d{2})?)?)?)?$/;

/**
 * The interval that a date covers at its precision, so a day is a whole day. The default zone is UTC.
 * Undefined if the text is not a date.
 */
export function parseDateSpan(text: string): TimeSpan | undefined {
  const [, year, month, day, hour, minute, second, fraction, zone = 'Z'] = WRITTEN.exec(text) ?? [];
  if (year === undefined) return undefined;
  if (hour === undefined) {
    const [y, m, d] = [Number(year), Number(month ?? 1), Number(day ?? 1)];
    const fromMs = Date.UTC(y, m - 1, d);
    const start = new Date(fromMs);
    if (start.getUTCMonth() !== m - 1 || start.getUTCDate() !== d) return undefined;
    if (month === undefined) return { fromMs, toMs: Date.UTC(y + 1, 0, 1) };
    return { fromMs, toMs: day === undefined ? Date.UTC(y, m, 1) : Date.UTC(y, m - 1, d + 1) };
  }
  const exact = `${year}-${month}-${day}T${hour}:${minute}:${second ?? '00'}.${(fraction ?? '').padEnd(3, '0').slice(0, 3)}${zone}`;
  const fromMs = Date.parse(exact);
  if (Number.isNaN(fromMs) || parseDateSpan(`${year}-${month}-${day}`) === undefined) return undefined;
  return { fromMs, toMs: fromMs + (second === undefined ? 60_000 : fraction === undefined ? 1000 : 1) };
}

/** The intervals of a date, period or timing; open ends are infinite. */
export function dateSpans(value: unknown): TimeSpan[] {
  if (typeof value === 'string') return [parseDateSpan(value)].flatMap((span) => span ?? []);
  if (!isObject(value)) return [];
  const [start, end] = [textOf(value['start']), textOf(value['end'])];
  if (start === undefined && end === undefined)
    return [value['event'], isObject(value['repeat']) ? value['repeat']['boundsPeriod'] : []]
      .flat()
      .flatMap(dateSpans);
  return [
    {
      fromMs: (start === undefined ? undefined : parseDateSpan(start)?.fromMs) ?? Number.NEGATIVE_INFINITY,
      toMs: (end === undefined ? undefined : parseDateSpan(end)?.toMs) ?? Number.POSITIVE_INFINITY,
    },
  ];
}
