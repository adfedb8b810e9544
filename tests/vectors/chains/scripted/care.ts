/**
 * Exercises the changes that version 4 made to existing transaction kinds. Each step runs under the version
 * in force.
 */
import { grantIdOf } from '#crypto';
import { OBJECTION_WINDOW_MS, RULES, type Bodies, type TransactionKind } from '#consensus/ledger';
import { DAY_MS, person, recordId } from '../../../unit/ledger/consortium.ts';
import type { Recorder } from './recorder.ts';

const NOT_IN_FORCE = 'rules-not-in-force';

/** A patient with one record and a doctor who has her keys. */
interface Ward {
  readonly chain: Recorder;
  readonly name: string;
  readonly patient: Uint8Array;
  readonly doctor: string;
  /**
   * Applies a transaction, and expects the outcome `before` under earlier rules and `since` from version 4
   * on.
   */
  readonly step: (before: string, since: string, transaction: Uint8Array) => void;
}

export function useCare(chain: Recorder): void {
  for (const use of [useRunningGrant, useRenewal, useGuardian, useRecovery, useAlerts]) {
    const name = `patient of ${use.name} ${chain.rules}`;
    const doctor = `doctor of ${name}`;
    chain.admit(name, 'patient', 'north');
    chain.admit(doctor, 'doctor', 'north');
    chain.assign(name, doctor, 'north');
    chain.must(name, 'keyring.update', chain.keyring(name, name, doctor));
    chain.must(doctor, 'record.anchor', chain.anchor(doctor, name, { one: [], two: [] }));
    const step: Ward['step'] = (before, since, transaction) =>
      chain.expect(chain.rules >= RULES.readers ? since : before, transaction);
    use({ chain, name, patient: person(name).id, doctor, step });
  }
}

function useRunningGrant({ chain, name, patient, doctor, step }: Ward): void {
  const body = chain.runningGrant(name, doctor, 1);
  const grant = grantIdOf(patient, patient, body.nonce);
  const extension = () => chain.sign(doctor, 'grant.extend', chain.extension(name, doctor, grant));
  step(NOT_IN_FORCE, 'ok', chain.sign(name, 'grant.create', body));
  step(NOT_IN_FORCE, 'kit-serial-wrong', extension());
  chain.must(name, 'keyring.update', { ...chain.keyring(name, name, doctor), kitSerial: 1 });
  step(NOT_IN_FORCE, 'ok', extension());
  step('grant-unknown', 'ok', chain.sign(name, 'grant.revoke', { grant }));
  step(NOT_IN_FORCE, 'grant-revoked', extension());
}

function useAlerts({ chain, name, patient, doctor, step }: Ward): void {
  const urgent = (record: string) =>
    chain.sign(name, 'record.anchor', { ...chain.anchor(name, name, { [record]: [] }), urgent: [0] });
  const mailed = () => chain.signAsNode('north', 'alert.mailed', { patient, doctors: [person(doctor).id] });
  step(NOT_IN_FORCE, 'ok', urgent('without consent'));
  step(NOT_IN_FORCE, 'not-permitted', mailed());
  step(NOT_IN_FORCE, 'ok', chain.sign(name, 'alert.consent', { patient, isOn: true }));
  step(NOT_IN_FORCE, 'ok', urgent('with consent'));
  step(NOT_IN_FORCE, 'ok', mailed());
  const limits = { patient, record: recordId('one', doctor, name), silenceHours: 8, boxes: [] };
  step(NOT_IN_FORCE, 'not-permitted', chain.sign(name, 'alert.limits', limits));
  step(NOT_IN_FORCE, 'ok', chain.sign(doctor, 'alert.limits', limits));
  const records = [recordId('with consent', name, name)];
  step(NOT_IN_FORCE, 'ok', chain.sign(doctor, 'alert.acknowledge', { patient, records }));
  step(NOT_IN_FORCE, 'not-permitted', mailed());
}

function useRenewal({ chain, name, patient, doctor, step }: Ward): void {
  const renewal = (nonce: number) => chain.sign(doctor, 'emergency.share', chain.deposit(name, nonce));
  step('role-not-allowed', 'sharing-off', renewal(1));
  chain.must(name, 'emergency.share', chain.deposit(name));
  step('role-not-allowed', 'ok', renewal(2));
  chain.must(doctor, 'emergency.request', chain.emergency(name));
  step('role-not-allowed', 'emergency-open', renewal(3));

  const report = { patient, records: [], action: 'open' } as const;
  chain.must('north-admin-1', 'person.suspend', { person: patient, reason: null });
  step('person-not-active', 'ok', chain.sign(doctor, 'access.report', report));
  chain.must(doctor, 'assignment.end', { patient, doctor: person(doctor).id });
  step('person-not-active', 'not-permitted', chain.sign(doctor, 'access.report', report));
  step(NOT_IN_FORCE, 'ok', chain.sign(doctor, 'access.report', { ...report, accessedAtMs: chain.timeMs }));
}

function useGuardian({ chain, name, patient, doctor, step }: Ward): void {
  const guardian = `guardian of ${name}`;
  const pair = { patient, guardian: person(guardian).id };
  const erasure = { patient, records: [recordId('one', doctor, name)] };
  const sealing = () => chain.sign(doctor, 'keyring.update', chain.keyring(name, guardian));
  chain.admit(guardian, 'patient', 'east');
  const untilMs = chain.timeMs + 100 * DAY_MS;
  chain.must('north-admin-1', 'guardianship.create', { ...pair, untilMs, reason: null });
  chain.must('north-admin-2', 'guardianship.confirm', pair);
  step('ok', 'not-permitted', chain.sign(guardian, 'grant.create', chain.grant(name, doctor, 1)));
  chain.timeMs += OBJECTION_WINDOW_MS;
  step('ok', 'not-a-reader', chain.sign(guardian, 'grant.create', chain.grant(name, doctor, 2)));
  step('ok', 'recipient-not-allowed', sealing());
  step(NOT_IN_FORCE, 'ok', chain.sign(doctor, 'keyring.give', chain.gift(name, guardian)));
  chain.expect('ok', sealing());
  step('ok', 'erasure-not-requested', chain.sign(guardian, 'record.erase', erasure));
  step(NOT_IN_FORCE, 'ok', chain.sign(guardian, 'erasure.request', erasure));
  step('record-erased', 'window-open', chain.sign(guardian, 'record.erase', erasure));
  chain.timeMs += OBJECTION_WINDOW_MS;
  step('record-erased', 'ok', chain.sign(guardian, 'record.erase', erasure));
  step('not-permitted', 'ok', chain.sign(name, 'guardianship.end', pair));
}

function useRecovery({ chain, name, patient, doctor, step }: Ward): void {
  const keys = `new keys of ${name}`;
  const signed = <K extends TransactionKind>(kind: K, body: Bodies[K]) => chain.signWith(keys, name, kind, body);
  const erasure = { patient, records: [recordId('one', doctor, name)] };
  chain.recover(name, keys);
  step('ok', 'recipient-not-allowed', chain.sign(doctor, 'keyring.update', chain.keyring(name, name)));
  step('ok', 'not-a-reader', signed('keyring.update', chain.keyring(name, name)));
  chain.must('north-admin-1', 'person.suspend', { person: person(doctor).id, reason: null });
  chain.expect('ok', signed('keyring.update', chain.keyring(name, name)));
  chain.must('north-admin-1', 'assignment.end', { patient, doctor: person(doctor).id });

  const amendment = chain.anchor(name, name, { amendment: [] });
  const records = amendment.records.map((one) => ({ ...one, previous: recordId('two', doctor, name) }));
  step('ok', 'not-a-reader', signed('record.anchor', { ...amendment, records }));
  step('ok', 'erasure-not-requested', signed('record.erase', erasure));
  step(NOT_IN_FORCE, 'ok', signed('erasure.request', erasure));
  step('sender-not-active', 'ok', chain.sign(doctor, 'erasure.cancel', { patient }));
  step('ok', 'erasure-not-requested', signed('person.erase', { patient }));
}
