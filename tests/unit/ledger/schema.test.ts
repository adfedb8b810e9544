import { expect, test } from 'vitest';
import { CID, toHex } from '#crypto';
import {
  attachmentsOf,
  decodeTransaction,
  epochAt,
  LIST,
  personConcerned,
  STATE,
  stateKeys,
  TRANSACTION_KINDS,
  type Bodies,
} from '#consensus/ledger';
import { refuseIfUnreadable } from '../../../consensus/ledger/apply.ts';
import { kind as declare } from '../../../consensus/ledger/schema/kind.ts';
import { linkShape, listShape, objectShape, textShape } from '../../../consensus/ledger/shape.ts';
import { Consortium, id32, link, person } from './consortium.ts';
import { bodyOf, createMatrixFixture } from './permissions/matrix-fixture.ts';

test('no two state entries have the same key', () => {
  const ids = ['a', 'b', 'c'].map(id32);
  const { audit: _, auditCount: __, ...others } = stateKeys;
  const lists = Object.values(LIST).flatMap(({ count, item }) => [count.key, item.key]);
  const keys = [...Object.values(others), ...lists].map((key) => toHex(Reflect.apply(key, undefined, ids)));
  expect(new Set(keys).size).toBe(keys.length);
});

test('a state key ignores the extra arguments of `map`, and is unaffected if its id is mutated later', () => {
  const [a, b] = [id32('a'), id32('b')];
  const keys = [stateKeys.record(a), stateKeys.record(b)];
  expect([a, b].map(stateKeys.record)).toEqual(keys);
  b.set(a);
  expect(stateKeys.record(b)).toEqual(keys[0]);
  expect(keys[0]).not.toEqual(keys[1]);
});

test('every linked block except a record header is stored by all nodes and erased with its patient', () => {
  const played = createMatrixFixture();
  const { chain } = played;
  const rows = TRANSACTION_KINDS.flatMap((kind) => {
    const body = bodyOf(chain, kind, 'alice', 'maria', played);
    const sealed = ['profile', 'reason', 'message', 'text'].filter(
      (name) => Reflect.get(body, name) === null,
    );
    const full = { ...body, ...Object.fromEntries(sealed.map((name) => [name, link(name)])) };
    const { transaction } = decodeTransaction(chain.sign('alice', kind, full as Bodies[typeof kind]));
    const { length } = attachmentsOf(transaction);
    const about = toHex(personConcerned(transaction, chain.get));
    const names = ['maria', 'alice', 'applicant of north', 'suspended of north'];
    return length === 0
      ? []
      : `${kind}: ${length} of ${names.find((name) => toHex(person(name).id) === about)}`;
  });
  expect(rows).toMatchInlineSnapshot(`
    [
      "person.register: 1 of alice",
      "person.approve: 1 of applicant of north",
      "person.refuse: 1 of applicant of north",
      "person.suspend: 1 of maria",
      "person.reinstate: 1 of suspended of north",
      "person.correct: 1 of maria",
      "person.details: 1 of maria",
      "person.phone: 1 of alice",
      "keyring.update: 1 of maria",
      "keyring.give: 1 of maria",
      "keyring.start: 1 of maria",
      "keyring.supplement: 1 of maria",
      "team.set: 1 of alice",
      "team.change: 1 of alice",
      "team.link: 1 of alice",
      "roster.set: 1 of maria",
      "person.enrol: 1 of maria",
      "person.enrol-stay: 1 of maria",
      "grant.request: 1 of maria",
      "grant.refuse: 1 of maria",
      "grant.create: 5 of maria",
      "grant.extend: 5 of maria",
      "person.move: 1 of maria",
      "guardianship.create: 1 of maria",
      "emergency.share: 5 of maria",
      "recovery.share: 5 of maria",
      "emergency.request: 1 of maria",
      "emergency.review: 1 of maria",
      "reshare.deal: 4 of maria",
      "checkpoint.set: 1 of maria",
    ]
  `);
});

test('a transaction kind with a link does not compile unless it declares `about`', () => {
  // @ts-expect-error The gate of types fails when this compiles.
  expect(declare({ by: [], body: { boxes: listShape(linkShape, 1, 2) } }).about).toBeUndefined();
});

const { multihash } = link('block');
const anything = objectShape({ name: (value) => value });

test.each([
  ['a text', textShape(1, 2), 'ab', ['', 'abc', 7]],
  ['a link', linkShape, link('block'), ['text', CID.createV0(multihash), CID.createV1(0x70, multihash)]],
  ['a link’s hash', linkShape, link('block'), [CID.createV1(0x71, { ...multihash, code: 0x13 })]],
  ['a map', objectShape({ 0: (value) => value }), { 0: 1 }, [null, 'a', [1], Uint8Array.of(1)]],
  ['a map’s keys', anything, { name: 1 }, [{}, { other: 1 }, { name: 1, other: 1 }]],
])('the shape of %s refuses what does not fit', (_name, shape, good, bad) => {
  expect(shape(good, 'field')).toEqual(good);
  for (const value of bad)
    expect(() => shape(value, 'field')).toThrow(expect.objectContaining({ name: 'ShapeError' }));
});

test('a transaction of an unknown kind is malformed', () => {
  const chain = new Consortium();
  expect(chain.send('north-admin-1', 'person.promote', {})).toBe('malformed');
  expect(chain.lastFacts).toEqual({ field: 'kind' });
});

test('a state without its schedule or an earlier epoch is malformed', () => {
  const chain = new Consortium();
  expect(() => epochAt(() => undefined, 1)).toThrow('state-malformed: schedule');
  const last = epochAt(chain.get, 1);
  chain.patch(STATE.schedule, [], {
    last: { ...last, number: 3, fromHeight: 30 },
    before: { ...last, number: 2, fromHeight: 20 },
  });
  expect(epochAt(chain.get, 20).number).toBe(2);
  expect(() => epochAt(chain.get, 19)).toThrow('state-malformed: epoch');
});

test('only a malformed state becomes a refusal, and any other error stays one', () => {
  expect(refuseIfUnreadable(() => epochAt(() => undefined, 1))).toMatchObject({ code: 'not-permitted' });
  expect(() => refuseIfUnreadable(() => decodeTransaction(new Uint8Array()))).toThrow(
    'transaction-malformed',
  );
});
