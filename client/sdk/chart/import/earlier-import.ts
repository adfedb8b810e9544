/**
 * Relates an import to the earlier imports of its file, which other answers or an earlier release may have read in another
 * way. A record that is read differently gets another id, so the ledger alone would let it double or revive an entry.
 */
import { fromHex, toHex } from '#crypto';
import { RecordsError, type ImportItem, type OpenedFile } from '#client/clinical';
import { listCountKey, listItemKey, readCount, readItem, readMarkCounts, stateKeys } from '#consensus/ledger';
import { chunks } from '../../network/collections.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import { LINE_SCOPE } from '../../records/marks/line-marks.ts';
import { hidesEntry } from '../../records/marks/marks.ts';
import { findLineMembers } from '../../writing/withholding/withheld-lines.ts';
import { importedRecord } from '../../records/store/imported-record.ts';
import type { UploadRecord } from '../../records/store/seal-and-upload.ts';
import type { ChartClient } from '../chart-client.ts';
import { byGrant, withGrant, type Decisions, type EarlierImport } from './journal.ts';

const BATCH_RECORDS = 256;

export interface Target {
  readonly client: ChartClient;
  readonly patient: Uint8Array;
  readonly records: ChartRecords;
}

/** A record that the file gives now. It has a nonce if it would be stored, and `earlier` if it was stored just so before. */
interface Reading {
  readonly nonce: string | undefined;
  readonly earlier: number | undefined;
}

/** Which of these records have been erased, and which are kept out of shares by somebody's choice. */
export async function readDecisions(
  target: Target,
  ids: readonly string[],
  options: CallOptions,
): Promise<Decisions> {
  const erased = new Set<string>();
  for (const group of chunks(ids, 16 * BATCH_RECORDS)) {
    const entries = await target.client.records.anchored(group.map(fromHex), options);
    for (const [i, id] of group.entries()) if (typeof entries[i]?.erasedHeight === 'number') erased.add(id);
  }
  const wanted = new Set(ids);
  const withheld = [...(await readWithheld(target, options))].filter((one) => wanted.has(one.slice(0, 64)));
  return { erased, withheld: new Set(withheld) };
}

/** All of the chart's records that are kept out of shares by somebody's choice. */
export async function readWithheld(target: Target, options: CallOptions): Promise<Decisions['withheld']> {
  const { client, patient } = target;
  const { all } = await client.records.marks({ patient, withEvidence: false }, options);
  const withheld = new Set([...all].flatMap(([id, mark]) => (mark === 'chosen' ? id : [])));
  for (const id of (await findLineMembers(target, options)).withheld)
    withheld.add(id).add(withGrant(id, toHex(LINE_SCOPE)));
  for (const grant of await readMarkedGrants(target, options)) {
    const { ofShare } = await client.records.marks({ patient, grant, withEvidence: false }, options);
    for (const [id, mark] of ofShare) if (hidesEntry(mark)) withheld.add(withGrant(id, toHex(grant)));
  }
  return withheld;
}

/** The ids of all grants that were ever made of the patient's records. */
export async function readGrants({ client, patient }: Target, options: CallOptions): Promise<Uint8Array[]> {
  const count = readCount(
    (await client.read([listCountKey('grants-of', patient)], options)).get,
    'grants-of',
    patient,
  );
  if (count === 0) return [];
  const positions = Array.from({ length: count }, (_, i) => i);
  const listed = await client.read(
    positions.map((i) => listItemKey('grants-of', patient, i)),
    options,
  );
  return positions.flatMap((i) => readItem(listed.get, 'grants-of', patient, i) ?? []);
}

/** The patient's grants that have marks of their own, other than those of evidence. */
async function readMarkedGrants(target: Target, options: CallOptions): Promise<Uint8Array[]> {
  const { client, patient } = target;
  const grants = await readGrants(target, options);
  if (grants.length === 0) return [];
  const { get } = await client.read(
    grants.map((grant) => stateKeys.markCounts(patient, grant)),
    options,
  );
  return grants.filter((grant) => readMarkCounts(get, patient, grant).entries > 0);
}

/**
 * Reads the file once more, and carries the decisions about the earlier records over to those that take their place.
 *
 * @returns the hex nonces of the records to leave out, and of those to withhold
 * @throws RecordsError `read-differently` if the earlier records are still in the chart, unless `keepsEarlier`
 */
export async function carryDecisions(
  target: Target,
  file: OpenedFile,
  earlier: EarlierImport,
  options: CallOptions & { readonly keepsEarlier?: boolean },
): Promise<Decisions> {
  const { ids } = earlier;
  const readings = await listReadings(target, file.items, ids, options);
  // Only a table's records depend on answers.
  const isComparable = earlier.isSameFile && file.form.tables.length > 0;
  const documents = await findDocuments(target, file, options);
  const kept = new Set([
    ...readings.map((one) => one.earlier),
    ...ids.flatMap((id, place) => (documents.has(id) ? place : [])),
  ]);
  const hasChanged = isComparable && ids.some((_, place) => !kept.has(place));
  if (earlier.decisions === undefined) {
    if (!hasChanged) return { erased: new Set(), withheld: new Set() };
    if (options.keepsEarlier !== true) throw new RecordsError('read-differently');
  }
  const decisions = earlier.decisions ?? (await readDecisions(target, ids, options));
  const successors = (decided: ReadonlySet<string>): Set<string> => {
    const isDecided = ids.map((id) => decided.has(id));
    const same = readings.filter(({ earlier: place }) => place !== undefined && isDecided[place]);
    const changed = hasChanged ? changedSuccessors(readings, isDecided, kept) : [];
    return new Set([...same, ...changed].flatMap(({ nonce }) => nonce ?? []));
  };
  const withheld = byGrant(decisions.withheld).flatMap(([grant, some]) =>
    Array.from(successors(some), (nonce) => withGrant(nonce, grant)),
  );
  return { erased: successors(decisions.erased), withheld: new Set(withheld) };
}

/** The hex ids of the chart's documents, which an archive's journal does not tell from its rows. */
async function findDocuments(
  { records }: Target,
  { documents }: OpenedFile,
  options: CallOptions,
): Promise<Set<string>> {
  if (documents.length === 0) return new Set();
  const query = { categories: ['document'], keywords: ['type:DocumentReference'], isByPeople: true };
  const found = await Promise.all([
    records.find(query, options),
    records.find({ ...query, isErased: true }, options),
  ]);
  return new Set(found.flatMap(({ hits }) => hits.map(({ recordId }) => toHex(recordId))));
}

/** Those of these stored records that the file gives just as they are. */
export async function findRepeated(
  target: Target,
  { items }: OpenedFile,
  ids: readonly string[],
  options: CallOptions,
): Promise<Set<string>> {
  const readings = await listReadings(target, items, ids, options);
  return new Set(readings.flatMap(({ earlier }) => ids[earlier ?? -1] ?? []));
}

/**
 * The changed readings that may stand for a decided record. Both lists are in the file's order, so between two unchanged
 * records the changed ones pair off. If their numbers differ, every reading that could be its partner counts.
 */
function changedSuccessors(
  readings: readonly Reading[],
  isDecided: readonly boolean[],
  kept: ReadonlySet<number | undefined>,
): Reading[] {
  const found: Reading[] = [];
  let run: Reading[] = [];
  let start = 0;
  for (const reading of [...readings, { nonce: undefined, earlier: isDecided.length }]) {
    if (reading.earlier === undefined) run.push(reading);
    else if (reading.earlier >= start) {
      const before = isDecided.slice(start, reading.earlier).filter((_, i) => !kept.has(start + i));
      const gained = run.length - before.length;
      let next = 0;
      for (const [i, decided] of before.entries()) {
        if (!decided) continue;
        const end = Math.min(run.length, i + Math.max(0, gained) + 1);
        for (const one of run.slice(Math.max(next, i + Math.min(0, gained)), end)) found.push(one);
        next = end;
      }
      run = [];
      start = reading.earlier + 1;
    }
  }
  return found;
}

/** The file's records in order, without those that the chart has from elsewhere. */
async function listReadings(
  { client, patient }: Target,
  items: AsyncIterable<ImportItem>,
  ids: readonly string[],
  options: CallOptions,
): Promise<Reading[]> {
  const places = new Map(ids.map((id, place) => [id, place]));
  const readings: Reading[] = [];
  for await (const batch of recordBatches(items)) {
    const records = batch.map((item) => importedRecord(item, { author: toHex(client.keys.id) }));
    const found = new Map<Uint8Array, number | undefined>();
    const onFound = ({ resource }: UploadRecord, id: Uint8Array): void =>
      void found.set(resource, places.get(toHex(id)) ?? found.get(resource));
    const init = { patient, records, isRestoring: true, onFound };
    const { fresh } = await client.records.withoutAnchored(init, options);
    const nonces = new Map(fresh.map(({ resource, nonce }) => [resource, nonce && toHex(nonce)]));
    for (const { resource } of records) {
      const reading = { nonce: nonces.get(resource), earlier: found.get(resource) };
      if (reading.nonce !== undefined || reading.earlier !== undefined) readings.push(reading);
    }
  }
  return readings;
}

/** Reads a file's records, up to any fault. The import itself will report what is wrong with the file. */
export async function* recordBatches(
  items: AsyncIterable<ImportItem>,
): AsyncGenerator<Extract<ImportItem, { kind: 'record' }>[]> {
  const batch: Extract<ImportItem, { kind: 'record' }>[] = [];
  try {
    for await (const item of items)
      if (item.kind === 'record' && batch.push(item) === BATCH_RECORDS) yield batch.splice(0);
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
  }
  yield batch;
}
