/** The enrolments whose cards the desk has not handed over. They share one draft, which holds the cards' secrets. */
import { DAY_MS } from '#base';
import { utf8, type DraftKeys } from '#crypto';
import type { Enrolment } from '../desk/enrolment.ts';
import { dropDraft, openDrafts, putDraft, type FormDraft } from './drafts.ts';
import { sealRow } from './sealed-rows.ts';

export const CARDS_FORM = 'desk/enrolments';

/** A card's secret must not stay for good, so a card of this age has one more day once the notice has named it. */
const OVERDUE_MS = 7 * DAY_MS;

export interface KeptCard extends Enrolment {
  expiresAtMs?: number;
}

/** Call this for a card that the notice is about to name. */
export const startLastDay = (card: KeptCard): KeptCard =>
  Date.now() - card.startedAtMs < OVERDUE_MS ? card : { expiresAtMs: Date.now() + DAY_MS, ...card };

export const cardsIn = ({ values }: FormDraft): KeptCard[] =>
  JSON.parse(values['enrolments'] ?? '[]') as KeptCard[];

export const distinctCards = (cards: readonly KeptCard[]): KeptCard[] => [
  ...new Map(cards.map((card) => [card.cardRoot, card])).values(),
];

/**
 * Changes the kept cards, and drops expired ones. The lock stops two tabs from overwriting each other's changes.
 * `isKept` is false if the browser does not hold the result.
 */
export function updateKeptCards(keys: DraftKeys, change: (kept: KeptCard[]) => KeptCard[]) {
  const update = async (): Promise<{ cards: KeptCard[]; isKept: boolean }> => {
    // There are several after a return from a stand-in.
    const drafts = await openDrafts(keys, CARDS_FORM).catch(() => undefined);
    // An unread draft may hold the only copy of a card, so it must not be replaced.
    if (drafts === undefined) return { cards: [], isKept: false };
    const kept = distinctCards(drafts.flatMap(cardsIn));
    const cards = change(kept.filter(({ expiresAtMs = Infinity }) => Date.now() < expiresAtMs));
    const enrolments = JSON.stringify(cards);
    if (drafts.length === 1 && drafts[0]?.values['enrolments'] === enrolments) return { cards, isKept: true };
    const row =
      cards.length === 0 ? undefined : sealRow(keys, CARDS_FORM, utf8(JSON.stringify({ enrolments })));
    if (row && !(await putDraft(row))) return { cards, isKept: false };
    for (const { id } of drafts) if (id !== row?.slot) await dropDraft(id).catch(() => undefined);
    return { cards, isKept: row !== undefined };
  };
  return navigator.locks?.request(CARDS_FORM, update) ?? update();
}
