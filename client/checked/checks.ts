/**
 * Checks of the type of an argument. A call checks ranges, formats and rights itself. Extra properties pass, and so
 * does whatever a released call understood although its type says otherwise.
 */
import { ClientError } from '#node/api';

/** Returns the value to pass on. @throws ClientError `input-invalid`, which never quotes the value */
export type Check = (value: unknown, name: string) => unknown;
/** The checks of a call's parameters in their order, or of an object's properties. */
export type Checks = Readonly<Record<string, Check>>;

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;
const isBytes = (value: unknown): boolean => ArrayBuffer.isView(value);
const isText = (value: unknown): boolean => typeof value === 'string';

export const kind =
  (expected: string, test: (value: unknown) => boolean): Check =>
  (value, argument) => {
    const isPromise = isObject(value) && typeof value['then'] === 'function';
    if (!isPromise && test(value)) return value;
    const what = `${argument} must be ${expected}${isPromise ? ', not a Promise: await it first' : ''}`;
    throw new ClientError('input-invalid', { what, argument });
  };

export const optional =
  (check: Check): Check =>
  (value, name) =>
    value === undefined ? value : check(value, name);

/** Optional, and null means the same as undefined. */
export const maybe =
  (check: Check): Check =>
  (value, name) =>
    value === undefined || value === null ? undefined : check(value, name);

/** For a type that includes null. */
export const orNull =
  (check: Check): Check =>
  (value, name) =>
    value === null ? value : check(value, name);

export const orText =
  (check: Check): Check =>
  (value, name) =>
    isText(value) ? value : check(value, name);

/** For a value that the call validates with an error of its own. */
export const given = kind('given', (value) => value !== undefined && value !== null);
export const oneOf = (...words: string[]): Check =>
  kind(`one of ${words.join(', ')}`, (value) => words.includes(value as string));
export const bytes = kind('a Uint8Array', isBytes);
export const id = kind(
  'an id of 32 bytes',
  (value) => isBytes(value) || (Array.isArray(value) && value.length === 32 && value.every(Number.isInteger)),
);
export const text = kind('a string', isText);
export const number = kind('a number', (value) => typeof value === 'number');
export const time = kind('a time in milliseconds', (value) => typeof value === 'number');
export const boolean = kind('true or false', (value) => typeof value === 'boolean');
export const callback = kind('a function', (value) => typeof value === 'function');
/** For a number that is only compared, so that a `Date` or `'10'` works too. */
export const numeric = kind(
  'a number',
  (value) => typeof value === 'number' || ((isText(value) || value instanceof Date) && Number(value) >= 0),
);
/** For a switch or a label that JavaScript converts, such as 1 for true. */
export const primitive = (expected: string): Check => kind(expected, (value) => !isObject(value));

const anyObject = kind('an object', (value) => isObject(value) && !isBytes(value));
const array = kind('an array', Array.isArray);

/** Parameters whose properties are named without a prefix, because a caller never writes their own name. */
const UNNAMED = /^(?:init|options|query|target)$/;

/** Checks the properties of an object, and lets any other value pass. */
export const properties =
  (checks: Checks): Check =>
  (value, name) => {
    const prefix = UNNAMED.test(name) ? '' : `${name}.`;
    if (isObject(value)) for (const [key, check] of Object.entries(checks)) check(value[key], prefix + key);
    return value;
  };

export const object =
  (checks: Checks = {}): Check =>
  (value, name) =>
    properties(checks)(anyObject(value, name), name);

/** An object that needs one of two properties. */
export const either =
  (first: string, second: string, check: Check): Check =>
  (value, name) => {
    const { [first]: one, [second]: other } = check(value, name) as Readonly<Record<string, unknown>>;
    given(one ?? other, `${first} or ${second}`);
    return value;
  };

/** An object whose `kind` determines its other properties. */
export const byKind =
  (kinds: Readonly<Record<string, Checks>>): Check =>
  (value, name) => {
    const known = object({ kind: oneOf(...Object.keys(kinds)) })(value, name) as { kind: string };
    return properties(kinds[known.kind] ?? {})(value, name);
  };

/** An interface that a program implements. A function can implement one too: `Date` is a clock. */
export const withMethod = (method: string): Check =>
  kind(
    `an object with the method ${method}`,
    (value) => typeof Reflect.get(Object(value), method) === 'function',
  );

export const list =
  (item: Check): Check =>
  (value, name) => {
    for (const [i, one] of (array(value, name) as unknown[]).entries()) item(one, `${name}[${i}]`);
    return value;
  };

/** For a list that is only iterated. */
export const listOrSet =
  (item: Check): Check =>
  (value, name) => {
    list(item)(value instanceof Set ? [...value] : value, name);
    return value;
  };

/** Returns the arguments to pass on. Further ones, such as the index from `map`, are not checked. */
export function checked<Args extends readonly unknown[]>(args: Args, parameters: Checks): Args {
  const passed = [...args];
  for (const [i, [name, check]] of Object.entries(parameters).entries()) passed[i] = check(args[i], name);
  return passed as readonly unknown[] as Args;
}
