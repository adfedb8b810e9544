import { expect, it } from 'vitest';
import { utf8 } from '#crypto';
import { blindIdentity } from '#crypto/identity';
import type { Transaction } from '#consensus/ledger';
import type { IdentityPurpose } from '#node/api';
import {
  decodeIdentityReply,
  IDENTITY_EVALUATIONS_MAX,
  IDENTITY_EVALUATIONS_PER_HOUR,
  IDENTITY_SEARCHES_PER_DAY,
  IdentityOracle,
} from '../../../../node/services/identity-oracle.ts';
import { openClinic, registerAndApprove } from '../support/clinic.ts';
import { rowsInMemory } from '#testing/fake-identities.ts';

it('gives an institution one daily quota for corrections, however many patients it has', async () => {
  const { network, maria } = await openClinic();
  const { backend, nodes, identity } = network;
  const pia = await registerAndApprove(network, 'pia', 'patient');
  const rows = rowsInMemory();
  const blinded = [blindIdentity(backend, utf8('a guess')).blinded];
  /** Sends requests to a freshly started node until it refuses one. */
  const guesses = (from: number, applicant: Uint8Array): number => {
    const clock = { now: () => network.timeMs };
    const oracle = new IdentityOracle({
      backend,
      nodeId: nodes[2]!.id,
      identityKeys: identity.keysOf(2),
      clock,
      state: () => network.state,
      rows,
    });
    const request = IdentityOracle.request({ applicant, blinded });
    let count = 0;
    const isAnswered = () => 'evaluated' in decodeIdentityReply(oracle.answer(nodes[from]!.id, request));
    while (count <= IDENTITY_SEARCHES_PER_DAY && isAnswered()) count += 1;
    return count;
  };
  expect([guesses(0, maria.keys.id), guesses(0, pia.keys.id)]).toEqual([IDENTITY_SEARCHES_PER_DAY, 0]);
  // The old institution cannot exhaust the allowance of the one that the patient is moving to.
  await maria.submit('person.move', { patient: maria.keys.id, home: nodes[1]!.id, profile: null });
  expect(guesses(1, maria.keys.id)).toBe(IDENTITY_EVALUATIONS_MAX);
  network.timeMs += 30 * 86_400_000;
  expect(guesses(0, pia.keys.id)).toBe(IDENTITY_SEARCHES_PER_DAY);
});

it('keeps a doctor’s emergency search quota separate from ordinary searches and enrolments', async () => {
  const { network } = await openClinic();
  const { backend, nodes, identity } = network;
  const doctor = (await registerAndApprove(network, 'rescuer', 'doctor')).keys.id;
  const nurse = (await registerAndApprove(network, 'nurse', 'staff')).keys.id;
  const nowMs = network.timeMs;
  const oracle = new IdentityOracle({
    backend,
    nodeId: nodes[2]!.id,
    identityKeys: identity.keysOf(2),
    clock: { now: () => nowMs },
    state: () => network.state,
    rows: rowsInMemory(),
  });
  const commit = (kind: string, sender: Uint8Array) =>
    oracle.committed(
      { kind, sender, body: { patient: sender, identifiers: [sender, sender] } } as unknown as Transaction,
      nowMs,
      network.height,
    );
  /**
   * Sends requests until the node refuses one. The point is invalid, so each request counts without the cost
   * of an evaluation.
   */
  const exhaust = (applicant: Uint8Array, purpose: IdentityPurpose, after = (): void => undefined) => {
    const request = IdentityOracle.request({ applicant, blinded: [new Uint8Array(32).fill(0xff)], purpose });
    for (let count = 0; count <= IDENTITY_EVALUATIONS_PER_HOUR; count += 1) {
      const reply = decodeIdentityReply(oracle.answer(nodes[0]!.id, request));
      if ('limit' in reply) return { count, ...reply.limit };
      after();
    }
    throw new Error('no limit was reached');
  };
  expect(exhaust(nurse, 'check', () => commit('person.enrol', nurse))).toMatchObject({
    count: IDENTITY_EVALUATIONS_PER_HOUR,
    name: 'institution',
    untilMs: nowMs + 3_600_000,
  });
  expect(exhaust(nurse, 'emergency')).toMatchObject({ count: IDENTITY_SEARCHES_PER_DAY, name: 'searches' });
  expect(exhaust(doctor, 'search')).toMatchObject({ count: IDENTITY_SEARCHES_PER_DAY, name: 'searches' });
  expect(exhaust(doctor, 'emergency')).toMatchObject({
    count: IDENTITY_SEARCHES_PER_DAY,
    name: 'emergency-searches',
  });
  commit('emergency.request', doctor);
  expect(exhaust(doctor, 'emergency').count).toBe(1);
  expect(oracle.log.emergencySearches({ id: nurse, role: 'auditor', home: nodes[2]!.id })).toEqual([
    { doctor, lastMs: nowMs, count: IDENTITY_SEARCHES_PER_DAY + 1, emergencies: 1 },
  ]);
});
