/** Chooses the messages of one round of filing, so that none overtakes an earlier one about the same patient. */
import { MESSAGE_BYTES_MAX } from '#client/clinical/hl7';
import type { Census } from './census.ts';
import type { HoldReason } from './hold.ts';
import { numberLabels } from './identities.ts';
import type { Inbox, InboxEntry } from './inbox.ts';
import type { Reading } from './triage.ts';

export const ROUND_MESSAGES_MAX = 256;
const ROUND_BYTES_MAX = 8 * 1024 * 1024;
/** Maximum messages in all running writes, and in one of them. */
const WRITING_MESSAGES_MAX = 32;
export const WRITE_MESSAGES_MAX = 8;

/**
 * Reasons that apply to all of a patient's messages and need no staff. Any other held message is overtaken,
 * so that it cannot delay an urgent result.
 */
export const OUTAGES: readonly (HoldReason | null)[] = ['network', 'record-incomplete'];

export type Outcome = readonly [Reading, HoldReason | null];

/** Behind a backlog, urgent messages get a round of their own. `withEarlier` adds their patients' earlier messages. */
export function dueEntries(inbox: Inbox): InboxEntry[] {
  const due = inbox.due(ROUND_MESSAGES_MAX);
  const urgent = due.length > WRITING_MESSAGES_MAX ? inbox.urgentDue(ROUND_MESSAGES_MAX) : [];
  const round = urgent.length > 0 ? urgent : [...urgentRetries(inbox, due), ...due];
  return withinRound(round).toSorted((a, b) => a.id - b.id);
}

/** The held urgent messages that a backlog would keep from their next attempt. They are retried too often to get a round of their own. */
function urgentRetries(inbox: Inbox, due: readonly InboxEntry[]): InboxEntry[] {
  return inbox
    .heldUrgent()
    .filter(({ id, dueMs }) => dueMs <= Date.now() && !due.some((one) => one.id === id))
    .toSorted((a, b) => a.dueMs - b.dueMs)
    .slice(0, WRITING_MESSAGES_MAX);
}

/** Whether the next round should follow at once, instead of waiting to gather more messages. */
export const isBehind = (inbox: Inbox): boolean =>
  inbox.due(WRITING_MESSAGES_MAX + 1).length > WRITING_MESSAGES_MAX || inbox.urgentDue(1).length > 0;

/** Limits the messages that are being written, because an urgent one that arrives must wait for them. */
export class WriteWindow {
  readonly #writes = new Set<Promise<unknown>>();
  #messages = 0;

  async run<T>(messages: number, write: () => Promise<T>): Promise<T> {
    while (this.#writes.size > 0 && this.#messages + messages > WRITING_MESSAGES_MAX)
      await Promise.race(this.#writes);
    this.#messages += messages;
    const writing = write();
    const settled: Promise<unknown> = Promise.allSettled([writing]).then(() => {
      this.#messages -= messages;
      this.#writes.delete(settled);
    });
    this.#writes.add(settled);
    return await writing;
  }
}

/** A message's large files are not read with it. */
const textBytes = ({ bytes }: InboxEntry): number => Math.min(bytes, MESSAGE_BYTES_MAX);

export function withinRound(entries: readonly InboxEntry[]): InboxEntry[] {
  let bytes = 0;
  return entries.filter((entry) => (bytes += textBytes(entry)) <= ROUND_BYTES_MAX);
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
      isFull ||=
        (bytes += textBytes(entry)) > ROUND_BYTES_MAX || round.size === due.length + ROUND_MESSAGES_MAX;
      if (!isFull) round.set(entry.id, read(entry));
    }
  const [readings, behind] = [[] as Reading[], [] as Outcome[]];
  for (const reading of [...round.values()].toSorted((a, b) => a.entry.id - b.entry.id)) {
    const [ahead] = isFull ? earlierThan(reading, 1) : [];
    const reason = reading.entry.reason ?? (ahead && OUTAGES.includes(ahead.reason) ? ahead.reason : null);
    if (ahead === undefined) readings.push(reading);
    // An urgent message stays due, so that its turn comes next and its wait still counts towards the pager.
    else if (reason !== null || reading.entry.urgent === 0) behind.push([reading, reason]);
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
