import { equalBytes, toHex } from '#crypto';
import { readNextSequence, stateKeys, type Assignment } from '#consensus/ledger';
import { ClientError, type CallOptions, type Hit, type PhrClient } from '#client/sdk';
import { CATEGORIES, messageKeyword } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { doctorAssignments } from '../record/chart-access.ts';
import { loadReadMarks, saveReadMarks, type ReadMark } from '../browser-store/read-marks.ts';

/** A doctor looks through many patients, of whose records the newest part is here for the list of her home. */
export const UNREAD_WINDOW_MS = 62 * 86_400_000;

/** A patient and a doctor who is, or was, in charge of her. */
export interface ConversationPair extends Pick<Assignment, 'patient' | 'doctor'> {
  /** Hex: the one of the two who is not signed in. */
  readonly other: string;
  readonly isOpen: boolean;
}

export type UnreadCount = ConversationPair & Pick<ReadMark, 'unread' | 'newestMs'>;

/** With whom this person may write, or did; a doctor has no keys of those who ended it. */
export async function conversationPairs(context: WorkerContext): Promise<ConversationPair[]> {
  const { client, person } = context.signedIn();
  const isDoctors = person.role === 'doctor';
  const all = isDoctors
    ? (await doctorAssignments(context)).filter(({ status, hasKeys }) => status === 'active' && hasKeys)
    : await client.care.assignments(client.keys.id, { signal: context.signal });
  return all
    .filter(({ status }) => status === 'active' || status === 'ended')
    .map(({ patient, doctor, status }) => ({
      patient,
      doctor,
      other: toHex(isDoctors ? patient : doctor),
      isOpen: status === 'active',
    }));
}

/** How much the other side wrote since this person last looked. Nothing is opened for it. */
export async function countUnread(context: WorkerContext): Promise<UnreadCount[]> {
  const { client } = context.signedIn();
  const options = { signal: context.signal, reports: 'openings' } as const;
  const pairs = await conversationPairs(context);
  const [marks, lanes] = await Promise.all([
    loadReadMarks(client),
    client.read(
      pairs.flatMap(({ patient, doctor }) => [
        stateKeys.lane(patient, patient),
        stateKeys.lane(patient, doctor),
      ]),
      options,
    ),
  ]);
  const changed = new Map<string, ReadMark>();
  await Promise.all(
    pairs.map(async (pair) => {
      const { patient, doctor, other } = pair;
      const records =
        readNextSequence(lanes.get, patient, patient) + readNextSequence(lanes.get, patient, doctor);
      const { height = 0, records: before } = marks.get(other) ?? {};
      if (before === records) return;
      const found = await look(client, pair, height, options);
      if (found !== undefined) changed.set(other, { height, records, ...found });
    }),
  );
  const now = await (changed.size === 0 ? loadReadMarks(client) : saveReadMarks(client, changed));
  return pairs.map((pair) => {
    const { unread = 0, newestMs = null } = now.get(pair.other) ?? {};
    return { ...pair, unread, newestMs };
  });
}

/** Of all of them together. */
export const unreadMessages = async (context: WorkerContext): Promise<number> =>
  (await countUnread(context)).reduce((sum, { unread }) => sum + unread, 0);

/** Undefined for a record that does not open just now: one hides no other. */
async function look(
  client: PhrClient,
  pair: ConversationPair,
  readHeight: number,
  options: CallOptions,
): Promise<Pick<ReadMark, 'unread' | 'newestMs'> | undefined> {
  const me = client.keys.id;
  const sinceMs = equalBytes(pair.patient, me) ? {} : { sinceMs: Date.now() - UNREAD_WINDOW_MS };
  try {
    const { hits } = await findMessages(client, pair, sinceMs, options);
    const isMine = ({ writer }: Hit): boolean => equalBytes(writer, me);
    // Who has answered has read what was there.
    const seen = hits.filter(isMine).reduce((newest, { height }) => Math.max(newest, height), readHeight);
    return {
      unread: hits.filter((hit) => !isMine(hit) && hit.height > seen).length,
      newestMs: hits.reduce<number | null>((newest, { timeMs }) => Math.max(newest ?? 0, timeMs), null),
    };
  } catch (error) {
    const isClosed = error instanceof ClientError && ['no-access', 'record-invalid'].includes(error.code);
    if (!isClosed) throw error;
    return undefined;
  }
}

/** What the two wrote to each other, the newest first; proven, and not opened. */
export async function findMessages(
  client: PhrClient,
  { patient, doctor }: Pick<ConversationPair, 'patient' | 'doctor'>,
  part: { readonly sinceMs?: number; readonly isFirstLook?: boolean },
  options: CallOptions,
): Promise<{ hits: Hit[]; height: number }> {
  const words = { keywords: '*', anyOf: [messageKeyword(toHex(doctor))] };
  const init = { patient, categories: CATEGORIES, ...words, ...part };
  const { hits, height } = await client.records.search(init, options);
  const isBetween = ({ writer, amendedBy }: Hit): boolean =>
    amendedBy === null && (equalBytes(writer, patient) || equalBytes(writer, doctor));
  return { hits: hits.filter(isBetween), height };
}
