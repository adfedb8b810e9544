import { beforeEach, describe, expect, test } from 'vitest';
import {
  EMERGENCY_READER,
  INSTITUTION_PERIODS_BEFORE_V5_MAX,
  INSTITUTION_PERIODS_MAX,
  isUnlockable,
  readCare,
  readCount,
  readKeyRequest,
  READER_BOXES_MAX,
  RULES_KNOWN,
  signKeyChange,
  TEAM_STARTS_MAX,
} from '#consensus/ledger';
import {
  addCareScene,
  addTeam,
  admission,
  card,
  consented,
  ERNA,
  keyRequest,
  referral,
  sealing,
  teamChange,
  teamSettings,
  teamStart,
} from '../care-teams.ts';
import { addStandardActors, backend, Consortium, genesisOf, link, person } from '../consortium.ts';
import { settleNetworkKey } from '../network-key.ts';

const DAY_MS = 86_400_000;
const base = addStandardActors(new Consortium(genesisOf('test', RULES_KNOWN)));
settleNetworkKey(base);
const { practice, ward } = addCareScene(base);
const clinic = addTeam(base, 'clinic', 'south', ['surgeon', 'theatre nurse']);
const [patient, CARD] = [ERNA, card('first card').id];
let chain;
beforeEach(() => {
  chain = base.fork();
});

const admit = (more) => chain.must('day nurse', 'care.open', admission(chain, 'day nurse', ward, more));
const refer = () => chain.must('gp', 'care.open', referral(chain, ward));
const unlock = (sender, reader, scope) => chain.send(sender, 'key.request', keyRequest(chain, reader, scope));

test.each([
  [4, INSTITUTION_PERIODS_BEFORE_V5_MAX],
  [5, INSTITUTION_PERIODS_MAX],
])(
  'under rules %i, one institution can run at most %i of a patient’s teams, which leaves room for other institutions',
  (rules, max) => {
    const region = addStandardActors(new Consortium(genesisOf('test', rules)));
    settleNetworkKey(region);
    addCareScene(region);
    const referTo = (name, home) =>
      region.send(
        'gp',
        'care.open',
        referral(region, addTeam(region, name, home, [`${name} lead`, `${name} nurse`])),
      );
    const answers = Array.from({ length: max + 1 }, (_, i) => referTo(`unit ${i}`, 'east'));
    expect(answers).toEqual([...Array.from({ length: max }, () => 'ok'), 'too-many-teams']);
    expect(referTo('clinic', 'south')).toBe('ok');
  },
);

describe('a team', () => {
  test('administrators cannot add a lead or a member to an existing team', () => {
    expect(chain.send('north-admin-1', 'team.set', teamSettings('practice', 'alice'))).toBe('not-in-team');
    for (const sender of ['alice', 'practice nurse'])
      expect(chain.send(sender, 'team.change', teamChange(chain, practice, [sender]))).toBe('not-a-lead');
  });

  test('a team lead is removed from the role when administrators recover her account', () => {
    chain.recover('gp', 'stolen');
    const send = (kind, body) => chain.apply(chain.signWith('stolen', 'gp', kind, body));
    expect(send('key.request', keyRequest(chain, practice))).toBe('not-in-care');
    expect(send('team.change', teamChange(chain, practice, ['alice']))).toBe('not-a-lead');
    expect(send('care.open', referral(chain, ward))).toBe('not-permitted');
  });

  test('a team must keep at least two members, and its members cannot deposit a root key', () => {
    expect(chain.send('north-admin-1', 'team.remove', { team: practice, person: person('gp').id })).toBe(
      'team-too-small',
    );
    expect(chain.send('gp', 'recovery.share', chain.recoveryDeposit('gp', 1))).toBe('has-recovery-deposit');
    chain.must('alice', 'recovery.share', chain.recoveryDeposit('alice', 1));
    chain.must('alice', 'recovery.unshare', {});
    expect(chain.send('gp', 'team.change', teamChange(chain, practice, ['gp', 'alice']))).toBe(
      'has-recovery-deposit',
    );
  });

  test('a nurse who is removed from a team loses access immediately, even if her key request is already committed', () => {
    refer();
    const id = chain.must('night nurse', 'key.request', keyRequest(chain, ward));
    const isAnswered = () => isUnlockable(chain.get, readKeyRequest(chain.get, id), chain);
    const late = teamChange(chain, ward, ['consultant', 'night nurse']);
    expect(isAnswered()).toBe(true);
    chain.must('east-admin-1', 'team.remove', { team: ward, person: person('night nurse').id });
    expect([
      isAnswered(),
      unlock('night nurse', ward),
      chain.send('consultant', 'team.change', late),
    ]).toEqual([false, 'not-in-care', 'readers-changed']);
    expect(
      chain.send('consultant', 'team.change', {
        ...teamChange(chain, ward, ['consultant']),
        key: null,
        keyNumber: 1,
      }),
    ).toBe('team-key-outdated');
  });
});

describe('consent given with a card', () => {
  test('a card consent is valid once, for one sender and one transaction body, and only for the sender’s own team', () => {
    const body = admission(chain, 'day nurse', ward);
    expect(chain.send('night nurse', 'care.open', body)).toBe('consent-invalid');
    expect(chain.send('day nurse', 'care.open', { ...body, untilMs: body.untilMs + 1 })).toBe(
      'consent-invalid',
    );
    expect(chain.send('day nurse', 'care.open', admission(chain, 'day nurse', clinic))).toBe('not-permitted');
    expect([1, 2].map(() => chain.send('day nurse', 'care.open', body))).toEqual(['ok', 'consent-invalid']);
  });

  test('a card consent grants access for at most 92 days, and never makes the team a home team', () => {
    expect(
      chain.send(
        'day nurse',
        'care.open',
        admission(chain, 'day nurse', ward, { untilMs: chain.timeMs + 93 * DAY_MS }),
      ),
    ).toBe('expiry-wrong');
    admit();
    expect(
      chain.send('consultant', 'care.open', admission(chain, 'consultant', ward, { untilMs: null })),
    ).toBe('not-permitted');
    const handover = referral(chain, ward, { untilMs: null });
    expect(chain.send('gp', 'care.open', handover)).toBe('consent-needed');
    expect(chain.send('gp', 'care.end', { patient, team: practice, bar: false })).toBe('home-team-needed');
    chain.must('gp', 'care.open', consented(chain, 'gp', 'care.open', handover));
    expect([unlock('gp', practice), readCount(chain.get, 'team-patients', practice)]).toEqual([
      'not-in-care',
      0,
    ]);
  });

  test('a card consent unlocks only the scope that it names, and nothing once the card is blocked', () => {
    admit({ scope: 'summary' });
    expect([
      unlock('day nurse', CARD, 'full'),
      unlock('day nurse', practice),
      unlock('day nurse', EMERGENCY_READER, 'summary'),
    ]).toEqual(Array(3).fill('not-in-care'));
    expect(chain.send('day nurse', 'keyring.start', teamStart(chain, 'day nurse'))).toBe('not-permitted');
    expect(unlock('day nurse', CARD, 'summary')).toBe('ok');
    chain.must('desk', 'card.block', { patient, card: CARD });
    expect([
      unlock('day nurse', CARD, 'summary'),
      chain.send('day nurse', 'care.open', admission(chain, 'day nurse', ward)),
    ]).toEqual(['not-in-care', 'card-blocked']);
  });

  test('a card consent is required to claim an account or appoint a guardian, and lapses when the card is no longer valid', () => {
    const { publicKeys: keys, sign } = person('claimant');
    chain.must('north-admin-1', 'recovery.start', {
      person: patient,
      keys,
      signature: signKeyChange(backend, chain.chainId, patient, keys, sign.secretKey),
    });
    const guardianship = { patient, guardian: person('maria').id };
    chain.must('north-admin-1', 'guardianship.create', {
      ...guardianship,
      untilMs: chain.timeMs + 99 * DAY_MS,
      reason: null,
    });
    chain.timeMs += 8 * DAY_MS;
    const finish = () => chain.fork().send('north-admin-2', 'recovery.finish', { person: patient });
    const body = { patient, subject: keys.sign, consent: null };
    expect([finish(), chain.send('north-admin-1', 'card.consent', body)]).toEqual([
      'consent-needed',
      'own-case',
    ]);
    chain.must('north-admin-1', 'card.consent', consented(chain, 'north-admin-1', 'card.consent', body));
    expect([finish(), chain.fork().send('gp', 'recovery.veto', { person: patient })]).toEqual(['ok', 'ok']);
    expect(chain.send('north-admin-2', 'guardianship.confirm', guardianship)).toBe('consent-needed');
    chain.must('gp', 'card.block', { patient, card: CARD });
    expect(finish()).toBe('consent-needed');
  });
});

describe('a referral', () => {
  test('must come from a doctor and include the keys', () => {
    expect(chain.send('practice nurse', 'care.open', referral(chain, ward))).toBe('not-permitted');
    expect(chain.send('gp', 'care.open', referral(chain, ward, { locked: [] }))).toBe('readers-changed');
  });

  test('circular referrals cannot extend access beyond the consent, and a referral ends when the referring team is barred', () => {
    admit({ untilMs: chain.timeMs + 90 * DAY_MS });
    chain.timeMs += 60 * DAY_MS;
    chain.must('consultant', 'care.open', referral(chain, clinic));
    chain.timeMs += 10 * DAY_MS;
    expect(chain.send('surgeon', 'care.open', referral(chain, ward))).toBe('expiry-wrong');
    expect(chain.send('surgeon', 'care.end', { patient, team: ward, bar: true })).toBe('not-permitted');
    chain.must('gp', 'care.end', { patient, team: ward, bar: true });
    expect(readCare(chain.get, patient).periods.map(({ team }) => team)).toEqual([practice]);
  });
});

describe('key boxes', () => {
  test('a key box cannot be moved to another reader or scope, or sealed to a team that does not care for the patient', () => {
    expect(chain.send('gp', 'keyring.seal', sealing(chain, ward))).toBe('readers-changed');
    admit({ scope: 'summary' });
    const own = sealing(chain, ward, 'summary');
    const { box, capsule } = sealing(chain, CARD, 'full').locked[0];
    expect(
      chain.send('day nurse', 'keyring.seal', { ...own, locked: [{ ...own.locked[0], box, capsule }] }),
    ).toBe('capsule-invalid');
    for (let i = 0; i < READER_BOXES_MAX; i++) chain.must('day nurse', 'keyring.seal', own);
    expect(chain.send('day nurse', 'keyring.seal', own)).toBe('too-many-boxes');
  });

  test('a single-lock box cannot be sealed to a team member or to a patient who has not claimed her account', () => {
    for (const recipient of [person('gp').id, patient]) {
      expect(
        chain.send('gp', 'keyring.update', {
          patient,
          kitSerial: 0,
          entries: [{ recipient, box: link('box') }],
        }),
      ).toBe('recipient-not-allowed');
    }
    expect(
      chain.send('gp', 'keyring.give', {
        patient,
        kitSerial: 0,
        recipient: patient,
        recipientKey: new Uint8Array(32),
        box: link('box'),
      }),
    ).toBe('recipient-not-allowed');
  });
});

test('the front desk can start only one key generation, and care teams can start only a limited number per day', () => {
  const start = (sender) => chain.send(sender, 'keyring.start', teamStart(chain, sender, undefined, []));
  expect([start('desk'), unlock('desk', CARD)]).toEqual(['not-permitted', 'not-in-care']);
  for (let i = 0; i < TEAM_STARTS_MAX; i++) expect(start(i % 2 ? 'gp' : 'practice nurse')).toBe('ok');
  expect(start('gp')).toBe('too-many-generations');
  chain.timeMs += DAY_MS;
  expect(start('gp')).toBe('ok');
});

test('two administrators cannot replace a card or close a record without the patient’s doctor', () => {
  for (const [kind, body] of [
    ['card.set', { patient, card: card('second card').publicKeys }],
    ['person.close', { patient, closure: { reason: 'death', survivor: null } }],
  ]) {
    const before = readCare(chain.get, patient);
    for (const sender of ['north-admin-1', 'north-admin-2']) chain.must(sender, kind, body);
    expect([chain.send('alice', kind, body), readCare(chain.get, patient)]).toEqual([
      'not-permitted',
      before,
    ]);
    chain.must('gp', kind, body);
    expect(readCare(chain.get, patient)).not.toEqual(before);
  }
  expect([chain.send('gp', 'care.open', referral(chain, ward)), unlock('gp', practice)]).toEqual([
    'record-closed',
    'ok',
  ]);
  expect(readCare(chain.get, patient)).toMatchObject({ card: null, emergency: null });
});

test('after an account recovery, a patient with a care team can neither restart her keys nor grant access', () => {
  const maria = person('maria').id;
  chain.must('maria', 'keyring.start', chain.generation('maria', 'maria'));
  chain.must('maria', 'care.open', referral(chain, ward, { patient: maria }));
  chain.recover('maria', 'stolen');
  const send = (kind, body) => chain.apply(chain.signWith('stolen', 'maria', kind, body));
  expect(send('keyring.start', chain.generation('maria', 'maria'))).toBe('not-a-reader');
  expect([
    send('care.open', referral(chain, clinic, { patient: maria })),
    send('care.end', { patient: maria, team: ward, bar: false }),
    send('card.set', { patient: maria, card: card('second card').publicKeys }),
    send('emergency.allow', sealing(chain, EMERGENCY_READER, 'summary', maria)),
  ]).toEqual(Array(4).fill('not-permitted'));
});
