import { expect, it } from 'vitest';
import { utf8 } from '#crypto';
import { blindIdentity } from '#crypto/identity';
import {
  decodeIdentityReply,
  IDENTITY_EVALUATIONS_MAX,
  IDENTITY_SEARCHES_PER_DAY,
  IdentityOracle,
} from '../../../../node/services/identity-oracle.ts';
import { openClinic, registerAndApprove } from '../support/clinic.ts';
import { rowsInMemory } from '../support/fake-identities.ts';

it('gives an institution one daily allowance for corrections, however many patients it has', async () => {
  const { network, maria } = await openClinic();
  const { backend, nodes, identity } = network;
  const pia = await registerAndApprove(network, 'pia', 'patient');
  const rows = rowsInMemory();
  const blinded = [blindIdentity(backend, utf8('a guess')).blinded];
  /** Asks a freshly started node until it refuses. */
  const guesses = (from: number, applicant: Uint8Array): number => {
    const clock = { now: () => network.timeMs };
    const oracle = new IdentityOracle({
      backend,
      identityKeys: identity.keysOf(2),
      clock,
      state: () => network.state,
      rows,
    });
    const request = IdentityOracle.request({ applicant, blinded });
    let count = 0;
    while ('evaluated' in decodeIdentityReply(oracle.answer(nodes[from]!.id, request))) count += 1;
    return count;
  };
  expect([guesses(0, maria.keys.id), guesses(0, pia.keys.id)]).toEqual([IDENTITY_SEARCHES_PER_DAY, 0]);
  // Her home cannot use up what the institution to which she moves needs.
  await maria.submit('person.move', { patient: maria.keys.id, home: nodes[1]!.id, profile: null });
  expect(guesses(1, maria.keys.id)).toBe(IDENTITY_EVALUATIONS_MAX);
  network.timeMs += 30 * 86_400_000;
  expect(guesses(0, pia.keys.id)).toBe(IDENTITY_SEARCHES_PER_DAY);
});
