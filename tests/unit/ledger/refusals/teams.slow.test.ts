import { describe, expect, test } from 'vitest';
import {
  readTeam,
  readTeamKey,
  RULES_KNOWN,
  STATE,
  TEAM_BOXES_MAX,
  TEAM_LINKS_MAX,
  TEAM_MEMBERS_MAX,
  TEAM_STAFF_MAX,
} from '#consensus/ledger';
import { card, jobs, teamChange, teamSettings } from '../care-teams.ts';
import { Consortium, genesisOf, id32, link } from '../consortium.ts';
import { ENROLLED, idOf, manyIds, sceneOf, testOutcomes } from './scene.ts';

const NURSE = 'practice nurse';
const box = link('box');
const newKey = (s, ...names) => teamChange(s.chain, s.teams.practice, ['gp', ...names]);

/** Adds the clerk to the practice, or gives him its current key. */
function giveKey(s, by, { member = {}, copies = 1, ...more } = {}) {
  const body = newKey(s, 'clerk');
  const members = Array.from({ length: copies }, () => ({ ...body.members[1], ...member }));
  return s.chain.send(by, 'team.change', {
    ...body,
    key: null,
    keyNumber: body.keyNumber - 1,
    members,
    ...more,
  });
}

function fillBoxes({ chain, teams: { practice } }) {
  const { keyNumber } = readTeam(chain.get, practice);
  const { boxes } = readTeamKey(chain.get, practice, keyNumber);
  const added = manyIds(TEAM_BOXES_MAX - boxes.length).map((person) => ({ person, box }));
  chain.patch(STATE.teamKey, [practice, keyNumber], { boxes: [...boxes, ...added] });
}

describe('team.set', () => {
  const set = (s, ...settings) => s.chain.send('north-admin-1', 'team.set', teamSettings(...settings));
  testOutcomes([
    ['a new team', 'ok', (s) => set(s, 'new', 'gp')],
    ['one lead twice', 'duplicate', (s) => set(s, 'new', 'gp', { leads: [idOf('gp'), idOf('gp')] })],
    ['an unknown lead', 'person-unknown', (s) => set(s, 'new', 'nobody')],
    ['a patient as lead', 'recipient-not-allowed', (s) => set(s, 'new', 'maria')],
    ['a lead from elsewhere', 'other-institution', (s) => set(s, 'new', 'bob')],
    ['an unknown successor', 'team-unknown', (s) => set(s, 'new', 'gp', { successor: id32('no team') })],
    [
      'a team before the network has a key',
      'no-network-key',
      () => set({ chain: new Consortium(genesisOf('test', RULES_KNOWN)) }, 'new', 'gp'),
    ],
    ['another scope', 'scope-too-wide', (s) => set(s, 'practice', 'gp', { scope: 'summary' })],
    [
      'one administrator twice',
      'already-decided-by-sender',
      (s) => {
        expect(set(s, 'new', 'gp')).toBe('ok');
        return set(s, 'new', 'gp');
      },
    ],
  ]);
});

describe.each([
  ['a lead', 'gp'],
  ['another member', NURSE],
])('team.change by %s', (_who, by) => {
  const isLead = by === 'gp';
  const key = { seal: card('a team key').publicKeys.seal, backLink: id32('link') };
  test.each([
    ['a member without the key', 'ok', {}],
    ['one member twice', 'duplicate', { copies: 2 }],
    ['a member who has the key', isLead ? 'ok' : 'not-a-lead', {}, (s) => giveKey(s, 'gp')],
    ['an old revision', 'readers-changed', { revision: 1 }],
    ['keys that are not the member’s', 'readers-changed', { member: { signKey: id32('other') } }],
    ['an old team key', 'team-key-outdated', { keyNumber: 1 }],
    ['an unknown team key', 'team-key-outdated', { keyNumber: 9 }],
    ['a full list of boxes', 'team-key-outdated', {}, fillBoxes],
    ['a suspended member', 'person-not-active', {}, (s) => s.suspend('clerk')],
    ['a new key', isLead ? 'ok' : 'not-a-lead', { key, keyNumber: 3 }],
    [
      'an unusable key',
      isLead ? 'keys-invalid' : 'not-a-lead',
      { key: { ...key, seal: key.seal.map(() => 255) }, keyNumber: 3 },
    ],
    [
      'a key that only the lead has',
      isLead ? 'ok' : 'not-a-lead',
      {},
      (s) => s.ok('gp', 'team.change', newKey(s)),
    ],
  ])('%s: %s', (_case, outcome, change, prepare) => {
    const s = sceneOf();
    expect(giveKey(s, 'gp')).toBe('ok');
    s.ok('gp', 'team.change', newKey(s, NURSE));
    prepare?.(s);
    expect(giveKey(s, by, change)).toBe(outcome);
  });
});

describe('team.assign', () => {
  function assign(s, name, job, more = {}, copies = 1) {
    const body = jobs(s.chain, s.teams.practice, { [name]: job });
    const people = Array.from({ length: copies }, () => ({ ...body.people[0], ...more }));
    return s.chain.send('gp', 'team.assign', { ...body, people });
  }
  testOutcomes([
    ['a receptionist', 'ok', (s) => assign(s, 'clerk', 'receptionist')],
    ['one person twice', 'duplicate', (s) => assign(s, 'clerk', 'receptionist', {}, 2)],
    ['an unknown person', 'person-unknown', (s) => assign(s, 'nobody', 'receptionist')],
    ['other keys', 'readers-changed', (s) => assign(s, 'clerk', 'receptionist', { signKey: id32('other') })],
    ['a roster key for a program', 'malformed', (s) => assign(s, NURSE, 'program', { rosterBox: box })],
    ['the second key holder as receptionist', 'team-too-small', (s) => assign(s, NURSE, 'receptionist')],
    [
      'a suspended person',
      'person-not-active',
      (s) => {
        s.suspend('clerk');
        return assign(s, 'clerk', 'receptionist');
      },
    ],
    [
      'a full list',
      'team-full',
      (s) => {
        const job = { job: 'receptionist', sinceHeight: 1, keyNumber: 1, rosterBox: null };
        const staff = manyIds(TEAM_STAFF_MAX).map((person) => ({ person, ...job }));
        s.chain.patch(STATE.teamStaff, [s.teams.practice], { staff });
        return assign(s, 'clerk', 'receptionist');
      },
    ],
  ]);
});

describe('team.remove', () => {
  const remove = (s, by, name) =>
    s.chain.send(by, 'team.remove', { team: s.teams.practice, person: idOf(name) });
  testOutcomes([
    ['by a colleague', 'not-a-lead', (s) => remove(s, NURSE, 'gp')],
    ['by an administrator from elsewhere', 'not-a-lead', (s) => remove(s, 'east-admin-1', 'gp')],
    ['of a stranger', 'not-in-team', (s) => remove(s, 'gp', 'clerk')],
  ]);

  test.each([
    { rules: 5, isRecovered: false, isListed: true },
    { rules: 5, isRecovered: true, isListed: false },
    { rules: 4, isRecovered: false, isListed: false },
    { rules: 5, isRecovered: false, isListed: false, by: 'gp' },
  ])(
    'lists a removed doctor as an objector only from version 5, and not after a recovery or his own departure: %o',
    ({ rules, isRecovered, isListed, by = 'north-admin-1' }) => {
      const s = sceneOf(ENROLLED, rules);
      expect(giveKey(s, 'gp')).toBe('ok');
      if (isRecovered) s.chain.recover('gp', 'new keys');
      expect(remove(s, by, 'gp')).toBe('ok');
      expect(STATE.formerDoctors.read(s.chain.get, s.teams.practice) !== undefined).toBe(isListed);
    },
  );
});

test.each([
  ['an earlier key', 'ok', {}, TEAM_LINKS_MAX - 1],
  ['a full list', 'too-many-boxes', {}, TEAM_LINKS_MAX],
  ['key 0', 'malformed', { number: 0 }, 1],
  ['a box for another key', 'team-key-outdated', { keyNumber: 3 }, 1],
])('team.link with %s: %s', (_case, outcome, change, count) => {
  const s = sceneOf();
  const team = s.teams.practice;
  s.ok('gp', 'team.change', newKey(s, NURSE));
  s.chain.patch(STATE.teamLinks, [team, 1], {
    links: manyIds(count).map((by) => ({ by, keyNumber: 2, box })),
  });
  expect(s.chain.send('gp', 'team.link', { team, number: 1, keyNumber: 2, box, ...change })).toBe(outcome);
});

const setRoster = (s, by, keyNumber) =>
  s.send(by, 'roster.set', { team: s.teams.practice, keyNumber, entry: box });

testOutcomes([
  ['roster.set by a member', 'ok', (s) => setRoster(s, 'gp', 1)],
  ['roster.set by another team’s doctor', 'not-in-team', (s) => setRoster(s, 'consultant', 1)],
  ['roster.set under another key', 'team-key-outdated', (s) => setRoster(s, 'gp', 2)],
  [
    'team.check by a team that reads only summaries',
    'not-permitted',
    (s) => s.chain.send('pharmacist', 'team.check', { team: s.teams.pharmacy, throughMs: 1 }),
  ],
  [
    'team.change of a full team',
    'team-full',
    (s) => {
      const [lead, nurse] = readTeam(s.chain.get, s.teams.practice).members;
      const others = manyIds(TEAM_MEMBERS_MAX - 1).map((person) => ({ ...nurse, person }));
      s.chain.patch(STATE.team, [s.teams.practice], { members: [lead, ...others] });
      return giveKey(s, 'gp');
    },
  ],
]);
