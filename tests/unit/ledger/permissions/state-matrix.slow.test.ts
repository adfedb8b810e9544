import { expect, test } from 'vitest';
import { equalBytes } from '#crypto';
import { readPerson, rulesAt, TRANSACTION_KINDS, type Bodies, type TransactionKind } from '#consensus/ledger';
import { KINDS } from '../../../../consensus/ledger/schema/kinds.ts';
import { person, type Consortium } from '../consortium.ts';
import { ACTORS, bodyOf, createMatrixFixture, newestScene, type MatrixFixture } from './matrix-fixture.ts';
import { SCENES, type Scene } from './state-scenes.ts';

/**
 * Sends every transaction kind about a patient in each status, and lists the roles that succeed. If a
 * permission wrongly survives a suspension or an erasure, or applies before approval, a cell of the matrix
 * changes. `-` marks a body that names no person, and so cannot be about somebody who was never active.
 */
const MARIA = person('maria').id;
/** The patient who is used instead of Maria for the statuses of a person who was never active. */
const PIA = 'pia';

const STATES: Readonly<Record<string, (chain: Consortium) => Uint8Array>> = {
  active: () => MARIA,
  suspended: (chain) => {
    chain.must('north-admin-2', 'person.suspend', { person: MARIA, reason: null });
    return MARIA;
  },
  erased: (chain) => {
    chain.eraseAccount('maria');
    return MARIA;
  },
  pending: (chain) => {
    chain.register(PIA, 'patient', 'north');
    return person(PIA).id;
  },
  refused: (chain) => {
    chain.register(PIA, 'patient', 'north');
    chain.must('north-admin-1', 'person.refuse', { person: person(PIA).id, reason: null });
    return person(PIA).id;
  },
};

/** A row in which nobody succeeds says nothing about statuses, so it needs either a scene or a reason here. */
const EMPTY_ROWS: Readonly<Record<string, readonly TransactionKind[]>> = {
  'concerns staff or a team, not a patient': [
    'team.change',
    'team.accept',
    'team.remove',
    'team.assign',
    'team.link',
    'team.check',
    'login.unlink',
  ],
  'concerns the institutions, not a patient': [
    'identity.publish',
    'evidence.equivocation',
    'evidence.proxy',
    'evidence.unlock',
    'membership.remove',
    'rules.propose',
  ],
  'is sent by a node, not by a person': [
    'alert.mailed',
    'reshare.deal',
    'reshare.confirm',
    'reshare.finish',
    'key.deal',
    'key.confirm',
  ],
  'creates its patient, who has no status yet': ['person.enrol', 'person.enrol-stay'],
  'needs a patient without an account, and Maria has one': ['card.consent', 'care.home'],
  'needs recovered keys, and every actor signs with her first ones': ['recovery.prove'],
};

/** A body about Maria, even for kinds where the role matrix uses somebody in another status. */
function bodyAbout(chain: Consortium, kind: TransactionKind, sender: string, played: MatrixFixture): unknown {
  if (kind === 'recovery.start') return { person: MARIA, ...chain.keyChange('maria', 'recovered once more') };
  const isDecision = /^person\.(approve|refuse|suspend|reinstate)$/.test(kind);
  return isDecision ? { person: MARIA, reason: null } : bodyOf(chain, kind, sender, 'maria', played);
}

/** The same body about another person; undefined if it does not name Maria. */
function aboutAnother(body: unknown, id: Uint8Array): unknown {
  let replaced = 0;
  const swap = (value: unknown): unknown => {
    if (value instanceof Uint8Array) {
      const isMaria = equalBytes(value, MARIA);
      if (isMaria) replaced++;
      return isMaria ? id : value;
    }
    if (Array.isArray(value)) return value.map(swap);
    const isPlain =
      typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
    return isPlain
      ? Object.fromEntries(Object.entries(value).map(([name, one]) => [name, swap(one)]))
      : value;
  };
  const made = swap(body);
  return replaced > 0 ? made : undefined;
}

/** A copy of the chain for each status, with the patient who has that status. */
function inEachStatus(base: Consortium): { chain: Consortium; target: Uint8Array }[] {
  const chains = Object.values(STATES).map((enter) => {
    const chain = base.fork();
    return { chain, target: enter(chain) };
  });
  // An erased patient has the status `revoked`, like a revoked device.
  expect(chains.map(({ chain, target }) => readPerson(chain.get, target)?.status)).toEqual([
    'active',
    'suspended',
    'revoked',
    'pending',
    'refused',
  ]);
  return chains;
}

function matrixOf(played: MatrixFixture): string {
  // Veto Maria's open recovery, because it would make every attempt to start a recovery fail.
  played.chain.must('gwen', 'recovery.veto', { person: MARIA });
  const rules = rulesAt(played.chain.get, played.chain.height + 1);
  const plain = inEachStatus(played.chain);
  const rows = TRANSACTION_KINDS.map((kind) => {
    const isInForce = (KINDS[kind].since ?? 1) <= rules;
    const stage = played.chain.fork();
    const scene: Scene | undefined = isInForce ? SCENES[kind]?.(stage) : undefined;
    const cells = (scene ? inEachStatus(stage) : plain).map(({ chain, target }) => {
      const may = Object.entries({ ...ACTORS, ...scene?.actors }).flatMap(([role, name]) => {
        const body = scene?.body?.(name) ?? bodyAbout(chain, kind, name, played);
        const about = equalBytes(target, MARIA) ? body : aboutAnother(body, target);
        if (about === undefined) return [undefined];
        const applied = chain.fork().send(name, kind, about as Bodies[typeof kind]) === 'ok';
        return applied ? [role] : [];
      });
      return may.includes(undefined) ? '-' : may.join(' ');
    });
    if (isInForce && !Object.values(EMPTY_ROWS).flat().includes(kind))
      expect.soft(cells.join(''), `nobody can send ${kind}`).toMatch(/\w/);
    return [kind, ...cells];
  });
  const table = [['', ...Object.keys(STATES)], ...rows].map((cells) => cells.join(' | ').trimEnd());
  return `\n${table.join('\n')}\n`;
}

test('lists the permissions for each patient status under rules version 1', () => {
  expect(matrixOf(createMatrixFixture())).toMatchInlineSnapshot(`
    "
     | active | suspended | erased | pending | refused
    person.register | stranger | stranger | stranger | - | -
    person.approve |  |  |  | administrator |
    person.refuse |  |  |  | administrator |
    person.suspend | administrator |  |  |  |
    person.reinstate |  | administrator |  |  |
    person.correct |  |  |  |  |
    person.details |  |  |  |  |
    person.phone |  |  |  | - | -
    device.enrol | patient guardian | guardian | guardian | - | -
    device.enrol-for |  |  |  |  |
    device.revoke | patient |  |  | - | -
    assignment.request | patient guardian cover delegate |  |  |  |
    assignment.create | administrator |  |  |  |
    assignment.accept | patient guardian |  |  |  |
    assignment.end | patient guardian custodian administrator | guardian custodian administrator | guardian custodian administrator |  |
    keyring.update | patient guardian custodian cover |  |  |  |
    keyring.give |  |  |  |  |
    keyring.start |  |  |  |  |
    keyring.supplement |  |  |  |  |
    team.set |  |  |  | - | -
    team.change |  |  |  | - | -
    team.accept |  |  |  | - | -
    team.remove |  |  |  |  |
    team.assign |  |  |  | - | -
    team.link |  |  |  | - | -
    roster.set |  |  |  |  |
    team.check |  |  |  | - | -
    keyring.seal |  |  |  |  |
    key.request |  |  |  |  |
    care.open |  |  |  |  |
    care.extend |  |  |  |  |
    care.home |  |  |  |  |
    care.end |  |  |  |  |
    person.enrol |  |  |  |  |
    person.enrol-stay |  |  |  |  |
    card.set |  |  |  |  |
    card.block |  |  |  |  |
    card.consent |  |  |  |  |
    person.close |  |  |  |  |
    emergency.allow |  |  |  |  |
    record.anchor | patient guardian device custodian cover |  |  |  |
    record.erase | patient guardian |  |  |  |
    grant.request | custodian cover doctor delegate researcher |  |  |  |
    grant.refuse | patient guardian custodian | guardian custodian | guardian custodian | - | -
    grant.create | patient guardian custodian cover |  |  |  |
    grant.extend |  |  |  |  |
    grant.treat |  |  |  | - | -
    grant.revoke | patient guardian custodian cover | guardian custodian cover | guardian custodian cover | - | -
    access.request | delegate | delegate |  | - | -
    access.search | delegate | delegate |  | - | -
    access.report | patient guardian custodian cover |  |  |  |
    person.rotate-keys | patient guardian custodian cover doctor delegate researcher auditor administrator | guardian custodian cover doctor delegate researcher auditor administrator | guardian custodian cover doctor delegate researcher auditor administrator | - | -
    person.erase | patient guardian |  |  |  |
    person.move | patient guardian |  |  |  |
    person.receive | new-administrator |  |  |  |
    recovery.start | administrator | administrator |  |  |
    recovery.veto | patient guardian custodian administrator | guardian custodian administrator | guardian custodian administrator |  |
    recovery.endorse |  |  |  |  |
    recovery.finish | administrator | administrator | administrator |  |
    recovery.prove |  |  |  | - | -
    cover.create | patient guardian custodian |  |  |  |
    cover.end | patient guardian custodian cover | guardian custodian cover | guardian custodian cover |  |
    guardianship.create | administrator |  |  |  |
    guardianship.confirm | administrator |  |  |  |
    guardianship.accept |  |  |  |  |
    guardianship.end | patient administrator | administrator | administrator |  |
    erasure.request |  |  |  |  |
    erasure.cancel |  |  |  |  |
    identity.publish |  |  |  | - | -
    dashboard.declare | administrator | administrator | administrator | - | -
    emergency.share | patient guardian |  |  |  |
    emergency.unshare | patient guardian | guardian | guardian |  |
    recovery.share | patient |  |  |  |
    recovery.unshare | patient |  |  | - | -
    emergency.confirm |  |  |  |  |
    emergency.request | cover doctor delegate |  |  |  |
    emergency.countersign | administrator |  |  | - | -
    emergency.end | patient guardian custodian cover administrator | guardian custodian cover administrator | guardian custodian cover administrator | - | -
    emergency.review | patient guardian auditor administrator | guardian auditor administrator | guardian auditor administrator | - | -
    alert.consent |  |  |  |  |
    alert.limits |  |  |  |  |
    alert.mailed |  |  |  |  |
    alert.acknowledge |  |  |  |  |
    login.link |  |  |  | - | -
    login.unlink |  |  |  | - | -
    evidence.equivocation |  |  |  | - | -
    evidence.proxy |  |  |  | - | -
    evidence.unlock |  |  |  | - | -
    membership.admit | administrator | administrator | administrator | - | -
    membership.remove |  |  |  | - | -
    membership.vote | administrator | administrator | administrator | - | -
    membership.update |  |  |  | - | -
    membership.object |  |  |  | - | -
    membership.finish |  |  |  | - | -
    reshare.deal |  |  |  | - | -
    reshare.confirm |  |  |  | - | -
    reshare.finish |  |  |  | - | -
    key.deal |  |  |  | - | -
    key.confirm |  |  |  | - | -
    rules.propose | administrator | administrator | administrator | - | -
    network.restart |  |  |  | - | -
    checkpoint.set |  |  |  |  |
    record.withhold |  |  |  |  |
    record.checked |  |  |  |  |
    "
  `);
});

test('lists the permissions for each patient status under the newest rules', () => {
  expect(matrixOf(newestScene())).toMatchInlineSnapshot(`
    "
     | active | suspended | erased | pending | refused
    person.register | stranger | stranger | stranger | - | -
    person.approve |  |  |  | administrator |
    person.refuse |  |  |  | administrator |
    person.suspend | administrator |  |  |  |
    person.reinstate |  | administrator |  |  |
    person.correct | administrator | administrator |  |  |
    person.details | patient custodian administrator | custodian administrator |  |  |
    person.phone | custodian cover doctor delegate administrator | custodian cover doctor delegate administrator | custodian cover doctor delegate administrator | - | -
    device.enrol | patient guardian | guardian | guardian | - | -
    device.enrol-for | patient custodian | custodian |  |  |
    device.revoke | patient custodian | custodian | custodian | - | -
    assignment.request | patient guardian cover delegate | guardian cover delegate |  |  |
    assignment.create | administrator | administrator |  |  |
    assignment.accept | patient |  |  |  |
    assignment.end | patient custodian administrator | custodian administrator | custodian administrator |  |
    keyring.update | patient custodian |  |  |  |
    keyring.give | patient custodian | custodian |  |  |
    keyring.start | patient custodian |  |  |  |
    keyring.supplement | patient custodian | custodian |  |  |
    team.set | administrator | administrator | administrator | - | -
    team.change |  |  |  | - | -
    team.accept |  |  |  | - | -
    team.remove |  |  |  |  |
    team.assign |  |  |  | - | -
    team.link |  |  |  | - | -
    roster.set | team-doctor team-nurse | team-doctor team-nurse |  |  |
    team.check |  |  |  | - | -
    keyring.seal | patient custodian | custodian |  |  |
    key.request | team-doctor team-nurse | team-doctor team-nurse |  |  |
    care.open | patient custodian team-doctor team-nurse | custodian team-doctor team-nurse |  |  |
    care.extend | administrator team-doctor | administrator team-doctor |  |  |
    care.home |  |  |  |  |
    care.end | patient custodian team-doctor team-nurse | custodian team-doctor team-nurse |  |  |
    person.enrol |  |  |  |  |
    person.enrol-stay |  |  |  |  |
    card.set | patient |  |  |  |
    card.block | patient guardian custodian doctor administrator | patient guardian custodian doctor administrator |  |  |
    card.consent |  |  |  |  |
    person.close | custodian administrator | custodian administrator |  |  |
    emergency.allow | patient |  |  |  |
    record.anchor | patient device custodian cover | device custodian cover |  |  |
    record.erase | patient |  |  |  |
    grant.request | custodian cover doctor delegate researcher | custodian cover doctor delegate researcher |  |  |
    grant.refuse | patient custodian cover | custodian cover | custodian cover | - | -
    grant.create | patient custodian cover | custodian cover |  |  |
    grant.extend | patient custodian | custodian |  |  |
    grant.treat | patient |  |  | - | -
    grant.revoke | patient custodian cover | custodian cover | custodian cover | - | -
    access.request | delegate | delegate |  | - | -
    access.search | delegate | delegate |  | - | -
    access.report | patient guardian custodian cover | guardian custodian cover |  |  |
    person.rotate-keys | patient guardian custodian cover doctor delegate researcher auditor administrator | guardian custodian cover doctor delegate researcher auditor administrator | guardian custodian cover doctor delegate researcher auditor administrator | - | -
    person.erase | patient |  |  |  |
    person.move | patient |  |  |  |
    person.receive | new-administrator |  |  |  |
    recovery.start | administrator | administrator |  |  |
    recovery.veto | patient guardian custodian administrator | patient guardian custodian administrator | guardian custodian administrator |  |
    recovery.endorse | custodian other-administrator | custodian other-administrator | custodian other-administrator |  |
    recovery.finish | administrator | administrator | administrator |  |
    recovery.prove |  |  |  | - | -
    cover.create | patient custodian | custodian |  |  |
    cover.end | patient custodian cover | custodian cover | custodian cover |  |
    guardianship.create | administrator | administrator |  |  |
    guardianship.confirm | administrator | administrator |  |  |
    guardianship.accept | patient custodian | custodian |  |  |
    guardianship.end | patient guardian custodian administrator | patient guardian custodian administrator | guardian custodian administrator |  |
    erasure.request | patient guardian | guardian |  |  |
    erasure.cancel | patient | patient guardian custodian |  |  |
    identity.publish |  |  |  | - | -
    dashboard.declare | administrator | administrator | administrator | - | -
    emergency.share | patient |  |  |  |
    emergency.unshare | patient |  |  |  |
    recovery.share | patient |  |  |  |
    recovery.unshare | patient |  |  | - | -
    emergency.confirm | patient custodian | custodian |  |  |
    emergency.request | cover doctor delegate | cover doctor delegate |  |  |
    emergency.countersign | administrator | administrator |  | - | -
    emergency.end | patient custodian cover administrator | custodian cover administrator |  | - | -
    emergency.review | patient auditor administrator | auditor administrator | auditor administrator | - | -
    alert.consent | patient |  |  |  |
    alert.limits | patient custodian | custodian |  |  |
    alert.mailed |  |  |  |  |
    alert.acknowledge | custodian cover | custodian cover | custodian cover |  |
    login.link | custodian cover doctor delegate researcher auditor | custodian cover doctor delegate researcher auditor | custodian cover doctor delegate researcher auditor | - | -
    login.unlink |  |  |  | - | -
    evidence.equivocation |  |  |  | - | -
    evidence.proxy |  |  |  | - | -
    evidence.unlock |  |  |  | - | -
    membership.admit | administrator | administrator | administrator | - | -
    membership.remove |  |  |  | - | -
    membership.vote | administrator | administrator | administrator | - | -
    membership.update | administrator | administrator | administrator | - | -
    membership.object | administrator | administrator | administrator | - | -
    membership.finish | administrator | administrator | administrator | - | -
    reshare.deal |  |  |  | - | -
    reshare.confirm |  |  |  | - | -
    reshare.finish |  |  |  | - | -
    key.deal |  |  |  | - | -
    key.confirm |  |  |  | - | -
    rules.propose |  |  |  | - | -
    network.restart | administrator | administrator | administrator | - | -
    checkpoint.set | patient custodian | custodian |  |  |
    record.withhold | patient custodian cover | custodian cover |  |  |
    record.checked | patient custodian cover | custodian cover |  |  |
    "
  `);
});
