import { expect, test } from 'vitest';
import { person } from '../../ledger/consortium.ts';
import { ProxyFixture } from './proxy-fixture.ts';

test('refuses to convert an erased record, even for a request that was committed before the erasure', async () => {
  const world = await ProxyFixture.create();
  const access = world.access(['vital']);
  expect(typeof (await world.ask('east', access))).toBe('object');
  const body = { patient: person('maria').id, records: [world.recordId('vital')] };
  world.chain.must('maria', 'record.erase', body);
  world.nowMs = world.chain.timeMs;
  expect(await world.ask('east', access)).toBe('record-unknown');
});

test('refuses to convert an erased patient’s records, even for an earlier request, and the ledger refuses new requests', async () => {
  const world = await ProxyFixture.create();
  const access = world.access(['vital']);
  world.chain.must('maria', 'person.erase', { patient: person('maria').id });
  world.nowMs = world.chain.timeMs;
  expect(await world.ask('east', access)).toBe('record-unknown');
  expect(() => world.access(['vital'])).toThrow('person-not-active');
});

test('converts a record that its writer anchored before replacing her keys', async () => {
  const world = await ProxyFixture.create();
  world.chain.must('alice', 'person.rotate-keys', world.chain.keyChange('alice', 'alice 2'));
  world.nowMs = world.chain.timeMs;
  const access = world.access(['vital']);
  expect(await world.ask('east', access)).toMatchObject({ items: [{ item: 0 }] });
});
