/**
 * Short scenarios for the changes in version 5, with the expected outcome of each step. The rule tests play
 * them, and a recorded chain preserves them for later releases.
 */
import { deepStrictEqual } from 'node:assert';
import { grantIdOf, toHex } from '#crypto';
import {
  lockedReaders,
  lockedRecipients,
  OBJECTION_WINDOW_MS,
  readAudit,
  readAuditCount,
  readCare,
  readCount,
  readGrant,
  readGuardianships,
  readKitSerial,
  readPerson,
  readRecoverySharing,
  readSharing,
  readTeam,
  respondersOf,
  RULES,
  standing,
  STATE,
  TEAM_STARTS_MAX,
} from '#consensus/ledger';
import {
  addTeam,
  admission,
  card,
  consented,
  enrolment,
  jobs,
  keyRequest,
  referral,
  sealing,
  teamChange,
  teamStart,
} from './care-teams.ts';
import { DAY_MS, id32, link, nameAccount, person, recordId } from './consortium.ts';
import { settleNetworkKey } from './network-key.ts';

const idOf = (name) => person(name).id;

/** A practice, a ward and a clinic, and people who belong to none of them. */
export function addRegion(chain) {
  settleNetworkKey(chain);
  for (const name of ['locum', 'specialist']) chain.admit(name, 'doctor', 'west');
  chain.admit('father', 'patient', 'west');
  return {
    practice: addTeam(chain, 'practice', 'north', ['gp', 'practice nurse']),
    ward: addTeam(chain, 'ward', 'east', ['consultant', 'day nurse']),
    clinic: addTeam(chain, 'clinic', 'south', ['surgeon', 'theatre nurse']),
  };
}

/** One patient, named after the scenario. */
export class Story {
  #grants = 0;

  constructor(chain, teams, name) {
    Object.assign(this, { chain, teams, name, patient: idOf(name) });
  }

  /** Sends a transaction, and throws unless its outcome is `expected`. */
  step(expected, sender, kind, body) {
    const actual = this.chain.send(sender, kind, body);
    deepStrictEqual([sender, kind, actual], [sender, kind, expected]);
    return this.chain.last?.events[0]?.transaction;
  }

  ok(sender, kind, body) {
    return this.step('ok', sender, kind, body);
  }

  /** Enrols the patient with a card, and starts her first generation. */
  enrol({ by = 'practice nurse', team = this.teams.practice, untilMs } = {}) {
    const body = enrolment(team, this.name);
    this.patient = nameAccount(this.name, body.patient);
    const hash = untilMs
      ? this.ok(by, 'person.enrol-stay', { ...body, untilMs })
      : this.ok(by, 'person.enrol', body);
    this.ok(by, 'keyring.start', this.generation(by, 0));
    return hash;
  }

  /** Registers the patient with an account, and assigns a doctor in charge who has her keys. */
  register(doctor = 'gp') {
    this.chain.admit(this.name, 'patient', 'north');
    this.chain.assign(this.name, doctor, 'north');
    this.ok(this.name, 'keyring.start', this.chain.generation(this.name, this.name, doctor));
  }

  generation(by, serial = readKitSerial(this.chain.get, this.patient) + 1) {
    return teamStart(this.chain, by, serial, this.readers(), this.patient);
  }

  readers() {
    return lockedReaders(this.chain.get, this.patient, this.chain.timeMs);
  }

  inDays(days) {
    return this.chain.timeMs + days * DAY_MS;
  }

  admission(by, team, days = 30, cardName = this.name) {
    return admission(this.chain, by, team, { patient: this.patient, untilMs: this.inDays(days) }, cardName);
  }

  referral(team, days = 30, more = {}) {
    return referral(this.chain, team, { patient: this.patient, untilMs: this.inDays(days), ...more });
  }

  note(by, text) {
    return this.chain.anchor(by, this.name, { [text]: [] });
  }

  share(by, to = 'specialist') {
    const body = this.chain.grant(this.name, to, (this.#grants += 1));
    this.ok(by, 'grant.create', body);
    return grantIdOf(idOf(by), this.patient, body.nonce);
  }

  /** Throws unless the person has exactly these grounds for access to the patient. */
  stands(name, ...grounds) {
    deepStrictEqual(standing(this.chain.get, this.patient, idOf(name), this.chain).grounds, grounds, name);
  }

  lastLine() {
    return readAudit(this.chain.get, this.patient, readAuditCount(this.chain.get, this.patient) - 1);
  }

  close(closure, doctor = 'gp') {
    for (const by of [doctor, 'north-admin-1'])
      this.ok(by, 'person.close', { patient: this.patient, closure });
  }

  other(suffix) {
    return new Story(this.chain, this.teams, `${this.name}, ${suffix}`);
  }
}

export const CARE_STORIES = {
  'a suspension stops only her own acts'(s) {
    const { chain, patient, name } = s;
    s.register();
    s.ok(name, 'care.open', s.referral(s.teams.ward));
    s.ok(name, 'emergency.share', chain.deposit(name));
    s.ok(name, 'cover.create', { patient, doctors: [idOf('locum')], untilMs: s.inDays(14) });
    s.step('not-permitted', 'gp', 'cover.end', { patient, doctor: idOf('locum') });
    s.step('not-permitted', 'gp', 'care.end', { patient, team: s.teams.ward, bar: true });
    s.ok('north-admin-1', 'person.suspend', { person: patient, reason: null });

    s.step('sender-not-active', name, 'record.anchor', s.note(name, 'her own'));
    deepStrictEqual([...standing(chain.get, patient, patient, chain).acts], ['object']);
    for (const by of ['day nurse', 'locum', 'gp']) s.ok(by, 'record.anchor', s.note(by, 'note'));
    const emergency = s.ok('surgeon', 'emergency.request', chain.emergency(name));
    s.ok('south-admin-1', 'emergency.countersign', { emergency });
    // The doctor undoes what a thief may have done in the patient's name.
    s.ok('gp', 'cover.end', { patient, doctor: idOf('locum') });
    s.ok('gp', 'care.end', { patient, team: s.teams.ward, bar: true });
  },

  'a home doctor names cover, which refers and ends with the home team'(s) {
    const { chain, name, teams } = s;
    s.enrol();
    const { patient } = s;
    const cover = { patient, doctors: [idOf('locum')], untilMs: s.inDays(14) };
    s.ok('gp', 'care.open', s.referral(teams.clinic));
    s.step('not-permitted', 'surgeon', 'cover.create', cover);
    s.ok('gp', 'cover.create', cover);
    s.step('not-permitted', 'locum', 'care.open', s.referral(teams.ward));
    const keys = { ...chain.keyring(name, 'locum'), kitSerial: 0 };
    s.step('recipient-not-allowed', 'surgeon', 'keyring.update', keys);
    s.ok('gp', 'keyring.update', keys);
    s.ok('locum', 'care.open', s.referral(teams.ward));
    const handover = { ...s.referral(teams.clinic), untilMs: null };
    s.ok('gp', 'care.open', consented(chain, 'gp', 'care.open', handover, name));
    s.stands('locum');
    s.stands('consultant', 'team-doctor');
    s.ok('surgeon', 'care.end', { patient, team: teams.practice, bar: true });
    s.stands('consultant');
  },

  'a request to a patient without an account reaches her home team'(s) {
    s.enrol();
    const { chain, patient, teams } = s;
    const listed = readCount(chain.get, 'requests-to', teams.practice);
    const ask = (to) => ({ patient, to, message: null });
    const first = s.ok('specialist', 'grant.request', ask(patient));
    deepStrictEqual(readCount(chain.get, 'requests-to', teams.practice), listed + 1);
    s.step('request-open', 'specialist', 'grant.request', ask(patient));
    s.ok('specialist', 'grant.request', ask(idOf('gp')));
    s.step('not-permitted', 'consultant', 'grant.refuse', { request: first, reason: null });
    s.ok('gp', 'grant.refuse', { request: first, reason: null });
    s.step('request-open', 'specialist', 'grant.request', ask(idOf('gp')));
  },

  'a doctor of a caring team enrols a wearable'(s) {
    s.enrol();
    const { chain, patient, name } = s;
    const watch = `watch of ${name}`;
    const body = { patient, ...chain.device(name, watch) };
    s.step('not-permitted', 'consultant', 'device.enrol-for', body);
    s.ok('day nurse', 'care.open', s.admission('day nurse', s.teams.ward));
    s.step('role-not-allowed', 'day nurse', 'device.enrol-for', body);
    s.step('keys-invalid', 'consultant', 'device.enrol-for', { patient, ...chain.device('father', watch) });
    const hash = s.ok('consultant', 'device.enrol-for', body);
    deepStrictEqual([s.lastLine().kind, chain.last.events[0].kind], ['device.enrol', 'device.enrol']);
    deepStrictEqual(STATE.auditDetail.read(chain.get, hash), { act: 'device.enrol-for' });
    s.ok('day nurse', 'care.end', { patient, team: s.teams.ward, bar: false });
    s.ok(watch, 'record.anchor', s.note(watch, 'pulse'));
    s.step('other-patient', 'consultant', 'device.revoke', { device: idOf(watch) });
    s.ok('gp', 'device.revoke', { device: idOf(watch) });
  },

  'a bar ends the shares that rest on the team, and no others'(s) {
    s.enrol();
    const { chain, patient, teams } = s;
    s.ok('day nurse', 'care.open', s.admission('day nurse', teams.ward));
    s.ok('consultant', 'care.open', s.referral(teams.clinic, 20));
    const grants = ['consultant', 'surgeon', 'gp'].map((by) => s.share(by));
    for (const [by, team] of [
      ['surgeon', teams.clinic],
      ['consultant', teams.ward],
    ])
      s.ok(by, 'care.end', { patient, team, bar: false });
    const revoked = () => grants.map((id) => readGrant(chain.get, id).revokedHeight !== null);
    deepStrictEqual(revoked(), [false, false, false]);
    s.ok('gp', 'care.end', { patient, team: teams.ward, bar: true });
    deepStrictEqual(revoked(), [true, true, false]);
    deepStrictEqual([s.lastLine().kind, toHex(s.lastLine().grant)], ['grant.revoke', toHex(grants[1])]);
  },

  'her own consent outlasts a referral, whichever came first'(outer) {
    for (const order of [
      ['card', 'referral'],
      ['referral', 'card'],
    ]) {
      for (const isBar of [true, false]) {
        const s = outer.other(`${order[0]} first, ${isBar ? 'barred' : 'withdrawn'}`);
        s.enrol();
        const { chain, patient, teams } = s;
        s.ok('surgeon', 'care.open', s.admission('surgeon', teams.clinic, 80));
        let scan;
        for (const ground of order) {
          if (ground === 'referral') s.ok('surgeon', 'care.open', s.referral(teams.ward, 60));
          else s.ok('day nurse', 'care.open', (scan = s.admission('day nurse', teams.ward, 10)));
        }
        if (isBar) s.ok('gp', 'care.end', { patient, team: teams.clinic, bar: true });
        else s.ok('surgeon', 'care.end', { patient, team: teams.ward, bar: false });
        const period = readCare(chain.get, patient).periods.find(
          ({ team }) => toHex(team) === toHex(teams.ward),
        );
        deepStrictEqual([period?.ground, period?.untilMs], ['card', scan.untilMs]);
      }
    }

    // A discharge ends all of the team's grounds for access, so nothing remains when a later referral ends.
    const s = outer;
    s.enrol();
    const { patient, teams } = s;
    s.ok('day nurse', 'care.open', s.admission('day nurse', teams.ward, 10));
    s.ok('gp', 'care.open', s.referral(teams.ward, 60));
    s.ok('day nurse', 'care.end', { patient, team: teams.ward, bar: false });
    s.ok('surgeon', 'care.open', s.admission('surgeon', teams.clinic));
    s.ok('surgeon', 'care.open', s.referral(teams.ward, 20));
    s.ok('surgeon', 'care.end', { patient, team: teams.ward, bar: false });
    s.stands('day nurse');
  },

  'a receptionist admits by card and does nothing clinical'(s) {
    s.enrol();
    const { chain, patient, name } = s;
    const team = addTeam(chain, 'day unit', 'east', ['unit lead', 'unit nurse', 'clerk', 'server']);
    s.step('not-a-lead', 'unit nurse', 'team.assign', jobs(chain, team, { clerk: 'receptionist' }));
    s.step(
      'recipient-not-allowed',
      'unit lead',
      'team.assign',
      jobs(chain, team, { consultant: 'receptionist' }),
    );
    s.step(
      'other-institution',
      'unit lead',
      'team.assign',
      jobs(chain, team, { 'theatre nurse': 'receptionist' }),
    );
    const late = jobs(chain, team, { clerk: 'clinician' });
    s.ok('unit lead', 'team.assign', jobs(chain, team, { clerk: 'receptionist', server: 'program' }));
    s.step('readers-changed', 'unit lead', 'team.assign', late);
    deepStrictEqual(readTeam(chain.get, team).isKeyOutdated, true);
    s.step(
      'recipient-not-allowed',
      'unit lead',
      'team.change',
      teamChange(chain, team, ['unit lead', 'clerk']),
    );
    s.ok('unit lead', 'team.change', teamChange(chain, team, ['unit lead', 'unit nurse', 'server']));

    const entry = { team, patient, keyNumber: 2, entry: link('name') };
    s.step('not-in-care', 'clerk', 'roster.set', entry);
    s.ok('gp', 'care.open', s.referral(team));
    s.stands('clerk', 'reception');
    const cardBox = () => keyRequest(chain, card(name).id, 'full', patient);
    s.step('not-in-care', 'clerk', 'key.request', cardBox());
    s.step('not-in-care', 'clerk', 'keyring.seal', sealing(chain, team, 'full', patient));
    s.ok('clerk', 'care.open', s.admission('clerk', team));
    s.ok('clerk', 'key.request', cardBox());
    s.step('not-in-care', 'clerk', 'key.request', keyRequest(chain, team, 'full', patient));
    s.ok('clerk', 'keyring.seal', sealing(chain, team, 'full', patient));
    s.ok('clerk', 'roster.set', entry);

    s.ok('server', 'record.anchor', s.note('server', 'pulse'));
    const alert = { patient, records: [recordId('pulse', 'server', name)] };
    s.step('not-permitted', 'clerk', 'record.anchor', s.note('clerk', 'allergy'));
    s.step('not-permitted', 'clerk', 'keyring.start', s.generation('clerk'));
    for (const by of ['clerk', 'server']) s.step('not-permitted', by, 'alert.acknowledge', alert);
    s.ok('unit nurse', 'alert.acknowledge', alert);
    const check = { team, throughMs: chain.timeMs };
    for (const by of ['clerk', 'consultant']) s.step('not-in-team', by, 'team.check', check);
    s.step('not-permitted', 'server', 'team.check', check);
    s.step('malformed', 'unit nurse', 'team.check', { team, throughMs: chain.timeMs + DAY_MS });
    s.ok('unit nurse', 'team.check', check);
    s.ok('unit lead', 'team.check', { team, throughMs: check.throughMs - 1 });
    deepStrictEqual(STATE.teamCheck.read(chain.get, team).throughMs, check.throughMs);
    s.ok('clerk', 'care.end', { patient, team, bar: false });
    deepStrictEqual(STATE.rosterEntry.read(chain.get, team, patient), undefined);

    const arrival = s.other('arrival');
    arrival.enrol({ by: 'clerk', team });
    s.ok('clerk', 'record.anchor', arrival.note('clerk', 'her name'));
    s.step('not-permitted', 'clerk', 'record.anchor', arrival.note('clerk', 'allergy'));
    s.step('home-team-needed', 'clerk', 'care.end', { patient: arrival.patient, team, bar: false });
    s.ok('east-admin-1', 'team.remove', { team, person: idOf('clerk') });
    arrival.stands('clerk', 'enrolment');
  },

  'only a reader of the whole chart sets its checkpoint, and an erasure removes it'(s) {
    const { chain, patient, name, teams } = s;
    s.register();
    s.ok(name, 'care.open', s.referral(teams.ward));
    s.ok(name, 'care.open', s.referral(teams.clinic, 30, { scope: 'summary' }));
    for (const by of [name, 'day nurse']) s.ok(by, 'record.anchor', s.note(by, 'first'));
    deepStrictEqual(STATE.recordCounts.read(chain.get, patient), { byPeople: 2, byDevices: 0 });
    const body = { patient, kitSerial: 0, erasures: 0, block: link('contents') };
    for (const by of ['surgeon', 'specialist']) s.step('not-permitted', by, 'checkpoint.set', body);
    s.step('kit-serial-wrong', 'day nurse', 'checkpoint.set', { ...body, kitSerial: 1 });
    s.ok('day nurse', 'checkpoint.set', body);
    const { author, byPeople } = STATE.checkpoint.read(chain.get, patient);
    deepStrictEqual([author, byPeople], [idOf('day nurse'), 2]);
    s.ok(name, 'record.erase', { patient, records: [recordId('first', name, name)] });
    deepStrictEqual(STATE.checkpoint.read(chain.get, patient), undefined);
    s.step('record-erased', 'gp', 'checkpoint.set', body);
    s.ok('gp', 'checkpoint.set', { ...body, erasures: 1 });
  },

  'each member keeps her own link to an earlier team key'(s) {
    const { chain } = s;
    const names = ['link lead', 'link nurse', 'leaver'];
    const team = addTeam(chain, 'linked team', 'east', names);
    s.ok('link lead', 'team.change', teamChange(chain, team, names));
    const body = { team, number: 1, keyNumber: 2, box: link('key 1') };
    s.step('not-in-team', 'consultant', 'team.link', body);
    s.step('malformed', 'link nurse', 'team.link', { ...body, number: 2 });
    for (const by of ['link nurse', 'leaver', 'leaver']) s.ok(by, 'team.link', body);
    deepStrictEqual(STATE.teamLinks.read(chain.get, team, 1).links.length, 2);
    s.ok('leaver', 'team.remove', { team, person: idOf('leaver') });
    s.step('team-key-outdated', 'link nurse', 'team.link', body);
  },

  'a reinstated doctor unlocks her own box, and a nurse passes the team key on'(s) {
    const { chain, patient } = s;
    const names = ['absent lead', 'acting lead', 'ward sister'];
    const team = addTeam(chain, 'interrupted team', 'north', names);
    const account = { person: idOf('absent lead'), reason: null };
    s.register('absent lead');
    const leads = teamChange(chain, team, names);
    s.ok('absent lead', 'team.change', {
      ...leads,
      members: leads.members.map((one, i) => ({ ...one, isLead: i < 2 })),
    });
    s.ok('north-admin-1', 'person.suspend', account);
    s.ok('acting lead', 'team.change', teamChange(chain, team, names.slice(1)));
    const start = teamStart(chain, s.name, 1, lockedRecipients(chain.get, patient, chain), patient);
    s.ok(s.name, 'keyring.start', start);
    const request = { networkKey: 1, items: [{ patient, serial: 1, position: 0 }] };
    s.step('sender-not-active', 'absent lead', 'key.request', request);
    for (const by of ['north-admin-1', 'north-admin-2']) s.ok(by, 'person.reinstate', account);
    s.step('not-in-care', s.name, 'key.request', request);
    s.ok('absent lead', 'key.request', request);

    const gift = (name) => ({ ...teamChange(chain, team, [name]), key: null, keyNumber: 3 });
    s.step('not-a-lead', 'ward sister', 'team.change', gift('practice nurse'));
    s.ok('ward sister', 'team.change', gift('absent lead'));
  },

  'a card that an administrator handled waits for objections'(s) {
    s.enrol();
    const { chain, patient, name, teams } = s;
    const replace = (cardName, ...senders) => {
      for (const by of senders) s.ok(by, 'card.set', { patient, card: card(cardName).publicKeys });
      return () => s.admission('day nurse', teams.ward, 30, cardName);
    };
    s.ok('day nurse', 'care.open', replace(`${name} by her doctor`, 'gp', 'north-admin-1')());
    const fromOffice = replace(`${name} by the office`, 'north-admin-1', 'gp');
    s.step('card-on-hold', 'day nurse', 'care.open', fromOffice());
    chain.timeMs += OBJECTION_WINDOW_MS;
    s.ok('day nurse', 'care.open', fromOffice());

    // The administrator's request expires, so the doctor's approval starts a new request.
    replace(`${name} lapsed`, 'north-admin-1');
    chain.timeMs += 8 * DAY_MS;
    s.step('card-on-hold', 'day nurse', 'care.open', replace(`${name} lapsed`, 'gp', 'north-admin-2')());

    const last = replace(`${name} last`, 'gp', 'north-admin-1');
    const consent = (by) =>
      consented(chain, by, 'card.consent', { patient, subject: id32('key') }, `${name} last`);
    s.step('not-permitted', 'day nurse', 'card.consent', consent('day nurse'));
    s.ok('practice nurse', 'card.consent', consent('practice nurse'));
    s.ok('day nurse', 'care.open', last());
    s.ok('north-admin-1', 'card.consent', consent('north-admin-1'));
    s.step('card-on-hold', 'day nurse', 'care.open', last());
  },

  'a removed doctor still objects, and a guardian does not undo the consent to a claim'(s) {
    const { chain, name } = s;
    const team = addTeam(chain, 'small practice', 'north', ['sole gp', 'first nurse', 'second nurse']);
    s.enrol({ by: 'first nurse', team });
    const { patient } = s;
    const keys = chain.keyChange(name, `claimed ${name}`);
    s.ok('north-admin-1', 'recovery.start', { person: patient, ...keys });
    s.ok(
      'sole gp',
      'card.consent',
      consented(chain, 'sole gp', 'card.consent', { patient, subject: keys.keys.sign }, name),
    );
    const pair = { patient, guardian: idOf('father') };
    s.ok('north-admin-1', 'guardianship.create', { ...pair, untilMs: s.inDays(100), reason: null });
    s.step('consent-needed', 'north-admin-2', 'guardianship.confirm', pair);
    s.ok('east-admin-1', 'card.consent', { patient, subject: pair.guardian, consent: null });
    s.ok('north-admin-2', 'guardianship.confirm', pair);
    deepStrictEqual(toHex(readCare(chain.get, patient).consent.subject), toHex(keys.keys.sign));

    s.ok('north-admin-1', 'team.remove', { team, person: idOf('sole gp') });
    s.stands('sole gp', 'former-doctor');
    s.ok('sole gp', 'recovery.veto', { person: patient });
    chain.timeMs += 8 * DAY_MS;
    s.step('recovery-disputed', 'north-admin-2', 'recovery.finish', { person: patient });
    chain.timeMs += 85 * DAY_MS;
    s.stands('sole gp');
  },

  'a hospital enrols for one stay, and another institution wakes it for a lost card'(s) {
    const { chain, name } = s;
    const { ward: team, practice } = s.teams;
    s.step('expiry-wrong', 'day nurse', 'person.enrol-stay', {
      ...enrolment(team, name),
      untilMs: s.inDays(93),
    });
    s.enrol({ by: 'day nurse', team, untilMs: s.inDays(5) });
    const { patient } = s;
    const isReader = () => s.readers().some(({ id }) => toHex(id) === toHex(team));
    s.stands('consultant', 'home-doctor');
    s.ok('consultant', 'keyring.start', s.generation('consultant'));
    s.ok('day nurse', 'care.end', { patient, team, bar: false });
    s.stands('consultant');
    s.ok('surgeon', 'care.open', s.admission('surgeon', s.teams.clinic));
    s.stands('surgeon', 'team-doctor');
    s.ok('surgeon', 'keyring.start', s.generation('surgeon'));
    const ownBox = () => keyRequest(chain, team, 'full', patient);
    s.step('not-in-care', 'consultant', 'key.request', ownBox());

    s.step('wrong-status', 'consultant', 'care.extend', { patient, team });
    s.ok('day nurse', 'card.block', { patient, card: patient });
    s.ok('consultant', 'care.extend', { patient, team });
    s.step('not-permitted', 'east-admin-1', 'care.extend', { patient, team });
    s.step('not-in-care', 'consultant', 'key.request', ownBox());
    const waking = s.ok('west-admin-1', 'care.extend', { patient, team });
    deepStrictEqual(STATE.auditDetail.read(chain.get, waking), { act: 'care.wake' });
    s.ok('consultant', 'key.request', ownBox());
    const next = `second card of ${name}`;
    for (const by of ['consultant', 'east-admin-1'])
      s.ok(by, 'card.set', { patient, card: card(next).publicKeys });
    s.ok('day nurse', 'care.end', { patient, team, bar: false });
    deepStrictEqual(isReader(), true);

    s.ok('gp', 'care.open', s.admission('gp', practice, 30, next));
    const home = { ...s.referral(practice), untilMs: null };
    if (chain.rules >= RULES.homeByApproval) {
      s.ok('gp', 'keyring.start', s.generation('gp'));
      for (const by of ['gp', 'east-admin-1'])
        s.ok(by, 'care.home', { patient, team: practice, card: card(next).id });
    } else {
      s.step('consent-needed', 'gp', 'care.open', home);
      s.ok('gp', 'care.open', consented(chain, 'gp', 'care.open', home, next));
    }
    s.stands('gp', 'home-doctor');
    deepStrictEqual(isReader(), false);
    s.ok(
      'gp',
      'card.consent',
      consented(chain, 'gp', 'card.consent', { patient, subject: id32('key') }, next),
    );
    s.step('not-in-care', 'consultant', 'care.extend', { patient, team });
  },

  'a renewal of a guardianship needs her word or her doctor’s'(s) {
    const { chain, patient, name } = s;
    s.register();
    const pair = { patient, guardian: idOf('father') };
    const appoint = (days) => {
      s.ok('north-admin-1', 'guardianship.create', { ...pair, untilMs: s.inDays(days), reason: null });
      s.step('already-decided-by-sender', 'north-admin-1', 'guardianship.confirm', pair);
      s.ok('north-admin-2', 'guardianship.confirm', pair);
      return { ...pair, guardianKey: person('father').publicKeys.sign, confirmedHeight: chain.height };
    };
    s.ok('gp', 'guardianship.accept', appoint(20));
    s.ok('gp', 'keyring.give', chain.gift(name, 'father'));
    const endMs = () => readGuardianships(chain.get, patient)[0].untilMs;
    const before = endMs();
    const renewal = appoint(700);
    chain.timeMs += 10 * DAY_MS;
    deepStrictEqual(endMs(), before);
    s.step('not-permitted', 'father', 'guardianship.accept', renewal);
    s.ok('gp', 'guardianship.accept', renewal);
    s.step('wrong-status', 'gp', 'guardianship.accept', renewal);
    chain.timeMs += 30 * DAY_MS;
    deepStrictEqual(standing(chain.get, patient, pair.guardian, chain).scope, 'full');
    const late = appoint(730);
    s.ok('north-admin-1', 'guardianship.end', pair);
    s.step('wrong-status', 'gp', 'guardianship.accept', late);
  },

  'a death ends both deposits and all new care'(s) {
    const { chain, patient, name } = s;
    s.register();
    s.ok(name, 'emergency.share', chain.deposit(name));
    s.ok(name, 'recovery.share', chain.recoveryDeposit(name, 2));
    s.close({ reason: 'death', survivor: null });
    for (const read of [readSharing, readRecoverySharing])
      deepStrictEqual(read(chain.get, patient).endedHeight, chain.height);
    s.step('sharing-off', 'surgeon', 'emergency.request', chain.emergency(name));
    s.step('record-closed', 'gp', 'cover.create', {
      patient,
      doctors: [idOf('locum')],
      untilMs: s.inDays(1),
    });
    s.step('record-closed', 'north-admin-1', 'assignment.create', { patient, doctor: idOf('locum') });
    s.step('record-closed', 'gp', 'device.enrol-for', { patient, ...chain.device(name, `watch of ${name}`) });
    s.ok('gp', 'record.anchor', s.note('gp', 'late result'));
  },

  'an erasure takes the duplicates that their own doctor merged, and waits for objections to any other'(s) {
    const { chain, patient, name } = s;
    s.register();
    s.ok(name, 'care.open', s.referral(s.teams.ward));
    const [twin, twinOfTwin, unmerged, byWard, victim] = [
      'twin',
      'its twin',
      'unmerged',
      'by a ward',
      'victim',
    ].map((one) => s.other(one));
    for (const one of [twin, twinOfTwin, unmerged, byWard]) one.enrol();
    victim.register();
    const into = (survivor) => ({ reason: 'duplicate', survivor });
    s.ok('gp', 'care.open', byWard.referral(s.teams.ward));
    twinOfTwin.close(into(twin.patient));
    for (const one of [twin, unmerged, victim]) one.close(into(patient));
    byWard.close(into(patient), 'consultant');
    unmerged.close(null);

    s.step('not-permitted', name, 'erasure.request', { patient: unmerged.patient, records: null });
    s.step('erasure-not-requested', name, 'person.erase', { patient: victim.patient });
    for (const one of [victim, byWard])
      s.ok(name, 'erasure.request', { patient: one.patient, records: null });
    s.ok(victim.name, 'erasure.cancel', { patient: victim.patient });
    s.step('window-open', name, 'person.erase', { patient: byWard.patient });
    chain.timeMs += 30 * DAY_MS;
    s.step('erasure-not-requested', name, 'person.erase', { patient: victim.patient });
    s.ok(name, 'person.erase', { patient: byWard.patient });
    chain.eraseAccount(name);
    deepStrictEqual(
      [twin, twinOfTwin, unmerged, victim].map((one) => readPerson(chain.get, one.patient).status),
      ['revoked', 'revoked', 'active', 'active'],
    );
    deepStrictEqual(twin.lastLine().kind, 'person.erase');
    twin.stands('gp');
  },

  'the daily limit on generations does not protect a suspended nurse'(s) {
    const team = addTeam(s.chain, 'night ward', 'north', ['night doctor', 'rogue nurse']);
    s.enrol({ by: 'rogue nurse', team });
    const start = (by) => teamStart(s.chain, by, readKitSerial(s.chain.get, s.patient) + 1, [], s.patient);
    for (let i = 1; i < TEAM_STARTS_MAX; i += 1) s.ok('rogue nurse', 'keyring.start', start('rogue nurse'));
    s.step('too-many-generations', 'night doctor', 'keyring.start', start('night doctor'));
    s.ok('north-admin-1', 'person.suspend', { person: idOf('rogue nurse'), reason: null });
    s.ok('night doctor', 'keyring.start', start('night doctor'));
    s.step('too-many-generations', 'night doctor', 'keyring.start', start('night doctor'));
  },

  'a delegate with new keys is no responder, and a ward doctor restores a recovered patient'(s) {
    const { chain, patient, name } = s;
    s.register();
    chain.admit('forgetful', 'doctor', 'west');
    s.ok(name, 'grant.create', chain.runningGrant(name, 'forgetful', 1));
    const responders = () => respondersOf(chain.get, patient, chain).map(toHex);
    deepStrictEqual(responders(), ['gp', 'forgetful'].map(idOf).map(toHex));
    s.ok('forgetful', 'person.rotate-keys', chain.keyChange('forgetful', 'new keys of forgetful'));
    deepStrictEqual(responders(), [toHex(idOf('gp'))]);

    s.ok(name, 'care.open', s.referral(s.teams.ward));
    chain.recover(name, `recovered ${name}`);
    const gift = chain.gift(name, name, `recovered ${name}`);
    s.step('role-not-allowed', 'day nurse', 'keyring.give', gift);
    s.step('not-permitted', 'consultant', 'keyring.give', chain.gift(name, 'gp'));
    s.ok('consultant', 'keyring.give', gift);
  },
};
