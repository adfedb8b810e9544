/** What version 7 changed: reopening, the moves of patients who have only a card, and writes that cannot be read. */
import { deepStrictEqual } from 'node:assert';
import { MOVE_WINDOW_MS, readCare, readMove, readPerson, RECOVERY_WINDOW_MS, signAdmission } from '#consensus/ledger';
import { addRegion, Story } from '../../../unit/ledger/care-stories.ts';
import { consented, teamSettings } from '../../../unit/ledger/care-teams.ts';
import { backend, DAY_MS, node, person } from '../../../unit/ledger/consortium.ts';
import { settleNetworkKey } from '../../../unit/ledger/network-key.ts';
import type { Recorder } from './recorder.ts';
import { VOTE_BLOCKS, voteForRules } from './votes.ts';

const DEATH = { reason: 'death', survivor: null };
const father = person('father').id;

const reopen = (s, expected, by) => s.step(expected, by, 'person.close', { patient: s.patient, closure: null });
const ask = (s, expected, by, to) => s.step(expected, by, 'person.move', { patient: s.patient, home: node(to).id, profile: null });
const receive = (s, expected, by) => s.step(expected, by, 'person.receive', { person: s.patient, identifiers: [] });
const homeTeam = (s, team) => ({ ...s.referral(team), untilMs: null });
const withCard = (s, by, team) => consented(s.chain, by, 'care.open', homeTeam(s, team), s.name);

function enrolled(outer, name, init = {}) {
  const s = outer.other(name);
  s.enrol(init);
  return s;
}

/** Enrols a patient at the practice, which hands her to its successor. */
function handedOver(outer, name) {
  const s = enrolled(outer, name);
  s.ok('gp', 'care.open', homeTeam(s, s.teams.ward));
  return s;
}

/** Begins under version 6, and votes the new version in. */
export function useMoves(chain: Recorder, version: number): void {
  const outer = new Story(chain, addRegion(chain), 'patient');
  const settings = teamSettings('practice', 'gp', { successor: outer.teams.ward });
  for (const by of ['north-admin-1', 'north-admin-2']) outer.ok(by, 'team.set', settings);

  const scenes = [reopening, waking, closedHandOver, outsideConsents].map((scene) => scene(outer));
  const first = handedOver(outer, 'first');
  const fromHeight = voteForRules(chain, version);
  chain.advance(fromHeight - 2);
  ask(first, 'role-not-allowed', 'north-admin-1', 'east');
  chain.advance(fromHeight - 1);
  ask(first, 'ok', 'north-admin-1', 'east');
  for (const afterVote of scenes) afterVote();
  asking(outer);
  changesBeforeReceipt(outer);
  guardiansRequests(outer);
  departure(outer);
  overfullMember(chain);
}

function reopening(outer) {
  const [s, recovered] = [outer.other('alive'), outer.other('recovered')];
  for (const one of [s, recovered]) {
    one.register();
    one.close(DEATH);
  }
  reopen(s, 'role-not-allowed', s.name);
  return () => {
    reopen(s, 'not-permitted', 'father');
    s.step('not-permitted', s.name, 'person.close', { patient: s.patient, closure: DEATH });
    reopen(s, 'ok', s.name);
    reopen(s, 'not-permitted', 'east-admin-1');
    reopen(s, 'ok', 'north-admin-1');
    deepStrictEqual(readCare(s.chain.get, s.patient).closure, null);
    reopen(s, 'not-permitted', s.name);

    s.chain.recover(recovered.name, 'new keys');
    const body = { patient: recovered.patient, closure: null };
    s.chain.expect('not-permitted', s.chain.signWith('new keys', recovered.name, 'person.close', body));
  };
}

function waking(outer) {
  const s = enrolled(outer, 'one stay', { untilMs: outer.inDays(5) });
  const survivor = enrolled(outer, 'survivor');
  s.close({ reason: 'duplicate', survivor: survivor.patient });
  s.chain.timeMs += 6 * DAY_MS;
  const body = { patient: s.patient, team: s.teams.practice };
  s.step('record-closed', 'gp', 'care.extend', body);
  return () => {
    s.ok('gp', 'care.extend', body);
    s.step('not-permitted', 'north-admin-1', 'care.extend', body);
    s.ok('east-admin-1', 'care.extend', body);
    s.close(null);
  };
}

function closedHandOver(outer) {
  const s = enrolled(outer, 'closed');
  const { ward, clinic } = s.teams;
  s.close(DEATH);
  s.step('record-closed', 'gp', 'care.open', homeTeam(s, ward));
  return () => {
    s.step('record-closed', 'gp', 'care.open', homeTeam(s, clinic));
    s.step('record-closed', 'gp', 'care.open', s.referral(ward));
    s.step('not-permitted', 'consultant', 'care.open', homeTeam(s, ward));
    s.ok('gp', 'care.open', homeTeam(s, ward));
    ask(s, 'ok', 'north-admin-1', 'east');
  };
}

/** The receiver's own consents lapse, whether it gave them before or after the vote. */
function outsideConsents(outer) {
  const [early, late] = [handedOver(outer, 'early'), handedOver(outer, 'late')];
  const claimOf = (s) => s.chain.keyChange(s.name, `claimed ${s.name}`);
  const consent = (s, by) => {
    for (const subject of [claimOf(s).keys.sign, father]) s.ok(by, 'card.consent', { patient: s.patient, subject, consent: null });
  };
  consent(early, 'east-admin-1');
  return () => {
    consent(late, 'east-admin-1');
    for (const s of [early, late]) {
      const pair = { patient: s.patient, guardian: father };
      ask(s, 'ok', 'north-admin-1', 'east');
      s.chain.timeMs += MOVE_WINDOW_MS;
      receive(s, 'ok', 'east-admin-1');
      s.ok('east-admin-1', 'recovery.start', { person: s.patient, ...claimOf(s) });
      s.ok('east-admin-1', 'guardianship.create', { ...pair, untilMs: s.inDays(100), reason: null });
      s.chain.timeMs += RECOVERY_WINDOW_MS;
      for (const expected of ['consent-needed', 'ok']) {
        if (expected === 'ok') consent(s, 'west-admin-1');
        s.step(expected, 'east-admin-2', 'guardianship.confirm', pair);
        s.step(expected, 'east-admin-2', 'recovery.finish', { person: s.patient });
      }
    }
  };
}

function asking(outer) {
  const owner = outer.other('owner');
  owner.register();
  ask(owner, 'not-permitted', 'north-admin-1', 'east');
  ask(owner, 'ok', owner.name, 'east');
  owner.ok(owner.name, 'person.rotate-keys', owner.chain.keyChange(owner.name, 'replaced keys'));
  receive(owner, 'move-unknown', 'east-admin-1');

  const s = enrolled(outer, 'card only');
  s.ok('consultant', 'care.open', s.admission('consultant', s.teams.ward));
  ask(s, 'home-team-needed', 'north-admin-1', 'east');
  s.ok('gp', 'care.open', homeTeam(s, s.teams.ward));
  ask(s, 'other-institution', 'east-admin-1', 'east');
  ask(s, 'ok', 'north-admin-1', 'east');
  ask(s, 'ok', 'north-admin-2', 'north');
  deepStrictEqual(readMove(s.chain.get, s.patient), undefined);
  ask(s, 'ok', 'north-admin-1', 'east');
  receive(s, 'window-open', 'east-admin-1');
  s.chain.timeMs += MOVE_WINDOW_MS;
  receive(s, 'ok', 'east-admin-1');
  deepStrictEqual(readPerson(s.chain.get, s.patient).home, node('east').id);
}

function changesBeforeReceipt(outer) {
  const [s, claimer] = [handedOver(outer, 'new team'), handedOver(outer, 'claimer')];
  const { chain } = s;
  for (const one of [s, claimer]) ask(one, 'ok', 'north-admin-1', 'east');
  s.ok('consultant', 'care.open', withCard(s, 'consultant', s.teams.clinic));
  const subject = person('claimed keys').publicKeys.sign;
  s.ok('west-admin-1', 'card.consent', { patient: claimer.patient, subject, consent: null });
  chain.recover(claimer.name, 'claimed keys');
  receive(claimer, 'move-unknown', 'east-admin-1');
  receive(s, 'home-team-needed', 'east-admin-1');

  const pair = { patient: s.patient, guardian: father };
  s.ok('north-admin-1', 'guardianship.create', { ...pair, untilMs: s.inDays(100), reason: null });
  s.ok('west-admin-1', 'card.consent', { patient: s.patient, subject: father, consent: null });
  s.ok('north-admin-2', 'guardianship.confirm', pair);
  chain.timeMs += 8 * DAY_MS;
  receive(s, 'home-team-needed', 'east-admin-1');
  ask(s, 'not-permitted', 'north-admin-1', 'south');
}

/** A guardian's new keys end the requests that he made, and no others. */
function guardiansRequests(outer) {
  const [s, own, uncle] = ['ward', 'ward who asks', 'uncle'].map((name) => outer.other(name));
  const { chain } = s;
  chain.admit(uncle.name, 'patient', 'north');
  for (const one of [s, own]) {
    const pair = { patient: one.patient, guardian: uncle.patient };
    one.register();
    one.ok('north-admin-1', 'guardianship.create', { ...pair, untilMs: one.inDays(100), reason: null });
    one.ok('north-admin-2', 'guardianship.confirm', pair);
    chain.timeMs += 8 * DAY_MS;
    one.ok(one.name, 'keyring.give', chain.gift(one.name, uncle.name));
    ask(one, 'ok', uncle.name, 'east');
  }
  ask(own, 'ok', own.name, 'east');
  chain.recover(uncle.name, 'recovered uncle');
  receive(s, 'move-unknown', 'east-admin-1');
  receive(own, 'ok', 'east-admin-1');
}

function departure(outer) {
  const [handed, s] = [handedOver(outer, 'handed over'), enrolled(outer, 'left behind')];
  const { chain, teams } = s;
  const voters = ['east', 'south', 'west', 'north'];
  const joinHeight = chain.height + VOTE_BLOCKS;
  chain.agree(chain.must('east-admin-1', 'membership.admit', chain.application('fifth', joinHeight)), ...voters);
  chain.advance(joinHeight);
  settleNetworkKey(chain);
  chain.expect('ok', ...chain.members.map((name) => chain.finishResharing(name)));
  const removal = { institution: node('north').id, fromHeight: chain.height + VOTE_BLOCKS };
  chain.agree(chain.must('east-admin-1', 'membership.remove', removal), ...voters);
  chain.advance(removal.fromHeight);
  settleNetworkKey(chain);

  ask(handed, 'own-case', 'east-admin-1', 'east');
  ask(handed, 'home-team-needed', 'west-admin-1', 'south');
  ask(handed, 'ok', 'west-admin-1', 'east');
  receive(handed, 'ok', 'east-admin-1');

  ask(s, 'home-team-needed', 'west-admin-1', 'east');
  s.ok('consultant', 'care.open', s.admission('consultant', teams.ward));
  s.ok('consultant', 'keyring.start', s.generation('consultant'));
  s.step('not-permitted', 'consultant', 'care.open', withCard(s, 'consultant', teams.ward));
  ask(s, 'ok', 'west-admin-1', 'east');
  receive(s, 'ok', 'east-admin-1');
  s.step('consent-needed', 'consultant', 'care.open', homeTeam(s, teams.ward));
  s.step('not-permitted', 'consultant', 'care.open', withCard(s, 'consultant', teams.clinic));
  s.ok('consultant', 'care.open', withCard(s, 'consultant', teams.ward));
  s.stands('consultant', 'home-doctor');
}

/** Addresses are limited in characters, but a member's entry is limited in bytes. */
function overfullMember(chain: Recorder): void {
  chain.expect('ok', ...chain.members.map((name) => chain.finishResharing(name)));
  const { signature: _, fromHeight, ...plain } = chain.application('sixth');
  const applicant = { ...plain, addresses: Array(8).fill('ش'.repeat(256)) };
  const signature = signAdmission(backend, chain.chainId, applicant, node('sixth').validator.secretKey);
  const proposal = chain.must('east-admin-1', 'membership.admit', { ...applicant, signature, fromHeight });
  chain.agree(proposal, 'east', 'south');
  chain.must('west-admin-1', 'membership.vote', { proposal });
  chain.expect('malformed', chain.sign('west-admin-2', 'membership.vote', { proposal }));
}
