/**
 * Derived records: those that a client writes by itself, from entries that may be another institution's. An archive never
 * gets their secrets. `tests/gates/record-writers.test.ts` lists every place that writes a record, so that a new kind
 * cannot be left undecided.
 */
import { equalBytes, toHex } from '#crypto';
import { readRecord, type Get } from '#consensus/ledger';
import { at } from '#client/clinical';
import { SUMMARY_KEYWORD } from '../../network/journal/journal-entry.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { SET_ASIDE_KEYWORD } from '../../reading/entries/unreadable-records.ts';
import { isDuplicateFlagKeyword } from '../../records/duplicates/flag.ts';
import { listAttachedFiles } from '../../records/files/attachments.ts';
import { ERASED_KEYWORD, EXTRACT_KEYWORD, FILE_KEYWORD } from '../../records/search/tag-match.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { isRefiled } from '../../records/store/refiled.ts';
import type { QueuedRecord } from '../../records/store/seal-and-upload.ts';
import { repeatsAnotherAuthor } from '../../records/store/versions.ts';

/** Emergency summaries; extracts, their notices and a merge's receipts; and the marks of set-aside and erased entries. */
const DERIVED_KEYWORDS: ReadonlySet<string> = new Set([
  SUMMARY_KEYWORD,
  EXTRACT_KEYWORD,
  SET_ASIDE_KEYWORD,
  ERASED_KEYWORD,
]);

/** A merge ends the alert about a duplicate with a derived version, so in an archive that alert would never end. */
const isDerivedKeyword = (keyword: string): boolean =>
  DERIVED_KEYWORDS.has(keyword) || isDuplicateFlagKeyword(keyword);

/** Whether a record that is being written is derived. Everything that a merge writes is. */
export function isDerived(record: QueuedRecord, { isMerging }: CallOptions): boolean {
  const { amends, nonce, keywords } = record;
  return (
    isMerging === true ||
    record.isDerived === true ||
    keywords.some(isDerivedKeyword) ||
    (amends !== undefined && nonce !== undefined && equalBytes(nonce, amends.recordId))
  );
}

/** The id of the version that a refiled one repeats, since no archive gets the refiled one. Any other id is returned as it is. */
export function skipRefiled(get: Get, id: Uint8Array): Uint8Array {
  let original = id;
  for (
    let entry = readRecord(get, id);
    entry?.previous && isRefiled(entry);
    entry = readRecord(get, original)
  )
    original = entry.previous;
  return original;
}

/** What is remembered of a stored record, to decide about it together with the others. */
export interface StoredFacts extends Pick<OpenedRecord, 'hit'> {
  readonly isDerived: boolean;
  readonly isSetAsideNote: boolean;
  /** The hex id of the file of which it is a part or the manifest. */
  readonly partOf: string | undefined;
  /** The hex ids of the files to which it refers. */
  readonly files: readonly string[];
}

/** @param previous the version before it that was not merely refiled */
export function factsOf(record: OpenedRecord, previous: Uint8Array | null): StoredFacts {
  const { hit, origin, claim } = record;
  const keywords = record.keywords.map(({ keyword }) => keyword);
  // A correction of a merged copy keeps its origin, but is its writer's own.
  const isMerged =
    origin?.duplicate !== undefined && (hit.previous === null || at(claim, 'id') === toHex(hit.recordId));
  return {
    hit,
    isDerived:
      isMerged ||
      keywords.some(isDerivedKeyword) ||
      isRefiled({ ...hit, id: hit.recordId }) ||
      repeatsAnotherAuthor(keywords, previous),
    isSetAsideNote: keywords.includes(SET_ASIDE_KEYWORD),
    partOf: keywords.find((keyword) => FILE_KEYWORD.test(keyword))?.split(':')[1],
    files: listAttachedFiles([record]).map(({ file }) => file),
  };
}

/**
 * Returns a function that says whether a stored record is derived. That is unknown for the part of a file to which none of
 * its writer's entries refers, because a merge uploads a file before its entry.
 * @param all the facts of every record of one writer and patient
 */
export function derivedAmong(all: readonly StoredFacts[]): (one: StoredFacts) => boolean | undefined {
  // The entries that a set-aside restores are committed with its note.
  const setAsideHeights = new Set(
    all.flatMap(({ hit, isSetAsideNote }) => (isSetAsideNote ? hit.height : [])),
  );
  // A file was uploaded for the first entry that refers to it, which comes last here.
  const firstEntries = new Map(
    all
      .toSorted((a, b) => b.hit.sequence - a.hit.sequence)
      .flatMap((entry) => entry.files.map((file) => [file, entry] as const)),
  );
  return (one) => {
    if (one.isDerived || setAsideHeights.has(one.hit.height)) return true;
    return one.partOf === undefined ? false : firstEntries.get(one.partOf)?.isDerived;
  };
}
