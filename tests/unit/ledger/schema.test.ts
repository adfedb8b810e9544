import { expect, test } from 'vitest';
import { toHex } from '#crypto';
import {
  attachmentsOf,
  decodeTransaction,
  LIST,
  personConcerned,
  stateKeys,
  TRANSACTION_KINDS,
  type Bodies,
} from '#consensus/ledger';
import { kind as declare } from '../../../consensus/ledger/schema/kind.ts';
import { linkShape, listShape } from '../../../consensus/ledger/shape.ts';
import { id32, link, person } from './consortium.ts';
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
