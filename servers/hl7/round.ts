/** Chooses the messages of one round of filing, so that none overtakes an earlier one about the same patient. */
import type { Census } from './census.ts';
import type { HoldReason } from './hold.ts';
import { numberLabels } from './identities.ts';
import type { Inbox, InboxEntry } from './inbox.ts';
import type { Reading } from './triage.ts';

export const ROUND_MESSAGES_MAX = 256;
const ROUND_BYTES_MAX = 8 * 1024 * 1024;

/**
 * Reasons that apply to all of a patient's messages and need no staff. Any other held message is overtaken,
 * so that it cannot delay an urgent result.
 */
export const OUTAGES: readonly (HoldReason | null)[] = ['network', 'record-incomplete'];

export type Outcome = readonly [Reading, HoldReason | null];

export const dueEntries = (inbox: Inbox): InboxEntry[] =>
  withinRound(inbox.due(ROUND_MESSAGES_MAX)).toSorted((a, b) => a.id - b.id);

export function withinRound(entries: readonly InboxEntry[]): InboxEntry[] {
  let bytes = 0;
  return entries.filter((entry) => (bytes += entry.bytes) <= ROUND_BYTES_MAX);
}

/**
 * Adds the same patients' earlier messages that are waiting for a retry, up to the size of another round.
 * @returns the messages to file, in their order of arrival, and those that must wait behind a longer backlog
 */
export function withEarlier(
  due: readonly Reading[],
  { inbox, census, read }: { inbox: Inbox; census: Census; read: (entry: InboxEntry) => Reading },
): { readings: Reading[]; behind: Outcome[] } {
  const round = new Map(due.map((one) => [one.entry.id, one]));
  const earlierThan = ({ entry, people }: Reading, limit: number): InboxEntry[] => {
    const records = people.flatMap((one) => census.holders(one)).map((id) => census.person(id) ?? {});
    const labels = [...people, ...records].flatMap(numberLabels);
    return inbox.waitingBefore(entry.id, { labels, reasons: OUTAGES, except: [...round.keys()], limit });
  };
  let [bytes, isFull] = [0, false];
  // The loop also visits the messages that it adds, because a merge leads on to the patient's former number.
  for (const reading of round.values())
    for (const entry of isFull ? [] : earlierThan(reading, ROUND_MESSAGES_MAX + 1)) {
      isFull ||= (bytes += entry.bytes) > ROUND_BYTES_MAX || round.size === due.length + ROUND_MESSAGES_MAX;
      if (!isFull) round.set(entry.id, read(entry));
    }
  const [readings, behind] = [[] as Reading[], [] as Outcome[]];
  for (const reading of [...round.values()].toSorted((a, b) => a.entry.id - b.entry.id)) {
    const [ahead] = isFull ? earlierThan(reading, 1) : [];
    if (ahead === undefined) readings.push(reading);
    else
      behind.push([reading, reading.entry.reason ?? (OUTAGES.includes(ahead.reason) ? ahead.reason : null)]);
  }
  return { readings, behind };
}

/**
 * Splits the patients of a round into lanes that can be filed at the same time. Patients whose messages share a
 * number are in one lane, so that timing does not decide whose record gets that number.
 */
export function independentLanes<T extends { readonly messages: readonly Reading[] }>(
  groups: readonly T[],
): T[][] {
  let lanes: { groups: T[]; labels: string[] }[] = [];
  for (const group of groups) {
    const labels = new Set(group.messages.flatMap(({ people }) => people.flatMap(numberLabels)));
    const linked = lanes.filter((lane) => lane.labels.some((label) => labels.has(label)));
    lanes = lanes.filter((lane) => !linked.includes(lane));
    lanes.push({
      groups: [...linked.flatMap((lane) => lane.groups), group],
      labels: [...linked.flatMap((lane) => lane.labels), ...labels],
    });
  }
  return lanes.map((lane) => lane.groups);
}
