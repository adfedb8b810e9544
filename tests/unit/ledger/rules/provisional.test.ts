import { beforeEach, describe, expect, test } from 'vitest';
import { encode, grantIdOf } from '#crypto';
import {
  PROVISIONAL_RECORDS_MAX,
  readIndex,
  readLane,
  readProvisional,
  readRecord,
  readStanding,
  stateKeys,
  type Bodies,
  type ReplacedRecord,
} from '#consensus/ledger';
import { GRANT_NONCE, person, recordId, standardConsortium, storedOf, tag16 } from '../consortium.ts';

const maria = person('maria').id;
const gateway = person('gateway').id;
type Anchor = Bodies['record.anchor'];

let chain: ReturnType<typeof standardConsortium>;
const anchor = (names: readonly string[], more: Partial<Anchor> = {}, sender = 'gateway'): Anchor => ({
  ...chain.anchor(sender, 'maria', Object.fromEntries(names.map((name) => [name, [`*${name}`, `~${name}`]]))),
  ...more,
});
const send = (body: Anchor, sender = 'gateway'): string => chain.send(sender, 'record.anchor', body);
const named = (...names: string[]) =>
  names.map((name) => ({ record: recordId(name, 'gateway'), tag: tag16(`*${name}`) }));
const size = (): number => [...chain.state.entries()].length;

/** In the standard consortium the gateway has already written r2, so its lane continues from 1. */
beforeEach(() => {
  chain = standardConsortium();
  chain.state = chain.state.with([[stateKeys.rules(), encode([3, 1, 3])]]);
});

describe('provisional records of a device', () => {
  test('provisional records are stored like other records, and leave no state behind when the device’s next anchor replaces them', () => {
    expect(send(anchor(['p1', 'p2'], { provisional: true }))).toBe('ok');
    expect(send(anchor(['p3'], { provisional: true }))).toBe('ok');
    expect(readRecord(chain.get, recordId('p3', 'gateway'))).toMatchObject({ sequence: 3 });
    expect(readProvisional(chain.get, maria, gateway)).toEqual({ from: 1, replaced: 0 });
    const before = size();
    expect(send(anchor(['day'], { replaces: named('p1', 'p2', 'p3') }))).toBe('ok');
    expect(size()).toBe(before - 2 * 3 + 2);
    for (const name of ['p1', 'p2', 'p3']) {
      expect(readRecord(chain.get, recordId(name, 'gateway'))).toBeUndefined();
      expect(readIndex(chain.get, maria, gateway, tag16(`*${name}`))).toBeUndefined();
    }
    // Sequence numbers are not reused.
    expect(readLane(chain.get, maria, gateway)).toEqual({ next: 5, lastRecord: recordId('day', 'gateway') });
    expect(readProvisional(chain.get, maria, gateway)).toEqual({ from: null, replaced: 3 });
    expect(readStanding(chain.get, maria, gateway)).toBe(2);
  });

  test('provisional records are replaced atomically, without removing any other record', () => {
    send(anchor(['p1', 'p2'], { provisional: true }));
    const kept = { record: recordId('r2', 'gateway'), tag: tag16('a') };
    const [p1, p2] = [named('p1'), named('p2')].flat() as [ReplacedRecord, ReplacedRecord];
    for (const [replaces, code] of [
      [[p1], 'provisional-wrong'],
      [[p1, p1], 'duplicate'],
      [[p1, kept], 'provisional-wrong'],
      [[p1, { record: recordId('r1'), tag: tag16('a') }], 'provisional-wrong'],
      [[p1, { ...p2, tag: p1.tag }], 'provisional-wrong'],
      [[p1, p2, kept], 'provisional-wrong'],
      [[], 'malformed'],
    ] satisfies [ReplacedRecord[], string][])
      expect(send(anchor(['day'], { replaces }))).toBe(code);
    expect(send(anchor(['day'], { replaces: named('p2', 'p1') }))).toBe('ok');
    // A permanent record cannot be replaced.
    expect(send(anchor(['next'], { replaces: named('day') }))).toBe('provisional-wrong');
    expect(readRecord(chain.get, recordId('r2', 'gateway'))).toBeDefined();
  });

  test('provisional records become permanent if the device’s next anchor does not replace them', () => {
    send(anchor(['p1', 'p2'], { provisional: true }));
    expect(send(anchor(['more']))).toBe('ok');
    expect(readProvisional(chain.get, maria, gateway)).toEqual({ from: null, replaced: 0 });
    expect(send(anchor(['day'], { replaces: named('p1', 'p2') }))).toBe('provisional-wrong');
    expect(readRecord(chain.get, recordId('p1', 'gateway'))).toBeDefined();
  });

  test('provisional records must come from a device, amend nothing, have one index entry each and stay within the limit', () => {
    const provisional = true as const;
    expect(send(anchor(['p1'], { provisional }, 'alice'), 'alice')).toBe('role-not-allowed');
    expect(chain.send('alice', 'record.anchor', anchor(['x'], { replaces: named('p1') }, 'alice'))).toBe(
      'provisional-wrong',
    );
    const body = anchor(['p1'], { provisional });
    const changed = (change: object): Anchor => {
      const records = body.records.map((record) => ({ ...record, ...change }));
      return { ...body, records, receipts: chain.receipts(maria, storedOf(records, 'gateway', 'maria')) };
    };
    expect(send(changed({ previous: recordId('r2', 'gateway') }))).toBe('provisional-wrong');
    expect(send(changed({ tags: [tag16('a1'), tag16('b1')] }))).toBe('provisional-wrong');
    expect(send(changed({ tags: [] }))).toBe('provisional-wrong');
    expect(send({ ...body, provisional: false as never })).toBe('malformed');
    expect(send({ ...body, replaces: named('p1') })).toBe('malformed');
    for (let i = 0; i < PROVISIONAL_RECORDS_MAX; i += 64) {
      const names = Array.from({ length: 64 }, (_, k) => `many ${i + k}`);
      expect(send(anchor(names, { provisional }))).toBe('ok');
    }
    expect(send(anchor(['one more'], { provisional }))).toBe('provisional-wrong');
  });

  test('provisional records are refused under earlier rules', () => {
    const older = standardConsortium();
    for (const more of [{ provisional: true } as const, { replaces: named('r2') }]) {
      const body = { ...older.anchor('gateway', 'maria', { p1: ['*p1'] }), ...more };
      expect(older.send('gateway', 'record.anchor', body)).toBe('rules-not-in-force');
    }
  });

  test('amended or erased provisional records keep their state entries, and accesses can still be reported after a record is removed', () => {
    send(anchor(['p1', 'p2', 'p3'], { provisional: true }));
    const body = anchor(['struck'], {}, 'alice');
    const records = body.records.map((record) => ({ ...record, previous: recordId('p1', 'gateway') }));
    expect(send({ ...body, records }, 'alice')).toBe('ok');
    chain.must('maria', 'record.erase', { patient: maria, records: [recordId('p2', 'gateway')] });
    expect(send(anchor(['day'], { replaces: named('p1', 'p2', 'p3') }))).toBe('ok');
    expect(readRecord(chain.get, recordId('p1', 'gateway'))?.amendedBy).toEqual(recordId('struck'));
    expect(readRecord(chain.get, recordId('p2', 'gateway'))?.erasedHeight).not.toBeNull();
    const opened = { patient: maria, records: [recordId('p3', 'gateway')], action: 'open' } as const;
    expect(chain.send('alice', 'access.report', opened)).toBe('ok');
    const others = { ...opened, records: [recordId('t1', 'tom', 'tom')] };
    expect(chain.send('alice', 'access.report', others)).toBe('other-patient');
    const grant = grantIdOf(person('alice').id, maria, new Uint8Array(16).fill(GRANT_NONCE));
    const items = [{ record: recordId('p3', 'gateway'), slot: 0, rekey: 0 }];
    expect(chain.send('bob', 'access.request', { grant, items, purpose: maria })).toBe('record-unknown');
  });
});
