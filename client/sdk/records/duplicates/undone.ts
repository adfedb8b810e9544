/**
 * Decides which records may belong to another patient: those that came from a duplicate which the ledger no longer links
 * to their chart. Readers decide this each time, so it holds whichever program made or undid the merge. Loaded on demand.
 */
import { equalBytes, fromHex, toHex, utf8 } from '#crypto';
import { duplicatesLinkedTo, readPerson, survivorsOf, type Get } from '#consensus/ledger';
import {
  ENGLISH_DISPLAY_MESSAGES,
  isObject,
  objectsOf,
  readEntryAuthorship,
  readEntryOrigin,
  setOtherPatientTag,
  type JsonObject,
} from '#client/clinical';
import { isOutsideScope } from '#node/api';
import { followState, type StateReader } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { OpenedRecord } from '../store/open-record.ts';
import type { QueuedRecord } from '../store/seal-and-upload.ts';
import { DUPLICATE_ORIGIN, duplicateNamedBy } from '../store/stored-origin.ts';
import { verifyCopy } from './copy-origin.ts';

/** Stands for a duplicate that a summary does not name. */
const UNNAMED = '';
const COPIED = ENGLISH_DISPLAY_MESSAGES['copied-by'].replace('{who}', '');
const WARNING = `${ENGLISH_DISPLAY_MESSAGES['other-patient']}, `;

function isUndone(get: Get, patient: Uint8Array, duplicate: string): boolean {
  if (duplicate === UNNAMED) return duplicatesLinkedTo(get, patient).length === 0;
  const source = fromHex(duplicate);
  // An export from another network names a duplicate that was never here.
  if (readPerson(get, source) === undefined) return false;
  return ![source, ...survivorsOf(get, source, patient)].some((id) => equalBytes(id, patient));
}

/** One of `OpenedRecord.merges`. */
const mergeState = (get: Get, patient: Uint8Array, duplicate: string): string =>
  [toHex(patient), duplicate, isUndone(get, patient, duplicate)].join();

/** See `Records.hasMergeChanged`. */
export const hasMergeChanged = (
  state: StateReader,
  merges: readonly string[],
  options: CallOptions,
): Promise<boolean> =>
  followState(
    state,
    (get) =>
      merges.filter((known) => {
        const [patient = '', duplicate = UNNAMED] = known.split(',');
        return mergeState(get, fromHex(patient), duplicate) !== known;
      }).length > 0,
    options,
  );

async function checkMerge(
  state: StateReader,
  patient: Uint8Array,
  duplicate: string,
  options: CallOptions,
): Promise<{ merge?: string; isUndone: boolean; isForeign: boolean }> {
  try {
    return await followState(
      state,
      (get) => ({
        merge: mergeState(get, patient, duplicate),
        isUndone: isUndone(get, patient, duplicate),
        isForeign: duplicate !== UNNAMED && !readPerson(get, fromHex(duplicate)),
      }),
      options,
    );
  } catch (error) {
    // An imported export can name a record that was never merged into this one, which its patient may not read.
    if (isOutsideScope(error)) return { isUndone: true, isForeign: false };
    throw error;
  }
}

/** Checks a copy, a later version of one, or an emergency summary against the ledger, and tags what may be another patient's. */
export async function checkCopies(
  state: StateReader,
  record: OpenedRecord,
  options: CallOptions,
): Promise<OpenedRecord> {
  const { hit, claim, resource } = record;
  const { copy: _unchecked, ...origin } = record.origin ?? {};
  const summary = origin.duplicate === undefined ? parseObject(resource) : undefined;
  const duplicates = summary ? duplicatesIn(summary) : [origin.duplicate ?? []].flat();
  if (duplicates.length === 0) return record;
  const [copy, checked] = await Promise.all([
    verifyCopy(state, record, claim, options),
    Promise.all(duplicates.map((id) => checkMerge(state, hit.patient, id, options))),
  ]);
  const merges = checked.flatMap(({ merge }) => merge ?? []);
  const undone = duplicates.filter((_, at) => checked[at]?.isUndone);
  const isForeign = origin.duplicate !== undefined && checked[0]?.isForeign === true;
  // The original came from a merge in another network, so only the merge that made this copy can be undone here.
  if (isForeign && copy && copy.patient !== origin.duplicate)
    return await checkCopies(state, { ...record, origin: { ...origin, duplicate: copy.patient } }, options);
  if (summary)
    return { ...record, merges, ...(undone.length > 0 && { resource: tagSummary(summary, undone) }) };
  // An imported export keeps the tag that it came with.
  const isImport = claim === undefined && hit.previous === null;
  const tagged = isImport && undone.length === 0 ? resource : setOtherPatientTag(resource, undone.length > 0);
  return {
    ...record,
    merges,
    isMergeUndone: undone.length > 0,
    origin: { ...origin, ...(copy && { copy }) },
    resource: tagged,
  };
}

/** Makes a doctor's new version of a tagged entry the patient's own, by dropping its link to the duplicate. */
export function keptVersion({ origin: inherited = {}, ...record }: QueuedRecord): QueuedRecord {
  const { duplicate: _duplicate, ...source } = inherited;
  const { file, fileId: _fileId, ...rest } = source;
  const origin = file === DUPLICATE_ORIGIN ? rest : source;
  return {
    ...record,
    ...(record.resource instanceof Uint8Array && { resource: setOtherPatientTag(record.resource, false) }),
    ...(Object.keys(origin).length > 0 && { origin }),
  };
}

function parseObject(bytes: Uint8Array): JsonObject | undefined {
  try {
    const value: unknown = JSON.parse(new TextDecoder().decode(bytes));
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function duplicateOf(entry: JsonObject): string | undefined {
  const { duplicate, copiedBy } = readEntryAuthorship(entry) ?? {};
  return duplicate ?? duplicateNamedBy(readEntryOrigin(entry).origin) ?? (copiedBy && UNNAMED);
}

function duplicatesIn(summary: JsonObject): string[] {
  const named = new Set(objectsOf(summary['entry']).flatMap((entry) => duplicateOf(entry) ?? []));
  // A quote from a copied document has no entry.
  return named.size === 0 && JSON.stringify(summary).includes(COPIED) ? [UNNAMED] : [...named];
}

/** The narrative does not say which duplicate a line came from, so each copy there gets the warning. */
function tagSummary(summary: JsonObject, undone: readonly string[]): Uint8Array {
  const entry = objectsOf(summary['entry']).map((one) => {
    if (!undone.some((id) => id === duplicateOf(one))) return one;
    return { ...one, resource: parseObject(setOtherPatientTag(utf8(JSON.stringify(one['resource'])), true)) };
  });
  const text = JSON.stringify({ ...summary, entry }).replaceAll(WARNING + COPIED, COPIED);
  return utf8(text.replaceAll(COPIED, WARNING + COPIED));
}
