import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { isInCharge, loadNames, personOf, savedCareIndex, type WorkItem } from '#client/sdk';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { listWorkInParts } from '../worklist-parts.ts';

const RECENT_MS = 62 * DAY_MS;

/** A patient's conversation in a doctor's list. */
export interface ContactRow {
  /** The patient's hex id. */
  id: string;
  name: string;
  /** The number of her messages that wait for an answer. */
  unread: number;
  newestMs: number | null;
  /** The record did not open, so there may be newer messages. */
  isIncomplete?: true;
}

/** The conversations that wait for an answer, and the others of the last two months. */
export async function listContacts(context: WorkerContext): Promise<ContactRow[]> {
  const { client, options } = callerOf(context);
  await client.worklist.list({ kinds: ['message'] }, options);
  const index = await savedCareIndex(client);
  const listed = index.patients.filter((one) => {
    const { messages, isIncomplete, lastMessageMs = 0 } = one.tasks ?? {};
    const isInCare = isInCharge(one) || index.fullPeriods(one).length > 0;
    return isInCare && (messages ?? isIncomplete ?? lastMessageMs > Date.now() - RECENT_MS);
  });
  await loadNames(index, listed, options);
  return listed
    .map((one): ContactRow => ({
      id: one.id,
      name: personOf(one).name,
      unread: one.tasks?.messages?.length ?? 0,
      newestMs: one.tasks?.lastMessageMs ?? null,
      ...(one.tasks?.isIncomplete && { isIncomplete: true }),
    }))
    .toSorted((a, b) => b.unread - a.unread || (b.newestMs ?? 0) - (a.newestMs ?? 0));
}

const unreadRows = (items: readonly WorkItem[]) =>
  items
    .filter((item) => item.kind === 'message')
    .map(({ patient, person: { name }, records, timeMs }) => ({
      id: toHex(patient),
      name,
      unread: records.length,
      timeMs,
    }));

const correctionRows = (items: readonly WorkItem[]) =>
  items
    .filter((item) => item.kind === 'correction')
    .map(({ patient, person: { name }, record, category, timeMs }) => ({
      patient: toHex(patient),
      name,
      record: toHex(record),
      category,
      timeMs,
    }));

/** The conversations on the doctor's worklist, longest-waiting first. */
export const listUnreadConversations = (context: WorkerContext) =>
  listWorkInParts(context, ['message'], unreadRows, context.part);

/** The patients' corrections on the doctor's worklist, longest-waiting first. */
export const listCorrections = (context: WorkerContext) =>
  listWorkInParts(context, ['correction'], correctionRows, context.part);
