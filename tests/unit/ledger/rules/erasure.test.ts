import { describe, expect, test } from 'vitest';
import { grantIdOf } from '#crypto';
import {
  ERASE_RECORDS_MAX,
  KIT_GRACE_HEIGHTS,
  readAudit,
  readAuditCount,
  readIdentified,
  readIndex,
  readKitSerial,
  readRecord,
} from '#consensus/ledger';
import {
  id32,
  link,
  node,
  person,
  recordId,
  standardConsortium,
  tag16,
  type Consortium,
} from '../consortium.ts';

const maria = person('maria').id;
const GRANT = grantIdOf(person('alice').id, maria, new Uint8Array(16).fill(1));
const erase = (...names: string[]) => ({ patient: maria, records: names.map((name) => recordId(name)) });

describe('erasure', () => {
  test('leaves a tombstone: the record is still counted and indexed, but cannot be requested', () => {
    const chain = standardConsortium();
    const request = (name: string) => ({
      grant: GRANT,
      items: [{ record: recordId(name), slot: 0, rekey: 0 }],
      purpose: id32('purpose'),
    });
    const banked = chain.sign('bob', 'access.request', request('r1'));
    chain.must('maria', 'record.erase', erase('r1'));
    expect(readRecord(chain.get, recordId('r1'))).toMatchObject({ erasedHeight: chain.height });
    expect(readIndex(chain.get, maria, person('alice').id, tag16('a'))).toEqual(recordId('r1'));
    expect(chain.apply(banked)).toBe('record-erased');
    expect(chain.send('bob', 'access.request', request('r2'))).toBe('ok');
    const line = readAudit(chain.get, maria, readAuditCount(chain.get, maria) - 2);
    expect(line).toMatchObject({ kind: 'record.erase', actor: maria, records: [recordId('r1')] });
  });

  test('an erased record cannot be amended, and its id and header cannot be reused', () => {
    const chain = standardConsortium();
    chain.must('maria', 'record.erase', erase('r1'));
    const body = chain.anchor('alice', 'maria', { r9: [] });
    const amending = { ...body, records: body.records.map((one) => ({ ...one, previous: recordId('r1') })) };
    expect(chain.send('alice', 'record.anchor', amending)).toBe('record-erased');
    expect(chain.send('alice', 'record.anchor', chain.anchor('alice', 'maria', { r1: [] }))).toBe(
      'record-exists',
    );
  });

  test('an earlier access to an erased record can still be reported', () => {
    const chain = standardConsortium();
    chain.must('maria', 'record.erase', erase('r1'));
    const report = { ...erase('r1'), action: 'open' } as const;
    expect(chain.send('alice', 'access.report', report)).toBe('ok');
  });

  test('an erasure is atomic, can be sent only by the patient or her representative, and must name distinct records of that patient', () => {
    const chain = standardConsortium();
    expect(chain.send('tom', 'record.erase', erase('r1'))).toBe('not-permitted');
    expect(chain.send('alice', 'record.erase', erase('r1'))).toBe('role-not-allowed');
    expect(chain.send('maria', 'record.erase', erase('r1', 'r1'))).toBe('duplicate');
    expect(chain.send('maria', 'record.erase', erase('r1', 't1'))).toBe('other-patient');
    expect(chain.send('maria', 'record.erase', erase('r1', 'none'))).toBe('record-unknown');
    expect(chain.send('maria', 'record.erase', erase())).toBe('malformed');
    const many = Array.from({ length: ERASE_RECORDS_MAX + 1 }, () => 'r1');
    expect(chain.send('maria', 'record.erase', erase(...many))).toBe('malformed');
    expect(readRecord(chain.get, recordId('r1'))?.erasedHeight).toBeNull();
    const { id } = person('alice');
    expect(chain.send('maria', 'record.erase', { ...erase('r1'), patient: id })).toBe('not-a-patient');
    expect(chain.send('maria', 'record.erase', { ...erase('r1'), patient: id32('x') })).toBe(
      'person-unknown',
    );
    chain.must('maria', 'record.erase', erase('r1'));
    expect(chain.send('maria', 'record.erase', erase('r1'))).toBe('record-erased');
  });
});

describe('writer kits', () => {
  const renew = (chain: Consortium, kitSerial: number, by = 'maria'): string =>
    chain.send(by, 'keyring.update', {
      patient: maria,
      entries: [{ recipient: maria, box: link('box') }],
      kitSerial,
    });
  const anchor = (chain: Consortium, name: string, kitSerial: number): string =>
    chain.send('gateway', 'record.anchor', {
      ...chain.anchor('gateway', 'maria', { [name]: [] }),
      kitSerial,
    });

  test('the kit serial can only increase by one at a time', () => {
    const chain = standardConsortium();
    expect(renew(chain, 2)).toBe('kit-serial-wrong');
    expect(renew(chain, 0)).toBe('ok');
    expect(renew(chain, 1)).toBe('ok');
    expect(renew(chain, 1, 'alice')).toBe('ok');
    expect(renew(chain, 0)).toBe('kit-serial-wrong');
    expect(renew(chain, 3)).toBe('kit-serial-wrong');
    expect(readKitSerial(chain.get, maria)).toBe(1);
    expect(readKitSerial(chain.get, person('tom').id)).toBe(0);
  });

  test('a superseded serial is accepted until exactly the end of its grace period', () => {
    const chain = standardConsortium();
    expect(anchor(chain, 'ahead', 1)).toBe('kit-serial-wrong');
    renew(chain, 1);
    const superseded = chain.height;
    const at = (height: number, serial: number): string => {
      const copy = chain.fork();
      copy.height = height - 1;
      return anchor(copy, 'late', serial);
    };
    expect(at(superseded + 1, 0)).toBe('ok');
    expect(at(superseded + KIT_GRACE_HEIGHTS, 0)).toBe('ok');
    expect(at(superseded + KIT_GRACE_HEIGHTS + 1, 0)).toBe('kit-superseded');
    expect(at(superseded + KIT_GRACE_HEIGHTS + 1, 1)).toBe('ok');
    // A serial's grace period counts from when it was superseded, regardless of later serials.
    renew(chain, 2);
    expect(at(superseded + KIT_GRACE_HEIGHTS, 0)).toBe('ok');
    expect(at(superseded + KIT_GRACE_HEIGHTS + 1, 1)).toBe('ok');
  });

  test('an anchor without a serial is malformed', () => {
    const chain = standardConsortium();
    const { kitSerial, ...rest } = chain.anchor('gateway', 'maria', { r9: [] });
    expect(kitSerial).toBe(0);
    expect(chain.send('gateway', 'record.anchor', rest as typeof rest & { kitSerial: number })).toBe(
      'malformed',
    );
  });
});

describe('patient identifiers', () => {
  const approve = (chain: Consortium, name: string, identifier: Uint8Array, home = 'north'): string =>
    chain.send(`${home}-admin-1`, 'person.approve', {
      person: person(name).id,
      reason: null,
      identifiers: [identifier],
    });

  test('a second registration of the same person at one institution is detected, whatever the first one’s status', () => {
    const chain = standardConsortium();
    for (const name of ['pia', 'pia again']) chain.register(name, 'patient', 'north');
    expect(approve(chain, 'pia', id32('keyed hash'))).toBe('ok');
    expect(readIdentified(chain.get, node('north').id, id32('keyed hash'))).toEqual(person('pia').id);
    chain.must('north-admin-1', 'person.suspend', { person: person('pia').id, reason: null });
    expect(approve(chain, 'pia again', id32('keyed hash'))).toBe('identifier-taken');
    expect(approve(chain, 'pia again', id32('another'))).toBe('ok');
  });

  test('two institutions can register the same identifier independently', () => {
    const chain = standardConsortium();
    chain.register('pia', 'patient', 'north');
    chain.register('pia in the east', 'patient', 'east');
    expect(approve(chain, 'pia', id32('keyed hash'))).toBe('ok');
    expect(approve(chain, 'pia in the east', id32('keyed hash'), 'east')).toBe('ok');
  });

  test('only patients have an identifier', () => {
    const chain = standardConsortium();
    chain.register('dora', 'doctor', 'north');
    expect(approve(chain, 'dora', id32('keyed hash'))).toBe('identifier-not-allowed');
    expect(approve(chain, 'dora', new Uint8Array(31))).toBe('malformed');
  });
});
