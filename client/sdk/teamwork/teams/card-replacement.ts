/** Makes sure that a card stops working once it is replaced, or once its holder no longer needs an exposed one. */
import {
  isClaimedByCard,
  isSameId,
  readCare,
  readRecovery,
  RULES,
  readAdoptionHeight,
  STATE,
  type Bodies,
  type Genesis,
  type Get,
} from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** Sends `card.set`, and journals that it blocks the current card, so that a restart from backups does not revive that card. */
export async function submitCard(
  { state, submission }: Connection,
  body: Bodies['card.set'],
  options: CallOptions,
): Promise<Submitted> {
  const { patient } = body;
  const currentCard = async () => (await state.entry(STATE.care, patient, options))?.card;
  const send = () => submission.submit('card.set', body, options);
  const card = await currentCard();
  if (!card) return await send();
  return await submission.whileSending('card.block', { patient, card }, async () => {
    const submitted = await send();
    // The first of two approvals replaces nothing yet, so its block stays unconfirmed.
    if (!isSameId(await currentCard(), card))
      await submission.acknowledgeEffect(submitted, card, 'card.block', { patient, card });
    return submitted;
  });
}

/** Whether an administrator has handled the patient's card, and so may have a copy. Use it with `followState`. */
export function isCardExposed(get: Get, patient: Uint8Array, genesis: Genesis): boolean {
  const { card } = readCare(get, patient);
  if (card === null) return false;
  if (STATE.cardHold.read(get, card) !== undefined) return true;
  // Before cards had holds, only administrators could scan one for a claim.
  return (
    isClaimedByCard(get, patient) &&
    (readRecovery(get, patient)?.startedHeight ?? 1) < readAdoptionHeight(get, RULES.cardHolds, genesis)
  );
}
