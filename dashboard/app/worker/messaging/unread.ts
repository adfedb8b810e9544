import { equalBytes, fromHex, toHex } from '#crypto';
import { readGuardianships, readNextSequence, readPerson, stateKeys } from '#consensus/ledger';
import {
  ClientError,
  isReplaced,
  mapConcurrently,
  type CallOptions,
  type Hit,
  type PhrClient,
} from '#client/sdk';
import { CATEGORIES, messageKeyword } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { loadReadMarks, saveReadMarks, type ReadMark } from '../browser-store/read-marks.ts';
import { careIndex, isInCharge } from '../care/care-index.ts';
import { mapPerClient } from '../cache/per-client.ts';
import { pairsOfPatient, type ConversationPair } from './pairs.ts';

/** A doctor looks through many patients, of whose records the newest part is here for the list of her home. */
export const UNREAD_WINDOW_MS = 62 * 86_400_000;
const FIRST_LOOK_MS = 7 * 86_400_000;
const SEARCHES_CONCURRENT = 48;

export type UnreadCount = ConversationPair & Pick<ReadMark, 'unread' | 'newestMs'>;

/** A guardian may share a doctor with the patient, so their conversations need read marks of their own. */
export const readMarkKey = (other: string, ward = ''): string => (ward === '' ? other : `${ward}/${other}`);

/** How much the other side wrote since this person last looked. Nothing is opened for it. */
export async function countUnread(
  context: WorkerContext,
  ward?: Uint8Array,
  { isAutomatic = false } = {},
): Promise<UnreadCount[]> {
  const { client, person } = context.signedIn();
  if (person.role === 'doctor') return await countForDoctor(context, isAutomatic);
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
  await Promise.all(
    pairs.map(async (pair) => {
      const { patient, doctor, other } = pair;
      // The patient's side can add nothing to a closed conversation.
      const byHerSide = pair.isOpen
        ? readNextSequence(lanes.get, patient, patient) +
          (await countWrittenBy(client, patient, readGuardianships(lanes.get, patient), options))
        : 0;
      const records = byHerSide + readNextSequence(lanes.get, patient, doctor);
      const { height = 0, records: before } = marks.get(keyOf(other)) ?? {};
      if (before === records) return;
      const found = await look(client, pair, height, options);
      if (found !== undefined) changed.set(keyOf(other), { height, records, ...found });
    }),
  );
  const now = await (changed.size === 0 ? loadReadMarks(client) : saveReadMarks(client, changed));
  return pairs.map((pair) => {
    const { unread = 0, newestMs = null } = now.get(keyOf(pair.other)) ?? {};
    return { ...pair, unread, newestMs };
  });
}

/** The revisions at which patients' records did not open, so that they are not tried after every block. */
const unopened = mapPerClient<string>();

/**
 * A doctor's conversations with her own patients and her home teams'. Only charts in which one of the two has written since the
 * last look are searched. That unlocks a team's patient, so an automatic count starts a week before the doctor's first visit.
 */
async function countForDoctor(context: WorkerContext, isAutomatic: boolean): Promise<UnreadCount[]> {
  const { client } = context.signedIn();
  const options = { signal: context.signal, reports: 'openings' } as const;
  const [index, marks] = await Promise.all([careIndex(context), loadReadMarks(client)]);
  const patients = index.patients.filter(
    (one) => isInCharge(one) || index.fullPeriods(one).some(({ untilMs }) => untilMs === null),
  );
  const pairOf = (id: string): ConversationPair => ({
    patient: fromHex(id),
    doctor: client.keys.id,
    other: id,
    isOpen: true,
  });
  const due = patients.flatMap((patient) => {
    const { written: [byHerSide, byDoctor] = [0, 0], writtenMs, revision } = patient.facts;
    const [mark, records] = [marks.get(patient.id), byHerSide + byDoctor];
    const needsUnlocking = !isInCharge(patient) && mark === undefined;
    const isSkipped =
      records === (mark?.records ?? patient.withoutMessages ?? 0) ||
      writtenMs < Date.now() - UNREAD_WINDOW_MS ||
      unopened(client).get(patient.id) === revision ||
      (needsUnlocking && (byHerSide === 0 || (isAutomatic && writtenMs < index.createdMs - FIRST_LOOK_MS)));
    return isSkipped ? [] : [{ patient, mark, records, revision }];
  });
  const changed = new Map<string, ReadMark>();
  const search = async ({ patient, mark, records, revision }: (typeof due)[number]): Promise<void> => {
    const height = mark?.height ?? 0;
    const found = await look(client, pairOf(patient.id), height, { ...options, known: index.known });
    if (found === undefined) unopened(client).set(patient.id, revision);
    else if (mark === undefined && found.newestMs === null) patient.withoutMessages = records;
    else changed.set(patient.id, { height, records, ...found });
  };
  await mapConcurrently(due, search, SEARCHES_CONCURRENT);
  if (due.length > changed.size) index.save(due.length - changed.size);
  const now = changed.size === 0 ? marks : await saveReadMarks(client, changed);
  return patients.flatMap(({ id }) => {
    const mark = now.get(id);
    return mark ? [{ ...pairOf(id), unread: mark.unread, newestMs: mark.newestMs }] : [];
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

/** Of all of them together. */
export const unreadMessages = async (context: WorkerContext): Promise<number> =>
  (await countUnread(context, undefined, { isAutomatic: true })).reduce((sum, { unread }) => sum + unread, 0);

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
    const isFromOtherSide = ({ writer }: Hit): boolean =>
      equalBytes(writer, pair.doctor) !== equalBytes(me, pair.doctor);
    // Who has answered has read what was there.
    const seen = hits.filter(isMine).reduce((newest, { height }) => Math.max(newest, height), readHeight);
    return {
      unread: hits.filter((hit) => isFromOtherSide(hit) && hit.height > seen).length,
      newestMs: hits.reduce<number | null>((newest, { timeMs }) => Math.max(newest ?? 0, timeMs), null),
    };
  } catch (error) {
    const isClosed = error instanceof ClientError && ['no-access', 'record-invalid'].includes(error.code);
    if (!isClosed) throw error;
    return undefined;
  }
}

/** What the two, and the patient's guardians, wrote to each other, the newest first; proven, and not opened. */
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
  // The ledger lets another patient's account write here only while it is a guardian's.
  const isGuardian = ({ writer }: Hit): boolean =>
    people !== undefined && readPerson(people.get, writer)?.role === 'patient';
  return { hits: hits.filter((hit) => !isReplaced(hit) && (isOfPair(hit) || isGuardian(hit))), height };
}
