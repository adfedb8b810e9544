/**
 * Which version of an entry is current. There are two kinds of version: a correction names its predecessor on the ledger,
 * and a later import repeats the id that the resource has at its source. A reader that has opened only some records asks
 * `findCurrent` in `../../reading/entries/find-current.ts`.
 *
 * A replaced version never becomes current again, even if its successor is erased or out of the reader's reach.
 * A patient's or guardian's version does not replace a clinician's: both are current. `../search/upheld.ts` decides that for
 * corrections on the ledger, and `findVersions` for imports.
 */
import { equalBytes, toHex, utf8 } from '#crypto';
import {
  AUTHOR_KINDS,
  createRecordContext,
  findVersions,
  isClinicianKind,
  isNestedTooDeeply,
  isObject,
  markCorrection,
  parseJsonKeepingDecimals,
  parseResource,
  toR4,
  withAuthorship,
  withEditNote,
  withOrigin,
  type AuthorKind,
  type Authorship,
  type Origin,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import type { OpenedRecord } from './open-record.ts';
import type { Hit } from '../search/search.ts';
import { replacedIdsOf } from '../search/upheld.ts';
import { entryIdOf, isMoved, originalOf } from './refiled.ts';

/** A decrypted record, which may lack its keywords. */
export type RecordContent = Pick<OpenedRecord, 'hit' | 'mediaType' | 'resource' | 'origin' | 'writerRole'> & {
  /** The authorship of an entry quoted from the emergency summary. Such an entry has the summary's hit. */
  readonly quotedAuthorship?: Authorship | undefined;
  /** @internal */
  readonly keywords?: OpenedRecord['keywords'];
};

/** The id of the version that replaced a record, as far as its hit shows. */
export const successorOf = ({ amendedBy, upheld, supersededBy }: Hit): Uint8Array | undefined =>
  (upheld ? undefined : amendedBy) ?? supersededBy;

/**
 * Whether a correction has replaced a record. A later import can only be detected after decryption, so only the hits of
 * alerts and of results to review show it; `chart.search` returns only current versions.
 */
export const isReplaced = (hit: Hit): boolean => successorOf(hit) !== undefined;

export const oldestFirst = (a: Hit, b: Hit): number =>
  originalOf(a).height - originalOf(b).height || originalOf(a).sequence - originalOf(b).sequence;

/** How a writer with this role on the ledger is related to the patient. Only a guardian writes for another patient. */
export function authorKindOf(
  { writer, patient }: Pick<Hit, 'writer' | 'patient'>,
  role: NonNullable<RecordContent['writerRole']>,
): AuthorKind {
  if (role === 'patient') return equalBytes(writer, patient) ? 'patient' : 'guardian';
  return role === 'doctor' || role === 'device' ? role : 'staff';
}

/** The hex id of the clinician's record that this one corrects. After an erased correction, the hit cannot show it. */
function correctedIdOf({
  hit,
  writerRole,
  keywords = [],
}: Omit<RecordContent, 'mediaType' | 'resource'>): string | undefined {
  if (hit.corrects) return toHex(hit.corrects);
  return (hit.refiled?.writerRole ?? writerRole) === 'patient' ? replacedIdsOf({ keywords })[0] : undefined;
}

/**
 * The authorship of a record. It comes from the ledger, except that the writer declares whether the record
 * was imported.
 */
export function recordAuthorship(
  record: Omit<RecordContent, 'mediaType' | 'resource'>,
): Authorship | undefined {
  const { hit, writerRole, origin, quotedAuthorship } = record;
  if (writerRole === undefined) return quotedAuthorship;
  const { patient, previous } = hit;
  const corrects = correctedIdOf(record);
  const { recordId, writer, timeMs, writerRole: role = writerRole } = originalOf(hit);
  // A result that was not imported can have an origin too, for its local codes.
  const hasSource = origin !== undefined && Object.keys(origin).join() !== 'local';
  const kind = authorKindOf({ patient, writer }, role);
  const copy = origin?.copy;
  return {
    kind,
    writer: toHex(writer),
    isImported: (hasSource && previous === null) || isMoved(hit),
    record: toHex(recordId),
    timeMs,
    ...(copy && {
      kind: copy.kind,
      writer: copy.writer,
      isImported: copy.isImported,
      timeMs: copy.timeMs,
      copiedBy: kind,
    }),
    ...(origin?.author && previous === null && { claimed: origin.author.kind }),
    ...(origin?.duplicate && { duplicate: origin.duplicate }),
    ...(!equalBytes(writer, hit.writer) && { refiledBy: authorKindOf(hit, writerRole) }),
    ...(previous && { previous: toHex(previous) }),
    ...(corrects && { corrects }),
    ...(!corrects && repeatedAuthorship(record, kind)),
  };
}

/** The keyword names the predecessor, so that it means nothing if a later edit copies it. */
const repeatKeyword = (previous: Uint8Array, source: AuthorKind | 'import'): string =>
  `repeats:${toHex(previous).slice(0, 16)}.${source}`;

/** Adds the keywords by which a version says that it only repeats a record, and is not its signer's statement. */
export function withRepeatKeywords(
  keywords: readonly string[],
  record: RecordContent,
  { signer, amends }: { readonly signer: Uint8Array; readonly amends: Hit },
): string[] {
  const author = recordAuthorship(record);
  const kind = author?.repeats ?? (author?.writer === toHex(signer) ? undefined : author?.kind);
  const previous = (amends.upheld ?? originalOf(amends)).recordId;
  return [
    ...(kind ? [repeatKeyword(previous, kind)] : []),
    ...(author?.isImported ? [repeatKeyword(previous, 'import')] : []),
    ...keywords.filter((keyword) => !keyword.startsWith('repeats:')),
  ];
}

/** Whether a version with these keywords only repeats what somebody else wrote. */
export const repeatsAnotherAuthor = (keywords: readonly string[], previous: Uint8Array | null): boolean =>
  previous !== null && AUTHOR_KINDS.some((kind) => keywords.includes(repeatKeyword(previous, kind)));

/** Only the signer vouches for these keywords, so they name no person and never raise an entry's rank. */
function repeatedAuthorship(
  { hit: { previous }, keywords = [], origin }: Pick<RecordContent, 'hit' | 'keywords' | 'origin'>,
  signer: AuthorKind,
): Partial<Authorship> {
  if (!previous || !keywords.some(({ keyword }) => keyword.startsWith('repeats:'))) return {};
  const has = (source: AuthorKind | 'import'): boolean =>
    keywords.some(({ keyword }) => keyword === repeatKeyword(previous, source));
  const repeats = AUTHOR_KINDS.find(
    (kind) => has(kind) && (isClinicianKind(signer) || !isClinicianKind(kind)),
  );
  const isLowered = repeats !== undefined && isClinicianKind(signer) && !isClinicianKind(repeats);
  const claimed = isLowered ? repeats : has('import') && origin?.author?.kind;
  return {
    ...(has('import') && { isImported: true }),
    ...(repeats && { repeats, refiledBy: signer }),
    ...(claimed && { claimed }),
  };
}

const parsed = new WeakMap<Uint8Array, Resource | null>();

/** The resource in a record as FHIR R4, or undefined if it holds none. The object is shared, so do not change it. */
export function parseRecordResource(record: RecordContent): Resource | undefined {
  const { mediaType, resource, origin } = record;
  const known = parsed.get(resource);
  if (known !== undefined) return known ?? undefined;
  const json = mediaType.includes('json') ? parseStoredResource(resource) : undefined;
  const found = json && withAuthorship(withOrigin(json, origin), recordAuthorship(record));
  parsed.set(resource, found ?? null);
  return found;
}

/** Whether a record is labelled as FHIR but holds no resource. */
export const isMalformed = (record: RecordContent): boolean =>
  record.mediaType === 'application/fhir+json' && parseRecordResource(record) === undefined;

/** A record's bytes as FHIR R4, or undefined if they hold no resource. */
export function parseStoredResource(bytes: Uint8Array): Resource | undefined {
  if (isNestedTooDeeply(bytes)) return undefined;
  try {
    const value = parseJsonKeepingDecimals(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
    return isObject(value) && typeof value['resourceType'] === 'string' ? toR4(value as Resource) : undefined;
  } catch {
    return undefined;
  }
}

/** Leaves out each refiled version whose original, or an earlier refiled version of it, is among the records. */
export function withoutRepeats<T extends Pick<RecordContent, 'hit'>>(records: readonly T[]): readonly T[] {
  if (!records.some(({ hit }) => hit.refiled)) return records;
  const same = Map.groupBy(records, ({ hit }) => entryIdOf(hit));
  const rank = ({ hit }: T): number => (hit.refiled ? hit.height : 0);
  return records.filter((record) =>
    same.get(entryIdOf(record.hit))?.every((other) => rank(other) >= rank(record)),
  );
}

/** See `withoutRepeats`. */
export const withoutRepeatedHits = (hits: readonly Hit[]): Hit[] =>
  withoutRepeats(hits.map((hit) => ({ hit }))).map(({ hit }) => hit);

const unreplacedResources = (records: readonly RecordContent[]): Resource[] =>
  withoutRepeats(records)
    .filter(({ hit }) => !isReplaced(hit))
    .toSorted((a, b) => oldestFirst(a.hit, b.hit))
    .flatMap((record) => parseRecordResource(record) ?? []);

/** The current versions among `records`, in their order. `others` are further records that may supersede them. */
export function currentRecords<T extends RecordContent>(
  records: readonly T[],
  others: readonly RecordContent[] = [],
): T[] {
  const idOf = ({ hit }: RecordContent): string => entryIdOf(hit);
  const refiled = new Set(records.filter(({ hit }) => hit.refiled).map(idOf));
  const { superseded } = findVersions(
    unreplacedResources([...records, ...others.filter((one) => !refiled.has(idOf(one)))]),
  );
  return withoutRepeats(records).filter(
    (record) => !isReplaced(record.hit) && !superseded.has(parseRecordResource(record)),
  );
}

/**
 * The patient's and guardians' corrections among `records`, each with the clinician's record that it
 * corrects.
 */
export const findCorrections = <T extends RecordContent>(records: readonly T[]): Map<T, T> =>
  asRecords(findVersions(unreplacedResources(records)).corrections, records);

/** The superseded imports among `records`, each with the record that supersedes it. */
export const findSuccessors = <T extends RecordContent>(records: readonly T[]): Map<T, T> =>
  asRecords(findVersions(unreplacedResources(records)).successors, records);

function asRecords<T extends RecordContent>(
  pairs: ReadonlyMap<unknown, Resource>,
  records: readonly T[],
): Map<T, T> {
  if (pairs.size === 0) return new Map();
  const byResource = new Map<unknown, T>(records.map((record) => [parseRecordResource(record), record]));
  return new Map(
    [...pairs].flatMap((pair): [T, T][] => {
      const [one, other] = pair.map((resource) => byResource.get(resource));
      return one && other ? [[one, other]] : [];
    }),
  );
}

/**
 * Converts a correction to a separate resource, for an export or a summary. If it kept the id of the
 * clinician's entry, other systems would treat it as the newer version.
 */
export function separateCorrection<T extends RecordContent>(record: T, corrects: Uint8Array): T {
  if (parseRecordResource(record) === undefined) return record;
  const resource = { ...markCorrection(parseResource(record.resource)), id: toHex(record.hit.recordId) };
  const { fullUrl: _url, corrects: _version, ...origin } = record.origin ?? {};
  return {
    ...record,
    hit: { ...record.hit, corrects },
    resource: utf8(JSON.stringify(resource)),
    ...(record.origin && { origin }),
  };
}

/** The context for displaying these records, in which only current versions count. `known` is the patient. */
export function buildDisplayContext(
  records: readonly OpenedRecord[],
  known: Resource | undefined,
  init: { readonly nowMs?: number; readonly urls?: ReadonlyMap<string, Resource> } & Pick<
    RecordContext,
    'history' | 'share' | 'calendar'
  > = {},
): RecordContext {
  return createRecordContext(unreplacedResources(records), {
    nowMs: Date.now(),
    sharedAs: records.find(({ sharedAs }) => sharedAs)?.sharedAs,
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
  const byOriginal = new Map(
    hits.flatMap((hit) => (hit.refiled ? [[toHex(hit.refiled.recordId), hit]] : [])),
  );
  const byPrevious = new Map(hits.flatMap((hit) => (hit.previous ? [[toHex(hit.previous), hit]] : [])));
  const next = ({ amendedBy }: Hit): Hit | undefined =>
    amendedBy === null
      ? undefined
      : (byId.get(toHex(amendedBy)) ?? byOriginal.get(toHex(amendedBy)) ?? byPrevious.get(toHex(amendedBy)));
  const later = new Set(hits.map(next));
  return [...byId.values()]
    .filter((hit) => !later.has(hit))
    .map((first) => {
      const chain = [first];
      for (let hit = next(first); hit !== undefined; hit = next(hit)) chain.push(hit);
      return chain;
    });
}

/** The origin for a new version of an import that is no clinician's change, such as one that adds a label. */
export function uneditedOrigin(record: RecordContent): Origin {
  const [{ hit, origin = {} }, resource] = [record, parseRecordResource(record)];
  return resource ? withEditNote(origin, { resource, isEdited: hit.previous !== null }, resource) : origin;
}

/** Whether one of two records is a later import of the other. */
export function areImportedVersions(a: OpenedRecord, b: OpenedRecord): boolean {
  const { related, corrections } = findVersions(
    [a, b].flatMap((record) => parseRecordResource(record) ?? []),
  );
  return related.size + corrections.size > 0;
}
