/** Scenarios for the changes in version 8, in the form of `care-stories.ts`. */
import { deepStrictEqual } from 'node:assert';
import {
  ALIAS_HOLDERS_MAX,
  ALIASES_MAX,
  DETAIL_NOTES_MAX,
  JOINT_ACT_LIFETIME_MS,
  OBJECTION_WINDOW_MS,
  readCare,
  readCovers,
  readErasureRequests,
  readPerson,
  readRecovery,
  readTeam,
  STATE,
} from '#consensus/ledger';
import { addTeam, card, consented, jobs, teamChange, teamSettings } from './care-teams.ts';
import { DAY_MS, id32, link, node, person, recordId } from './consortium.ts';
import { settleNetworkKey } from './network-key.ts';

const DEATH = { reason: 'death', survivor: null };
const idOf = (name) => person(name).id;
const father = idOf('father');

/** Anchors a record, which may replace an earlier one. Returns its id. */
function write(s, by, text, previous = null) {
  const body = s.note(by, text);
  s.ok(by, 'record.anchor', { ...body, records: body.records.map((one) => ({ ...one, previous })) });
  return recordId(text, by, s.name);
}

/** Makes the father her guardian. He gets no keys. */
function appoint(s, days = 100) {
  const pair = { patient: s.patient, guardian: father };
  s.ok('north-admin-1', 'guardianship.create', { ...pair, untilMs: s.inDays(days), reason: null });
  if (readCare(s.chain.get, s.patient).enrolment !== null)
    s.ok('west-admin-1', 'card.consent', { patient: s.patient, subject: father, consent: null });
  s.ok('north-admin-2', 'guardianship.confirm', pair);
  s.chain.timeMs += OBJECTION_WINDOW_MS;
}

const requesters = (s) => readErasureRequests(s.chain.get, s.patient, s.chain.timeMs).map(({ by }) => by);
const askToErase = (s, expected, by, records = null) =>
  s.step(expected, by, 'erasure.request', { patient: s.patient, records });
const suspend = (s, name) => s.ok('north-admin-1', 'person.suspend', { person: idOf(name), reason: null });
const homeByCard = (s, by, team) =>
  consented(s.chain, by, 'care.open', { ...s.referral(team), untilMs: null }, s.name);
const move = (s, expected, by, to = 'east') =>
  s.step(expected, by, 'person.move', { patient: s.patient, home: node(to).id, profile: null });
const receive = (s, expected) =>
  s.step(expected, 'east-admin-1', 'person.receive', { person: s.patient, identifiers: [] });

/** A patient whom the practice enrolled for one stay, and has discharged. */
function afterStay(outer, name) {
  const s = outer.other(name);
  s.enrol({ untilMs: s.inDays(5) });
  s.ok('gp', 'care.end', { patient: s.patient, team: s.teams.practice, bar: false });
  return s;
}

function admit(s, by, team) {
  s.ok(by, 'care.open', s.admission(by, team));
  s.ok(by, 'keyring.start', s.generation(by));
}

export const SAFEGUARD_STORIES = {
  'she erases a clinician’s latest version only after seven days'(s) {
    const { chain, patient, name } = s;
    s.register();
    s.ok(name, 'care.open', s.referral(s.teams.ward));
    const erase = (expected, ...records) => s.step(expected, name, 'record.erase', { patient, records });
    const [own, nurses] = [write(s, name, 'own'), write(s, 'day nurse', 'note')];
    const [replaced, corrected] = [write(s, 'gp', 'replaced'), write(s, 'gp', 'corrected')];
    const [latest, correction] = [
      write(s, 'gp', 'latest', replaced),
      write(s, name, 'correction', corrected),
    ];
    const waiting = [nurses, corrected, latest];
    for (const record of waiting) erase('erasure-not-requested', own, record);
    erase('ok', own, replaced, correction);
    askToErase(s, 'ok', name, waiting);
    chain.timeMs += OBJECTION_WINDOW_MS - 2000;
    erase('window-open', latest);
    chain.timeMs += 1000;
    erase('ok', ...waiting);
  },

  'her account waits too, and only she or a suspension stops it'(s) {
    const { chain, patient, name } = s;
    s.register();
    appoint(s);
    const cancel = (expected, by) => s.step(expected, by, 'erasure.cancel', { patient });
    s.step('erasure-not-requested', name, 'person.erase', { patient });
    for (const by of [name, 'father']) askToErase(s, 'ok', by);
    cancel('ok', 'gp');
    deepStrictEqual(requesters(s), [patient]);
    for (const by of ['gp', 'father']) cancel('not-permitted', by);
    s.step('window-open', name, 'person.erase', { patient });
    suspend(s, name);
    chain.timeMs += OBJECTION_WINDOW_MS;
    s.step('sender-not-active', name, 'person.erase', { patient });
    cancel('ok', 'gp');
    s.ok('north-admin-1', 'person.reinstate', { person: patient, reason: null });
    askToErase(s, 'ok', name);
    cancel('ok', name);
    askToErase(s, 'ok', name);
    chain.timeMs += OBJECTION_WINDOW_MS;
    s.ok(name, 'person.erase', { patient });
  },

  'her doctor cancels a request from before a recovery, or of an account without keys'(s) {
    const { chain, patient, name } = s;
    s.register();
    askToErase(s, 'ok', name);
    s.step('not-permitted', 'gp', 'erasure.cancel', { patient });
    chain.recover(name, `keys of ${name}`);
    chain.apply(chain.signWith(`keys of ${name}`, name, 'erasure.request', { patient, records: null }));
    deepStrictEqual(requesters(s), [patient, patient]);
    s.ok('gp', 'erasure.cancel', { patient });
    deepStrictEqual(requesters(s), []);
  },

  'cancelling her account’s erasure cancels that of its duplicates'(s) {
    const twin = s.other('twin');
    s.register();
    twin.register();
    twin.close({ reason: 'duplicate', survivor: s.patient });
    for (const one of [s, twin]) askToErase(one, 'ok', s.name);
    s.ok(s.name, 'erasure.cancel', { patient: s.patient });
    deepStrictEqual(requesters(twin), []);
  },

  'after a death, only somebody with the keys erases, and no guardian is confirmed'(s) {
    const [twin, late, chosen] = ['twin', 'late', 'chosen'].map((one) => s.other(one));
    for (const one of [s, twin, late, chosen]) one.register();
    const record = write(s, 'gp', 'note');
    twin.close({ reason: 'duplicate', survivor: s.patient });
    for (const one of [s, chosen]) appoint(one);
    chosen.ok(chosen.name, 'keyring.give', s.chain.gift(chosen.name, 'father'));
    for (const records of [null, [record]]) askToErase(s, 'ok', 'father', records);
    const pair = { patient: late.patient, guardian: father };
    s.ok('north-admin-1', 'guardianship.create', { ...pair, untilMs: s.inDays(100), reason: null });
    for (const one of [s, late, chosen]) one.close(DEATH);

    s.step('record-closed', 'north-admin-2', 'guardianship.confirm', pair);
    askToErase(s, 'not-a-reader', 'father', [record]);
    askToErase(twin, 'not-a-reader', 'father');
    askToErase(chosen, 'ok', 'father');
    s.chain.timeMs += OBJECTION_WINDOW_MS;
    s.step('not-a-reader', 'father', 'record.erase', { patient: s.patient, records: [record] });
    s.step('not-a-reader', 'father', 'person.erase', { patient: s.patient });
    s.ok('father', 'person.erase', { patient: chosen.patient });
  },

  'a card makes a home team only with her institution’s approval'(outer) {
    const s = afterStay(outer, 'one stay');
    const { chain, patient, teams } = s;
    const ask = (expected, by, team, more = {}) =>
      s.step(expected, by, 'care.home', { patient, team, card: patient, ...more });
    admit(s, 'surgeon', teams.clinic);
    s.step('not-permitted', 'surgeon', 'care.open', homeByCard(s, 'surgeon', teams.clinic));
    s.ok('surgeon', 'care.open', s.referral(teams.ward));
    ask('consent-needed', 'consultant', teams.ward);
    ask('card-blocked', 'surgeon', teams.clinic, { card: card('another card').id });
    ask('role-not-allowed', 'theatre nurse', teams.clinic);
    ask('ok', 'surgeon', teams.clinic);
    for (const by of ['south-admin-1', 'west-admin-1', 'gp']) ask('not-permitted', by, teams.clinic);
    chain.timeMs += JOINT_ACT_LIFETIME_MS;
    ask('ok', 'north-admin-1', teams.clinic);
    s.stands('surgeon', 'team-doctor');

    admit(s, 'consultant', teams.ward);
    s.ok('gp', 'care.open', s.admission('gp', teams.practice));
    s.ok('consultant', 'care.end', { patient, team: teams.ward, bar: false });
    s.ok('gp', 'keyring.start', s.generation('gp'));
    s.ok('consultant', 'care.open', s.admission('consultant', teams.ward));
    ask('readers-changed', 'consultant', teams.ward);
    s.ok('consultant', 'keyring.start', s.generation('consultant'));
    for (const by of ['consultant', 'north-admin-1']) ask('ok', by, teams.ward);
    s.stands('consultant', 'home-doctor');
    deepStrictEqual(
      [s.lastLine().kind, STATE.dormantTeam.read(chain.get, patient)],
      ['care.home', undefined],
    );
    ask('not-permitted', 'surgeon', teams.clinic);
  },

  'blocking the card ends a request, and the enrolling team hands over only during the first stay'(outer) {
    const [s, staying] = [afterStay(outer, 'blocked'), outer.other('staying')];
    const { patient, teams } = s;
    admit(s, 'gp', teams.practice);
    s.step('not-permitted', 'gp', 'care.open', homeByCard(s, 'gp', teams.ward));
    const body = { patient, team: teams.practice, card: patient };
    s.ok('gp', 'care.home', body);
    s.ok('gp', 'card.block', { patient, card: patient });
    s.step('card-blocked', 'north-admin-1', 'care.home', body);

    staying.enrol({ untilMs: s.inDays(5) });
    staying.ok('gp', 'care.open', homeByCard(staying, 'gp', teams.ward));
    staying.stands('consultant', 'home-doctor');
  },

  'cover ends for good with its namer’s appointment, but not with a suspension'(s) {
    const { chain, patient, name } = s;
    const [namer, pair] = [`doctor of ${name}`, { patient, doctor: idOf(`doctor of ${name}`) }];
    chain.admit(namer, 'doctor', 'north');
    s.register(namer);
    s.ok(namer, 'cover.create', { patient, doctors: [idOf('locum')], untilMs: s.inDays(30) });
    s.ok(name, 'cover.create', { patient, doctors: [idOf('specialist')], untilMs: s.inDays(30) });
    suspend(s, namer);
    write(s, name, 'paused');
    for (const by of ['north-admin-1', 'north-admin-2'])
      s.ok(by, 'person.reinstate', { person: pair.doctor, reason: null });
    s.stands('locum', 'cover');
    s.ok(name, 'assignment.end', pair);
    s.ok('north-admin-1', 'assignment.create', pair);
    const { kind, subject, action } = s.lastLine();
    deepStrictEqual([kind, subject, action], ['cover.end', idOf('locum'), 'lapsed']);
    s.ok(name, 'assignment.accept', pair);
    s.stands('locum');
    deepStrictEqual(readCovers(chain.get, patient).length, 1);
    s.stands('specialist', 'cover');
  },

  'a doctor who joins again backs no earlier cover, and is invited until she accepts'(s) {
    const { chain } = s;
    const [lead, nurse, third] = ['lead', 'nurse', 'third'].map((one) => `${one} of ${s.name}`);
    const team = addTeam(chain, s.name, 'north', [lead, nurse]);
    const invitedAt = (name) => STATE.invited.read(chain.get, team, idOf(name))?.height;
    chain.admit(third, 'doctor', 'north');
    const join = () => s.ok(lead, 'team.change', teamChange(chain, team, [lead, nurse, third]));
    join();
    const { height } = chain;
    s.enrol({ by: nurse, team });
    s.ok(third, 'cover.create', { patient: s.patient, doctors: [idOf('locum')], untilMs: s.inDays(30) });
    s.stands('locum', 'cover');
    s.ok(lead, 'team.remove', { team, person: idOf(third) });
    join();
    s.stands('locum');

    deepStrictEqual([invitedAt(lead), invitedAt(third)], [undefined, height]);
    s.step('not-in-team', 'gp', 'team.accept', { team });
    s.ok(third, 'team.accept', { team });
    join();
    const { nonce } = readTeam(chain.get, team);
    for (const by of ['north-admin-1', 'north-admin-2'])
      s.ok(by, 'team.set', { ...teamSettings(s.name, third), nonce });
    deepStrictEqual(invitedAt(third), undefined);
  },

  'staff add her further names, and only she or her institution removes one'(s) {
    const { chain, patient, name, teams } = s;
    const [desk, pharmacy] = ['desk', 'pharmacy'].map((one) => `${one} of ${name}`);
    for (const [one, lead, team, home] of [
      [desk, 'consultant', teams.ward, 'east'],
      [pharmacy, 'surgeon', teams.clinic, 'south'],
    ]) {
      chain.admit(one, 'staff', home);
      s.ok(lead, 'team.assign', jobs(chain, team, { [one]: 'receptionist' }));
    }
    s.register();
    const [tag, other] = [id32('a former name'), id32('a new name')];
    const send = (expected, by, more) =>
      s.step(expected, by, 'person.details', { patient, note: null, add: [], drop: [], ...more });
    send('not-permitted', desk, { add: [tag] });
    s.ok(name, 'care.open', s.referral(teams.ward));
    s.ok(name, 'care.open', s.referral(teams.clinic, 30, { scope: 'summary' }));
    for (const by of [pharmacy, 'surgeon', 'east-admin-1', 'father'])
      send('not-permitted', by, { note: link('note') });
    for (const by of [desk, 'day nurse', 'gp', 'north-admin-1']) send('ok', by, { add: [tag, other] });
    deepStrictEqual(
      [s.lastLine().kind, STATE.alias.read(chain.get, tag)],
      ['person.details', { ids: [patient] }],
    );
    send('not-permitted', name, { add: [id32('a stranger’s name')] });
    for (const by of [desk, 'gp']) send('not-permitted', by, { drop: [tag] });
    send('malformed', desk, {});
    send('duplicate', 'north-admin-1', { add: [tag], drop: [tag] });
    send('ok', name, { drop: [tag] });
    send('ok', 'north-admin-1', { drop: [other] });
    deepStrictEqual(STATE.alias.read(chain.get, tag), undefined);

    const full = Array.from({ length: ALIASES_MAX }, (_, i) => id32(`name ${i}`));
    send('ok', desk, { add: full });
    send('too-many-aliases', desk, { add: [tag] });
    for (let i = 0; i <= DETAIL_NOTES_MAX; i++) send('ok', i % 2 ? desk : name, { note: link(`note ${i}`) });
    const { notes } = STATE.details.read(chain.get, patient);
    deepStrictEqual(
      [notes.length, notes[0].by, String(notes[0].note)],
      [DETAIL_NOTES_MAX, idOf(desk), String(link('note 1'))],
    );

    const [shared] = full;
    for (let i = 1; i <= ALIAS_HOLDERS_MAX; i++) {
      const namesake = s.other(`namesake ${i}`);
      chain.admit(namesake.name, 'patient', 'north');
      const expected = i < ALIAS_HOLDERS_MAX ? 'ok' : 'too-many-aliases';
      send(expected, 'north-admin-1', { patient: namesake.patient, add: [shared] });
    }
    askToErase(s, 'ok', name);
    chain.timeMs += OBJECTION_WINDOW_MS;
    s.ok(name, 'person.erase', { patient });
    deepStrictEqual(STATE.alias.read(chain.get, shared).ids.length, ALIAS_HOLDERS_MAX - 1);
    deepStrictEqual(
      [STATE.details.read(chain.get, patient), STATE.alias.read(chain.get, full[1])],
      [undefined, undefined],
    );
  },

  'whoever enrols her records her first choice about alert emails'(s) {
    const late = s.other('late');
    const choose = ({ patient }, expected, by) =>
      s.step(expected, by, 'alert.consent', { patient, isOn: true });
    for (const one of [s, late]) one.enrol();
    choose(s, 'not-permitted', 'day nurse');
    choose(s, 'ok', 'practice nurse');
    choose(s, 'not-permitted', 'practice nurse');
    s.chain.timeMs += DAY_MS;
    choose(late, 'not-permitted', 'practice nurse');
  },

  // North leaves, so a recorded chain plays this story last.
  'a former member’s suspension or recovery holds no move, and nobody asks in her place'(s) {
    const { chain, name, teams } = s;
    const [recovering, ward, aunt] = ['recovering', 'ward', 'aunt'].map((one) => s.other(one));
    for (const one of [s, recovering, ward]) one.register();
    aunt.enrol();
    appoint(aunt);
    const stay = afterStay(s, 'one stay');
    const pair = { patient: ward.patient, guardian: s.patient };
    s.ok('north-admin-1', 'guardianship.create', { ...pair, untilMs: s.inDays(100), reason: null });
    s.ok('north-admin-2', 'guardianship.confirm', pair);
    chain.timeMs += 8 * DAY_MS;
    s.ok(ward.name, 'keyring.give', chain.gift(ward.name, name));
    s.ok('north-admin-1', 'recovery.start', {
      person: recovering.patient,
      ...chain.keyChange(recovering.name, 'unfinished'),
    });
    suspend(s, name);
    move(s, 'sender-not-active', name);
    move(recovering, 'recovery-open', recovering.name);
    northLeaves(chain);

    for (const one of [s, recovering]) move(one, 'not-permitted', 'west-admin-1');
    move(ward, 'sender-not-active', name);
    for (const one of [s, recovering]) {
      move(one, 'ok', one.name);
      receive(one, 'ok');
    }
    deepStrictEqual(readPerson(chain.get, s.patient).status, 'suspended');
    deepStrictEqual(readRecovery(chain.get, recovering.patient).status, 'vetoed');
    move(s, 'sender-not-active', name, 'west');
    s.ok('east-admin-1', 'person.reinstate', { person: s.patient, reason: null });
    deepStrictEqual(readPerson(chain.get, s.patient).status, 'active');

    for (const one of [aunt, stay]) admit(one, 'consultant', teams.ward);
    move(aunt, 'ok', 'west-admin-1');
    receive(aunt, 'ok');
    // Nobody else holds her keys now, so waiting for an approval could lose her record.
    s.step('not-permitted', 'consultant', 'care.home', {
      patient: stay.patient,
      team: teams.ward,
      card: stay.patient,
    });
    stay.ok('consultant', 'care.open', homeByCard(stay, 'consultant', teams.ward));
  },
};

function northLeaves(chain) {
  const voters = ['east', 'south', 'west', 'north'];
  const joinHeight = chain.height + 14;
  chain.agree(
    chain.must('east-admin-1', 'membership.admit', chain.application('fifth', joinHeight)),
    ...voters,
  );
  chain.advance(joinHeight);
  settleNetworkKey(chain);
  for (const name of [...voters, 'fifth']) chain.apply(chain.finishResharing(name));
  const removal = { institution: node('north').id, fromHeight: chain.height + 14 };
  chain.agree(chain.must('east-admin-1', 'membership.remove', removal), ...voters);
  chain.advance(removal.fromHeight);
  settleNetworkKey(chain);
}
