import { expect, test } from 'vitest';
import { TRANSACTION_KINDS, type Bodies } from '#consensus/ledger';
import {
  ACTORS,
  bodyOf,
  createMatrixFixture,
  HOMES,
  newestScene,
  type MatrixFixture,
  type Patient,
} from './matrix-fixture.ts';

/**
 * Sends every transaction kind from every role, once about the sender's own patient (maria, north) and once
 * about another (tom, east). The bodies are otherwise valid, so any change to a permission changes a cell of
 * the matrix. The delegate holds a grant for both patients.
 */
/**
 * The matrix's abbreviations. `+` means that the transaction applies, and every other word stands for one refusal code.
 */
const WORDS: Record<string, string> = {
  ok: '+',
  'sender-unknown': 'unknown',
  'sender-not-active': 'inactive',
  'already-registered': 'known',
  'role-not-allowed': 'role',
  'other-institution': 'home',
  'other-patient': 'patient',
  'not-permitted': 'no',
  'assignment-exists': 'exists',
  'emergency-open': 'open',
  'evidence-invalid': 'invalid',
  'identity-key-invalid': 'invalid',
  'too-few-members': 'few',
  'already-decided-by-sender': 'again',
  'recovery-open': 'busy',
  'move-unknown': 'none',
  'rules-not-in-force': 'later',
  'not-a-reader': 'keys',
  'erasure-not-requested': 'wait',
  'window-open': 'wait',
  'recovery-unknown': 'none',
  'guardianship-unknown': 'none',
  'recovery-disputed': 'held',
  'own-case': 'own',
  'team-unknown': 'none',
  'not-in-care': 'care',
  'card-blocked': 'none',
  'readers-changed': 'box',
  'rules-settled': 'settled',
};

function matrixOf(played: MatrixFixture): string {
  const { chain } = played;
  const rows = TRANSACTION_KINDS.map((kind) => {
    const cells = Object.values(ACTORS).map((name) => {
      const words = (Object.keys(HOMES) as Patient[]).map((patient) => {
        const body = bodyOf(chain, kind, name, patient, played);
        const result = chain.fork().send(name, kind, body as Bodies[typeof kind]);
        return WORDS[result] ?? result;
      });
      return words[0] === words[1] ? (words[0] ?? '') : words.join(' / ');
    });
    return [kind, ...cells];
  });
  const table = [['', ...Object.keys(ACTORS)], ...rows].map(([kind = '', ...cells]) =>
    `${kind.padEnd(22)}${cells.map((cell) => cell.padEnd(14)).join('')}`.trimEnd(),
  );
  return `\n${table.join('\n')}\n`;
}

test('lists each role’s permissions under rules version 1, for the sender’s own patient and for another patient', () => {
  expect(matrixOf(createMatrixFixture())).toMatchInlineSnapshot(`
    "
                          stranger      applicant     patient       guardian      device        custodian     cover         doctor        delegate      researcher    auditor       administrator suspended
    person.register       +             known         known         known         known         known         known         known         known         known         known         known         known
    person.approve        unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    person.refuse         unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    person.suspend        unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    person.reinstate      unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    person.correct        unknown       inactive      role          role          role          role          role          role          role          role          role          later         inactive
    person.details        unknown       inactive      later         later         role          later         later         later         later         role          role          later         inactive
    person.phone          unknown       inactive      role          role          role          later         later         later         later         role          role          later         inactive
    device.enrol          unknown       inactive      +             +             role          role          role          role          role          role          role          role          inactive
    device.enrol-for      unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    device.revoke         unknown       inactive      + / patient   patient       role          role          role          role          role          role          role          role          inactive
    assignment.request    unknown       inactive      + / no        + / no        role          exists / +    +             exists        +             role          role          role          inactive
    assignment.create     unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    assignment.accept     unknown       inactive      + / no        + / no        role          role          role          role          role          role          role          role          inactive
    assignment.end        unknown       inactive      + / no        + / no        role          + / no        no            no            no            role          role          + / home      inactive
    keyring.update        unknown       inactive      + / no        + / no        role          + / no        +             no            no            role          role          role          inactive
    keyring.give          unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    keyring.start         unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    keyring.supplement    unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    team.set              unknown       inactive      role          role          role          role          role          role          role          role          role          later         inactive
    team.change           unknown       inactive      role          role          role          later         later         later         later         role          role          role          inactive
    team.accept           unknown       inactive      role          role          role          later         later         later         later         role          role          role          inactive
    team.remove           unknown       inactive      role          role          role          later         later         later         later         role          role          later         inactive
    team.assign           unknown       inactive      role          role          role          later         later         later         later         role          role          role          inactive
    team.link             unknown       inactive      role          role          role          later         later         later         later         role          role          role          inactive
    roster.set            unknown       inactive      role          role          role          later         later         later         later         role          role          role          inactive
    team.check            unknown       inactive      role          role          role          later         later         later         later         role          role          role          inactive
    keyring.seal          unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    key.request           unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    care.open             unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    care.extend           unknown       inactive      role          role          role          later         later         later         later         role          role          later         inactive
    care.home             unknown       inactive      role          role          role          later         later         later         later         role          role          later         inactive
    care.end              unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    person.enrol          unknown       inactive      role          role          role          later         later         later         later         role          role          role          inactive
    person.enrol-stay     unknown       inactive      role          role          role          later         later         later         later         role          role          role          inactive
    card.set              unknown       inactive      later         later         role          later         later         later         later         role          role          later         inactive
    card.block            unknown       inactive      later         later         role          later         later         later         later         role          role          later         inactive
    card.consent          unknown       inactive      role          role          role          role          role          role          role          role          role          later         inactive
    person.close          unknown       inactive      role          role          role          later         later         later         later         role          role          later         inactive
    emergency.allow       unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    record.anchor         unknown       inactive      + / no        + / no        + / patient   + / no        +             no            no            role          role          role          inactive
    record.erase          unknown       inactive      + / no        + / no        role          role          role          role          role          role          role          role          inactive
    grant.request         unknown       inactive      role          role          role          +             +             +             +             +             role          role          inactive
    grant.refuse          unknown       inactive      + / no        + / no        role          + / no        no            no            no            role          role          role          inactive
    grant.create          unknown       inactive      + / no        + / no        role          + / no        +             no            no            role          role          role          inactive
    grant.extend          unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    grant.treat           unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    grant.revoke          unknown       inactive      + / no        + / no        role          + / no        +             no            no            role          role          role          inactive
    access.request        unknown       inactive      role          role          role          no            no            no            +             no            role          role          inactive
    access.search         unknown       inactive      role          role          role          no            no            no            +             no            role          role          inactive
    access.report         unknown       inactive      + / no        + / no        role          + / no        +             no            no            role          role          role          inactive
    person.rotate-keys    unknown       inactive      +             +             role          +             +             +             +             +             +             +             inactive
    person.erase          unknown       inactive      + / no        + / no        role          role          role          role          role          role          role          role          inactive
    person.move           unknown       inactive      busy / no     busy / no     role          role          role          role          role          role          role          role          inactive
    person.receive        unknown       inactive      role          role          role          role          role          role          role          role          role          none          inactive
    recovery.start        unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    recovery.veto         unknown       inactive      + / no        + / no        role          + / no        no            no            no            no            no            + / no        inactive
    recovery.endorse      unknown       inactive      role          role          role          later         later         later         later         role          role          later         inactive
    recovery.finish       unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    recovery.prove        unknown       inactive      later         later         role          later         later         later         later         later         later         later         inactive
    cover.create          unknown       inactive      + / no        + / no        role          + / no        no            no            no            role          role          role          inactive
    cover.end             unknown       inactive      + / no        + / no        role          + / no        +             no            no            role          role          role          inactive
    guardianship.create   unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    guardianship.confirm  unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    guardianship.accept   unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    guardianship.end      unknown       inactive      + / no        no            role          later         later         later         later         role          role          + / home      inactive
    erasure.request       unknown       inactive      later         later         role          role          role          role          role          role          role          role          inactive
    erasure.cancel        unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    identity.publish      unknown       inactive      role          role          role          role          role          role          role          role          role          invalid       inactive
    dashboard.declare     unknown       inactive      role          role          role          role          role          role          role          role          role          +             inactive
    emergency.share       unknown       inactive      + / no        + / no        role          role          role          role          role          role          role          role          inactive
    emergency.unshare     unknown       inactive      + / no        + / no        role          role          role          role          role          role          role          role          inactive
    recovery.share        unknown       inactive      + / no        no            role          no            no            no            no            no            no            no            inactive
    recovery.unshare      unknown       inactive      sharing-off   sharing-off   role          sharing-off   sharing-off   sharing-off   sharing-off   sharing-off   sharing-off   sharing-off   inactive
    emergency.confirm     unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    emergency.request     unknown       inactive      role          role          role          open / +      +             +             +             role          role          role          inactive
    emergency.countersign unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    emergency.end         unknown       inactive      + / no        + / no        role          + / no        +             no            no            role          role          + / home      inactive
    emergency.review      unknown       inactive      + / no        + / no        role          role          role          role          role          role          +             +             inactive
    alert.consent         unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    alert.limits          unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    alert.mailed          unknown       inactive      role          role          role          role          role          role          role          role          role          role          inactive
    alert.acknowledge     unknown       inactive      role          role          role          later         later         later         later         role          role          role          inactive
    login.link            unknown       inactive      role          role          role          later         later         later         later         later         later         role          inactive
    login.unlink          unknown       inactive      role          role          role          role          role          role          role          role          role          later         inactive
    evidence.equivocation unknown       inactive      role          role          role          invalid       invalid       invalid       invalid       invalid       invalid       invalid       inactive
    evidence.proxy        unknown       inactive      role          role          role          invalid       invalid       invalid       invalid       invalid       invalid       invalid       inactive
    evidence.unlock       unknown       inactive      later         later         role          later         later         later         later         later         later         later         inactive
    membership.admit      unknown       inactive      role          role          role          role          role          role          role          role          role          +             inactive
    membership.remove     unknown       inactive      role          role          role          role          role          role          role          role          role          few           inactive
    membership.vote       unknown       inactive      role          role          role          role          role          role          role          role          role          + / again     inactive
    membership.update     unknown       inactive      role          role          role          role          role          role          role          role          role          later         inactive
    membership.object     unknown       inactive      role          role          role          role          role          role          role          role          role          later         inactive
    membership.finish     unknown       inactive      role          role          role          role          role          role          role          role          role          later         inactive
    reshare.deal          unknown       inactive      role          role          role          role          role          role          role          role          role          role          inactive
    reshare.confirm       unknown       inactive      role          role          role          role          role          role          role          role          role          role          inactive
    reshare.finish        unknown       inactive      role          role          role          role          role          role          role          role          role          role          inactive
    key.deal              unknown       inactive      role          role          role          role          role          role          role          role          role          role          inactive
    key.confirm           unknown       inactive      role          role          role          role          role          role          role          role          role          role          inactive
    rules.propose         unknown       inactive      role          role          role          role          role          role          role          role          role          +             inactive
    network.restart       unknown       inactive      role          role          role          role          role          role          role          role          role          later         inactive
    checkpoint.set        unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    record.withhold       unknown       inactive      later         later         later         later         later         later         later         role          role          role          inactive
    record.checked        unknown       inactive      later         later         role          later         later         later         later         role          role          role          inactive
    "
  `);
});

test('lists each role’s permissions under the newest rules, for the sender’s own patient and for another patient', () => {
  expect(matrixOf(newestScene())).toMatchInlineSnapshot(`
    "
                          stranger      applicant     patient       guardian      device        custodian     cover         doctor        delegate      researcher    auditor       administrator suspended
    person.register       +             known         known         known         known         known         known         known         known         known         known         known         known
    person.approve        unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    person.refuse         unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    person.suspend        unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    person.reinstate      unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    person.correct        unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    person.details        unknown       inactive      + / no        no            role          + / no        no            no            no            role          role          + / no        inactive
    person.phone          unknown       inactive      role          role          role          +             +             +             +             role          role          +             inactive
    device.enrol          unknown       inactive      +             +             role          role          role          role          role          role          role          role          inactive
    device.enrol-for      unknown       inactive      + / no        keys / no     role          + / no        keys          no            no            role          role          role          inactive
    device.revoke         unknown       inactive      + / patient   patient       role          + / patient   patient       patient       patient       role          role          role          inactive
    assignment.request    unknown       inactive      + / no        + / no        role          exists / +    +             exists        +             role          role          role          inactive
    assignment.create     unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    assignment.accept     unknown       inactive      + / no        keys / no     role          role          role          role          role          role          role          role          inactive
    assignment.end        unknown       inactive      + / no        keys / no     role          + / no        no            no            no            role          role          + / home      inactive
    keyring.update        unknown       inactive      + / no        keys / no     role          + / no        keys          no            no            role          role          role          inactive
    keyring.give          unknown       inactive      + / no        keys / no     role          + / no        keys          no            no            role          role          role          inactive
    keyring.start         unknown       inactive      + / no        keys / no     role          + / no        keys          no            no            role          role          role          inactive
    keyring.supplement    unknown       inactive      + / no        keys / no     role          + / no        keys          no            no            role          role          role          inactive
    team.set              unknown       inactive      role          role          role          role          role          role          role          role          role          +             inactive
    team.change           unknown       inactive      role          role          role          none          none          none          none          role          role          role          inactive
    team.accept           unknown       inactive      role          role          role          not-in-team   not-in-team   not-in-team   not-in-team   role          role          role          inactive
    team.remove           unknown       inactive      role          role          role          none          none          none          none          role          role          none          inactive
    team.assign           unknown       inactive      role          role          role          none          none          none          none          role          role          role          inactive
    team.link             unknown       inactive      role          role          role          none          none          none          none          role          role          role          inactive
    roster.set            unknown       inactive      role          role          role          none          none          none          none          role          role          role          inactive
    team.check            unknown       inactive      role          role          role          none          none          none          none          role          role          role          inactive
    keyring.seal          unknown       inactive      + / care      care          role          + / care      care          care          care          role          role          role          inactive
    key.request           unknown       inactive      care          care          role          care          care          care          care          role          role          role          inactive
    care.open             unknown       inactive      none          none          role          none          none          none          none          role          role          role          inactive
    care.extend           unknown       inactive      role          role          role          care          care          care          care          role          role          care          inactive
    care.home             unknown       inactive      role          role          role          none          none          none          none          role          role          none          inactive
    care.end              unknown       inactive      none / no     no            role          no            no            no            no            role          role          role          inactive
    person.enrol          unknown       inactive      role          role          role          none          none          none          none          role          role          role          inactive
    person.enrol-stay     unknown       inactive      role          role          role          none          none          none          none          role          role          role          inactive
    card.set              unknown       inactive      + / no        no            role          no            no            no            no            role          role          no            inactive
    card.block            unknown       inactive      none / no     none / no     role          none / no     no / none     none / no     no / none     role          role          none / no     no
    card.consent          unknown       inactive      role          role          role          wrong-status  wrong-status  wrong-status  wrong-status  role          role          wrong-status  inactive
    person.close          unknown       inactive      no            no            role          + / no        no            no            no            role          role          + / no        inactive
    emergency.allow       unknown       inactive      box / no      no            role          no            no            no            no            role          role          role          inactive
    record.anchor         unknown       inactive      + / no        keys / no     + / patient   + / no        +             no            no            role          role          role          inactive
    record.erase          unknown       inactive      wait / no     wait / no     role          role          role          role          role          role          role          role          inactive
    grant.request         unknown       inactive      role          role          role          +             +             +             +             +             role          role          inactive
    grant.refuse          unknown       inactive      + / no        keys / no     role          + / no        +             no            no            role          role          role          inactive
    grant.create          unknown       inactive      + / no        keys / no     role          + / no        +             no            no            role          role          role          inactive
    grant.extend          unknown       inactive      + / no        keys / no     role          + / no        keys          no            no            role          role          role          inactive
    grant.treat           unknown       inactive      + / no        no            role          no            no            no            no            role          role          role          inactive
    grant.revoke          unknown       inactive      + / no        keys / no     role          + / no        +             no            no            role          role          role          inactive
    access.request        unknown       inactive      role          role          role          no            no            no            +             no            role          role          inactive
    access.search         unknown       inactive      role          role          role          no            no            no            +             no            role          role          inactive
    access.report         unknown       inactive      + / no        + / no        role          + / no        +             no            no            role          role          role          inactive
    person.rotate-keys    unknown       inactive      +             +             role          +             +             +             +             +             +             +             inactive
    person.erase          unknown       inactive      wait / no     wait / no     role          role          role          role          role          role          role          role          inactive
    person.move           unknown       inactive      busy / no     keys / no     role          role          role          role          role          role          role          no            inactive
    person.receive        unknown       inactive      role          role          role          role          role          role          role          role          role          none          inactive
    recovery.start        unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    recovery.veto         unknown       inactive      + / no        + / no        role          + / no        no            no            no            no            no            + / no        no
    recovery.endorse      unknown       inactive      role          role          role          + / no        no            no            no            role          role          own / +       inactive
    recovery.finish       unknown       inactive      role          role          role          role          role          role          role          role          role          held / home   inactive
    recovery.prove        unknown       inactive      none          none          role          none          none          none          none          none          none          none          inactive
    cover.create          unknown       inactive      + / no        keys / no     role          + / no        no            no            no            role          role          role          inactive
    cover.end             unknown       inactive      + / no        keys / no     role          + / no        +             no            no            role          role          role          inactive
    guardianship.create   unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    guardianship.confirm  unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    guardianship.accept   unknown       inactive      + / no        keys / no     role          + / no        keys          no            no            role          role          role          inactive
    guardianship.end      unknown       inactive      + / no        + / no        role          + / no        no            no            no            role          role          + / home      no
    erasure.request       unknown       inactive      + / no        + / no        role          role          role          role          role          role          role          role          inactive
    erasure.cancel        unknown       inactive      + / no        no            role          no            no            no            no            role          role          role          no
    identity.publish      unknown       inactive      role          role          role          role          role          role          role          role          role          invalid       inactive
    dashboard.declare     unknown       inactive      role          role          role          role          role          role          role          role          role          +             inactive
    emergency.share       unknown       inactive      + / no        keys / no     role          open / no     keys          no            no            role          role          role          inactive
    emergency.unshare     unknown       inactive      + / no        keys / no     role          no            no            no            no            role          role          role          inactive
    recovery.share        unknown       inactive      + / no        no            role          no            no            no            no            no            no            no            inactive
    recovery.unshare      unknown       inactive      sharing-off   sharing-off   role          sharing-off   sharing-off   sharing-off   sharing-off   sharing-off   sharing-off   sharing-off   inactive
    emergency.confirm     unknown       inactive      + / no        keys / no     role          + / no        keys          no            no            role          role          role          inactive
    emergency.request     unknown       inactive      role          role          role          open / +      +             +             +             role          role          role          inactive
    emergency.countersign unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      inactive
    emergency.end         unknown       inactive      + / no        keys / no     role          + / no        +             no            no            role          role          + / home      inactive
    emergency.review      unknown       inactive      + / no        keys / no     role          role          role          role          role          role          +             +             inactive
    alert.consent         unknown       inactive      + / no        keys / no     role          no            no            no            no            role          role          role          inactive
    alert.limits          unknown       inactive      + / no        keys / no     role          + / no        keys          no            no            role          role          role          inactive
    alert.mailed          unknown       inactive      role          role          role          role          role          role          role          role          role          role          inactive
    alert.acknowledge     unknown       inactive      role          role          role          + / no        +             no            no            role          role          role          inactive
    login.link            unknown       inactive      role          role          role          +             +             +             +             +             +             role          inactive
    login.unlink          unknown       inactive      role          role          role          role          role          role          role          role          role          wrong-status  inactive
    evidence.equivocation unknown       inactive      role          role          role          invalid       invalid       invalid       invalid       invalid       invalid       invalid       inactive
    evidence.proxy        unknown       inactive      role          role          role          invalid       invalid       invalid       invalid       invalid       invalid       invalid       inactive
    evidence.unlock       unknown       inactive      invalid       invalid       role          invalid       invalid       invalid       invalid       invalid       invalid       invalid       inactive
    membership.admit      unknown       inactive      role          role          role          role          role          role          role          role          role          +             inactive
    membership.remove     unknown       inactive      role          role          role          role          role          role          role          role          role          few           inactive
    membership.vote       unknown       inactive      role          role          role          role          role          role          role          role          role          + / again     inactive
    membership.update     unknown       inactive      role          role          role          role          role          role          role          role          role          +             inactive
    membership.object     unknown       inactive      role          role          role          role          role          role          role          role          role          + / home      role
    membership.finish     unknown       inactive      role          role          role          role          role          role          role          role          role          +             inactive
    reshare.deal          unknown       inactive      role          role          role          role          role          role          role          role          role          role          inactive
    reshare.confirm       unknown       inactive      role          role          role          role          role          role          role          role          role          role          inactive
    reshare.finish        unknown       inactive      role          role          role          role          role          role          role          role          role          role          inactive
    key.deal              unknown       inactive      role          role          role          role          role          role          role          role          role          role          inactive
    key.confirm           unknown       inactive      role          role          role          role          role          role          role          role          role          role          inactive
    rules.propose         unknown       inactive      role          role          role          role          role          role          role          role          role          settled       inactive
    network.restart       unknown       inactive      role          role          role          role          role          role          role          role          role          +             inactive
    checkpoint.set        unknown       inactive      + / no        no            role          + / no        no            no            no            role          role          role          inactive
    record.withhold       unknown       inactive      + / no        keys / no     no / patient  + / no        +             no            no            role          role          role          inactive
    record.checked        unknown       inactive      + / no        keys / no     role          + / no        +             no            no            role          role          role          inactive
    "
  `);
});
