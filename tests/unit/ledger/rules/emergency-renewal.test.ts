import { describe, expect, test } from 'vitest';
import { toHex } from '#crypto';
import {
  COUNTERSIGN_WINDOW_MS,
  epochAt,
  readReleasable,
  readSharing,
  readSummaryCoverage,
  RULES,
  RUNNING_EMERGENCIES_MAX,
  type Bodies,
} from '#consensus/ledger';
import { addStandardActors, Consortium, DAY_MS, genesisOf, link, person, recordId } from '../consortium.ts';

const maria = person('maria').id;
const HOUR_MS = 3_600_000;
const worlds = new Map<number, Consortium>();

/** Alice is Maria's doctor and has her keys. */
function world(rules: number = RULES.currentSummary): Consortium {
  const chain = worlds.get(rules) ?? addStandardActors(new Consortium(genesisOf('test', rules)));
  if (!worlds.has(rules)) sealKeys(chain, 0);
  worlds.set(rules, chain);
  return chain.fork();
}

function sealKeys(chain: Consortium, kitSerial: number): void {
  const entries = ['maria', 'alice'].map((name) => ({ recipient: person(name).id, box: link(name) }));
  chain.must('maria', 'keyring.update', { patient: maria, entries, kitSerial });
}

/** A deposit among the present members, with a nonce that was not used before. */
function deposit(chain: Consortium, threshold = 3): Bodies['emergency.share'] {
  const body = chain.deposit('maria', chain.height % 256);
  const members = epochAt(chain.get, chain.height + 1).members.map(({ id }) => id);
  return {
    ...body,
    threshold,
    commitments: body.commitments.map((list) => Array.from({ length: threshold }, (_, i) => list[i % 3]!)),
    shares: members
      .toSorted((a, b) => toHex(a).localeCompare(toHex(b)))
      .map((node) => ({ node, box: link(toHex(node)) })),
  };
}

function turnedOn(threshold = 3, rules?: number): Consortium {
  const chain = world(rules);
  chain.must('maria', 'emergency.share', deposit(chain, threshold));
  return chain;
}

const renew = (chain: Consortium, threshold = 3): string =>
  chain.send('alice', 'emergency.share', deposit(chain, threshold));
const request = (chain: Consortium, doctor = 'bob'): Uint8Array =>
  chain.must(doctor, 'emergency.request', chain.emergency('maria'));

describe('a doctor in charge', () => {
  test('a doctor in charge can renew a deposit, but can neither create one nor restore a withdrawn one', () => {
    expect(renew(world())).toBe('sharing-off');
    const chain = turnedOn();
    expect(renew(chain)).toBe('ok');
    expect(readSharing(chain.get, maria)?.issuer).toEqual(person('alice').id);
    expect(chain.send('alice', 'emergency.unshare', { patient: maria })).toBe('not-permitted');
    chain.must('maria', 'emergency.unshare', { patient: maria });
    expect(renew(chain)).toBe('sharing-off');
  });

  test('cannot change the deposit’s threshold', () => {
    expect(renew(turnedOn(4), 3)).toBe('threshold-wrong');
    expect(renew(turnedOn(3), 4)).toBe('threshold-wrong');
    expect(renew(turnedOn(4), 4)).toBe('ok');
  });

  test('must renew a deposit with the threshold that re-sharing would produce after a member joins', () => {
    const chain = turnedOn(4);
    const fromHeight = chain.height + 20;
    const proposal = chain.must('north-admin-1', 'membership.admit', chain.application('fifth', fromHeight));
    chain.agree(proposal, 'north', 'east', 'south');
    chain.advance(fromHeight);
    expect(renew(chain, 4)).toBe('threshold-wrong');
    expect(renew(chain, 5)).toBe('ok');
  });

  test('cannot renew a deposit without the keys, after leaving, or before version 4', () => {
    const chain = turnedOn();
    expect(chain.send('carol', 'emergency.share', deposit(chain))).toBe('not-permitted');
    chain.assign('maria', 'carol', 'north');
    expect(chain.send('carol', 'emergency.share', deposit(chain))).toBe('not-a-reader');
    chain.must('maria', 'assignment.end', { patient: maria, doctor: person('alice').id });
    expect(renew(chain)).toBe('not-permitted');
    expect(renew(turnedOn(3, 3))).toBe('role-not-allowed');
  });
});

test('a guardian can make an emergency deposit only after receiving the keys', () => {
  const chain = world();
  const { id: guardian, publicKeys } = person('tom');
  const pair = { patient: maria, guardian };
  chain.must('north-admin-1', 'guardianship.create', {
    ...pair,
    untilMs: chain.timeMs + 90 * DAY_MS,
    reason: link('why'),
  });
  chain.must('north-admin-2', 'guardianship.confirm', pair);
  chain.timeMs += 8 * DAY_MS;
  expect(chain.send('tom', 'emergency.share', deposit(chain))).toBe('not-a-reader');
  const gift = { recipient: guardian, recipientKey: publicKeys.sign, box: link('keys'), kitSerial: 0 };
  chain.must('alice', 'keyring.give', { patient: maria, ...gift });
  expect(chain.send('tom', 'emergency.share', deposit(chain))).toBe('ok');
});

describe('renewing an emergency deposit', () => {
  test('the patient’s own client cannot revive a withdrawn deposit by renewing it, and must use the newest generation', () => {
    const chain = turnedOn();
    const renewFor = (renewsFor: number) =>
      chain.send('maria', 'emergency.share', { ...deposit(chain), renewsFor });
    sealKeys(chain, 1);
    expect([renewFor(0), renewFor(1)]).toEqual(['kit-serial-wrong', 'ok']);
    chain.must('maria', 'emergency.unshare', { patient: maria });
    expect(renewFor(1)).toBe('sharing-off');
    const old = turnedOn(3, 3);
    expect(old.send('maria', 'emergency.share', { ...deposit(old), renewsFor: 0 })).toBe(
      'rules-not-in-force',
    );
  });

  test('a deposit cannot be renewed while an emergency is pending or open', () => {
    const chain = turnedOn();
    const emergency = request(chain);
    expect(renew(chain)).toBe('emergency-open');
    chain.must('east-admin-1', 'emergency.countersign', { emergency });
    expect(renew(chain)).toBe('emergency-open');
    const expired = chain.fork();
    expired.timeMs += HOUR_MS;
    expect(renew(expired)).toBe('ok');
    chain.must('bob', 'emergency.end', { emergency });
    expect(renew(chain)).toBe('ok');
  });

  test('an open emergency blocks renewal, however many newer emergency requests there are', () => {
    const chain = turnedOn();
    const long = chain.must('bob', 'emergency.request', { ...chain.emergency('maria'), lifetimeMs: DAY_MS });
    chain.must('east-admin-1', 'emergency.countersign', { emergency: long });
    for (let i = 0; i <= RUNNING_EMERGENCIES_MAX; i++)
      chain.must('carol', 'emergency.end', { emergency: request(chain, 'carol') });
    chain.timeMs += 2 * HOUR_MS;
    expect(renew(chain)).toBe('emergency-open');
  });

  test('an emergency that began before version 4 blocks renewal', () => {
    const chain = turnedOn(3, 3);
    const emergency = request(chain);
    chain.must('east-admin-1', 'emergency.countersign', { emergency });
    const fromHeight = chain.height + 40;
    const proposal = chain.must('north-admin-1', 'rules.propose', {
      version: RULES.currentSummary,
      fromHeight,
    });
    chain.agree(proposal, 'north', 'east', 'south');
    chain.advance(fromHeight);
    expect(renew(chain)).toBe('emergency-open');
  });

  test('emergency requests that nobody countersigns block renewal for one hour, and then move to the new deposit', () => {
    const chain = turnedOn();
    request(chain);
    chain.timeMs += COUNTERSIGN_WINDOW_MS / 2;
    const emergency = request(chain, 'carol');
    expect(renew(chain)).toBe('emergency-open');
    chain.timeMs += COUNTERSIGN_WINDOW_MS / 2;
    expect(renew(chain)).toBe('ok');
    chain.must('north-admin-1', 'emergency.countersign', { emergency });
    expect(readReleasable(chain.get, emergency, chain)).toBeDefined();
  });
});

test('only a reader can confirm a summary, only for the newest generation’s deposit, and an erasure clears the confirmation', () => {
  const chain = turnedOn();
  const body = { patient: maria, sharing: readSharing(chain.get, maria)!.id, byPeople: 1, byDevices: 1 };
  expect(chain.send('bob', 'emergency.confirm', body)).toBe('not-permitted');
  expect(chain.send('alice', 'emergency.confirm', { ...body, sharing: maria })).toBe('sharing-off');
  chain.must('alice', 'emergency.confirm', body);
  expect(readSummaryCoverage(chain.get, maria)).toMatchObject({ byPeople: 1, height: chain.height });
  chain.must('maria', 'record.erase', { patient: maria, records: [recordId('r1')] });
  expect(readSummaryCoverage(chain.get, maria)).toBeUndefined();
  sealKeys(chain, 1);
  expect(chain.send('alice', 'emergency.confirm', body)).toBe('sharing-off');
});
