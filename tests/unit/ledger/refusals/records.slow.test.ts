import { describe, expect, test } from 'vitest';
import { grantIdOf } from '#crypto';
import { RULES, SHARES_OF_TEAM_MAX, STATE, TEAM_SHARES_MAX } from '#consensus/ledger';
import { mayUnlockOwnBox } from '../../../../consensus/ledger/suspended-readers.ts';
import { card, consented, enrolment, keyRequest, sealing, teamStart } from '../care-teams.ts';
import { id32, link, nameAccount, node, person, recordId, standardConsortium } from '../consortium.ts';
import { signAsNode } from '../network-key.ts';
import { ENROLLED, idOf, REGISTERED, sceneOf, testOutcomes } from './scene.ts';

const NURSE = 'practice nurse';
const box = link('box');

function write(s, by, text = 'limits', more = {}) {
  s.ok(by, 'record.anchor', { ...s.note(by, text), ...more });
  return recordId(text, by, s.name);
}

describe('alerts', () => {
  const limit = (s, by, more) =>
    s.send(by, 'alert.limits', { record: null, silenceHours: null, boxes: [], ...more });
  const sealTo = (s, ...names) =>
    limit(s, 'gp', { boxes: names.map((name) => ({ device: idOf(name), box })) });
  function mail(s, by, ...doctors) {
    s.ok('gp', 'alert.consent', { patient: s.patient, isOn: true });
    write(s, NURSE, 'pulse', { urgent: [0] });
    const body = { patient: s.patient, doctors: doctors.map(idOf) };
    return s.chain.apply(signAsNode(s.chain, node(by), { kind: 'alert.mailed', body }));
  }
  testOutcomes([
    [
      'an urgent mark for no record',
      'malformed',
      (s) => s.send('gp', 'record.anchor', { ...s.note('gp', 'pulse'), urgent: [1] }),
    ],
    ['a doctor’s limits', 'ok', (s) => limit(s, 'gp', { record: write(s, 'gp') })],
    ['a nurse’s limits', 'not-permitted', (s) => limit(s, NURSE, { record: write(s, NURSE) })],
    [
      'limits in another writer’s record',
      'not-permitted',
      (s) => limit(s, 'gp', { record: write(s, NURSE) }),
    ],
    ['other hours without a new record', 'not-permitted', (s) => limit(s, 'gp', { silenceHours: 0 })],
    ['two boxes for one device', 'duplicate', (s) => sealTo(s, 'gateway', 'gateway')],
    ['a box for another patient’s device', 'device-unknown', (s) => sealTo(s, 'gateway')],
    ['a box for a person', 'device-unknown', (s) => sealTo(s, 'bob')],
    ['an email to the doctor', 'ok', (s) => mail(s, 'north', 'gp')],
    ['an email to one doctor twice', 'duplicate', (s) => mail(s, 'north', 'gp', 'gp')],
    ['an email to a stranger', 'not-permitted', (s) => mail(s, 'north', 'carol')],
    ['an email from another institution', 'other-institution', (s) => mail(s, 'east', 'gp')],
    [
      'an email without an open alert',
      'not-permitted',
      (s) => {
        const body = { patient: s.patient, doctors: [idOf('gp')] };
        return s.chain.apply(signAsNode(s.chain, node('north'), { kind: 'alert.mailed', body }));
      },
    ],
    ['an acknowledgement', 'ok', (s) => s.send('gp', 'alert.acknowledge', { records: [write(s, NURSE)] })],
    [
      'an acknowledgement of another patient’s record',
      'other-patient',
      (s) => s.send('gp', 'alert.acknowledge', { records: [recordId('r1')] }),
    ],
    [
      'one record acknowledged twice',
      'duplicate',
      (s) => {
        const record = write(s, NURSE);
        return s.send('gp', 'alert.acknowledge', { records: [record, record] });
      },
    ],
  ]);

  test('only an urgent record opens a notice, and only its own acknowledgement closes it', () => {
    const s = sceneOf();
    s.ok('gp', 'alert.consent', { patient: s.patient, isOn: true });
    const names = ['normal', 'high', 'higher'];
    const anchor = s.chain.anchor(NURSE, s.name, Object.fromEntries(names.map((name) => [name, []])));
    s.ok(NURSE, 'record.anchor', { ...anchor, urgent: [1, 2] });
    const [, high, higher] = names.map((name) => recordId(name, NURSE, s.name));
    s.ok('gp', 'alert.acknowledge', { patient: s.patient, records: [high] });
    expect(STATE.notices.read(s.chain.get, s.patient).open).toMatchObject([{ record: higher }]);
  });

  test('limits can be replaced only by newer ones', () => {
    const s = sceneOf();
    const [older, newer] = [write(s, 'gp', 'older'), write(s, 'gp', 'newer')];
    const outcomes = [older, newer, older, null].map((record) => limit(s, 'gp', { record }));
    expect(outcomes).toEqual(['ok', 'ok', 'not-permitted', 'not-permitted']);
  });
});

describe('generations', () => {
  const start = (s, more) =>
    s.send('gp', 'keyring.start', { ...s.chain.generation(s.name, s.name, 'gp'), ...more });
  const linkTo = (serial) => ({ backLinks: [{ serial, full: id32('full'), summary: id32('summary') }] });
  const supplement = (s, kitSerial, after) =>
    s.send('gp', 'keyring.supplement', { kitSerial, supplement: { block: box, after } });
  function startFirst(s, by, more) {
    s.ok('clerk', 'person.enrol', enrolment(s.teams.practice));
    return s.chain.send(by, 'keyring.start', { ...teamStart(s.chain, by, 0), ...more });
  }
  const update = (s, kitSerial) =>
    s.send('gp', 'keyring.update', { ...s.chain.keyring(s.name, 'gp'), kitSerial });
  testOutcomes(
    [
      ['the next generation', 'ok', (s) => start(s, linkTo(0))],
      ['the current generation again', 'kit-serial-wrong', (s) => start(s, { kitSerial: 0 })],
      ['a link to itself', 'kit-serial-wrong', (s) => start(s, linkTo(1))],
      ['a first generation by the clerk who enrolled her', 'ok', (s) => startFirst(s, 'clerk')],
      ['a first generation by a stranger', 'not-permitted', (s) => startFirst(s, 'bob')],
      [
        'a first generation with a box for that clerk',
        'not-permitted',
        (s) => startFirst(s, 'clerk', { entries: [{ recipient: idOf('clerk'), box }] }),
      ],
      [
        'a box for another patient’s device',
        'recipient-not-allowed',
        (s) => s.send('gp', 'keyring.update', { ...s.chain.keyring(s.name, 'gateway'), kitSerial: 0 }),
      ],
      ['the next supplement', 'ok', (s) => supplement(s, 0, 0)],
      ['a supplement out of turn', 'kit-serial-wrong', (s) => supplement(s, 0, 1)],
      ['a supplement of another generation', 'kit-serial-wrong', (s) => supplement(s, 1, 0)],
      ['a box of the current keys', 'ok', (s) => update(s, 0)],
      ['new keys without a generation', 'kit-serial-wrong', (s) => update(s, 1)],
      [
        'a restart without a generation',
        'not-a-reader',
        (s) => {
          s.suspend('gp');
          s.chain.recover(s.name, 'new keys');
          const body = { ...s.chain.keyring(s.name, s.name), kitSerial: 0 };
          return s.chain.apply(s.chain.signWith('new keys', s.name, 'keyring.update', body));
        },
      ],
      [
        'a restart by a doctor without keys',
        'not-a-reader',
        (s) => {
          s.chain.assign(s.name, 'carol', 'north');
          s.suspend('gp');
          s.chain.recover(s.name, 'new keys');
          return s.send('carol', 'keyring.start', s.chain.generation(s.name, s.name));
        },
      ],
      [
        'a team’s keys without a generation',
        'not-a-reader',
        (s) => {
          const body = enrolment(s.teams.practice);
          nameAccount('patient without keys', body.patient);
          s.ok('clerk', 'person.enrol', body);
          s.ok('gp', 'device.enrol-for', {
            patient: body.patient,
            ...s.chain.device('patient without keys', 'watch'),
          });
          return s.send('gp', 'keyring.update', {
            patient: body.patient,
            entries: [{ recipient: idOf('watch'), box }],
          });
        },
      ],
    ],
    REGISTERED,
  );
});

describe('boxes with two locks', () => {
  const sealed = (s) => sealing(s.chain, s.teams.practice, 'full', s.patient);
  const request = (s, more) =>
    s.chain.send('gp', 'key.request', {
      ...keyRequest(s.chain, s.teams.practice, 'full', s.patient),
      ...more,
    });
  testOutcomes([
    [
      'a box of an unknown generation',
      'kit-serial-wrong',
      (s) => s.send('gp', 'keyring.seal', { ...sealed(s), kitSerial: 1 }),
    ],
    [
      'a box of an earlier generation',
      'kit-serial-wrong',
      (s) => {
        const body = sealed(s);
        s.ok('gp', 'keyring.start', s.generation('gp'));
        return s.send('gp', 'keyring.seal', body);
      },
    ],
    ['a request', 'ok', (s) => request(s)],
    ['a request under another network key', 'box-unknown', (s) => request(s, { networkKey: 2 })],
    [
      'a request for keys from before a restart',
      'box-unknown',
      (s) => {
        s.chain.patch(STATE.keyringRestart, [s.patient], { height: s.chain.height });
        return request(s);
      },
    ],
    [
      'a request for an erased patient',
      'not-in-care',
      (s) => {
        s.chain.patch(STATE.person, [s.patient], { status: 'revoked' });
        return request(s);
      },
    ],
  ]);

  test.each([
    ['a doctor with keys', true, 'gp', RULES.suspendedReaders],
    ['a doctor with keys, under earlier rules', false, 'gp', RULES.suspendedReaders - 1],
    ['a stranger', false, 'carol', RULES.suspendedReaders],
    ['a doctor who is still suspended', false, 'gp', RULES.suspendedReaders, (s) => s.suspend('gp')],
  ])('nodes unlock the personal box of %s: %s', (_who, isUnlocked, name, rules, prepare) => {
    const s = sceneOf(REGISTERED, rules);
    prepare?.(s);
    expect(mayUnlockOwnBox(s.chain.get, s.patient, idOf(name), s.chain)).toBe(isUnlocked);
  });

  test('a team that reads only summaries seals boxes only to itself', () => {
    const s = sceneOf();
    s.ok('gp', 'care.open', s.referral(s.teams.pharmacy, 30, { scope: 'summary' }));
    const bodies = [sealed(s), sealing(s.chain, s.teams.pharmacy, 'summary', s.patient)];
    expect(bodies.map((body) => s.send('pharmacist', 'keyring.seal', body))).toEqual(['not-in-care', 'ok']);
  });

  test('a patient who claimed her account with the card can request the card’s box', () => {
    const s = sceneOf();
    const subject = person('new keys').publicKeys.sign;
    s.ok(
      'clerk',
      'card.consent',
      consented(s.chain, 'clerk', 'card.consent', { patient: s.patient, subject }, s.name),
    );
    s.chain.recover(s.name, 'new keys');
    const body = keyRequest(s.chain, card(ENROLLED).id, 'full', s.patient);
    expect(s.chain.apply(s.chain.signWith('new keys', s.name, 'key.request', body))).toBe('ok');
  });
});

describe('shares', () => {
  test.each([
    [SHARES_OF_TEAM_MAX - 1, 'practice', 'ok'],
    [SHARES_OF_TEAM_MAX, 'practice', 'too-many-grants'],
    [TEAM_SHARES_MAX - 1, 'ward', 'ok'],
    [TEAM_SHARES_MAX, 'ward', 'too-many-grants'],
  ])('a share of the practice after %i of the %s: %s', (count, team, outcome) => {
    const s = sceneOf();
    const share = { grant: s.share('gp'), teams: [s.teams[team]], expiresAtMs: s.inDays(1) };
    s.chain.patch(STATE.teamShares, [s.patient], { shares: Array.from({ length: count }, () => share) });
    expect(s.send('gp', 'grant.create', s.chain.grant(s.name, 'bob', 2))).toBe(outcome);
  });

  testOutcomes([
    [
      'extending an unknown share',
      'grant-unknown',
      (s) => s.send('gp', 'grant.extend', s.chain.extension(s.name, 'bob', id32('no grant'))),
    ],
    [
      'treatment by a delegate whose account was recovered',
      'delegate-not-allowed',
      (s) => {
        const body = s.chain.runningGrant(s.name, 'carol', 1);
        s.ok('gp', 'grant.create', body);
        s.chain.recover('carol', 'new keys');
        return s.chain.send('gp', 'grant.treat', { grant: grantIdOf(idOf('gp'), s.patient, body.nonce) });
      },
    ],
  ]);
});

test('a doctor who is no longer in charge cannot let the delegate of his share write', () => {
  const s = sceneOf(REGISTERED);
  const body = s.chain.runningGrant(s.name, 'carol', 1);
  s.ok('gp', 'grant.create', body);
  const treat = () =>
    s.chain.fork().send('gp', 'grant.treat', { grant: grantIdOf(idOf('gp'), s.patient, body.nonce) });
  expect(treat()).toBe('ok');
  s.ok('gp', 'assignment.end', { patient: s.patient, doctor: idOf('gp') });
  expect(treat()).toBe('not-permitted');
});

test('a device can withhold records only of its owner', () => {
  const s = sceneOf();
  const withhold = (name) =>
    s.chain.send('gateway', 'record.withhold', {
      patient: idOf(name),
      records: [recordId('pulse', 'gateway', name)],
      grant: null,
      isWithheld: true,
      automatic: { reason: 'restricted', nonces: [id32('pulse')] },
    });
  expect([withhold('maria'), withhold('tom')]).toEqual(['ok', 'other-patient']);
});

test.each([
  ['record.anchor', { urgent: [0] }, (chain) => chain.anchor('alice', 'maria', { pulse: [] })],
  ['access.report', { accessedAtMs: 1 }, () => ({ patient: idOf('maria'), records: [], action: 'open' })],
])('%s under version 1 is refused with %o', (kind, later, bodyOf) => {
  const chain = standardConsortium();
  const body = bodyOf(chain);
  const outcomes = [{ ...body, ...later }, body].map((one) => chain.send('alice', kind, one));
  expect(outcomes).toEqual(['rules-not-in-force', 'ok']);
});
