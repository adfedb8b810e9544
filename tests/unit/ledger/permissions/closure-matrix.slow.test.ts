/** Who may reopen, hand over or move a record, for the kinds of patient that the other matrices lack. */
import { expect, test } from 'vitest';
import { RULES_KNOWN } from '#consensus/ledger';
import { addRegion, Story } from '../care-stories.ts';
import { teamSettings } from '../care-teams.ts';
import { Consortium, DAY_MS, genesisOf, node, person } from '../consortium.ts';

const DEATH = { reason: 'death', survivor: null };
const SENDERS = {
  guardian: 'father',
  'home-doctor': 'gp',
  nurse: 'practice nurse',
  'successor-doctor': 'consultant',
  administrator: 'north-admin-2',
  'receiving-administrator': 'east-admin-1',
  'other-administrator': 'west-admin-1',
};

const handover = (s, team = s.teams.ward) => ({ ...s.referral(team), untilMs: null });
const close = (s) => s.close(DEATH);
const suspend = (s) => s.ok('north-admin-1', 'person.suspend', { person: s.patient, reason: null });
const enrol = (s) => s.enrol();
const handOver = (s) => s.ok('gp', 'care.open', handover(s));
const closeAtWard = (s) => s.close(DEATH, 'consultant');

function register(s) {
  s.register();
  s.ok(s.name, 'care.open', handover(s, s.teams.practice));
}

function appoint(s) {
  const pair = { patient: s.patient, guardian: person('father').id };
  s.ok('north-admin-1', 'guardianship.create', { ...pair, untilMs: s.inDays(100), reason: null });
  s.chain.send('west-admin-1', 'card.consent', { patient: s.patient, subject: pair.guardian, consent: null });
  s.ok('north-admin-2', 'guardianship.confirm', pair);
  s.chain.timeMs += 8 * DAY_MS;
}

const giveKeys = (s) => s.ok('gp', 'keyring.give', s.chain.gift(s.name, 'father'));

const PATIENTS = {
  account: [register],
  'account, closed': [register, close],
  'account, closed, suspended': [register, close, suspend],
  'account, closed, guardian without keys': [register, appoint, close],
  'account, closed, guardian': [register, appoint, giveKeys, close],
  card: [enrol],
  'card, closed': [enrol, close],
  'card, closed, guardian': [enrol, appoint, giveKeys, close],
  'card, handed over': [enrol, handOver],
  'card, handed over, closed': [enrol, handOver, closeAtWard],
  'card, handed over, suspended': [enrol, handOver, suspend],
  'card, handed over, guardian': [enrol, appoint, giveKeys, handOver],
};

const ACTS = {
  'sign a reopening': ({ patient }) => ['person.close', { patient, closure: null }],
  'name the successor as home team': (s) => ['care.open', handover(s)],
  'ask for the move': ({ patient }) => ['person.move', { patient, home: node('east').id, profile: null }],
};

function matrixOf(rules: number): string {
  const base = new Consortium(genesisOf('test', rules));
  const teams = addRegion(base);
  for (const by of ['north-admin-1', 'north-admin-2'])
    base.must(by, 'team.set', teamSettings('practice', 'gp', { successor: teams.ward }));
  const rows = Object.entries(PATIENTS).map(([situation, steps]) => {
    const s = new Story(base.fork(), teams, `${situation}, rules ${rules}`);
    for (const step of steps) step(s);
    const senders = Object.entries({ patient: s.name, ...SENDERS });
    const cells = Object.values(ACTS).map((act) => {
      const [kind, body] = act(s);
      return senders
        .flatMap(([role, name]) => (s.chain.fork().send(name, kind, body) === 'ok' ? role : []))
        .join(' ');
    });
    return [situation, ...cells];
  });
  return `\n${[['', ...Object.keys(ACTS)], ...rows].map((cells) => cells.join(' | ').trimEnd()).join('\n')}\n`;
}

test('lists who may reopen, hand over and move under version 6', () => {
  expect(matrixOf(6)).toMatchInlineSnapshot(`
    "
     | sign a reopening | name the successor as home team | ask for the move
    account | home-doctor administrator | patient home-doctor | patient
    account, closed | home-doctor administrator |  | patient
    account, closed, suspended | home-doctor administrator |  |
    account, closed, guardian without keys | home-doctor administrator |  | patient
    account, closed, guardian | home-doctor administrator |  | patient guardian
    card | home-doctor administrator | home-doctor |
    card, closed | home-doctor administrator |  |
    card, closed, guardian | home-doctor administrator |  | guardian
    card, handed over | successor-doctor administrator |  |
    card, handed over, closed | successor-doctor administrator |  |
    card, handed over, suspended | successor-doctor administrator |  |
    card, handed over, guardian | successor-doctor administrator | guardian | guardian
    "
  `);
});

test('lists who may reopen, hand over and move under the newest rules', () => {
  expect(matrixOf(RULES_KNOWN)).toMatchInlineSnapshot(`
    "
     | sign a reopening | name the successor as home team | ask for the move
    account | home-doctor administrator | patient home-doctor | patient
    account, closed | patient home-doctor administrator | patient home-doctor | patient
    account, closed, suspended | home-doctor administrator | home-doctor |
    account, closed, guardian without keys | patient home-doctor administrator | patient home-doctor | patient
    account, closed, guardian | patient guardian home-doctor administrator | patient guardian home-doctor | patient guardian
    card | home-doctor administrator | home-doctor |
    card, closed | home-doctor administrator | home-doctor |
    card, closed, guardian | guardian home-doctor administrator | guardian home-doctor | guardian
    card, handed over | successor-doctor administrator |  | administrator
    card, handed over, closed | successor-doctor administrator |  | administrator
    card, handed over, suspended | successor-doctor administrator |  |
    card, handed over, guardian | successor-doctor administrator | guardian | guardian
    "
  `);
});
