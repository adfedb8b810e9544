import { describe, expect, it } from 'vitest';
import {
  ClientError,
  receiptsSchema,
  stateRequestSchema,
  statusSchema,
  wire,
} from '../../../client/index.ts';
import { fc } from '../../seeded.ts';

const { bool, bytes, choice, facts, int, list, nullable, object, optional, text } = wire;
const person = object({
  id: text({ pattern: /^[0-9a-f]{4}$/ }),
  age: optional(int({ min: 0, max: 150 })),
  tags: list(text({ min: 1, max: 3 }), { min: 1, max: 2 }),
});
const good = { id: '00ff', age: 40, tags: ['a'] };
const faultOf = (shape: wire.Shape<unknown>, value: unknown): unknown => {
  const result = shape.safeParse(value);
  return result.success ? undefined : [result.fault.path.join('.'), result.fault.problem];
};

it('rejects an unknown field in a request, and drops it from a response, at any depth', () => {
  const shape = object({ head: object({ height: int() }), peers: list(object({ id: int() })) });
  const later = { head: { height: 1, depth: 2 }, peers: [{ id: 1, name: 'x' }], more: null };
  expect(shape.safeParse(later).success).toBe(false);
  expect(shape.safeParseAnswer(later)).toEqual({
    success: true,
    data: { head: { height: 1 }, peers: [{ id: 1 }] },
  });
  expect(shape.safeParseAnswer({ ...later, head: { depth: 2 } }).success).toBe(false);
});

describe('a wire schema', () => {
  it('copies known fields, and omits optional fields that are absent', () => {
    expect(person.parse(good)).toEqual(good);
    const { age: _, ...young } = good;
    expect(person.parse(young)).toEqual(young);
    expect(Object.hasOwn(person.parse({ ...good, age: undefined }), 'age')).toBe(false);
    expect(person.parse(good)).not.toBe(good);
  });

  it.each([
    [{ ...good, more: 1 }, '', 'unrecognized_keys'],
    [JSON.parse('{"id":"00ff","tags":["a"],"__proto__":{"age":1}}'), '', 'unrecognized_keys'],
    [{ ...good, id: '00FF' }, 'id', 'invalid_format'],
    [{ ...good, id: '00ff\n' }, 'id', 'invalid_format'],
    [{ ...good, id: undefined }, 'id', 'invalid_type'],
    [{ ...good, age: null }, 'age', 'invalid_type'],
    [{ ...good, age: 151 }, 'age', 'too_big'],
    [{ ...good, age: -1 }, 'age', 'too_small'],
    [{ ...good, age: 1.5 }, 'age', 'invalid_type'],
    [{ ...good, age: '40' }, 'age', 'invalid_type'],
    [{ ...good, tags: [] }, 'tags', 'too_small'],
    [{ ...good, tags: ['a', 'b', 'c'] }, 'tags', 'too_big'],
    [{ ...good, tags: ['a', ''] }, 'tags.1', 'too_small'],
    [{ ...good, tags: ['abcd'] }, 'tags.0', 'too_big'],
    [{ ...good, tags: { length: 1, 0: 'a' } }, 'tags', 'invalid_type'],
    [[good], '', 'invalid_type'],
    [null, '', 'invalid_type'],
    ['{}', '', 'invalid_type'],
  ])('rejects %j with the path and the reason', (value, path, problem) => {
    expect(faultOf(person, value)).toEqual([path, problem]);
  });

  it('does not mistake a property of Object.prototype for a field', () => {
    const named = object({ constructor: optional(text()), toString: optional(bool()) });
    expect(named.parse({})).toEqual({});
    expect(faultOf(object({ valueOf: bytes() }), {})).toEqual(['valueOf', 'invalid_type']);
    // Other inherited properties are not treated as fields either.
    expect(faultOf(person, Object.create(good) as unknown)).toEqual(['id', 'invalid_type']);
  });

  it('validates choices, nullable values, integers and bytes', () => {
    expect(faultOf(choice(['a', 1]), '1')).toEqual(['', 'invalid_value']);
    expect(choice(['a', 1]).parse(1)).toBe(1);
    expect(nullable(int()).parse(null)).toBeNull();
    expect(faultOf(nullable(int()), undefined)).toEqual(['', 'invalid_type']);
    expect(faultOf(int(), 2 ** 53)).toEqual(['', 'invalid_type']);
    expect(faultOf(bytes(), [1, 2])).toEqual(['', 'invalid_type']);
  });

  it('accepts facts with any name except __proto__', () => {
    expect(facts().parse({ a: 1, b: null, c: 'x', d: false })).toEqual({ a: 1, b: null, c: 'x', d: false });
    expect(faultOf(facts(), JSON.parse('{"__proto__":1}'))).toEqual(['', 'unrecognized_keys']);
    expect(faultOf(facts(), { a: {} })).toEqual(['a', 'invalid_union']);
    expect(faultOf(facts(), { a: Number.NaN })).toEqual(['a', 'invalid_union']);
  });

  it('throws an error that does not contain the value', () => {
    let thrown: unknown;
    try {
      person.parse({ ...good, id: 'secret' });
    } catch (error) {
      thrown = error;
    }
    expect(thrown).toBeInstanceOf(ClientError);
    expect((thrown as ClientError).code).toBe('answer-malformed');
    expect(JSON.stringify([thrown, String(thrown)])).not.toContain('secret');
  });

  it('never throws from safeParse, whatever the JSON input', () => {
    fc.assert(
      fc.property(fc.jsonValue(), (value) => {
        expect(statusSchema.safeParse(value).success).toBe(false);
        expect(['boolean']).toContain(typeof person.safeParse(value).success);
      }),
    );
  });
});

describe('an exported schema', () => {
  const id = '0'.repeat(64);

  it('still exposes its fields, its JSON Schema and both parse methods', () => {
    const answer = { receipts: [{ node: id, signature: 'AA', later: 1 }] };
    expect(faultOf(receiptsSchema, answer)).toEqual(['receipts.0', 'unrecognized_keys']);
    expect(receiptsSchema.safeParseAnswer(answer).data).toEqual({
      receipts: [{ node: id, signature: 'AA' }],
    });
    expect(statusSchema).toBeInstanceOf(wire.ObjectShape);
    expect(statusSchema.fields.fork.isOptional).toBe(true);
    expect(stateRequestSchema.schema).toEqual({
      type: 'object',
      properties: {
        keys: {
          type: 'array',
          items: { type: 'string', pattern: '^[0-9a-f]{64}$' },
          minItems: 1,
          maxItems: 512,
        },
      },
      required: ['keys'],
      additionalProperties: false,
    });
  });

  it('can be composed with an application’s own schemas', () => {
    const upper = new wire.Shape({}, (value) => String(value).toUpperCase());
    const shape = object({ ...stateRequestSchema.fields, name: upper });
    expect(shape.parse({ keys: [id], name: 'a' })).toEqual({ keys: [id], name: 'A' });
    expect(faultOf(shape, { keys: [], name: 'a' })).toEqual(['keys', 'too_small']);
  });
});
