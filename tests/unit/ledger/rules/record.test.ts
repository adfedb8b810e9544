import { describe, expect, test } from 'vitest';
import { DOMAIN, encode, signTagged } from '#crypto';
import {
  readIndex,
  readLane,
  readNextSequence,
  readRecord,
  readWordsSince,
  readWriters,
  stateKeys,
  storedHashOf,
  EARLIER_WRITERS_MAX,
  WRITERS_BEFORE_V5_MAX,
  WRITERS_MAX,
} from '#consensus/ledger';
import {
  addStandardActors,
  backend,
  Consortium,
  genesisOf,
  id32,
  link,
  node,
  person,
  recordId,
  standardConsortium,
  storedOf,
  tag16,
} from '../consortium.ts';

const maria = person('maria').id;

describe('lanes', () => {
  test('each record must take its writer’s next sequence number', () => {
    const chain = standardConsortium();
    const body = chain.anchor('alice', 'maria', { r5: ['c'], r6: ['d'] });
    const moved = (by: number) => ({
      ...body,
      records: body.records.map((record) => ({ ...record, sequence: record.sequence + by })),
    });
    expect(chain.send('alice', 'record.anchor', moved(1))).toBe('sequence-wrong');
    expect(chain.send('alice', 'record.anchor', moved(-1))).toBe('sequence-wrong');
    const same = { ...body, records: body.records.map((record) => ({ ...record, sequence: 1 })) };
    expect(chain.send('alice', 'record.anchor', same)).toBe('sequence-wrong');
    expect(chain.send('alice', 'record.anchor', body)).toBe('ok');
    expect(readLane(chain.get, maria, person('alice').id)).toEqual({ next: 3, lastRecord: recordId('r6') });
    expect(readNextSequence(chain.get, maria, person('gateway').id)).toBe(1);
  });

  test('the patient’s list of writers has every writer once, including former writers', () => {
    const chain = standardConsortium();
    chain.must('maria', 'device.revoke', { device: person('gateway').id });
    chain.must('alice', 'record.anchor', chain.anchor('alice', 'maria', { r5: [] }));
    expect(readWriters(chain.get, maria)).toEqual([person('alice').id, person('gateway').id]);
  });

  test.each([
    [1, EARLIER_WRITERS_MAX],
    [4, WRITERS_BEFORE_V5_MAX],
    [5, WRITERS_MAX],
  ])(
    'under rules %i a patient has at most %i writers, and existing writers can keep writing at the limit',
    (rules, max) => {
      const chain = addStandardActors(new Consortium(genesisOf('test', rules)));
      const [alice, others] = [
        person('alice').id,
        Array.from({ length: max }, (_, i) => id32(`writer ${i}`)),
      ];
      const withWriters = (ids: Uint8Array[]): Consortium => {
        const fork = chain.fork();
        fork.state = fork.state.with([[stateKeys.writers(maria), encode([ids])]]);
        return fork;
      };
      const write = (on: Consortium, by: string): string =>
        on.send(by, 'record.anchor', on.anchor(by, 'maria', { r5: [] }));
      chain.must('maria', 'keyring.update', chain.keyring('maria', 'maria', 'alice'));
      chain.must('alice', 'record.anchor', chain.anchor('alice', 'maria', { r4: [] }));
      expect(write(withWriters([alice, ...others.slice(2)]), 'maria')).toBe('ok');
      expect(write(withWriters([alice, ...others.slice(1)]), 'maria')).toBe('too-many-writers');
      expect(write(withWriters([alice, ...others.slice(1)]), 'alice')).toBe('ok');
    },
  );

  test('one writer cannot take or affect a tag in another writer’s lane', () => {
    const chain = standardConsortium();
    // The gateway learns the tag that alice will use next, and takes it first.
    chain.must('gateway', 'record.anchor', chain.anchor('gateway', 'maria', { squat: ['next of alice'] }));
    expect(readIndex(chain.get, maria, person('alice').id, tag16('next of alice'))).toBeUndefined();
    chain.must('alice', 'record.anchor', chain.anchor('alice', 'maria', { r5: ['next of alice'] }));
    expect(readIndex(chain.get, maria, person('alice').id, tag16('next of alice'))).toEqual(recordId('r5'));
    expect(readIndex(chain.get, maria, person('gateway').id, tag16('next of alice'))).toEqual(
      recordId('squat', 'gateway'),
    );
  });

  test('a tag can be used only once in a lane, even within one batch', () => {
    const chain = standardConsortium();
    expect(chain.send('alice', 'record.anchor', chain.anchor('alice', 'maria', { r5: ['a'] }))).toBe(
      'tag-taken',
    );
    expect(chain.send('alice', 'record.anchor', chain.anchor('alice', 'maria', { r5: ['z', 'z'] }))).toBe(
      'tag-taken',
    );
    expect(
      chain.send('alice', 'record.anchor', chain.anchor('alice', 'maria', { r5: ['z'], r6: ['z'] })),
    ).toBe('tag-taken');
    expect(
      chain.send('alice', 'record.anchor', chain.anchor('alice', 'maria', { r5: ['z'], r6: ['y'] })),
    ).toBe('ok');
  });
});

test('short keyword tags add no state keys, are refused under older rules, and their first use in a lane is recorded', () => {
  const chain = standardConsortium();
  const alice = person('alice').id;
  const send = (name: string): string =>
    chain.send(
      'alice',
      'record.anchor',
      chain.anchor('alice', 'maria', { [name]: ['*' + name, '~heart', '~hiv'] }),
    );
  const size = (): number => [...chain.state.entries()].length;
  expect([send('r5'), chain.lastFacts]).toEqual(['rules-not-in-force', { since: 3 }]);
  chain.state = chain.state.with([[stateKeys.rules(), encode([3, 1, 3])]]);
  const before = size();
  expect([send('r5'), size() - before]).toEqual(['ok', 2 + 1]);
  const since = chain.height;
  expect([send('r6'), size() - before]).toEqual(['ok', 4 + 1]);
  expect(readWordsSince(chain.get, maria, alice)).toBe(since);
  expect(readIndex(chain.get, maria, alice, tag16('*r6'))).toEqual(recordId('r6'));
  const body = chain.anchor('alice', 'maria', { r7: ['a'] });
  const records = body.records.map((record) => ({ ...record, tags: [new Uint8Array(9)] }));
  expect(chain.send('alice', 'record.anchor', { ...body, records })).toBe('malformed');
});

describe('records', () => {
  test('the ledger stores what was anchored, by whom and when', () => {
    const chain = standardConsortium();
    expect(readRecord(chain.get, recordId('r2'))).toMatchObject({
      patient: maria,
      writer: person('gateway').id,
      sequence: 0,
      previous: null,
      amendedBy: null,
    });
  });

  test('a record id can be anchored only once, and only by its writer', () => {
    const chain = standardConsortium();
    const copied = (sender: string, patient: string) => {
      const body = chain.anchor(sender, patient, { r9: [] });
      return { ...body, records: body.records.map((one) => ({ ...one, header: link('of a stranger') })) };
    };
    // A stranger and the patient's device intercept the nonce that alice is about to use, and use it first.
    const body = chain.anchor('alice', 'maria', { r9: [], r8: [] });
    for (const [sender, patient] of [
      ['tom', 'tom'],
      ['gateway', 'maria'],
    ] as const) {
      const first = copied(sender, patient);
      const receipts = chain.receipts(first.patient, storedOf(first.records, sender, patient));
      chain.must(sender, 'record.anchor', { ...first, receipts });
    }
    expect(chain.send('alice', 'record.anchor', body)).toBe('ok');
    expect(readRecord(chain.get, recordId('r9'))).toMatchObject({
      writer: person('alice').id,
      patient: maria,
    });
    expect(readRecord(chain.get, recordId('r9', 'tom', 'tom'))?.header).toEqual(link('of a stranger'));
    expect(chain.send('alice', 'record.anchor', chain.anchor('alice', 'maria', { r9: [] }))).toBe(
      'record-exists',
    );
  });

  test('receipts from honest nodes bind a header to its record, so no other writer can anchor that header', () => {
    const chain = standardConsortium();
    const own = chain.anchor('alice', 'maria', { r9: [] });
    for (const [sender, patient] of [
      ['tom', 'tom'],
      ['gateway', 'maria'],
    ] as const) {
      const named = storedOf(own.records, 'alice', 'maria');
      const body = { ...chain.anchor(sender, patient, { r9: [] }), records: own.records };
      const sequence = readNextSequence(chain.get, person(patient).id, person(sender).id);
      const records = own.records.map((one) => ({ ...one, sequence }));
      for (const receipts of [own.receipts, chain.receipts(person(patient).id, named)])
        expect(chain.send(sender, 'record.anchor', { ...body, records, receipts })).toBe('receipt-invalid');
      // Even with more dishonest holders than the network tolerates, the real writer can still anchor the header.
      const lied = chain.receipts(person(patient).id, storedOf(records, sender, patient));
      chain.must(sender, 'record.anchor', { ...body, records, receipts: lied });
    }
    expect(chain.send('alice', 'record.anchor', own)).toBe('ok');
  });

  test('versions form a single chain, so a record is amended only once', () => {
    const chain = standardConsortium();
    const amend = (sender: string, name: string, previous: Uint8Array) => {
      const body = chain.anchor(sender, 'maria', { [name]: [] });
      return { ...body, records: body.records.map((record) => ({ ...record, previous })) };
    };
    expect(chain.send('gateway', 'record.anchor', amend('gateway', 'r5', recordId('r1')))).toBe('ok');
    expect(readRecord(chain.get, recordId('r1'))?.amendedBy).toEqual(recordId('r5', 'gateway'));
    expect(chain.send('alice', 'record.anchor', amend('alice', 'r6', recordId('r1')))).toBe(
      'previous-amended',
    );
    expect(chain.send('alice', 'record.anchor', amend('alice', 'r6', recordId('r5', 'gateway')))).toBe('ok');
    expect(chain.send('alice', 'record.anchor', amend('alice', 'r7', recordId('t1')))).toBe('other-patient');
    expect(chain.send('alice', 'record.anchor', amend('alice', 'r7', id32('none')))).toBe('record-unknown');
  });

  test('a refused batch leaves the state unchanged', () => {
    const chain = standardConsortium();
    const before = chain.state.root;
    expect(
      chain.send('alice', 'record.anchor', chain.anchor('alice', 'maria', { r5: ['q'], r6: ['a'] })),
    ).toBe('tag-taken');
    expect(chain.state.root).toEqual(before);
    expect(readRecord(chain.get, recordId('r5'))).toBeUndefined();
  });

  test('nothing can be anchored for somebody who is not an active patient', () => {
    const chain = standardConsortium();
    const patient = chain.anchor('alice', 'maria', { r5: [] });
    const toBob = {
      ...patient,
      patient: person('bob').id,
      receipts: chain.receipts(person('bob').id, storedOf(patient.records, 'alice', 'bob')),
    };
    expect(chain.send('alice', 'record.anchor', toBob)).toBe('not-a-patient');
    chain.must('north-admin-1', 'person.suspend', { person: maria, reason: null });
    expect(chain.send('alice', 'record.anchor', chain.anchor('alice', 'maria', { r5: [] }))).toBe(
      'person-not-active',
    );
  });
});

describe('storage receipts', () => {
  test('an anchor needs storage receipts for its batch from f+1 institutions', () => {
    const chain = standardConsortium();
    const body = chain.anchor('alice', 'maria', { r5: [] });
    const stored = storedOf(body.records, 'alice', 'maria');
    const by = (...names: Parameters<Consortium['receipts']>[2] & string[]) => ({
      ...body,
      receipts: chain.receipts(maria, stored, names),
    });
    expect(chain.send('alice', 'record.anchor', by('north'))).toBe('receipts-too-few');
    expect(chain.send('alice', 'record.anchor', by('north', 'north'))).toBe('receipt-invalid');
    expect(chain.send('alice', 'record.anchor', by('west', 'east'))).toBe('ok');
  });

  test('a receipt is valid only from a member, and only for its chain, patient, and records and headers in order', () => {
    const chain = standardConsortium();
    const body = chain.anchor('alice', 'maria', { r5: [], r6: [] });
    const stored = storedOf(body.records, 'alice', 'maria');
    const send = (receipts: ReturnType<Consortium['receipts']>): string =>
      chain.fork().send('alice', 'record.anchor', { ...body, receipts });
    expect(send(chain.receipts(maria, stored))).toBe('ok');
    expect(send(chain.receipts(maria, stored.toReversed()))).toBe('receipt-invalid');
    expect(send(chain.receipts(person('tom').id, stored))).toBe('receipt-invalid');
    expect(send(new Consortium(genesisOf('another')).receipts(maria, stored))).toBe('receipt-invalid');
    const outsider = person('mallory');
    const forged = signTagged(
      backend,
      DOMAIN.receipt,
      storedHashOf(chain.chainId, maria, stored),
      outsider.sign.secretKey,
    );
    const [first] = chain.receipts(maria, stored);
    if (first === undefined) throw new Error('no receipt');
    expect(send([first, { node: outsider.id, signature: forged }])).toBe('receipt-invalid');
    expect(send([first, { node: node('south').id, signature: forged }])).toBe('receipt-invalid');
  });
});
