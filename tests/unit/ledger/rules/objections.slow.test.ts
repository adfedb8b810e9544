import { describe, expect, test } from 'vitest';
import {
  CUSTODIANS_MAX,
  DISMISSED_STANDING_MS,
  ERASURE_REQUEST_LIFETIME_MS,
  ERASURE_REQUESTS_MAX,
  OBJECTION_WINDOW_MS,
  readErasureRequests,
  readGuardians,
  readGuardianships,
  readRecovery,
  RULES,
  STATE,
  type Bodies,
  type TransactionKind,
} from '#consensus/ledger';
import { Overlay } from '../../../../consensus/ledger/overlay.ts';
import {
  addStandardActors,
  Consortium,
  DAY_MS,
  genesisOf,
  id32,
  link,
  person,
  recordId,
} from '../consortium.ts';

const idOf = (name: string): Uint8Array => person(name).id;
const patient = idOf('maria');
const pair = { patient, guardian: idOf('gwen') };
const r1 = { patient, records: [recordId('r1')] };
const starts = new Map<number, Consortium>();

/** Sets up Maria at north, her doctor Alice (a reader), her doctor Carol (not a reader), and Gwen at east. */
function clinic(rules: number = RULES.objections): Consortium {
  if (!starts.has(rules)) {
    const chain = addStandardActors(new Consortium(genesisOf('test', rules)));
    const entries = ['maria', 'alice'].map((name) => ({ recipient: idOf(name), box: link(name) }));
    chain.must('maria', 'keyring.update', { patient, entries });
    chain.assign('maria', 'carol', 'north');
    chain.admit('gwen', 'patient', 'east');
    starts.set(rules, chain);
  }
  return starts.get(rules)!.fork();
}

function appoint(chain = clinic()): Consortium {
  const untilMs = chain.timeMs + 300 * DAY_MS;
  chain.must('north-admin-1', 'guardianship.create', { ...pair, untilMs, reason: null });
  chain.must('north-admin-2', 'guardianship.confirm', pair);
  return chain;
}

function after(ms: number, chain: Consortium): Consortium {
  chain.timeMs += ms;
  return chain;
}

const unopposed = (): Consortium => after(OBJECTION_WINDOW_MS, appoint());
const guardians = (chain: Consortium): Uint8Array[] => readGuardians(chain.get, patient, chain.timeMs);
const consent = (chain: Consortium): Bodies['guardianship.accept'] => ({
  ...pair,
  guardianKey: person('gwen').publicKeys.sign,
  confirmedHeight: readGuardianships(chain.get, patient)[0]!.changedHeight,
});

function agreedBy(name: string): Consortium {
  const chain = appoint();
  chain.must(name, 'guardianship.accept', consent(chain));
  const gift = { patient, recipient: pair.guardian, box: link('gift'), kitSerial: 0 };
  chain.must(name, 'keyring.give', { ...gift, recipientKey: person('gwen').publicKeys.sign });
  return chain;
}

function suspend(chain: Consortium, name: string): Consortium {
  chain.must('north-admin-1', 'person.suspend', { person: idOf(name), reason: null });
  return chain;
}

function dismiss(chain: Consortium, doctor: string, by = 'north-admin-1'): Consortium {
  chain.must(by, 'assignment.end', { patient, doctor: idOf(doctor) });
  return chain;
}

function startRecovery(chain: Consortium, name = 'maria', home = 'north'): Consortium {
  chain.must(`${home}-admin-1`, 'recovery.start', {
    person: idOf(name),
    ...chain.keyChange(name, 'new keys'),
  });
  return chain;
}

const finish = (chain: Consortium, name = 'maria'): string =>
  after(7 * DAY_MS, chain).send('north-admin-2', 'recovery.finish', { person: idOf(name) });

/** Sends as Maria's account, with the keys that a recovery installed. */
const asRecovered = <K extends TransactionKind>(chain: Consortium, kind: K, body: Bodies[K]): string =>
  chain.send('new keys', kind, body, { sender: patient, nonce: chain.nonce('maria') });

/** The senders whose transaction would apply. */
function whoMay<K extends TransactionKind>(chain: Consortium, kind: K, body: Bodies[K]): string[] {
  const senders = ['maria', 'gwen', 'tom', 'alice', 'carol', 'bob', 'north-admin-2', 'east-admin-1'];
  return senders.filter((name) => chain.fork().send(name, kind, body) === 'ok');
}

function amendment(chain: Consortium, sender: string): Bodies['record.anchor'] {
  const body = chain.anchor(sender, 'maria', { amendment: [] });
  return { ...body, records: body.records.map((record) => ({ ...record, previous: recordId('r1') })) };
}

describe('a guardianship', () => {
  test('a guardianship starts seven days after its confirmation, or immediately under the earlier rules', () => {
    const chain = after(OBJECTION_WINDOW_MS - 1, appoint());
    expect(guardians(chain)).toEqual([]);
    expect(guardians(after(1, chain))).toEqual([pair.guardian]);
    expect(guardians(appoint(clinic(3)))).toEqual([pair.guardian]);
  });

  test('a guardianship that was active before version 4 continues, and the patient can end it', () => {
    const chain = appoint(clinic(3));
    expect(chain.send('maria', 'guardianship.end', pair)).toBe('not-permitted');
    expect(chain.send('alice', 'guardianship.end', pair)).toBe('rules-not-in-force');
    const change = STATE.rules.encode({ version: 4, fromHeight: chain.height + 1, before: 3 });
    chain.state = chain.state.with([[STATE.rules.key(), change]]);
    expect(guardians(chain)).toEqual([pair.guardian]);
    expect(chain.send('maria', 'guardianship.end', pair)).toBe('ok');
  });

  test('a guardianship starts immediately if the patient, or a doctor who holds her keys, accepts it', () => {
    const chain = appoint();
    expect(whoMay(chain, 'guardianship.accept', consent(chain))).toEqual(['maria', 'alice']);
    expect(guardians(agreedBy('alice'))).toEqual([pair.guardian]);
  });

  test('a patient account that administrators recovered cannot accept a guardianship', () => {
    const chain = startRecovery(clinic());
    expect(finish(chain)).toBe('ok');
    expect(asRecovered(appoint(chain), 'guardianship.accept', consent(chain))).toBe('not-a-reader');
  });

  test('refuses a consent that was given for another proposal or other keys', () => {
    const chain = appoint();
    const held = consent(chain);
    const again = chain.fork();
    again.must('north-admin-1', 'guardianship.end', pair);
    expect(appoint(again).send('maria', 'guardianship.accept', held)).toBe('wrong-status');
    expect(startRecovery(chain, 'gwen', 'east').send('maria', 'guardianship.accept', held)).toBe(
      'recovery-open',
    );
    after(7 * DAY_MS, chain).must('east-admin-2', 'recovery.finish', { person: pair.guardian });
    expect(chain.send('maria', 'guardianship.accept', held)).toBe('keys-invalid');
  });

  test('proposing a guardianship again restarts its waiting period', () => {
    const chain = agreedBy('alice');
    chain.must('gwen', 'guardianship.end', pair);
    expect(guardians(appoint(chain))).toEqual([]);
  });

  test('the patient or her doctor can end a guardianship, unless only the other of the two accepted it', () => {
    const enders = (chain: Consortium): string => whoMay(chain, 'guardianship.end', pair).join(' ');
    expect(enders(appoint())).toBe('maria gwen alice carol north-admin-2');
    expect(enders(unopposed())).toBe('maria gwen alice north-admin-2');
    expect(enders(agreedBy('maria'))).toBe('maria gwen north-admin-2');
    expect(enders(agreedBy('alice'))).toBe('gwen alice north-admin-2');
  });

  test('an objection from a suspended patient, a suspended doctor or a dismissed doctor cancels a guardianship', () => {
    expect(suspend(appoint(), 'maria').send('maria', 'guardianship.end', pair)).toBe('ok');
    expect(suspend(unopposed(), 'maria').send('maria', 'guardianship.end', pair)).toBe('ok');
    expect(suspend(appoint(), 'alice').send('alice', 'guardianship.end', pair)).toBe('ok');
    expect(appoint(dismiss(clinic(), 'alice')).send('alice', 'guardianship.end', pair)).toBe('ok');
    expect(suspend(agreedBy('maria'), 'maria').send('maria', 'guardianship.end', pair)).toBe('not-permitted');
    const office = suspend(appoint(), 'north-admin-2');
    expect(office.send('north-admin-2', 'guardianship.end', pair)).toBe('sender-not-active');
  });

  test('a guardian cannot change anything until he has been given the keys', () => {
    const attempts = (chain: Consortium): string[] => {
      const bob = { patient, doctor: idOf('bob') };
      chain.must('north-admin-1', 'assignment.create', bob);
      chain.must('maria', 'emergency.share', chain.deposit('maria'));
      const send = <K extends TransactionKind>(kind: K, body: Bodies[K]) =>
        chain.fork().send('gwen', kind, body);
      return [
        send('assignment.accept', bob),
        send('assignment.end', { patient, doctor: idOf('alice') }),
        send('cover.create', { patient, doctors: [bob.doctor], untilMs: chain.timeMs + DAY_MS }),
        send('person.move', {
          patient,
          home: chain.genesis.institutions.find(({ name }) => name === 'west')!.id,
          profile: null,
        }),
        send('emergency.share', chain.deposit('maria', 2)),
        send('emergency.unshare', { patient }),
        send('grant.create', chain.grant('maria', 'bob', 2)),
        send('record.anchor', chain.anchor('gwen', 'maria', { added: [] })),
        send('record.anchor', amendment(chain, 'gwen')),
      ];
    };
    expect(new Set(attempts(unopposed()))).toEqual(new Set(['not-a-reader']));
    expect(new Set(attempts(agreedBy('maria')))).toEqual(new Set(['ok']));
  });
});

describe('an erasure', () => {
  test('a guardian’s erasure waits seven days, and covers only the announced records', () => {
    const chain = agreedBy('maria');
    expect(chain.send('gwen', 'record.erase', r1)).toBe('erasure-not-requested');
    chain.must('gwen', 'erasure.request', r1);
    expect(chain.send('gwen', 'record.erase', r1)).toBe('window-open');
    after(OBJECTION_WINDOW_MS, chain);
    expect(chain.send('gwen', 'record.erase', { patient, records: [recordId('r2')] })).toBe(
      'erasure-not-requested',
    );
    expect(chain.send('gwen', 'person.erase', { patient })).toBe('erasure-not-requested');
    const late = after(ERASURE_REQUEST_LIFETIME_MS - OBJECTION_WINDOW_MS, chain.fork());
    expect(late.send('gwen', 'record.erase', r1)).toBe('erasure-not-requested');
    chain.must('gwen', 'record.erase', r1);
    expect(readErasureRequests(chain.get, patient, chain.timeMs)).toEqual([]);
    chain.must('gwen', 'erasure.request', { patient, records: null });
    expect(chain.send('gwen', 'person.erase', { patient })).toBe('window-open');
    expect(after(OBJECTION_WINDOW_MS, chain).send('gwen', 'person.erase', { patient })).toBe('ok');
    expect(appoint(clinic(3)).send('gwen', 'person.erase', { patient })).toBe('ok');
  });

  test('a guardian can immediately erase records that he has just written', () => {
    const chain = agreedBy('maria');
    chain.must('gwen', 'record.anchor', chain.anchor('gwen', 'maria', { slip: [] }));
    const slip = { patient, records: [recordId('slip', 'gwen')] };
    expect(chain.fork().send('gwen', 'record.erase', slip)).toBe('ok');
    expect(after(OBJECTION_WINDOW_MS, chain).send('gwen', 'record.erase', slip)).toBe(
      'erasure-not-requested',
    );
  });

  test('an erasure request can be cancelled by the patient or her doctors, even if suspended, and is cancelled when the guardianship ends', () => {
    const chain = unopposed();
    expect(whoMay(chain, 'erasure.request', r1)).toEqual(['maria', 'gwen']);
    expect(chain.send('maria', 'erasure.cancel', { patient })).toBe('erasure-not-requested');
    chain.must('gwen', 'erasure.request', r1);
    const ended = chain.fork();
    ended.must('maria', 'guardianship.end', pair);
    expect(readErasureRequests(ended.get, patient, ended.timeMs)).toEqual([]);
    dismiss(suspend(suspend(chain, 'maria'), 'carol'), 'alice');
    expect(whoMay(chain, 'erasure.cancel', { patient })).toEqual(['maria', 'gwen', 'alice', 'carol']);
    chain.must('maria', 'erasure.cancel', { patient });
    chain.must('north-admin-1', 'person.reinstate', { person: patient, reason: null });
    expect(after(OBJECTION_WINDOW_MS, chain).send('gwen', 'record.erase', r1)).toBe('erasure-not-requested');
  });

  test('the number of open erasure requests is limited', () => {
    const chain = unopposed();
    const records = Array.from({ length: 64 }, (_, i) => `many ${i}`);
    chain.must(
      'alice',
      'record.anchor',
      chain.anchor('alice', 'maria', Object.fromEntries(records.map((name) => [name, []]))),
    );
    const body = { patient, records: records.map((name) => recordId(name)) };
    for (let i = 0; i < ERASURE_REQUESTS_MAX; i++) chain.must('gwen', 'erasure.request', body);
    expect(chain.send('gwen', 'erasure.request', r1)).toBe('too-many-erasure-requests');
  });

  test('a recovered account must wait to erase, even after a key restart, and cannot amend earlier records', () => {
    const chain = dismiss(clinic(), 'alice');
    expect(chain.fork().send('maria', 'person.erase', { patient })).toBe('ok');
    expect(chain.fork().send('maria', 'record.anchor', amendment(chain, 'maria'))).toBe('ok');
    chain.must('maria', 'erasure.request', r1);
    expect(finish(startRecovery(chain))).toBe('ok');
    const attempts = (): string[] => [
      asRecovered(chain, 'record.erase', r1),
      asRecovered(chain, 'person.erase', { patient }),
      asRecovered(chain, 'record.anchor', amendment(chain, 'maria')),
      chain.send('gateway', 'record.anchor', amendment(chain, 'gateway')),
    ];
    const refused = ['erasure-not-requested', 'erasure-not-requested', 'not-a-reader', 'not-permitted'];
    expect(attempts()).toEqual(refused);
    const entries = [{ recipient: patient, box: link('anew') }];
    expect(asRecovered(chain, 'keyring.update', { patient, entries })).toBe('ok');
    expect(attempts()).toEqual(refused);
    expect(asRecovered(chain, 'erasure.request', r1)).toBe('ok');
    expect(asRecovered(after(OBJECTION_WINDOW_MS, chain), 'record.erase', r1)).toBe('ok');
  });
});

describe('an account that restarted its keys after a recovery', () => {
  const sealTo = (chain: Consortium, ...names: string[]): string =>
    asRecovered(chain, 'keyring.update', {
      patient,
      entries: names.map((name) => ({ recipient: idOf(name), box: link('anew') })),
    });

  /** Administrators control Maria's account, and have suspended Alice so that no reader is left. */
  function restarted(): Consortium {
    const chain = suspend(clinic(), 'alice');
    expect([finish(startRecovery(chain)), sealTo(chain, 'maria')]).toEqual(['ok', 'ok']);
    return chain;
  }

  function assign(chain: Consortium, doctor: string): void {
    const body = { patient, doctor: idOf(doctor) };
    chain.must('north-admin-1', 'assignment.create', body);
    expect(asRecovered(chain, 'assignment.accept', body)).toBe('ok');
  }

  function expectAliceToObject(chain: Consortium): void {
    expect(asRecovered(chain, 'erasure.request', r1)).toBe('ok');
    expect(chain.send('alice', 'erasure.cancel', { patient })).toBe('ok');
  }

  test('a dismissed doctor who held the earlier keys can still object', () => {
    expectAliceToObject(dismiss(restarted(), 'alice'));
  });

  test('the account cannot remove a dismissed doctor’s right to object by reassigning her and ending the assignment', () => {
    const chain = dismiss(clinic(), 'alice');
    expect([finish(startRecovery(chain)), sealTo(chain, 'maria')]).toEqual(['ok', 'ok']);
    assign(chain, 'alice');
    expect(asRecovered(chain, 'assignment.end', { patient, doctor: idOf('alice') })).toBe('ok');
    expectAliceToObject(chain);
  });

  test('the account cannot evict a doctor from the list of dismissed doctors by filling the list', () => {
    const chain = restarted();
    const untilMs = chain.timeMs + DAY_MS;
    const doctors = Array.from({ length: CUSTODIANS_MAX }, (_, i) => ({ doctor: id32(`${i}`), untilMs }));
    const filled = new Overlay(chain.get);
    STATE.dismissed.write(filled, patient, { doctors });
    chain.state = chain.state.with(filled.changes());
    const ending = { patient, doctor: idOf('alice') };
    expect(chain.send('north-admin-1', 'assignment.end', ending)).toBe('too-many-custodians');
    expectAliceToObject(chain);
    expect(after(DAY_MS, chain).send('north-admin-1', 'assignment.end', ending)).toBe('ok');
  });

  test('the account cannot immediately erase or amend records that an existing device still writes under the earlier keys', () => {
    const chain = restarted();
    expect(asRecovered(chain, 'device.enrol', chain.device('maria', 'band'))).toBe('ok');
    const attempts = (device: string): string[] => {
      chain.must(device, 'record.anchor', chain.anchor(device, 'maria', { reading: [] }));
      const previous = recordId('reading', device);
      const body = chain.anchor('maria', 'maria', { correction: [] });
      const records = body.records.map((record) => ({ ...record, previous }));
      return [
        asRecovered(chain.fork(), 'record.erase', { patient, records: [previous] }),
        asRecovered(chain.fork(), 'record.anchor', { ...body, records }),
      ];
    };
    expect(attempts('gateway')).toEqual(['erasure-not-requested', 'not-a-reader']);
    expect(attempts('band')).toEqual(['ok', 'ok']);
  });
});

describe('a recovery', () => {
  const veto = { person: patient };
  const endorsement = { person: patient, key: person('new keys').publicKeys.sign };

  test('needs the endorsement of a doctor or another institution if a suspended patient objects', () => {
    const chain = startRecovery(suspend(clinic(), 'maria'));
    expect(finish(chain.fork())).toBe('ok');
    expect(whoMay(chain, 'recovery.endorse', endorsement)).toEqual([]);
    chain.must('maria', 'recovery.veto', veto);
    expect(finish(chain)).toBe('recovery-disputed');
    expect(whoMay(chain, 'recovery.endorse', endorsement)).toEqual(['alice', 'east-admin-1']);
    expect(chain.send('alice', 'recovery.endorse', { ...endorsement, key: patient })).toBe('keys-invalid');
    chain.must('alice', 'recovery.endorse', endorsement);
    // A thief with the patient's key cannot delay the recovery again.
    expect(chain.send('maria', 'recovery.veto', veto)).toBe('wrong-status');
    expect(finish(chain)).toBe('ok');
    expect(startRecovery(suspend(clinic(3), 'maria')).send('maria', 'recovery.veto', veto)).toBe(
      'sender-not-active',
    );
  });

  test('does not inherit an earlier recovery’s endorsement', () => {
    const chain = startRecovery(suspend(clinic(), 'maria'));
    chain.must('maria', 'recovery.veto', veto);
    chain.must('alice', 'recovery.endorse', endorsement);
    chain.must('north-admin-1', 'recovery.veto', veto);
    startRecovery(chain).must('maria', 'recovery.veto', veto);
    expect(finish(chain)).toBe('recovery-disputed');
  });

  test('needs the endorsement of another institution if a suspended doctor objects', () => {
    const chain = startRecovery(suspend(clinic(), 'alice'), 'alice');
    chain.must('alice', 'recovery.veto', { person: idOf('alice') });
    expect(finish(chain, 'alice')).toBe('recovery-disputed');
    expect(whoMay(chain, 'recovery.endorse', { ...endorsement, person: idOf('alice') })).toEqual([
      'east-admin-1',
    ]);
  });

  test('a doctor can put a recovery on hold even if administrators suspended or dismissed her first', () => {
    for (const chain of [suspend(clinic(), 'alice'), dismiss(clinic(), 'alice')]) {
      startRecovery(chain).must('alice', 'recovery.veto', veto);
      expect(readRecovery(chain.get, patient)?.status).toBe('open');
      expect(finish(chain)).toBe('recovery-disputed');
      expect(whoMay(chain, 'recovery.endorse', endorsement)).toEqual(['east-admin-1']);
    }
  });

  test('a doctor cannot put a recovery on hold if the patient removed her, she never had the keys, or she left long ago', () => {
    const cases = [
      ['alice', dismiss(clinic(), 'alice', 'maria')],
      ['carol', dismiss(clinic(), 'carol')],
      ['alice', after(DISMISSED_STANDING_MS, dismiss(clinic(), 'alice'))],
    ] as const;
    for (const [doctor, chain] of cases)
      expect(startRecovery(chain).send(doctor, 'recovery.veto', veto)).toBe('not-permitted');
  });
});
