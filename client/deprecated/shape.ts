/**
 * `Shape`, the validator interface of earlier releases. Zod checks the values. Objects and lists are walked here, because a
 * shape decides about unknown keys on each call and a program may nest shapes of its own.
 */
import * as z from 'zod/mini';
import { ClientError, firstFault, type ClientFacts, type ValidationFault } from '#node/api';

export type JsonSchema = Readonly<Record<string, unknown>>;
export type ShapeResult<T> =
  | { readonly success: true; readonly data: T }
  | { readonly success: false; readonly fault: ValidationFault };
export type ShapeOf<S> = S extends Shape<infer T> ? T : never;

type Path = ValidationFault['path'];
type UnknownKeys = 'refused' | 'left-out';
type Fields = Readonly<Record<string, Shape<unknown>>>;
type OptionalNames<F extends Fields> = {
  [K in keyof F]: F[K] extends OptionalShape<unknown> ? K : never;
}[keyof F];
type ObjectOf<F extends Fields> = { [K in Exclude<keyof F, OptionalNames<F>>]: ShapeOf<F[K]> } & {
  [K in OptionalNames<F>]?: ShapeOf<F[K]> | undefined;
};
type ShapeFor<S> =
  S extends z.ZodMiniObject<infer F>
    ? ObjectShape<{ [K in keyof F]: ShapeFor<F[K]> }>
    : S extends z.ZodMiniOptional<infer Inner>
      ? OptionalShape<z.infer<Inner>>
      : Shape<z.infer<S>>;

interface Bounds {
  readonly min?: number | undefined;
  readonly max?: number | undefined;
}

export class Shape<out T> {
  readonly schema: JsonSchema;
  readonly read: (value: unknown, path: Path, unknownKeys: UnknownKeys) => T;

  constructor(schema: JsonSchema, read: (value: unknown, path: Path, unknownKeys: UnknownKeys) => T) {
    this.schema = schema;
    this.read = read;
  }

  safeParse(value: unknown, unknownKeys: UnknownKeys = 'refused'): ShapeResult<T> {
    try {
      return { success: true, data: this.read(value, [], unknownKeys) };
    } catch (error) {
      if (error instanceof Mismatch) return { success: false, fault: error.fault };
      throw error;
    }
  }

  /** Like `safeParse`, but drops unknown keys. */
  safeParseAnswer(value: unknown): ShapeResult<T> {
    return this.safeParse(value, 'left-out');
  }

  /** @throws ClientError `answer-malformed` */
  parse(value: unknown): T {
    const result = this.safeParse(value);
    if (result.success) return result.data;
    throw new ClientError('answer-malformed', { what: result.fault.path.join('.') });
  }
}

export class OptionalShape<out T> extends Shape<T> {
  readonly isOptional = true;
}

export class ObjectShape<F extends Fields> extends Shape<ObjectOf<F>> {
  readonly fields: F;

  constructor(fields: F) {
    const entries = Object.entries(fields);
    const properties = Object.fromEntries(entries.map(([name, { schema }]) => [name, schema]));
    const required = Object.keys(fields).filter((name) => !(fields[name] instanceof OptionalShape));
    super(
      { type: 'object', properties, required, additionalProperties: false },
      (value, path, unknownKeys) => {
        const given = ownEntries(value, path);
        const read = entries
          .filter(([name, shape]) => given.get(name) !== undefined || !(shape instanceof OptionalShape))
          .map(([name, shape]) => [name, shape.read(given.get(name), [...path, name], unknownKeys)]);
        if (unknownKeys === 'refused' && [...given.keys()].some((name) => !Object.hasOwn(fields, name)))
          throw new Mismatch({ path, problem: 'unrecognized_keys' });
        return Object.fromEntries(read) as ObjectOf<F>;
      },
    );
    this.fields = fields;
  }
}

/** Lengths are in UTF-16 units and apply after trimming. */
export function text(
  init: Bounds & {
    readonly pattern?: RegExp;
    readonly isTrimmed?: boolean;
    readonly isGood?: (taken: string) => boolean;
  } = {},
): Shape<string> {
  const { pattern, isTrimmed, isGood } = init;
  const format = z
    .string()
    .check(z.refine((taken) => pattern?.test(taken) !== false && isGood?.(taken) !== false));
  const schema = { type: 'string', ...keywords('Length', init), ...(pattern && { pattern: pattern.source }) };
  const [string, length] = [isTrimmed ? z.string().check(z.trim()) : z.string(), range(init)];
  return new Shape(schema, (value, path) => {
    const taken = check(string, value, path);
    check(length, taken.length, path);
    return check(format, taken, path);
  });
}

export function list<T>(item: Shape<T>, bounds: Bounds = {}): Shape<T[]> {
  const length = range(bounds);
  return new Shape(
    { type: 'array', items: item.schema, ...keywords('Items', bounds) },
    (value, path, unknownKeys) => {
      if (!Array.isArray(value)) throw new Mismatch({ path, problem: 'invalid_type' });
      check(length, value.length, path);
      return value.map((each: unknown, i) => item.read(each, [...path, i], unknownKeys));
    },
  );
}

export function facts(): Shape<Record<string, ClientFacts[string]>> {
  const fact = z.union([z.string(), z.number(), z.boolean(), z.null()]);
  const schema = { type: 'object', additionalProperties: { type: ['string', 'number', 'boolean', 'null'] } };
  return new Shape(schema, (value, path, unknownKeys) => {
    const given = ownEntries(value, path);
    if (given.has('__proto__')) throw new Mismatch({ path, problem: 'unrecognized_keys' });
    const kept = [...given].filter(([, each]) => unknownKeys === 'refused' || z.validate(fact, each));
    return Object.fromEntries(kept.map(([name, each]) => [name, check(fact, each, [...path, name])]));
  });
}

export const bytes = (): Shape<Uint8Array> => leaf(z.instanceof(Uint8Array));
export const bool = (): Shape<boolean> => leaf(z.boolean());
export const int = (bounds: Bounds = {}): Shape<number> => leaf(range(bounds));
export const choice = <const V extends readonly (string | number)[]>(values: V): Shape<V[number]> =>
  new Shape({ enum: values }, leaf(z.literal(values)).read);
export const object = <F extends Fields>(fields: F): ObjectShape<F> => new ObjectShape(fields);
export const optional = <T>({ schema, read }: Shape<T>): OptionalShape<T> => new OptionalShape(schema, read);
export const nullable = <T>({ schema, read }: Shape<T>): Shape<T | null> =>
  new Shape({ anyOf: [schema, { type: 'null' }] }, (value, ...rest) =>
    value === null ? null : read(value, ...rest),
  );

/** Wraps one of the API's zod schemas. The annotation lets bundlers drop the wrappers that a program does not use. */
// @__NO_SIDE_EFFECTS__
export function toShape<S extends z.core.$ZodType>(schema: S): ShapeFor<S> {
  return convert(schema) as ShapeFor<S>;
}

function convert(schema: z.core.$ZodType): Shape<unknown> {
  if (schema instanceof z.ZodMiniOptional) return optional(convert(schema.def.innerType));
  if (schema instanceof z.ZodMiniNullable) return nullable(convert(schema.def.innerType));
  // The API's only pipe schema is the one for an error's facts.
  if (schema instanceof z.ZodMiniPipe) return facts();
  if (schema instanceof z.ZodMiniArray) {
    const { minItems: min, maxItems: max } = z.toJSONSchema(schema);
    return list(convert(schema.def.element), { min, max });
  }
  if (!(schema instanceof z.ZodMiniObject)) return leaf(schema);
  const fields = Object.entries<z.core.$ZodType>(schema.shape);
  return object(Object.fromEntries(fields.map(([name, field]) => [name, convert(field)])));
}

function leaf<T>(schema: z.core.$ZodType<T>): Shape<T> {
  const { $schema: _, ...json } = z.toJSONSchema(schema, { unrepresentable: 'any' });
  return new Shape(json, (value, path) => check(schema, value, path));
}

class Mismatch extends Error {
  readonly fault: ValidationFault;

  constructor(fault: ValidationFault) {
    super(fault.problem);
    this.fault = fault;
  }
}

function check<T>(schema: z.core.$ZodType<T>, value: unknown, path: Path): T {
  const result = z.safeParse(schema, value);
  if (result.success) return result.data;
  throw new Mismatch({ path, problem: firstFault(result.error).problem });
}

function ownEntries(value: unknown, path: Path): Map<string, unknown> {
  if (typeof value === 'object' && value !== null && !Array.isArray(value))
    return new Map(Object.entries(value));
  throw new Mismatch({ path, problem: 'invalid_type' });
}

function range({
  min = Number.MIN_SAFE_INTEGER,
  max = Number.MAX_SAFE_INTEGER,
}: Bounds): z.ZodMiniType<number> {
  return z.int().check(z.gte(min), z.lte(max));
}

function keywords(suffix: 'Length' | 'Items', { min, max }: Bounds): JsonSchema {
  return {
    ...(min !== undefined && { [`min${suffix}`]: min }),
    ...(max !== undefined && { [`max${suffix}`]: max }),
  };
}
