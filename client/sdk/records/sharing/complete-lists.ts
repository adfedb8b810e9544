/**
 * Whether a share has the whole allergy, medication or problem list. A delegate cannot see the other months,
 * so the issuer notes in the terms which lists had all their current entries in the share, and the month of
 * that check.
 */
import { LIST_CATEGORIES, monthAt } from '#client/clinical';
import type { ReceivedShare } from './received-shares.ts';
import { isAllShared, type CategoryMonth } from './scope.ts';

const NOTE = /^lists:(\d{4}-(?:0[1-9]|1[0-2])):(.*)$/;

export const encodeCompleteLists = (lists: readonly string[], nowMs: number): string[] =>
  lists.length === 0 ? [] : [`lists:${monthAt(nowMs)}:${lists.join()}`];

/** The list categories that a share covers, but of which it may lack a current entry. */
export function incompleteLists({ terms, parts, letter }: ReceivedShare, nowMs: number): string[] {
  const shared = terms?.compartments.map(({ compartment }) => compartment.name) ?? [];
  // The note applies only to all parts of the share together.
  const isWhole = letter.partOf === '' && parts.every(({ revokedHeight }) => revokedHeight === null);
  return unvouchedLists(shared, isWhole ? (terms?.keywords ?? []) : [], nowMs);
}

/** Like `incompleteLists`, from a share's scope and the keywords that may hold its note. */
export function unvouchedLists(
  shared: readonly CategoryMonth[],
  keywords: readonly string[],
  nowMs: number,
): string[] {
  const lists = LIST_CATEGORIES.filter((name) => shared.some(({ category }) => category === name));
  const [, checked, noted = ''] = keywords.map((keyword) => NOTE.exec(keyword)).find(Boolean) ?? [];
  if (checked === undefined) return lists;
  // New entries are filed under the month of entry.
  const months = [checked];
  const date = new Date(checked);
  while (date.setUTCMonth(date.getUTCMonth() + 1) <= nowMs) months.push(monthAt(date.getTime()));
  return lists.filter(
    (name) => !noted.split(',').includes(name) || !isAllShared(shared, { categories: [name], months }),
  );
}
