import { expect, test } from 'vitest';
import { grantIdOf, NETWORK_SHARE_BOX_BYTES } from '#crypto';
import {
  KINDS,
  RULES,
  RULES_KNOWN,
  TRANSACTION_KINDS,
  type Bodies,
  type TransactionKind,
} from '#consensus/ledger';
import {
  addStandardActors,
  Consortium,
  DAY_MS,
  genesisOf,
  id32,
  link,
  node,
  person,
  type InstitutionName,
} from '../consortium.ts';
import { careBodies } from '../care-teams.ts';

/**
 * Complements `role-matrix.slow.test.ts`. It covers every role in every account status, and transactions about a
 * patient, person, grant or request that does not exist.
 */
const ROLES = ['patient', 'doctor', 'researcher', 'administrator', 'auditor'] as const;
const STATES = ['pending', 'refused', 'suspended', 'active'] as const;
const HOME: InstitutionName = 'south';

function cast(rules: number): Consortium {
  const chain = addStandardActors(new Consortium(genesisOf('test', rules)));
  for (const role of ROLES) {
    for (const state of STATES) {
      const name = `${state} ${role}`;
      if (state === 'active' || state === 'suspended') chain.admit(name, role, HOME);
      else chain.register(name, role, HOME);
      const decided = { person: person(name).id, reason: null };
      if (state === 'refused') chain.must(`${HOME}-admin-1`, 'person.refuse', decided);
      if (state === 'suspended') chain.must(`${HOME}-admin-1`, 'person.suspend', decided);
    }
  }
  return chain;
}

/** Bodies that are valid except that what they refer to does not exist. */
function bodyOf(chain: Consortium, kind: TransactionKind, sender: string) {
  const nobody = person('nobody at all').id;
  const untilMs = chain.timeMs + DAY_MS;
  const doctor = person('alice').id;
  const decision = { person: nobody, reason: null };
  const pair = { patient: nobody, doctor };
  const guardianship = { patient: nobody, guardian: person('maria').id };
  const grant = grantIdOf(doctor, nobody, new Uint8Array(16));
  const bodies: { [K in TransactionKind]: () => Bodies[K] } = {
    ...careBodies(chain, nobody),
    'person.register': () => ({
      role: 'patient',
      home: node(HOME).id,
      keys: person(sender).publicKeys,
      profile: null,
    }),
    'person.approve': () => decision,
    'person.refuse': () => decision,
    'person.suspend': () => decision,
    'person.reinstate': () => decision,
    'device.enrol': () => chain.device(sender, `device of ${sender}`),
    'device.enrol-for': () => ({ patient: nobody, ...chain.device('nobody at all', `device of ${sender}`) }),
    'device.revoke': () => ({ device: nobody }),
    'assignment.request': () => ({ patient: nobody, doctor: person(sender).id }),
    'assignment.create': () => pair,
    'assignment.accept': () => pair,
    'assignment.end': () => ({ patient: nobody, doctor: person(sender).id }),
    'keyring.update': () => ({ patient: nobody, entries: [{ recipient: nobody, box: link('box') }] }),
    'record.anchor': () => chain.anchor(sender, 'nobody at all', { 'a record of nobody': [] }),
    'person.erase': () => ({ patient: nobody }),
    'keyring.start': () => ({ ...chain.generation('maria', 'maria'), patient: nobody }),
    'keyring.supplement': () => ({
      patient: nobody,
      kitSerial: 0,
      supplement: { block: link('box'), after: 0 },
    }),
    'keyring.give': () => ({
      patient: nobody,
      recipient: nobody,
      recipientKey: nobody,
      box: link('box'),
      kitSerial: 0,
    }),
    'recovery.prove': () => ({ signature: new Uint8Array(64) }),
    'person.move': () => ({ patient: nobody, home: node(HOME).id, profile: null }),
    'person.correct': () => ({ person: nobody, profile: link('profile'), identifiers: null }),
    'person.phone': () => ({ phone: link('phone') }),
    'login.link': () => ({ login: id32('login') }),
    'login.unlink': () => ({ person: nobody }),
    'person.receive': () => ({ person: nobody, identifiers: [] }),
    'record.erase': () => ({ patient: nobody, records: [id32('none')] }),
    'grant.request': () => ({ patient: nobody, to: doctor, message: null }),
    'grant.refuse': () => ({ request: id32('none'), reason: null }),
    'grant.create': () => chain.grant('nobody at all', 'bob', 7),
    'grant.extend': () => chain.extension('nobody at all', 'bob', grant),
    'grant.treat': () => ({ grant }),
    'grant.revoke': () => ({ grant }),
    'access.request': () => ({
      grant,
      items: [{ record: id32('none'), slot: 0, rekey: 0 }],
      purpose: id32('p'),
    }),
    'access.search': () => ({ grant }),
    'access.report': () => ({ patient: nobody, records: [], action: 'open' }),
    'person.rotate-keys': () => chain.keyChange(sender, `next ${sender}`),
    'recovery.share': () => chain.recoveryDeposit('nobody at all', 3),
    'recovery.unshare': () => ({}),
    'recovery.start': () => ({ person: nobody, ...chain.keyChange('nobody at all', 'next nobody') }),
    'recovery.veto': () => ({ person: nobody }),
    'recovery.finish': () => ({ person: nobody }),
    'cover.create': () => ({ patient: nobody, doctors: [doctor], untilMs }),
    'cover.end': () => ({ patient: nobody, doctor }),
    'guardianship.create': () => ({ ...guardianship, untilMs, reason: null }),
    'guardianship.confirm': () => guardianship,
    'guardianship.accept': () => ({ ...guardianship, guardianKey: nobody, confirmedHeight: 1 }),
    'recovery.endorse': () => ({ person: nobody, key: nobody }),
    'erasure.request': () => ({ patient: nobody, records: null }),
    'erasure.cancel': () => ({ patient: nobody }),
    'guardianship.end': () => guardianship,
    'identity.publish': () => ({ publicKey: id32('no element'), signature: new Uint8Array(64) }),
    'dashboard.declare': () => ({ release: id32('release') }),
    'emergency.share': () => chain.deposit('nobody at all'),
    'record.withhold': () => ({ patient: nobody, records: [id32('none')], grant: null, isWithheld: true }),
    'record.checked': () => ({ patient: nobody, height: 1 }),
    'checkpoint.set': () => ({ patient: nobody, kitSerial: 0, erasures: 0, block: link('checkpoint') }),
    'emergency.confirm': () => ({ patient: nobody, sharing: id32('none'), byPeople: 0, byDevices: 0 }),
    'alert.consent': () => ({ patient: nobody, isOn: true }),
    'alert.limits': () => ({ patient: nobody, record: null, silenceHours: null, boxes: [] }),
    'alert.mailed': () => ({ patient: nobody, doctors: [nobody] }),
    'alert.acknowledge': () => ({ patient: nobody, records: [id32('none')] }),
    'emergency.unshare': () => ({ patient: nobody }),
    'emergency.request': () => chain.emergency('nobody at all'),
    'emergency.countersign': () => ({ emergency: id32('none') }),
    'emergency.end': () => ({ emergency: id32('none') }),
    'emergency.review': () => ({ emergency: id32('none'), verdict: 'justified', text: null }),
    'membership.admit': () => chain.application(`a friend of ${sender}`),
    'membership.remove': () => ({ institution: nobody, fromHeight: chain.height + 50 }),
    'membership.vote': () => ({ proposal: id32('none') }),
    'membership.update': () => ({
      institution: nobody,
      change: { kind: 'addresses', addresses: ['/dns4/a'] },
    }),
    'membership.object': () => ({ proposal: id32('none') }),
    'membership.finish': () => ({ proposal: id32('none') }),
    'key.deal': () => ({
      number: 1,
      epoch: 0,
      commitments: [id32('C')],
      boxes: [new Uint8Array(NETWORK_SHARE_BOX_BYTES)],
      newKey: null,
    }),
    'key.confirm': () => ({ number: 1, epoch: 0, deals: [id32('deal')], newKey: null }),
    'evidence.unlock': () => ({
      request: id32('request'),
      node: id32('node'),
      answer: new Uint8Array(96),
      signature: new Uint8Array(64),
    }),
    'reshare.finish': () => ({ epoch: 1 }),
    'network.restart': () => ({
      term: 1,
      height: chain.height,
      hash: id32('head'),
      journal: id32('journal'),
    }),
    'rules.propose': () => ({ version: 1, fromHeight: chain.height + 50 }),
    'evidence.equivocation': () => ({ votes: new Uint8Array(1) }),
    'reshare.deal': () => ({
      owner: grant,
      epoch: 1,
      commitments: [[id32('C')]],
      boxes: [{ node: nobody, box: link('box') }],
    }),
    'reshare.confirm': () => ({ owner: grant, epoch: 1, deals: [id32('deal')] }),
    'evidence.proxy': () => ({ payload: new Uint8Array(1), signature: new Uint8Array(64), item: 0 }),
  };
  return bodies[kind]();
}

/** The kinds that a suspended person may still send, from version 4 on. */
const OBJECTIONS = new Set<TransactionKind>([
  'membership.object',
  'recovery.veto',
  'guardianship.end',
  'erasure.cancel',
  'card.block',
]);

test.each([1, RULES_KNOWN])(
  'under rules version %i, pending, refused and suspended senders are rejected in every role',
  (rules) => {
    const chain = cast(rules);
    for (const kind of TRANSACTION_KINDS) {
      for (const role of ROLES) {
        const results = STATES.map((state) => {
          const name = `${state} ${role}`;
          return chain.fork().send(name, kind, bodyOf(chain, kind, name) as Bodies[typeof kind]);
        });
        const [pending, refused, suspended, active] = results;
        const inactive = kind === 'person.register' ? 'already-registered' : 'sender-not-active';
        const asSuspended = rules >= RULES.objections && OBJECTIONS.has(kind) ? active : inactive;
        expect([kind, role, pending, refused, suspended]).toEqual([
          kind,
          role,
          inactive,
          inactive,
          asSuspended,
        ]);
        // An active sender can be refused only by the role check or by the transaction's own rule.
        const isAddedLater =
          ['emergency.share', 'emergency.unshare'].includes(kind) &&
          role === 'doctor' &&
          rules < RULES.currentSummary;
        const { by, alsoBy } = KINDS[kind];
        const roles = alsoBy && rules >= alsoBy.since ? [...by, ...alsoBy.roles] : by;
        if (kind === 'person.register') expect(active).toBe('already-registered');
        else if (roles.includes(role) && !isAddedLater) expect(active).not.toBe('role-not-allowed');
        else expect([kind, role, active]).toEqual([kind, role, 'role-not-allowed']);
      }
    }
  },
);

function answersTowardsNobody(rules: number): string[] {
  const chain = cast(rules);
  const before = chain.state.root;
  const answers = TRANSACTION_KINDS.map((kind) => {
    const allowed = ROLES.filter((role) => KINDS[kind].by.includes(role));
    const codes = allowed.map((role) => {
      const name = `active ${role}`;
      return chain.fork().send(name, kind, bodyOf(chain, kind, name) as Bodies[typeof kind]);
    });
    return `${kind.padEnd(22)}${[...new Set(codes)].join(' ')}`.trimEnd();
  });
  expect(chain.state.root).toEqual(before);
  return answers;
}

test('each transaction kind returns a consistent result for a nonexistent subject, and leaves the state unchanged', () => {
  const answers = answersTowardsNobody(1);
  expect(`\n${answers.join('\n')}\n`).toMatchInlineSnapshot(`
    "
    person.register
    person.approve        person-unknown
    person.refuse         person-unknown
    person.suspend        person-unknown
    person.reinstate      person-unknown
    person.correct        rules-not-in-force
    person.details        rules-not-in-force
    person.phone          rules-not-in-force
    device.enrol          ok
    device.enrol-for      rules-not-in-force
    device.revoke         device-unknown
    assignment.request    person-unknown
    assignment.create     person-unknown
    assignment.accept     not-permitted
    assignment.end        assignment-unknown
    keyring.update        person-unknown
    keyring.give          rules-not-in-force
    keyring.start         rules-not-in-force
    keyring.supplement    rules-not-in-force
    team.set              rules-not-in-force
    team.change           rules-not-in-force
    team.accept           rules-not-in-force
    team.remove           rules-not-in-force
    team.assign           rules-not-in-force
    team.link             rules-not-in-force
    roster.set            rules-not-in-force
    team.check            rules-not-in-force
    keyring.seal          rules-not-in-force
    key.request           rules-not-in-force
    care.open             rules-not-in-force
    care.extend           rules-not-in-force
    care.home             rules-not-in-force
    care.end              rules-not-in-force
    person.enrol          rules-not-in-force
    person.enrol-stay     rules-not-in-force
    card.set              rules-not-in-force
    card.block            rules-not-in-force
    card.consent          rules-not-in-force
    person.close          rules-not-in-force
    emergency.allow       rules-not-in-force
    record.anchor         person-unknown
    record.erase          person-unknown
    grant.request         person-unknown
    grant.refuse          request-unknown
    grant.create          person-unknown
    grant.extend          rules-not-in-force
    grant.treat           rules-not-in-force
    grant.revoke          grant-unknown
    access.request        grant-unknown
    access.search         grant-unknown
    access.report         person-unknown
    person.rotate-keys    ok
    person.erase          person-unknown
    person.move           person-unknown
    person.receive        move-unknown
    recovery.start        person-unknown
    recovery.veto         person-unknown
    recovery.endorse      rules-not-in-force
    recovery.finish       person-unknown
    recovery.prove        rules-not-in-force
    cover.create          person-unknown
    cover.end             cover-unknown
    guardianship.create   person-unknown
    guardianship.confirm  person-unknown
    guardianship.accept   rules-not-in-force
    guardianship.end      guardianship-unknown rules-not-in-force
    erasure.request       rules-not-in-force
    erasure.cancel        rules-not-in-force
    identity.publish      identity-key-invalid
    dashboard.declare     ok
    emergency.share       person-unknown role-not-allowed
    emergency.unshare     not-permitted role-not-allowed
    recovery.share        not-permitted
    recovery.unshare      sharing-off
    emergency.confirm     rules-not-in-force
    emergency.request     person-unknown
    emergency.countersign emergency-unknown
    emergency.end         emergency-unknown
    emergency.review      emergency-unknown
    alert.consent         rules-not-in-force
    alert.limits          rules-not-in-force
    alert.mailed
    alert.acknowledge     rules-not-in-force
    login.link            rules-not-in-force
    login.unlink          rules-not-in-force
    evidence.equivocation evidence-invalid
    evidence.proxy        evidence-invalid
    evidence.unlock       rules-not-in-force
    membership.admit      ok
    membership.remove     institution-not-member
    membership.vote       proposal-unknown
    membership.update     rules-not-in-force
    membership.object     rules-not-in-force
    membership.finish     rules-not-in-force
    reshare.deal
    reshare.confirm
    reshare.finish
    key.deal
    key.confirm
    rules.propose         rules-settled
    network.restart       rules-not-in-force
    checkpoint.set        rules-not-in-force
    record.withhold       rules-not-in-force
    record.checked        rules-not-in-force
    "
  `);
});

test('lists the transaction kinds whose result for a nonexistent subject differs under the newest rules', () => {
  const first = new Set(answersTowardsNobody(1));
  const changed = answersTowardsNobody(RULES_KNOWN).filter((answer) => !first.has(answer));
  expect(`\n${changed.join('\n')}\n`).toMatchInlineSnapshot(`
    "
    person.correct        person-unknown
    person.details        person-unknown
    person.phone          ok
    device.enrol-for      person-unknown
    keyring.give          person-unknown
    keyring.start         person-unknown
    keyring.supplement    person-unknown
    team.set              no-network-key
    team.change           team-unknown
    team.accept           not-in-team
    team.remove           team-unknown
    team.assign           team-unknown
    team.link             team-unknown
    roster.set            team-unknown
    team.check            team-unknown
    keyring.seal          person-unknown
    key.request           not-in-care
    care.open             person-unknown
    care.extend           not-in-care
    care.home             person-unknown
    care.end              not-permitted
    person.enrol          team-unknown
    person.enrol-stay     team-unknown
    card.set              person-unknown
    card.block            person-unknown
    card.consent          person-unknown
    person.close          person-unknown
    emergency.allow       person-unknown
    grant.extend          person-unknown
    grant.treat           grant-unknown
    recovery.endorse      person-unknown
    recovery.prove        recovery-unknown
    guardianship.accept   person-unknown
    guardianship.end      guardianship-unknown
    erasure.request       person-unknown
    erasure.cancel        not-permitted
    emergency.share       person-unknown
    emergency.unshare     not-permitted
    emergency.confirm     person-unknown
    alert.consent         person-unknown
    alert.limits          person-unknown
    alert.acknowledge     not-permitted
    login.link            ok
    login.unlink          person-unknown
    evidence.unlock       evidence-invalid
    membership.update     institution-not-member
    membership.object     proposal-unknown
    membership.finish     proposal-unknown
    network.restart       ok
    checkpoint.set        person-unknown
    record.withhold       person-unknown
    record.checked        person-unknown
    "
  `);
});
