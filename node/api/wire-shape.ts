import { ClientError } from './client-error.ts';

/** JSON Schema 2020-12, as far as the wire needs it. */
export type JsonSchema = Readonly<Record<string, unknown>>;

/** Why a value has not the shape: the words that the node's answers to a malformed request have always used. */
export type ShapeProblem =
  | 'invalid_type'
  | 'invalid_format'
  | 'invalid_value'
  | 'invalid_union'
  | 'too_small'
  | 'too_big'
  | 'unrecognized_keys';

/** Where a value departs from its shape: names of fields and positions, without anything of the value. */
export interface ShapeFault {
  readonly path: readonly (string | number)[];
  readonly problem: ShapeProblem;
}

export type ShapeResult<T> =
  | { readonly success: true; readonly data: T }
  | { readonly success: false; readonly fault: ShapeFault };

/** Names that an object has and its shape has not: wrong in a request, news of a later release in an answer. */
type UnknownKeys = 'refused' | 'left-out';
type ShapeParser<T> = (value: unknown, path: ShapeFault['path'], strangers: UnknownKeys) => T;

/** Thrown inside a check alone: nobody outside sees one. */
class ValidationError extends Error {
  readonly fault: ShapeFault;

  constructor(path: ShapeFault['path'], problem: ShapeProblem) {
    super(problem);
    this.fault = { path, problem };
  }
}

/** Base64url without padding, of any length. */
export const BASE64URL = /^[A-Za-z0-9_-]*$/;

/**
 * What a value of the wire looks like: said to others as JSON Schema, and held to strictly. What comes out is a new object
 * with the names of the shape alone; any other name is refused in a request and left out of an answer.
 */
export class Shape<out T> {
  readonly schema: JsonSchema;
  /** Checks one value and gives what is taken over of it. */
  readonly read: ShapeParser<T>;

  constructor(schema: JsonSchema, read: ShapeParser<T>) {
    this.schema = schema;
    this.read = read;
  }

  safeParse(value: unknown, strangers: UnknownKeys = 'refused'): ShapeResult<T> {
    try {
      return { success: true, data: this.read(value, [], strangers) };
    } catch (error) {
      if (error instanceof ValidationError) return { success: false, fault: error.fault };
      throw error;
    }
  }

  /** What a node answered: one of a later release may say more. */
  safeParseAnswer(value: unknown): ShapeResult<T> {
    return this.safeParse(value, 'left-out');
  }

  /** Parses a node's answer and drops unknown fields at any depth. @throws ClientError `answer-malformed` */
  parseAnswer(value: unknown): T {
    return this.parse(value, 'left-out');
  }

  /** @throws ClientError `answer-malformed` */
  parse(value: unknown, strangers: UnknownKeys = 'refused'): T {
    const result = this.safeParse(value, strangers);
    if (result.success) return result.data;
    throw new ClientError('answer-malformed', { what: result.fault.path.join('.') });
  }
}

/** A field that may be absent. */
export class OptionalShape<out T> extends Shape<T> {
  readonly isOptional = true;
}

export class ObjectShape<F extends Fields> extends Shape<ObjectOf<F>> {
  readonly fields: F;

  constructor(fields: F) {
    const names = Object.keys(fields);
    super(
      {
        type: 'object',
        properties: Object.fromEntries(names.map((name) => [name, fields[name]?.schema])),
        required: names.filter((name) => !(fields[name] instanceof OptionalShape)),
        additionalProperties: false,
      },
      (value, path, strangers) => readObject(fields, value, path, strangers) as ObjectOf<F>,
    );
    this.fields = fields;
  }
}

export type ShapeOf<S> = S extends Shape<infer T> ? T : never;
type Fields = Readonly<Record<string, Shape<unknown>>>;
type OptionalNames<F extends Fields> = {
  [K in keyof F]: F[K] extends OptionalShape<unknown> ? K : never;
}[keyof F];
type ObjectOf<F extends Fields> = { [K in Exclude<keyof F, OptionalNames<F>>]: ShapeOf<F[K]> } & {
  [K in OptionalNames<F>]?: ShapeOf<F[K]> | undefined;
};

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function readObject(
  fields: Fields,
  value: unknown,
  path: ShapeFault['path'],
  strangers: UnknownKeys,
): Record<string, unknown> {
  if (!isRecord(value)) throw new ValidationError(path, 'invalid_type');
  const read: Record<string, unknown> = {};
  for (const [name, shape] of Object.entries(fields)) {
    // Only what is the value's own: a name of every object is not a field of this one.
    const field = Object.hasOwn(value, name) ? value[name] : undefined;
    if (field === undefined && shape instanceof OptionalShape) continue;
    read[name] = shape.read(field, [...path, name], strangers);
  }
  if (strangers === 'refused' && Object.keys(value).some((name) => !Object.hasOwn(fields, name)))
    throw new ValidationError(path, 'unrecognized_keys');
  return read;
}

interface Bounds {
  readonly min?: number;
  readonly max?: number;
}

function checkBounds(
  { min = -Infinity, max = Infinity }: Bounds,
  size: number,
  path: ShapeFault['path'],
): void {
  if (size < min) throw new ValidationError(path, 'too_small');
  if (size > max) throw new ValidationError(path, 'too_big');
}

const bounded = (low: string, high: string, { min, max }: Bounds): JsonSchema => ({
  ...(min === undefined ? {} : { [low]: min }),
  ...(max === undefined ? {} : { [high]: max }),
});

/** @param init bounds of the length in UTF-16 units, looked at after the trimming */
export function text(
  init: Bounds & {
    readonly pattern?: RegExp;
    readonly isTrimmed?: boolean;
    /** What a pattern can not say. */
    readonly isGood?: (taken: string) => boolean;
  } = {},
): Shape<string> {
  const { pattern, isTrimmed = false, isGood } = init;
  const schema = {
    type: 'string',
    ...bounded('minLength', 'maxLength', init),
    ...(pattern && { pattern: pattern.source }),
  };
  return new Shape(schema, (value, path) => {
    if (typeof value !== 'string') throw new ValidationError(path, 'invalid_type');
    const taken = isTrimmed ? value.trim() : value;
    checkBounds(init, taken.length, path);
    if (pattern?.test(taken) === false || isGood?.(taken) === false)
      throw new ValidationError(path, 'invalid_format');
    return taken;
  });
}

/** Bytes, in what is DAG-CBOR and not JSON. */
export function bytes(): Shape<Uint8Array> {
  return new Shape({}, (value, path) => {
    if (!(value instanceof Uint8Array)) throw new ValidationError(path, 'invalid_type');
    return value;
  });
}

/** A whole number that a double holds exactly. */
export function int(bounds: Bounds = {}): Shape<number> {
  const { min = Number.MIN_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER } = bounds;
  return new Shape({ type: 'integer', minimum: min, maximum: max }, (value, path) => {
    if (!Number.isSafeInteger(value)) throw new ValidationError(path, 'invalid_type');
    checkBounds({ min, max }, value as number, path);
    return value as number;
  });
}

export function bool(): Shape<boolean> {
  return new Shape({ type: 'boolean' }, (value, path) => {
    if (typeof value !== 'boolean') throw new ValidationError(path, 'invalid_type');
    return value;
  });
}

/** One of some texts or numbers. */
export function choice<const V extends readonly (string | number)[]>(values: V): Shape<V[number]> {
  return new Shape({ enum: values }, (value, path) => {
    if (!values.includes(value as V[number])) throw new ValidationError(path, 'invalid_value');
    return value as V[number];
  });
}

export function nullable<T>(shape: Shape<T>): Shape<T | null> {
  return new Shape({ anyOf: [shape.schema, { type: 'null' }] }, (value, path, strangers) =>
    value === null ? null : shape.read(value, path, strangers),
  );
}

export function optional<T>(shape: Shape<T>): OptionalShape<T> {
  return new OptionalShape(shape.schema, shape.read);
}

/** @param bounds of the number of items */
export function list<T>(item: Shape<T>, bounds: Bounds = {}): Shape<T[]> {
  const schema = { type: 'array', items: item.schema, ...bounded('minItems', 'maxItems', bounds) };
  return new Shape(schema, (value, path, strangers) => {
    if (!Array.isArray(value)) throw new ValidationError(path, 'invalid_type');
    checkBounds(bounds, value.length, path);
    return value.map((one: unknown, i) => item.read(one, [...path, i], strangers));
  });
}

/** These names and no other. */
export function object<F extends Fields>(fields: F): ObjectShape<F> {
  return new ObjectShape(fields);
}

/** Strings, numbers, booleans or null under any name but `__proto__`. In an answer, a fact of another type is dropped. */
export function facts(): Shape<Record<string, string | number | boolean | null>> {
  const schema = { type: 'object', additionalProperties: { type: ['string', 'number', 'boolean', 'null'] } };
  return new Shape(schema, (value, path, strangers) => {
    if (!isRecord(value)) throw new ValidationError(path, 'invalid_type');
    const entries = Object.entries(value).flatMap(([name, fact]) => {
      if (name === '__proto__') throw new ValidationError(path, 'unrecognized_keys');
      const isPlain = fact === null || typeof fact === 'string' || typeof fact === 'boolean';
      if (isPlain || Number.isFinite(fact))
        return [[name, fact as string | number | boolean | null] as const];
      if (strangers === 'refused') throw new ValidationError([...path, name], 'invalid_union');
      return [];
    });
    return Object.fromEntries(entries);
  });
}
