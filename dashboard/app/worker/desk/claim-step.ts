import { equalBytes } from '#crypto';
import {
  isClaimedByCard,
  readCare,
  readerKeys,
  readKeyringEntries,
  STATE,
  stateKeys,
  wasGivenKeys,
} from '#consensus/ledger';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/**
 * The signed-in patient's next step: getting the keys with the card or from a doctor, then creating a new
 * card.
 */
export type ClaimStep = 'show-card' | 'ask-doctor' | 'new-card' | 'no-card' | null;

export async function getClaimStep(context: WorkerContext): Promise<ClaimStep> {
  const { client, options } = callerOf(context);
  const { id } = client.keys;
  const { get } = await client.read(
    [
      stateKeys.person(id),
      stateKeys.care(id),
      STATE.dormantTeam.key(id),
      STATE.card.key(id),
      ...readerKeys(id, id),
    ],
    options,
  );
  const { periods, consent, card, closure } = readCare(get, id);
  if (wasGivenKeys(get, id, id, 0)) {
    if (consent !== null)
      return consent.isByCard || card === null || equalBytes(card, id) ? 'new-card' : null;
    // Blocking a card also removes its consent. An enrolled patient's first card has her id.
    return card === null && closure === null && STATE.card.read(get, id) !== undefined ? 'no-card' : null;
  }
  const hasTeam = periods.length > 0 || STATE.dormantTeam.read(get, id) !== undefined;
  if (!hasTeam || readKeyringEntries(get, id, id).length > 0) return null;
  return isClaimedByCard(get, id) ? 'show-card' : 'ask-doctor';
}
