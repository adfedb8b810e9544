import { DAY_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import { readGuardianships, readNextSequence, readPerson, stateKeys } from '#consensus/ledger';
import { isReplaced, tolerateFailure, type CallOptions, type Hit, type PhrClient } from '#client/sdk';
import { CATEGORIES, messageKeyword } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { loadReadMarks, saveReadMarks, type ReadMark } from '../browser-store/read-marks.ts';
import { pairsOfPatient, type ConversationPair } from './pairs.ts';

/** A doctor's unread count covers only this period of each record, because doctors have many patients. */
export const UNREAD_WINDOW_MS = 62 * DAY_MS;

export type UnreadCount = ConversationPair & Pick<ContactRow, 'unread' | 'newestMs' | 'isIncomplete'>;

/** A person whom the user can message, or who has sent messages. */
export interface ContactRow {
  /** The contact's hex id. */
  id: string;
  name: string;
  isOpen: boolean;
  unread: number;
  newestMs: number | null;
  /** The record did not open, so there may be newer messages. */
  isIncomplete?: true;
}

export const contactRow = (
  { other: id, isOpen, unread, newestMs, isIncomplete }: UnreadCount,
  name: string,
): ContactRow => ({ id, name, isOpen, unread, newestMs, ...(isIncomplete && { isIncomplete }) });

/**
 * The key of a conversation's read mark. It includes the ward's id, because a guardian and the ward may have
 * the same doctor.
 */
export const readMarkKey = (other: string, ward = ''): string => (ward === '' ? other : `${ward}/${other}`);

/**
 * The number of messages that each doctor has sent since the patient or a guardian last read them. Nothing is
 * decrypted.
 */
export async function countUnread(context: WorkerContext, ward?: Uint8Array): Promise<UnreadCount[]> {
  const { client } = context.signedIn();
  const options = { signal: context.signal, reports: 'openings' } as const;
  const pairs = await pairsOfPatient(context, ward ?? client.keys.id);
  const keyOf = (other: string): string => readMarkKey(other, ward && toHex(ward));
  const [marks, lanes] = await Promise.all([
    loadReadMarks(client),
    client.read(
      pairs.flatMap(({ patient, doctor }) => [
        stateKeys.lane(patient, patient),
        stateKeys.lane(patient, doctor),
        stateKeys.guardians(patient),
      ]),
      options,
    ),
  ]);
  const changed = new Map<string, ReadMark>();
  const failed = new Set<ConversationPair>();
  await Promise.all(
    pairs.map(async (pair) => {
      const { patient, doctor, other } = pair;
      // The patient and guardians cannot add to a closed conversation.
      const byHerSide = pair.isOpen
        ? readNextSequence(lanes.get, patient, patient) +
          (await countWrittenBy(client, patient, readGuardianships(lanes.get, patient), options))
        : 0;
      const records = byHerSide + readNextSequence(lanes.get, patient, doctor);
      const { height = 0, records: before } = marks.get(keyOf(other)) ?? {};
      if (before === records) return;
      const found = await summarizeConversation(client, pair, height, options);
      if (found === undefined) failed.add(pair);
      else changed.set(keyOf(other), { height, records, ...found });
    }),
  );
  const now = await (changed.size === 0 ? loadReadMarks(client) : saveReadMarks(client, changed));
  return pairs.map((pair) => {
    const { unread = 0, newestMs = null } = now.get(keyOf(pair.other)) ?? {};
    return { ...pair, unread, newestMs, ...(failed.has(pair) && { isIncomplete: true }) };
  });
}

async function countWrittenBy(
  client: PhrClient,
  patient: Uint8Array,
  guardians: readonly { guardian: Uint8Array }[],
  options: CallOptions,
): Promise<number> {
  if (guardians.length === 0) return 0;
  const { get } = await client.read(
    guardians.map(({ guardian }) => stateKeys.lane(patient, guardian)),
    options,
  );
  return guardians.reduce((sum, { guardian }) => sum + readNextSequence(get, patient, guardian), 0);
}

/** The number of unread messages across all the patient's conversations. */
export const unreadMessages = async (context: WorkerContext): Promise<number> =>
  (await countUnread(context)).reduce((sum, { unread }) => sum + unread, 0);

/** Undefined if the record does not open at the moment, so that one patient cannot hide the others. */
export async function summarizeConversation(
  client: PhrClient,
  pair: ConversationPair,
  readHeight: number,
  options: CallOptions,
): Promise<Pick<ReadMark, 'unread' | 'newestMs'> | undefined> {
  const me = client.keys.id;
  const sinceMs = equalBytes(pair.patient, me) ? {} : { sinceMs: Date.now() - UNREAD_WINDOW_MS };
  const found = await findMessages(client, pair, sinceMs, options).catch(tolerateFailure(options));
  if (found === undefined) return undefined;
  const { hits } = found;
  const isMine = ({ writer }: Hit): boolean => equalBytes(writer, me);
  const isFromOtherSide = ({ writer }: Hit): boolean =>
    equalBytes(writer, pair.doctor) !== equalBytes(me, pair.doctor);
  // A reply implies that the earlier messages were read.
  const seen = hits.filter(isMine).reduce((newest, { height }) => Math.max(newest, height), readHeight);
  return {
    unread: hits.filter((hit) => isFromOtherSide(hit) && hit.height > seen).length,
    newestMs: hits.reduce<number | null>((newest, { timeMs }) => Math.max(newest ?? 0, timeMs), null),
  };
}

/**
 * Finds the messages between the doctor and the patient or the patient's guardians, newest first. The result
 * is proven, and nothing is decrypted.
 */
export async function findMessages(
  client: PhrClient,
  { patient, doctor }: Pick<ConversationPair, 'patient' | 'doctor'>,
  part: { readonly sinceMs?: number; readonly isFirstLook?: boolean },
  options: CallOptions,
): Promise<{ hits: Hit[]; height: number }> {
  const words = { keywords: '*', anyOf: [messageKeyword(toHex(doctor))] };
  const init = { patient, categories: CATEGORIES, ...words, ...part };
  const { hits, height } = await client.records.search(init, options);
  const isOfPair = ({ writer }: Hit): boolean => equalBytes(writer, patient) || equalBytes(writer, doctor);
  const others = new Map(hits.filter((hit) => !isOfPair(hit)).map(({ writer }) => [toHex(writer), writer]));
  const people =
    others.size === 0 ? undefined : await client.read([...others.values()].map(stateKeys.person), options);
  // A different patient account can have written to this record only as a guardian.
  const isGuardian = ({ writer }: Hit): boolean =>
    people !== undefined && readPerson(people.get, writer)?.role === 'patient';
  return { hits: hits.filter((hit) => !isReplaced(hit) && (isOfPair(hit) || isGuardian(hit))), height };
}
