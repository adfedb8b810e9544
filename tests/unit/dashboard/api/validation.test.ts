import { describe, expect, it } from 'vitest';
import * as z from 'zod/mini';
import * as api from '#node/api';
import { requestSchemaOf } from '../../../../dashboard/api/schemas.ts';

const ID = '0'.repeat(64);
const LANE = { writer: ID, from: 0, to: 1 };

function faultOf(schema, value) {
  const { path, problem } = api.firstFault(schema.safeParse(value).error);
  return `${path.join('.')} ${problem}`;
}

/** A list that counts how many of its items are read. */
function counted(item, length) {
  const seen = { reads: 0 };
  const list = new Proxy(Array.from({ length }).fill(item), {
    get(target, key) {
      if (typeof key === 'string' && /^\d/.test(key)) seen.reads += 1;
      return target[key];
    },
  });
  return { list, seen };
}

describe('a request', () => {
  it.each([
    ['huda@example.org', true],
    ['huda@xn--mgbh0fb.xn--wgbh1c', true],
    ['huda@example.xn--', false],
    ['huda@192.0.2.10', false],
  ])('the email address %s is valid: %s', (address, isValid) => {
    expect(z.validate(api.mailRequestSchema, { address, topics: [], language: 'ar' })).toBe(isValid);
  });

  it('no request schema accepts unknown keys or an unbounded list', () => {
    const types = new Set();
    const visit = (jsonSchema) => {
      if (typeof jsonSchema !== 'object') return;
      types.add(jsonSchema.type);
      if (jsonSchema.type === 'object') expect(jsonSchema.additionalProperties).toBe(false);
      if (jsonSchema.type === 'array') expect(jsonSchema.maxItems).toBeLessThanOrEqual(512);
      Object.values(jsonSchema).forEach(visit);
    };
    for (const schema of api.ROUTES.map(requestSchemaOf).filter(Boolean))
      visit(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }));
    expect([...types]).toEqual(expect.arrayContaining(['object', 'array']));
  });

  it.each([
    [api.logRequestSchema, { patient: ID, lanes: [{ ...LANE, more: 1 }] }, 'lanes.0 unrecognized_keys'],
    [api.unlockRequestSchema, JSON.parse(`{"lookup":"${ID}","__proto__":{}}`), ' unrecognized_keys'],
    [api.logRequestSchema, { patient: ID, lanes: [] }, 'lanes too_small'],
    [api.logRequestSchema, { patient: ID, lanes: [{ ...LANE, to: 0 }] }, 'lanes.0.to too_small'],
    [api.logRequestSchema, { patient: ID, lanes: [{ ...LANE, to: 2 ** 53 }] }, 'lanes.0.to invalid_type'],
    [api.logRequestSchema, { lanes: [LANE] }, 'patient invalid_type'],
    [api.tagsRequestSchema, { patient: ID, tags: 'AAAA' }, 'tags invalid_format'],
    [api.viewRequestSchema, { view: ID, box: '!'.repeat(400_000) }, 'box too_big'],
    [api.releasesRequestSchema, { ground: 'whim', id: ID, items: [] }, 'ground invalid_value'],
  ])(
    'rejects an invalid request with the same message as earlier releases: case %#',
    (schema, value, fault) => {
      expect(faultOf(schema, value)).toBe(fault);
    },
  );

  it('rejects an overlong list before reading any item', () => {
    const long = counted(ID, api.STATE_KEYS_MAX + 1);
    expect(faultOf(api.stateRequestSchema, { keys: long.list })).toBe('keys too_big');
    expect(long.seen.reads).toBe(0);
    const full = counted(ID, api.STATE_KEYS_MAX);
    api.stateRequestSchema.parse({ keys: full.list });
    expect(full.seen.reads).toBe(api.STATE_KEYS_MAX);
  });
});

describe('a response', () => {
  it('strips unknown fields at any depth, and facts of an unknown type', () => {
    const error = { code: 'a', message: 'b', safe: 'c', action: 'd' };
    const later = { error: { ...error, more: 1, facts: { plain: 1, nested: {} } }, more: 1 };
    expect(api.parseAnswer(api.errorSchema, later, 'error')).toEqual({
      error: { ...error, facts: { plain: 1 } },
    });
  });

  it.each([
    [api.storedSchema, 'cids', 'no cid'],
    [api.conversionsSchema, 'answers', '!'],
    [api.receiptsSchema, 'receipts', { node: 'no id', signature: '' }],
    [api.wrapsSchema, 'wraps', { lookup: ID, kind: 'passkey', label: '', createdAtMs: 2 ** 53 }],
  ])('rejects a response at the first invalid item of a list: case %#', (schema, field, item) => {
    const { list, seen } = counted(item, 1000);
    expect(() => api.parseAnswer(schema, { [field]: list }, field)).toThrow(
      `answer-malformed: The node's response has an unexpected format (${field})`,
    );
    expect(seen.reads).toBe(1);
  });
});
