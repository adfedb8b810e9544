import { deriveCardKeys, fromHex } from '#crypto';
import { isSameId, STATE, type Get } from '#consensus/ledger';
import { followState } from '#client/sdk';
import { keysOf } from '../browser-store/drafts.ts';
import { updateKeptCards, type KeptCard } from '../browser-store/kept-cards.ts';
import type { WorkerContext } from '../rpc/context.ts';

/** Kept cards are listed without the network too. */
const CHECK_MS = 2_000;

/** Forgets the kept cards that the ledger has cancelled, such as a merged duplicate's, and returns the others. */
export async function listKeptEnrolments(context: WorkerContext): Promise<KeptCard[]> {
  const { client } = context.signedIn();
  const { cards } = await updateKeptCards(keysOf(context), (kept) => kept);
  if (cards.length === 0) return cards;
  const isCancelled = (get: Get, { cardRoot }: KeptCard): boolean => {
    const { id } = deriveCardKeys(client.backend, fromHex(cardRoot));
    const care = STATE.care.read(get, id);
    return care !== undefined && !isSameId(care.card, id);
  };
  const cancelled = await followState(client, (get) => cards.filter((card) => isCancelled(get, card)), {
    signal: AbortSignal.timeout(CHECK_MS),
  }).catch(() => []);
  const others = (kept: KeptCard[]): KeptCard[] =>
    kept.filter(({ cardRoot }) => !cancelled.some((one) => one.cardRoot === cardRoot));
  return cancelled.length === 0 ? cards : (await updateKeptCards(keysOf(context), others)).cards;
}
