/**
 * Which version of an entry is current. There are two kinds of version: a correction names its predecessor on the ledger,
 * and a later import repeats the id that the resource has at its source.
 *
 * A replaced version never becomes current again, even if its successor is erased or out of the reader's reach.
 */
import { toHex } from '#crypto';
import {
  createRecordContext,
  findVersions,
  isObject,
  parseJsonKeepingDecimals,
  toR4,
  withOrigin,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import type { OpenedRecord } from '../records/open-record.ts';
import type { Hit } from '../search/search.ts';

/** A decrypted record without its keywords. */
export type RecordContent = Pick<OpenedRecord, 'hit' | 'mediaType' | 'resource' | 'origin'>;

/** The id of the correction that replaced a record, if there is one. */
export const successorOf = ({ amendedBy }: Hit): Uint8Array | undefined => amendedBy ?? undefined;

/** Whether a correction has replaced a record. Versions from imports only show once opened; see `currentRecords`. */
export const isReplaced = (hit: Hit): boolean => successorOf(hit) !== undefined;

export const oldestFirst = (a: Hit, b: Hit): number => a.height - b.height || a.sequence - b.sequence;

const parsed = new WeakMap<Uint8Array, Resource | null>();

/** The resource in a record as FHIR R4, or undefined if it holds none. The object is shared, so do not change it. */
export function parseRecordResource({ mediaType, resource, origin }: RecordContent): Resource | undefined {
  const known = parsed.get(resource);
  if (known !== undefined) return known ?? undefined;
  const json = mediaType.includes('json') ? parse(resource) : undefined;
  const found = json && withOrigin(json, origin);
  parsed.set(resource, found ?? null);
  return found;
}

function parse(bytes: Uint8Array): Resource | undefined {
  try {
    const value = parseJsonKeepingDecimals(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
    return isObject(value) && typeof value['resourceType'] === 'string' ? toR4(value as Resource) : undefined;
  } catch {
    return undefined;
  }
}

const unreplacedResources = (records: readonly RecordContent[]): Resource[] =>
  records
    .filter(({ hit }) => !isReplaced(hit))
    .toSorted((a, b) => oldestFirst(a.hit, b.hit))
    .flatMap((record) => parseRecordResource(record) ?? []);

/** The current versions among `records`, in their order. `others` are further records that may supersede them. */
export function currentRecords<T extends RecordContent>(
  records: readonly T[],
  others: readonly RecordContent[] = [],
): T[] {
  const { superseded } = findVersions(unreplacedResources([...records, ...others]));
  return records.filter((record) => !isReplaced(record.hit) && !superseded.has(parseRecordResource(record)));
}

/** The context for displaying these records, in which only current versions count. `known` is the patient. */
export function buildDisplayContext(
  records: readonly OpenedRecord[],
  known: Resource | undefined,
  init: { readonly nowMs?: number; readonly urls?: ReadonlyMap<string, Resource> } & Pick<
    RecordContext,
    'history'
  > = {},
): RecordContext {
  return createRecordContext(unreplacedResources(records), {
    nowMs: Date.now(),
    ...init,
    ...(known && { known }),
  });
}

/**
 * Groups hits into chains of corrections, each oldest first. A chain is broken where two consecutive versions are absent,
 * and its last hit is current unless `isReplaced`.
 */
export function correctionChains(hits: readonly Hit[]): Hit[][] {
  const byId = new Map(hits.map((hit) => [toHex(hit.recordId), hit]));
  const byPrevious = new Map(hits.flatMap((hit) => (hit.previous ? [[toHex(hit.previous), hit]] : [])));
  const next = ({ amendedBy }: Hit): Hit | undefined =>
    amendedBy === null ? undefined : (byId.get(toHex(amendedBy)) ?? byPrevious.get(toHex(amendedBy)));
  const later = new Set(hits.map(next));
  return [...byId.values()]
    .filter((hit) => !later.has(hit))
    .map((first) => {
      const chain = [first];
      for (let hit = next(first); hit !== undefined; hit = next(hit)) chain.push(hit);
      return chain;
    });
}

/** Whether one of two records is a later import of the other. */
export function areImportedVersions(a: OpenedRecord, b: OpenedRecord): boolean {
  const resources = [a, b].flatMap((record) => parseRecordResource(record) ?? []);
  return findVersions(resources).superseded.size > 0;
}
