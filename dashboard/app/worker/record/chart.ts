import { toHex } from '#crypto';
import type { CallOptions, Hit, OpenedRecord, PhrClient, SearchResult } from '#node/client';
import { ClientError } from '#node/client';
import { CATEGORIES, monthsBetween, PERIOD_ALL } from '#node/records';
import type { Self } from '../self.ts';
import { proofAt } from './proof.ts';
import type { ProofView } from './proof.ts';
import { resourceIn } from './read.ts';
import { idOf } from '../directory.ts';

export interface ChartInit {
  patient: Uint8Array;
  categories?: readonly string[];
  /** Without them: a whole life. */
  months?: readonly string[];
  /** All must match. */
  keywords?: readonly string[];
  /** One is enough. */
  anyOf?: readonly string[];
  /** Nothing of devices that stream. */
  isByPeople?: boolean;
  /** Only what was anchored from then on. */
  sinceMs?: number;
  /** See `SearchInit`. */
  isFirstLook?: boolean;
}

/** Opened once in the life of a sign-in: a record never changes, and the keys go with the worker. */
const opened = new WeakMap<PhrClient, Map<string, OpenedRecord>>();

export function openedOf(client: PhrClient): Map<string, OpenedRecord> {
  const mine = opened.get(client) ?? new Map<string, OpenedRecord>();
  opened.set(client, mine);
  return mine;
}

/** The last `count` months, this one included, and what has no month. */
export function recentMonths(count: number, nowMs: number): string[] {
  const month = (date: Date): string => date.toISOString().slice(0, 7);
  const now = new Date(nowMs);
  const first = new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - count + 1, 1));
  // A month ahead: it is already there east of Greenwich.
  const last = new Date(nowMs + 14 * 3_600_000);
  return [...monthsBetween(month(first), month(last)), PERIOD_ALL];
}

/** Finds with proofs, and opens what is new. */
export async function recordsOf(
  client: PhrClient,
  init: ChartInit,
  options: CallOptions,
): Promise<{ records: OpenedRecord[]; proof: ProofView; isComplete: boolean }> {
  const found = await hitsOf(client, init, options);
  const records = await openMeant(client, { ...init, hits: found.hits }, options);
  return { records, proof: await proofAt(client, found.height, options), isComplete: found.complete };
}

/** Opens hits, and leaves out those that a search for a range found beside it. */
export async function openMeant(
  client: PhrClient,
  { hits, keywords = [] }: { hits: readonly Hit[]; keywords?: readonly string[] },
  options: CallOptions,
): Promise<OpenedRecord[]> {
  const opened = await openAll(client, hits, options);
  if (keywords.length === 0) return opened;
  const { isInRangesOf } = await import('./ranges.ts');
  return opened.filter((record) => isInRangesOf(keywords, resourceIn(record)));
}

/** Opens what was not opened before. */
export async function openAll(
  client: PhrClient,
  hits: readonly Hit[],
  options: CallOptions,
): Promise<OpenedRecord[]> {
  const cache = openedOf(client);
  const fresh = hits.filter(({ recordId }) => !cache.has(toHex(recordId)));
  for (const record of await client.records.openAll(fresh, options))
    cache.set(toHex(record.hit.recordId), record);
  return hits.flatMap((hit) => {
    const known = cache.get(toHex(hit.recordId));
    if (known === undefined) return [];
    // The hit is of now: a newer version may have come since the record was opened.
    const record = { ...known, hit };
    cache.set(toHex(hit.recordId), record);
    return [record];
  });
}

/** Finds with proofs, and opens nothing. */
export async function hitsOf(
  client: PhrClient,
  init: ChartInit,
  options: CallOptions,
): Promise<Pick<SearchResult, 'hits' | 'height' | 'complete' | 'matched'>> {
  const { keywords = ['*'], categories = CATEGORIES } = init;
  try {
    return await client.records.search({ ...init, categories, keywords }, options);
  } catch (error) {
    // Nothing was ever written in these categories: there are no keys for them yet.
    if (!(error instanceof ClientError) || error.code !== 'no-access') throw error;
    const { height } = await client.head(options);
    return { hits: [], height, complete: true, matched: 'device' };
  }
}

/** One record of the patient, opened; from this sign-in's memory when it was opened before. */
export async function recordById({ client, patient, options }: Self, id: string): Promise<OpenedRecord> {
  const known = openedOf(client).get(id);
  if (known !== undefined) return known;
  idOf(id);
  // Which compartment it lies in is not on the ledger: it is found among all.
  const found = await client.records.search({ patient, categories: CATEGORIES, keywords: '*' }, options);
  const [opened] = await openAll(
    client,
    found.hits.filter(({ recordId }) => toHex(recordId) === id),
    options,
  );
  if (opened === undefined) throw new ClientError('not-found', { what: 'record' });
  return opened;
}
