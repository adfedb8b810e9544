/** The records affected by an erasure, and the searches that find versions and summaries. */
import { toHex } from '#crypto';
import { readRecord, stateKeys, type RecordEntry } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { ReadingClient } from '../reading-client.ts';
import { uniqueIds } from '../../network/collections.ts';
import { EMERGENCY_COMPARTMENT } from '../emergency/compartment.ts';
import { findExtracts, openExtracts, type StoredExtract } from '../extracts/find-extracts.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from './chart-records.ts';
import type { ChartGap } from './gaps.ts';
import type { FoundRecords, RecordQuery } from './source.ts';
import { readRefiled } from '../../records/store/refiled.ts';
import { SUMMARY_KEYWORD } from '../../network/journal/journal-entry.ts';

/** A record that holds an entry, or a copy of it. */
export interface EntryCopy {
  readonly id: Uint8Array;
  /**
   * - `version`: a version of the entry itself.
   * - `file`: a Binary, or a part of a stored file, that the entry has as an attachment.
   * - `original`: an HL7 message that the entry came from, the report that was made from that message, or the
   *   unread columns of the entry's row in a table.
   * - `extract`: a section of the document that was stored separately for shares.
   * - `readings`: another record of a device that holds one of the entry's readings.
   * - `summary`: an emergency summary that may quote the entry.
   * - `duplicate`: a closed duplicate from which the entry was copied. `id` is that patient's.
   * - `part`: a result, image, study or specimen of the entry, or a Medication that stays in shares. It is never erased
   *   with the entry.
   * - `drug`: a Medication that no shared entry uses. It is withheld instead of erased.
   */
  readonly kind:
    | 'version'
    | 'file'
    | 'original'
    | 'extract'
    | 'readings'
    | 'summary'
    | 'duplicate'
    | 'part'
    | 'drug';
}

/**
 * A copy of an entry. `isShared` is true if it also contains other clinical data or belongs to another entry
 * too.
 */
export type FoundCopy = EntryCopy & { readonly isShared: boolean };

export const copiesOf = (hits: readonly Hit[], kind: EntryCopy['kind'], isShared = false): FoundCopy[] =>
  hits.map(({ recordId }) => ({ id: recordId, kind, isShared }));

/** Like `records.find`. A recovered account may erase records although it cannot open its keyring. */
export async function findReadable(
  records: ChartRecords,
  query: RecordQuery,
  options: CallOptions,
): Promise<Pick<FoundRecords, 'hits' | 'complete' | 'gap'>> {
  try {
    return await records.find(query, options);
  } catch (error) {
    if (error instanceof ClientError && error.code === 'record-invalid')
      return { hits: [], complete: false, gap: 'keys-missing' };
    throw error;
  }
}

/** The ledger's entries of these records, including erased ones. */
export async function readEntries(
  client: ReadingClient,
  ids: readonly Uint8Array[],
  options: CallOptions,
): Promise<RecordEntry[]> {
  if (ids.length === 0) return [];
  const { get } = await client.read(ids.map(stateKeys.record), options);
  return ids.flatMap((id) => readRecord(get, id) ?? []);
}

/**
 * These records with their corrections and predecessors, oldest first. Unlike a search, this follows links
 * through erased records.
 */
export async function readChains(
  client: ReadingClient,
  ids: readonly Uint8Array[],
  options: CallOptions,
): Promise<RecordEntry[]> {
  const known = new Map<string, RecordEntry>();
  for (let next = ids; next.length > 0;) {
    const entries = await readEntries(client, uniqueIds(next), options);
    for (const entry of entries) known.set(toHex(entry.id), entry);
    next = entries
      .flatMap(({ previous, amendedBy }) => [previous, amendedBy])
      .filter((id) => id !== null)
      .filter((id) => !known.has(toHex(id)));
  }
  return [...known.values()].toSorted((a, b) => a.height - b.height || a.sequence - b.sequence);
}

/** Adds each record's refiled versions behind it. */
export async function withRefiledVersions<T extends Pick<EntryCopy, 'id'>>(
  client: ReadingClient,
  copies: readonly T[],
  options: CallOptions,
): Promise<T[]> {
  const refiled = await readRefiled(
    client,
    copies.map(({ id }) => id),
    options,
  );
  return copies.flatMap((copy, i) => [
    copy,
    ...(refiled[i] ?? []).flatMap(({ id, erasedHeight }) => (erasedHeight === null ? { ...copy, id } : [])),
  ]);
}

/**
 * Finds the emergency summaries written since a block. A summary does not list its source records, so every
 * summary that was written after an entry is assumed to quote it.
 */
export async function findSummaries(
  records: ChartRecords,
  sinceHeight: number,
  options: CallOptions,
): Promise<FoundCopy[]> {
  const { category, period } = EMERGENCY_COMPARTMENT;
  const query = { categories: [category], months: [period], keywords: [SUMMARY_KEYWORD], isByPeople: true };
  const { hits } = await findReadable(records, query, options);
  return copiesOf(
    hits.filter(({ height }) => height >= sinceHeight),
    'summary',
  );
}

/** Finds the extracts that pass a test, including outdated ones. For `gaps`, see `openExtracts`. */
export async function findExtractCopies(
  records: ChartRecords,
  isWanted: (extract: StoredExtract) => boolean,
  options: CallOptions,
  gaps?: ChartGap[],
): Promise<FoundCopy[]> {
  const hits = await findExtracts(records, options).catch((error: unknown) => {
    if (error instanceof ClientError && error.code === 'record-invalid') return [];
    throw error;
  });
  const extracts = await openExtracts(records, hits, options, gaps);
  return copiesOf(
    extracts.filter(isWanted).map(({ hit }) => hit),
    'extract',
  );
}
