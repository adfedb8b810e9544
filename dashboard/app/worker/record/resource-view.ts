import type { OpenedRecord, PhrClient } from '#client/sdk';
import {
  createRecordContext,
  displayResource,
  headPhrase,
  isObject,
  parseJsonKeepingDecimals,
  performerOf,
  timePhrase,
  toR4,
  valuePhrase,
  withOrigin,
  type DisplayPart,
  type JsonObject,
  type Phrase,
  type RecordContext,
  type Resource,
  type ResultFlag,
} from '#client/clinical';
import { equalBytes, toHex } from '#crypto';

/** A resource as a page prints it: phrases become text there, in the language of the page. */
export interface ResourceDisplayView {
  /** FHIR type. */
  type: string;
  head: Phrase;
  value: Phrase;
  parts: readonly DisplayPart[];
  flags: readonly ResultFlag[];
  time: Phrase;
  /** The date as it was written, as precise as that; empty when it does not say. */
  written: string;
  /** The laboratory or the doctor that it names as its source; '' when it names none. */
  by: Phrase;
  /** Why it counts for nothing: entered in error, or replaced; null when it counts. */
  struck: Phrase | null;
  /** It does not or did not take place. */
  isOff: boolean;
}

/** What both a list and a record's own page say of it. Ids are hex, times Unix milliseconds. */
export interface RecordFacts {
  id: string;
  header: string;
  writer: string;
  /** Empty when the reader may not know it. */
  writerName: string;
  isOwn: boolean;
  height: number;
  anchoredMs: number;
  category: string;
  /** `2026-11` or `all`. */
  period: string;
  mediaType: string;
  /** Null when it is no FHIR resource. */
  read: ResourceDisplayView | null;
}

const parsed = new WeakMap<Uint8Array, Resource | null>();

/** The FHIR resource in a record, with its numbers as they were written; undefined when it is none. */
export function parseRecordResource({ mediaType, resource, origin }: OpenedRecord): Resource | undefined {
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

/** What stands around a resource when it is read: the newest versions of everything that was opened with it. */
export function buildDisplayContext(
  records: readonly OpenedRecord[],
  known: Resource | undefined,
): RecordContext {
  const current = records.filter(({ hit }) => hit.amendedBy === null);
  const byHeight = current.toSorted((a, b) => a.hit.height - b.hit.height || a.hit.sequence - b.hit.sequence);
  return createRecordContext(
    byHeight.flatMap((record) => parseRecordResource(record) ?? []),
    { nowMs: Date.now(), ...(known === undefined ? {} : { known }) },
  );
}

/** `isAmended`: its writer or somebody else put a newer version in its place. */
export function resourceDisplayView(
  resource: Resource,
  displayContext: RecordContext,
  isAmended = false,
): ResourceDisplayView {
  const display = displayResource(resource, displayContext);
  const isVoid = display.standing === 'void' || isAmended;
  const [why = { word: 'older-version' } as const] = display.standing === 'void' ? display.labels : [];
  return {
    type: display.type,
    head: headPhrase(isVoid ? { ...display, labels: [] } : display),
    value: valuePhrase({ ...display, flags: [], parts: [] }),
    parts: isVoid ? [] : display.parts,
    flags: isVoid ? [] : display.flags,
    time: timePhrase(display.time),
    written: display.time?.start ?? display.time?.end ?? '',
    by: performerOf(resource, displayContext),
    struck: isVoid ? why : null,
    isOff: display.standing === 'not-done',
  };
}

export function recordFacts(
  client: PhrClient,
  record: OpenedRecord,
  displayContext: RecordContext,
): Omit<RecordFacts, 'writerName'> {
  const { hit, mediaType } = record;
  const resource = parseRecordResource(record);
  return {
    id: toHex(hit.recordId),
    header: hit.header.toString(),
    writer: toHex(hit.writer),
    isOwn: equalBytes(hit.writer, client.keys.id),
    height: hit.height,
    anchoredMs: hit.timeMs,
    category: hit.compartment.category,
    period: hit.compartment.period,
    mediaType,
    read:
      resource === undefined ? null : resourceDisplayView(resource, displayContext, hit.amendedBy !== null),
  };
}

/** JSON of a record's bytes, whoever wrote them; undefined when they are none. */
export function parseRecordJson(bytes: Uint8Array): JsonObject | undefined {
  try {
    const value: unknown = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
