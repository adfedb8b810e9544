import { describe, expect, test } from 'vitest';
import {
  BARRED_TEAMS_MAX,
  CARE_PERIODS_MAX,
  DUPLICATES_MAX,
  MOVE_WINDOW_MS,
  OBJECTION_WINDOW_MS,
  objectorsOf,
  readCare,
  readCount,
  readMerged,
  RECOVERY_WINDOW_MS,
  RULES_KNOWN,
  STATE,
} from '#consensus/ledger';
import { addTeam, card, consented, enrolment, jobs, sealing, teamChange } from '../care-teams.ts';
import { addStandardActors, Consortium, DAY_MS, genesisOf, id32, node, person } from '../consortium.ts';
import { ENROLLED, idOf, manyIds, REGISTERED, sceneOf, testOutcomes } from './scene.ts';

const HOME = { untilMs: null };
const SUMMARY = { scope: 'summary' };
const open = (s, by, team, more) => s.send(by, 'care.open', s.referral(s.teams[team], 30, more));
const end = (s, by, team, bar = false) => s.send(by, 'care.end', { team: s.teams[team], bar });
const extend = (s, by, team) => s.send(by, 'care.extend', { team: s.teams[team] });
const periodsOf = (s) => readCare(s.chain.get, s.patient).periods;

function admitInEmergency(s, by, more = SUMMARY) {
  s.openEmergency(by);
  return open(s, by, 'ward', { untilMs: s.chain.timeMs + 60_000, ...more });
}

describe('care.open', () => {
  testOutcomes([
    ['a referral', 'ok', (s) => open(s, 'gp', 'ward')],
    ['an end in the past', 'expiry-wrong', (s) => open(s, 'gp', 'ward', { untilMs: s.chain.timeMs })],
    [
      'a box for another team',
      'readers-changed',
      (s) => open(s, 'gp', 'ward', sealing(s.chain, s.teams.practice, 'full', s.patient)),
    ],
    ['the whole record for a summary team', 'scope-too-wide', (s) => open(s, 'gp', 'pharmacy')],
    ['a narrower scope', 'wrong-status', (s) => open(s, 'gp', 'practice', SUMMARY)],
    [
      'a referral by a doctor who reads only the summary',
      'not-permitted',
      (s) => {
        expect(open(s, 'gp', 'pharmacy', SUMMARY)).toBe('ok');
        return open(s, 'pharmacist', 'ward');
      },
    ],
    ['a ward doctor without an emergency', 'not-permitted', (s) => open(s, 'consultant', 'ward', SUMMARY)],
    ['an emergency admission to another team', 'not-permitted', (s) => admitInEmergency(s, 'bob')],
    ['an emergency admission in full', 'scope-too-wide', (s) => admitInEmergency(s, 'consultant', {})],
    [
      'a barred team with the card',
      'team-barred',
      (s) => {
        expect(end(s, 'gp', 'ward', true)).toBe('ok');
        return s.send('consultant', 'care.open', s.admission('consultant', s.teams.ward));
      },
    ],
    [
      'a team with one key holder',
      'team-too-small',
      (s) => {
        s.ok('consultant', 'team.change', teamChange(s.chain, s.teams.ward, ['consultant']));
        return open(s, 'gp', 'ward');
      },
    ],
    [
      'a team whose institution has left',
      'institution-not-member',
      (s) => {
        s.chain.patch(STATE.team, [s.teams.ward], { home: node('former').id });
        return open(s, 'gp', 'ward');
      },
    ],
    [
      'a full list of periods',
      'too-many-teams',
      (s) => {
        const [home] = periodsOf(s);
        s.chain.patch(STATE.care, [s.patient], {
          periods: Array.from({ length: CARE_PERIODS_MAX }, () => home),
        });
        return open(s, 'gp', 'ward');
      },
    ],
    [
      'too long a chain of referrals',
      'too-many-teams',
      (s) => {
        expect(open(s, 'gp', 'ward')).toBe('ok');
        const [home, ward] = periodsOf(s);
        s.chain.patch(STATE.care, [s.patient], {
          periods: [home, { ...ward, referrers: manyIds(CARE_PERIODS_MAX) }],
        });
        return open(s, 'consultant', 'clinic');
      },
    ],
  ]);
  testOutcomes(
    [
      ['the patient’s choice of a home team', 'ok', (s) => open(s, s.name, 'ward', HOME)],
      [
        'a referral by a doctor in charge who has no keys',
        'not-permitted',
        (s) => {
          s.chain.assign(s.name, 'carol', 'north');
          return open(s, 'carol', 'ward');
        },
      ],
      ['her doctor’s choice of a home team', 'not-permitted', (s) => open(s, 'gp', 'ward', HOME)],
      [
        'a home team for summaries',
        'home-team-needed',
        (s) => open(s, s.name, 'ward', { ...HOME, ...SUMMARY }),
      ],
      [
        'a new team after a restart of the keys',
        'consent-needed',
        (s) => {
          s.chain.patch(STATE.keyringRestart, [s.patient], { height: s.chain.height });
          return open(s, s.name, 'ward');
        },
      ],
    ],
    REGISTERED,
  );

  test.each([
    ['a doctor and a team of her own institution', 'ok', {}],
    ['the same, while that team is still there', 'not-permitted', { hasLeft: false }],
    ['the same, once she has an account', 'not-permitted', { isClaimed: true }],
    ['a doctor from elsewhere', 'not-permitted', { by: 'consultant' }],
    ['a team from elsewhere', 'not-permitted', { team: 'ward' }],
  ])('replacing a home team that has left, with %s: %s', (_case, outcome, change) => {
    const { by = 'new gp', team = 'next', hasLeft = true, isClaimed = false } = change;
    const s = sceneOf();
    const teams = { ...s.teams, next: addTeam(s.chain, 'next', 'north', ['new gp', 'new nurse']) };
    s.ok('new gp', 'care.open', s.admission('new gp', teams.next));
    s.ok('consultant', 'care.open', s.admission('consultant', teams.ward));
    if (hasLeft) s.chain.patch(STATE.team, [teams.practice], { home: node('former').id });
    if (isClaimed) s.chain.patch(STATE.care, [s.patient], { enrolment: null });
    const body = consented(s.chain, by, 'care.open', s.referral(teams[team], 0, HOME), s.name);
    expect(s.send(by, 'care.open', body)).toBe(outcome);
  });

  test('the referrals and shares of a doctor in charge outlast a bar on his team', () => {
    const s = sceneOf(REGISTERED);
    expect([open(s, s.name, 'practice'), open(s, 'gp', 'ward')]).toEqual(['ok', 'ok']);
    const grant = s.share('gp');
    expect(end(s, s.name, 'practice', true)).toBe('ok');
    expect(periodsOf(s).map(({ team }) => team)).toEqual([s.teams.ward]);
    expect(STATE.grant.read(s.chain.get, grant).revokedHeight).toBeNull();
  });
});

describe('care.extend', () => {
  test.each([
    ['a referral', 'ok', (s) => open(s, 'gp', 'ward')],
    ['an emergency admission', 'not-permitted', (s) => admitInEmergency(s, 'consultant')],
  ])('%s: %s', (_case, outcome, admit) => {
    const s = sceneOf();
    expect([admit(s), extend(s, 'consultant', 'ward')]).toEqual(['ok', outcome]);
  });
  testOutcomes([['the home team’s care', 'not-permitted', (s) => extend(s, 'gp', 'practice')]]);

  test('takes effect only once an administrator has sent it too', () => {
    const s = sceneOf();
    expect(open(s, 'gp', 'ward')).toBe('ok');
    const before = periodsOf(s);
    expect(extend(s, 'consultant', 'ward')).toBe('ok');
    expect(periodsOf(s)).toEqual(before);
    expect(extend(s, 'east-admin-1', 'ward')).toBe('ok');
    expect(periodsOf(s)[1].untilMs).toBeGreaterThan(before[1].untilMs);
  });
});

describe('care.end', () => {
  testOutcomes(
    [
      ['a team that is not caring for her', 'not-in-care', (s) => end(s, s.name, 'ward')],
      [
        'the home team’s care, by its receptionist',
        'not-permitted',
        (s) => {
          expect(open(s, s.name, 'practice', HOME)).toBe('ok');
          s.ok('gp', 'team.assign', jobs(s.chain, s.teams.practice, { clerk: 'receptionist' }));
          return end(s, 'clerk', 'practice');
        },
      ],
      [
        'a full list of bars',
        'too-many-teams',
        (s) => {
          expect(end(s, s.name, 'clinic', true)).toBe('ok');
          s.chain.patch(STATE.care, [s.patient], { barred: manyIds(BARRED_TEAMS_MAX) });
          return end(s, s.name, 'ward', true);
        },
      ],
      [
        'a doctor’s bar on the team that enrolled a visitor',
        'home-team-needed',
        (s) => {
          const visitor = s.other('patient for one stay');
          visitor.enrol({ untilMs: s.inDays(5) });
          return end(visitor, 'gp', 'practice', true);
        },
      ],
    ],
    REGISTERED,
  );

  test.each([
    ['its referrer', false, 'ok', 'gp'],
    ['its referrer', true, 'not-permitted', 'gp'],
    ['the team itself', false, 'ok', 'consultant'],
    ['the team itself', true, 'not-permitted', 'consultant'],
    ['another doctor', false, 'not-permitted', 'surgeon'],
  ])('a referral is ended by %s, with a bar (%s): %s', (_who, bar, outcome, by) => {
    const s = sceneOf(REGISTERED);
    expect([open(s, 'gp', 'ward'), end(s, by, 'ward', bar)]).toEqual(['ok', outcome]);
  });

  test('a discharge ends no care that the team has referred her to', () => {
    const s = sceneOf(REGISTERED);
    expect([open(s, 'gp', 'ward'), open(s, 'consultant', 'clinic'), end(s, 'consultant', 'ward')]).toEqual([
      'ok',
      'ok',
      'ok',
    ]);
    expect(periodsOf(s).map(({ team }) => team)).toEqual([s.teams.clinic]);
  });

  test('a bar after a referral has run out does not revive the ground that it outranked', () => {
    const s = sceneOf(REGISTERED);
    expect(open(s, s.name, 'clinic')).toBe('ok');
    expect(open(s, s.name, 'ward', SUMMARY)).toBe('ok');
    expect(open(s, 'surgeon', 'ward', { untilMs: s.inDays(1) })).toBe('ok');
    s.chain.timeMs += 2 * DAY_MS;
    expect(end(s, s.name, 'clinic', true)).toBe('ok');
    expect(periodsOf(s)).toEqual([]);
  });
});

describe('enrolment and cards', () => {
  const keys = card('first card').publicKeys;
  const seal = keys.seal.map(() => 255);
  const block = (s, by) => s.send(by, 'card.block', { card: s.patient });
  const enrol = (s, more, kind = 'person.enrol') =>
    s.send('clerk', kind, { ...enrolment(s.teams.practice), ...more });
  testOutcomes([
    ['an enrolment', 'ok', (s) => enrol(s)],
    ['a team elsewhere', 'other-institution', (s) => enrol(s, { team: s.teams.ward })],
    ['an id that is not the card’s', 'keys-invalid', (s) => enrol(s, { patient: id32('other') })],
    ['an unusable key', 'keys-invalid', (s) => enrol(s, { seal })],
    ['a used card', 'keys-used', (s) => enrol(s, enrolment(s.teams.practice, ENROLLED))],
    [
      'a stay that is over',
      'expiry-wrong',
      (s) => enrol(s, { untilMs: s.chain.timeMs }, 'person.enrol-stay'),
    ],
    ['a block by her institution’s clerk', 'ok', (s) => block(s, 'clerk')],
    ['a block by one of its patients', 'not-permitted', (s) => block(s, 'maria')],
    ['a block by another institution’s doctor', 'not-permitted', (s) => block(s, 'bob')],
    [
      'a block by a suspended clerk',
      'not-permitted',
      (s) => {
        s.suspend('clerk');
        return block(s, 'clerk');
      },
    ],
    ['an unusable card', 'keys-invalid', (s) => s.send('gp', 'card.set', { card: { ...keys, seal } })],
    [
      'a clerk’s consent without the card',
      'not-permitted',
      (s) => s.send('clerk', 'card.consent', { subject: id32('key'), consent: null }),
    ],
    [
      'a card before the network has a key',
      'no-network-key',
      () => {
        const chain = addStandardActors(new Consortium(genesisOf('test', RULES_KNOWN)));
        return chain.send('maria', 'card.set', { patient: idOf('maria'), card: keys });
      },
    ],
  ]);
});

describe('person.close', () => {
  const close = (s, reason, survivor) => s.send('gp', 'person.close', { closure: { reason, survivor } });
  testOutcomes([
    ['a duplicate', 'ok', (s) => close(s, 'duplicate', idOf(REGISTERED))],
    ['a duplicate of nobody', 'malformed', (s) => close(s, 'duplicate', null)],
    ['a duplicate of itself', 'malformed', (s) => close(s, 'duplicate', s.patient)],
    [
      'a duplicate of a closed record',
      'record-closed',
      (s) => {
        s.other(REGISTERED).close({ reason: 'death', survivor: null });
        return close(s, 'duplicate', idOf(REGISTERED));
      },
    ],
    [
      'a duplicate too many',
      'not-permitted',
      (s) => {
        const closure = { reason: 'duplicate', survivor: idOf(REGISTERED) };
        const duplicates = manyIds(DUPLICATES_MAX).map((id) => ({ id, height: 1 }));
        s.chain.patch(STATE.merged, [closure.survivor], { duplicates });
        expect(s.send('gp', 'person.close', { closure })).toBe('ok');
        return s.send('north-admin-1', 'person.close', { closure });
      },
    ],
    ['a death with a survivor', 'malformed', (s) => close(s, 'death', idOf(REGISTERED))],
  ]);

  test.each([
    ['gp', 'north-admin-1', 'death'],
    ['gp', 'consultant', undefined],
    ['north-admin-1', 'north-admin-2', undefined],
  ])('needs a doctor and an administrator: %s and %s record %s', (first, second, reason) => {
    const s = sceneOf();
    expect(open(s, 'gp', 'ward')).toBe('ok');
    for (const by of [first, second])
      s.ok(by, 'person.close', { patient: s.patient, closure: { reason: 'death', survivor: null } });
    expect(readCare(s.chain.get, s.patient).closure?.reason).toBe(reason);
  });

  test.each([false, true])(
    'a duplicate is erased with its survivor unless it has a guardian (%s)',
    (hasGuardian) => {
      const s = sceneOf();
      const survivor = idOf(REGISTERED);
      s.ok('west-admin-1', 'card.consent', { patient: s.patient, subject: idOf('father'), consent: null });
      if (hasGuardian) s.appointFather();
      s.close({ reason: 'duplicate', survivor });
      expect(STATE.duplicates.read(s.chain.get, survivor)?.ids).toEqual(
        hasGuardian ? undefined : [s.patient],
      );
    },
  );

  test('a duplicate’s bars pass to its survivor, but not against a team that cares for her', () => {
    const s = sceneOf();
    const survivor = s.other(REGISTERED);
    expect([end(s, 'gp', 'ward', true), end(s, 'gp', 'clinic', true), open(survivor, 'gp', 'ward')]).toEqual([
      'ok',
      'ok',
      'ok',
    ]);
    s.close({ reason: 'duplicate', survivor: survivor.patient });
    expect(readCare(s.chain.get, survivor.patient).barred).toEqual([s.teams.clinic]);
  });

  test.each([
    [0, 1],
    [DUPLICATES_MAX, DUPLICATES_MAX],
  ])('an unlinked duplicate is linked once, if there is room: %i links become %i', (before, after) => {
    const s = sceneOf();
    const survivor = idOf(REGISTERED);
    s.close({ reason: 'duplicate', survivor });
    s.chain.patch(STATE.merged, [survivor], { duplicates: manyIds(before).map((id) => ({ id, height: 1 })) });
    for (const text of ['first', 'second']) s.ok('gp', 'record.anchor', s.note('gp', text));
    expect(readMerged(s.chain.get, survivor)).toHaveLength(after);
  });
});

describe('guardians and doctors in charge', () => {
  const guardian = idOf('father');
  testOutcomes(
    [
      [
        'accepting a guardianship that has run out',
        'expiry-wrong',
        (s) => {
          expect(
            s.send('north-admin-1', 'guardianship.create', { guardian, untilMs: s.inDays(1), reason: null }),
          ).toBe('ok');
          expect(s.send('north-admin-2', 'guardianship.confirm', { guardian })).toBe('ok');
          s.chain.timeMs += DAY_MS;
          const guardianKey = person('father').publicKeys.sign;
          return s.send(s.name, 'guardianship.accept', {
            guardian,
            guardianKey,
            confirmedHeight: s.chain.height,
          });
        },
      ],
      [
        'confirming a guardian for a doctor',
        'not-a-patient',
        (s) => s.send('north-admin-1', 'guardianship.confirm', { patient: idOf('gp'), guardian }),
      ],
    ],
    REGISTERED,
  );

  test('a guardianship is accepted only after its confirmation, and only once', () => {
    const s = sceneOf(REGISTERED);
    const guardianKey = person('father').publicKeys.sign;
    const accept = (by, confirmedHeight) =>
      s.send(by, 'guardianship.accept', { guardian, guardianKey, confirmedHeight });
    s.ok('north-admin-1', 'guardianship.create', {
      patient: s.patient,
      guardian,
      untilMs: s.inDays(9),
      reason: null,
    });
    expect(accept(s.name, s.chain.height)).toBe('wrong-status');
    s.ok('north-admin-2', 'guardianship.confirm', { patient: s.patient, guardian });
    const { height } = s.chain;
    expect([accept(s.name, height), accept('gp', height)]).toEqual(['ok', 'wrong-status']);
  });

  test.each([
    ['father', 'ok'],
    [REGISTERED, 'erasure-not-requested'],
  ])('a guardian erases an account on the request of %s: %s', (by, outcome) => {
    const s = sceneOf(REGISTERED);
    s.appointFather();
    s.ok(by, 'erasure.request', { patient: s.patient, records: null });
    s.chain.timeMs += OBJECTION_WINDOW_MS;
    expect(s.send('father', 'person.erase', {})).toBe(outcome);
  });

  test('a guardian cannot decline a request for the record until he has the keys', () => {
    const s = sceneOf(REGISTERED);
    s.appointFather();
    const request = s.ok('specialist', 'grant.request', { patient: s.patient, to: guardian, message: null });
    const decline = () => s.chain.send('father', 'grant.refuse', { request, reason: null });
    expect(decline()).toBe('not-a-reader');
    s.ok('gp', 'keyring.give', s.chain.gift(s.name, 'father'));
    expect(decline()).toBe('ok');
  });

  test('a dismissed doctor keeps the right to object after declining a new proposal', () => {
    const s = sceneOf(REGISTERED);
    const pair = { patient: s.patient, doctor: idOf('gp') };
    s.ok('north-admin-1', 'assignment.end', pair);
    s.ok('north-admin-1', 'assignment.create', pair);
    s.ok('gp', 'assignment.end', pair);
    s.stands('gp', 'former-doctor');
  });

  test('a doctor who covers twice has the patient on his list once, and is no objector', () => {
    const s = sceneOf(REGISTERED);
    for (const days of [1, 2])
      expect(s.send('gp', 'cover.create', { doctors: [idOf('locum')], untilMs: s.inDays(days) })).toBe('ok');
    expect(readCount(s.chain.get, 'covered-by', idOf('locum'))).toBe(1);
    expect(objectorsOf(s.chain.get, s.patient, s.chain.timeMs)).toEqual([s.patient, idOf('gp')]);
  });

  test.each([
    [4, undefined],
    [5, { namers: [idOf('gp')] }],
  ])('a home doctor’s cover is tied to his team only from version 5: version %i', (rules, entry) => {
    const s = sceneOf(REGISTERED, rules);
    expect(open(s, s.name, 'practice', HOME)).toBe('ok');
    expect(s.send('gp', 'cover.create', { doctors: [idOf('locum')], untilMs: s.inDays(1) })).toBe('ok');
    expect(STATE.teamCovers.read(s.chain.get, s.patient)).toEqual(entry);
  });
});

describe('a patient without an account', () => {
  const die = (s) => s.close({ reason: 'death', survivor: null });
  const setHome = (s, name) => s.chain.patch(STATE.person, [s.patient], { home: node(name).id });
  const consentInWest = (s, subject) =>
    s.ok('west-admin-1', 'card.consent', { patient: s.patient, subject, consent: null });

  function appoint(s, meanwhile) {
    const pair = { patient: s.patient, guardian: idOf('father') };
    s.ok('north-admin-1', 'guardianship.create', { ...pair, untilMs: s.inDays(9), reason: null });
    consentInWest(s, pair.guardian);
    meanwhile?.(s);
    return s.chain.send('north-admin-2', 'guardianship.confirm', pair);
  }

  function claim(s, meanwhile, home = 'north') {
    consentInWest(s, person('new keys').publicKeys.sign);
    meanwhile?.(s);
    s.ok(`${home}-admin-1`, 'recovery.start', {
      person: s.patient,
      ...s.chain.keyChange(s.name, 'new keys'),
    });
    s.chain.timeMs += RECOVERY_WINDOW_MS;
    return s.chain.send(`${home}-admin-2`, 'recovery.finish', { person: s.patient });
  }

  const handOver = (s, by, team) =>
    s.ok(by, 'care.open', consented(s.chain, by, 'care.open', s.referral(s.teams[team], 0, HOME), s.name));

  function askForEast(s, by, formerHome = 'north') {
    handOver(s, 'gp', 'ward');
    setHome(s, formerHome);
    return s.send(by, 'person.move', { home: node('east').id, profile: null });
  }

  function receiveInEast(s, meanwhile) {
    expect(askForEast(s, 'north-admin-1')).toBe('ok');
    meanwhile?.(s);
    s.chain.timeMs += MOVE_WINDOW_MS;
    return s.chain.send('east-admin-1', 'person.receive', { person: s.patient, identifiers: [] });
  }

  const suspendFather = (s) =>
    s.ok('west-admin-1', 'person.suspend', { person: idOf('father'), reason: null });

  const consentByCard = (s, subject) =>
    s.ok(
      'clerk',
      'card.consent',
      consented(s.chain, 'clerk', 'card.consent', { patient: s.patient, subject }, s.name),
    );

  test.each([
    ['the patient', 'herself', 'ok', { consent: consentByCard }],
    ['a stranger', 'the patient', 'not-permitted', { consent: consentByCard, by: 'bob' }],
    ['the patient', 'her doctor', 'not-a-reader', { consent: consentByCard, to: 'carol' }],
    ['a patient who claimed without the card', 'herself', 'not-a-reader', { consent: consentInWest }],
  ])('after a claim, %s gives the keys to %s: %s', (_by, _to, outcome, { consent, by, to }) => {
    const s = sceneOf();
    const { chain, name, patient } = s;
    const sendAsPatient = (kind, body) => chain.apply(chain.signWith('new keys', name, kind, body));
    consent(s, person('new keys').publicKeys.sign);
    chain.recover(name, 'new keys');
    s.ok('north-admin-1', 'assignment.create', { patient, doctor: idOf('carol') });
    expect(sendAsPatient('assignment.accept', { patient, doctor: idOf('carol') })).toBe('ok');
    const gift = to ? chain.gift(name, to) : chain.gift(name, name, 'new keys');
    expect(by ? chain.send(by, 'keyring.give', gift) : sendAsPatient('keyring.give', gift)).toBe(outcome);
  });

  testOutcomes([
    ['a guardian', 'ok', (s) => appoint(s)],
    [
      'a guardian who was suspended since his proposal',
      'person-not-active',
      (s) => appoint(s, suspendFather),
    ],
    ['a guardian with the card’s consent', 'ok', (s) => appoint(s, () => consentByCard(s, idOf('father')))],
    [
      'a guardian with the consent of a card that was blocked since',
      'consent-needed',
      (s) =>
        appoint(s, () => {
          consentByCard(s, idOf('father'));
          s.ok('clerk', 'card.block', { patient: s.patient, card: s.patient });
        }),
    ],
    ['a guardian after her death', 'record-closed', (s) => appoint(s, die)],
    ['a claim', 'ok', (s) => claim(s)],
    ['a claim after her death', 'record-closed', (s) => claim(s, die)],
    [
      'a claim at the institution that consented',
      'consent-needed',
      (s) => claim(s, () => setHome(s, 'west'), 'west'),
    ],
    ['a move to her home team’s institution', 'ok', (s) => receiveInEast(s)],
    [
      'a move after that team has handed her on',
      'home-team-needed',
      (s) => receiveInEast(s, () => handOver(s, 'consultant', 'clinic')),
    ],
    ['a third member’s request, once hers has left', 'ok', (s) => askForEast(s, 'west-admin-1', 'former')],
    [
      'the receiver’s request, once hers has left',
      'own-case',
      (s) => askForEast(s, 'east-admin-1', 'former'),
    ],
  ]);
});
