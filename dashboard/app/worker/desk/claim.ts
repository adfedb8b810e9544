/**
 * Lets a patient who was enrolled at a desk claim the account. A claim is a recovery that needs consent by
 * card or from another institution.
 */
import { decodeCard, toHex } from '#crypto';
import { isSameId, readCare, type Get, type Recovery } from '#consensus/ledger';
import { errorFor } from '#client/sdk';
import { requestRecovery, type PreparedRecovery } from '../account/recovery-request.ts';
import { getServingNode } from '../account/serving-node.ts';
import { lookUpPerson } from '../directory.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** Makes new keys for an account number, or for a card's holder. The card does not leave this browser. */
export async function requestClaim(
  context: WorkerContext,
  input: { person: string } | { card: string },
): Promise<PreparedRecovery> {
  if ('person' in input) return await requestRecovery(context, input);
  const card = decodeCard((await getServingNode(context.signal)).chainId, input.card);
  if (typeof card === 'string')
    throw errorFor(card === 'unreadable' ? 'card-unreadable' : 'card-of-another-network');
  return await requestRecovery(context, { person: toHex(card.patient) });
}

/** Opens the record with the patient's card. `replacement` is the card to print, if hers had to be replaced. */
export async function claimKeys(context: WorkerContext, input: { card: string }) {
  const { client, options } = callerOf(context);
  // Read the details first, because a later failure would lose the only copy of the new card.
  const { name, home } = await lookUpPerson(client, client.keys.id, options);
  const { height, card } = await client.cards.claimKeys(input.card, options);
  return { height, replacement: card === undefined ? null : { card, name, home } };
}

/** Whether an open recovery is a claim that still lacks its consent. It reads the patient's `care` entry. */
export function needsConsent(get: Get, { person, keys }: Pick<Recovery, 'person' | 'keys'>): boolean {
  const { enrolment, consent } = readCare(get, person);
  return enrolment !== null && !isSameId(consent?.subject, keys.sign);
}
