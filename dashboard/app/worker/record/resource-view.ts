import {
  isNotesCompartment,
  isReplaced,
  originalOf,
  parseRecordResource,
  type OpenedRecord,
  type PhrClient,
} from '#client/sdk';
import {
  at,
  authorshipOf,
  cdasOf,
  changeOf,
  displayResource,
  headPhrase,
  isEnteredInError,
  isNestedTooDeeply,
  isObject,
  isOpenMedication,
  mayBeOtherPatient,
  medicineVersionOf,
  performerOf,
  rowText,
  textOf,
  timePhrase,
  valuePhrase,
  xmlOriginalsOf,
  type DisplayPart,
  type JsonObject,
  type LineAuthor,
  type MedicineVersion,
  type Phrase,
  type RecordContext,
  type Resource,
  type ResourceDisplay,
  type ResultFlag,
  type UncheckedReason,
} from '#client/clinical';
import { equalBytes, toHex } from '#crypto';
import { plainReadingOf, type PlainReading } from './measurements/plain-reading.ts';

/** The entries that have clinical actions: a medicine can be stopped or changed, a problem resolved or ruled out. */
export type EntryKind = 'medicine' | 'problem';

/** Undefined for an entry that has ended, and for every other type of resource. */
export function openEntryKind(
  resource: Resource,
  display: ResourceDisplay,
  context: RecordContext,
): EntryKind | undefined {
  if (display.standing === 'void' || display.about !== null) return undefined;
  if (['MedicationStatement', 'MedicationRequest'].includes(display.type))
    return display.standing !== 'excluded' && isOpenMedication({ resource, display }, context)
      ? 'medicine'
      : undefined;
  const isProblem = display.type === 'Condition' || display.type === 'AllergyIntolerance';
  return isProblem && display.standing === 'current' ? 'problem' : undefined;
}

/** A resource as sent to a page, which renders its phrases in its own language. */
export interface ResourceDisplayView {
  /** FHIR type. */
  type: string;
  head: Phrase;
  value: Phrase;
  reading?: PlainReading;
  parts: readonly DisplayPart[];
  flags: readonly ResultFlag[];
  /** Says that the value has no range, and whose range its flags rest on, if it has any. */
  rangeNote?: Phrase;
  unchecked?: UncheckedReason;
  time: Phrase;
  /** The date under which lists show it, at its original precision; empty if there is none. */
  written: string;
  /** The laboratory or doctor that the resource names as its source; empty if there is none. */
  by: Phrase;
  /** Why it is void: entered in error, or replaced. Null if it is valid. */
  struck: Phrase | null;
  /** Set for a note or file that was entered in error. It may be about somebody else, so its text is shown only on request. */
  isFolded?: true;
  /** Whether it was cancelled or not done. */
  isOff: boolean;
  /** The author according to the ledger. */
  author?: LineAuthor;
  entryKind?: EntryKind;
  /** Set for a medicine that has not ended. Lists show it instead of `value`. */
  medicine?: MedicineVersion;
  /** Set if a merge that was undone copied it. */
  mayBeOtherPatient?: true;
  /** For the patient's or a guardian's correction: the hex id of the clinician's entry. */
  corrects?: string;
  /** For a clinician's entry: the hex id of a correction attached to it. */
  correction?: string;
}

/**
 * The facts shown both in a list and on a record's own page. Ids are hex, and times are Unix milliseconds.
 */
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
  /** Null if it is not a FHIR resource. */
  read: ResourceDisplayView | null;
  /** Set if it is not a FHIR resource, and a merge that was undone copied it. */
  mayBeOtherPatient?: true;
}

/**
 * The date under which an entry is listed. A stop or other change uses its own date, not the start of the
 * medicine or problem. A medicine without a start date uses the date on which this version was recorded.
 */
function listedDate(resource: Resource, { time }: ResourceDisplay): string {
  const asserted = textOf(resource['dateAsserted']);
  // Ignore `lastUpdated` on imported records, because it may be the date of a data migration.
  const edited = authorshipOf(resource)?.isImported ? undefined : textOf(at(resource, 'meta', 'lastUpdated'));
  return changeOf(resource)?.date ?? time?.start ?? time?.end ?? (asserted && (edited ?? asserted)) ?? '';
}

/** Whether our importer made this resource from a CDA file, so that its inline attachments only repeat the original. */
export const isImportedCda = (resource: Resource): boolean =>
  xmlOriginalsOf(resource).some((url) => /^Binary\/b-[\da-f]+-xml$/.test(url));

/** Whether this version, or the current one that replaced it, was entered in error. */
function isRetracted(resource: Resource, context: RecordContext): boolean {
  const record = authorshipOf(resource)?.record;
  const next =
    record === undefined
      ? undefined
      : context.resources.find((one) => authorshipOf(one)?.previous === record);
  // The context lacks the versions between this one and the current one.
  const id = textOf(resource['id']);
  const current =
    next ?? (id === undefined ? undefined : context.resolve(`${resource.resourceType}/${id}`, resource));
  return isEnteredInError(current ?? resource) || (next === undefined && isEnteredInError(resource));
}

/** More rows than the excerpt of a letter has room for. */
const EXCERPT_ROWS_MAX = 20;

/** `isAmended` means that a newer version has replaced it. */
export function resourceDisplayView(
  resource: Resource,
  displayContext: RecordContext,
  isAmended = false,
): ResourceDisplayView {
  const display = displayResource(resource, displayContext);
  const isVoid = display.standing === 'void' || isAmended;
  const [why = { word: 'older-version' } as const] = display.standing === 'void' ? display.labels : [];
  const author = authorshipOf(resource);
  const [corrects, correction] = [
    displayContext.correctedEntry(resource),
    displayContext.correctionsOf(resource)[0],
  ].map((other) => authorshipOf(other)?.record);
  const entryKind = isVoid || corrects ? undefined : openEntryKind(resource, display, displayContext);
  const medicine = entryKind && medicineVersionOf(resource, displayContext);
  // A patient's "entered in error" correction of a clinician's entry is itself a valid statement, so it must
  // not be struck out.
  const isStruck = isVoid && corrects === undefined;
  const isFolded = isStruck && display.type === 'DocumentReference' && isRetracted(resource, displayContext);
  const [cda] = cdasOf(resource, displayContext);
  const reading = plainReadingOf(resource);
  const isLetter = isImportedCda(resource);
  const excerpt = cda?.rows
    .filter(({ isHeading }) => !isHeading)
    .slice(0, EXCERPT_ROWS_MAX)
    .map((row) => rowText(row, ', ') + (row.style === 'title' ? ':' : ';'));
  return {
    ...(author && {
      author: { kind: author.kind, writer: author.writer, isImported: author.isImported || isLetter },
    }),
    ...(entryKind && { entryKind }),
    ...(reading && { reading }),
    ...(medicine && { medicine }),
    ...(mayBeOtherPatient(resource) && { mayBeOtherPatient: true }),
    ...(corrects && { corrects }),
    ...(correction && { correction }),
    type: display.type,
    head: headPhrase(isStruck ? { ...display, labels: [] } : display),
    value: isLetter && excerpt ? excerpt.join(' ') : valuePhrase({ ...display, flags: [], parts: [] }),
    parts: isVoid ? [] : display.parts,
    flags: isVoid ? [] : display.flags,
    ...(!isVoid && display.unchecked && { unchecked: display.unchecked }),
    ...(display.rangeNote && { rangeNote: display.rangeNote }),
    time: timePhrase(display.time),
    written: listedDate(resource, display),
    by: performerOf(resource, displayContext) || (cda?.author ?? ''),
    struck: isFolded ? { word: 'entered-in-error' } : isStruck ? why : null,
    ...(isFolded && { isFolded }),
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
    writer: toHex(originalOf(hit).writer),
    isOwn: equalBytes(hit.writer, client.keys.id),
    height: hit.height,
    anchoredMs: originalOf(hit).timeMs,
    category: isNotesCompartment(hit.compartment) ? 'document' : hit.compartment.category,
    period: hit.compartment.period,
    mediaType,
    read: resource === undefined ? null : resourceDisplayView(resource, displayContext, isReplaced(hit)),
    ...(resource === undefined && record.isMergeUndone && { mayBeOtherPatient: true }),
  };
}

/** Parses a record's untrusted bytes as JSON; undefined if they are not JSON. */
export function parseRecordJson(bytes: Uint8Array): JsonObject | undefined {
  if (isNestedTooDeeply(bytes)) return undefined;
  try {
    const value: unknown = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
