import { equalBytes, toHex } from '#crypto';
import {
  readChartHead,
  readNextSequence,
  readPerson,
  readRecordCounts,
  readWriters,
  type Get,
} from '#consensus/ledger';
import {
  followState,
  loadCachedView,
  messagesStartMs,
  saveCachedView,
  tolerateFailure,
  type CallOptions,
  type Hit,
  type PhrClient,
} from '#client/sdk';
import { isClinicianKind } from '#client/clinical';
import { loadReadMarks, saveReadMarks, termMark, type ReadMarks } from '../browser-store/read-marks.ts';
import type { WorkerContext } from '../rpc/context.ts';

/**
 * For each conversation, by the patient's hex id, the block time before which no message is unread. The node keeps it
 * too, so that a new device searches only what was written since the last count.
 */
const STARTS_VIEW = 'unread 1';

/** One map for each sign-in, because a guardian's conversations are counted at the same time. */
const knownStarts = new WeakMap<PhrClient, Promise<Map<string, number>>>();

interface Counted {
  readonly unread: number;
  /** No record of an unread message is older. */
  readonly oldestMs: number;
  /** False if the reader lacks the keys to some of the records. */
  readonly isComplete: boolean;
}

/** The number of clinicians' messages that the patient, or this guardian of hers, has not read. */
export async function unreadMessages(
  { signedIn, signal }: WorkerContext,
  ward?: Uint8Array,
): Promise<number> {
  const { client } = signedIn();
  const patient = ward ?? client.keys.id;
  const id = toHex(patient);
  const [marks, starts, { records, timeMs }] = await Promise.all([
    loadReadMarks(client),
    loadStarts(client),
    followState(client, (get, block) => ({ ...block, records: countChanges(get, patient) }), { signal }),
  ]);
  const mark = termMark(client, id);
  const last = marks.get(mark) ?? { height: 0, records: 0, unread: 0 };
  if (last.records === records) return last.unread;
  const count = async (): Promise<Counted | undefined> => {
    const sinceMs = starts.get(id) ?? (await firstStartMs(client, patient, last.height, { signal }));
    // A patient's own imports can be long, and hold no message for her.
    if (sinceMs === 0 && !(await followState(client, (get) => hasClinician(get, patient), { signal })))
      return { unread: 0, oldestMs: Infinity, isComplete: true };
    return await countUnread(client, { patient, marks, sinceMs }, signal);
  };
  const counted = await count().catch(tolerateFailure({ signal }));
  if (counted === undefined) return last.unread;
  const { unread, oldestMs, isComplete } = counted;
  await saveReadMarks(client, new Map([[mark, { ...last, records, unread }]]));
  if (isComplete) {
    starts.set(id, Math.min(oldestMs, timeMs));
    saveCachedView(client, STARTS_VIEW, [...starts], { isOnDevice: true });
  }
  return unread;
}

function loadStarts(client: PhrClient): Promise<Map<string, number>> {
  const starts =
    knownStarts.get(client) ??
    loadCachedView<[string, number][]>(client, STARTS_VIEW).then(
      (saved) => new Map(saved),
      () => new Map<string, number>(),
    );
  knownStarts.set(client, starts);
  return starts;
}

/** A number that rises whenever a message may have been written or erased. */
const countChanges = (get: Get, patient: Uint8Array): number =>
  countRecords(get, patient) + readChartHead(get, patient).erasures;

/** A number that rises whenever a clinician writes. Earlier rules keep no total, so every writer's lane is proven. */
const countRecords = (get: Get, patient: Uint8Array): number =>
  readRecordCounts(get, patient)?.byPeople ??
  readWriters(get, patient)
    .map((id) => readNextSequence(get, patient, id) * Number(isClinicianKind(readPerson(get, id)?.role)))
    .reduce((sum, count) => sum + count, 0);

const hasClinician = (get: Get, patient: Uint8Array): boolean =>
  readWriters(get, patient)
    .map((id) => readPerson(get, id)?.role)
    .some(isClinicianKind);

/** Without an earlier count, the search starts where the user stopped reading, or where the chart's messages may start. */
async function firstStartMs(
  client: PhrClient,
  patient: Uint8Array,
  readHeight: number,
  options: CallOptions,
): Promise<number> {
  const read =
    readHeight > 0
      ? await client.chain.block(readHeight, options).catch(tolerateFailure(options))
      : undefined;
  return read?.header.time ?? (await messagesStartMs(client.chart({ patient }).records, options));
}

/** Undefined if a message does not open at the moment. Only a number is shown, so no audit line is written. */
async function countUnread(
  client: PhrClient,
  { patient, marks, sinceMs }: { patient: Uint8Array; marks: ReadMarks; sinceMs: number },
  signal: AbortSignal,
): Promise<Counted | undefined> {
  const me = client.keys.id;
  // Releases up to 0.4.0 kept a mark for each doctor.
  const prefix = equalBytes(patient, me) ? '' : `${toHex(patient)}/`;
  const isUnread = (writer: Uint8Array, height: number): boolean =>
    [toHex(patient), prefix + toHex(writer)].every(
      (key) => height > (marks.get(termMark(client, key))?.height ?? 0),
    );
  const chart = client.chart({ patient });
  const query = { keywords: ['type:Communication'], isByPeople: true, sinceMs };
  const { hits, complete: isComplete } = await chart.records.find(query, { signal, reports: 'openings' });
  const fresh = hits.filter(({ writer, height }) => !equalBytes(writer, me) && isUnread(writer, height));
  if (fresh.length === 0) return { unread: 0, oldestMs: Infinity, isComplete };
  const { messages, missing } = await client.messages.conversation(
    chart,
    { sinceMs: oldestOf(fresh) },
    { signal, reports: 'on-disclosure' },
  );
  if (missing.some(({ reason }) => reason === 'unavailable')) return undefined;
  // A reply implies that the earlier messages were read.
  const heights = messages
    .slice(messages.findLastIndex(({ author }) => equalBytes(author.id, me)) + 1)
    .filter(({ author, height }) => isClinicianKind(author.kind) && isUnread(author.id, height))
    .map(({ height }) => height);
  const firstHeight = Math.min(...heights);
  const later = fresh.filter(({ height }) => height >= firstHeight);
  // An edited message is recognised only together with its earlier versions.
  const oldestMs = oldestOf(later.some(({ previous }) => previous !== null) ? fresh : later);
  return { unread: heights.length, oldestMs, isComplete };
}

const oldestOf = (hits: readonly Hit[]): number =>
  hits.reduce((oldest, { timeMs }) => Math.min(oldest, timeMs), Infinity);
