/**
 * Decides which extracts a record needs, so that a colleague reads from them what the patient reads from her documents.
 *
 * An extract repeats one section of one document, such as a letter's allergies, for shares that lack the document. A
 * notice is an extract without text, which says only that documents have more.
 */
import { isMedicationConfirmation } from '../../category.ts';
import { escapeMarkup } from '../../escape-markup.ts';
import {
  EXTRACT_SECTIONS,
  EXTRACT_SYSTEM,
  IMPORTED_TAG,
  UNREAD_PICTURES,
  type ExtractSection,
} from '../../fhir/extract.ts';
import { authorshipOf } from '../../identity/authorship.ts';
import { referencesIn } from '../../identity/reference.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { ALLERGY_NAME } from '../../meaning/sections.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../../resource.ts';
import { ENGLISH_DISPLAY_MESSAGES } from '../../wording/english.ts';
import { renderPhrase, type Phrase } from '../../wording/phrase.ts';
import { displayResource } from '../display-resource.ts';
import { xmlOriginalsOf } from '../../cda/attached-cda.ts';
import { documentSections, isDocument, type DocumentSection } from './document-sections.ts';
import { comparable, DAY_LENGTH, entryTimeMs, newestFirst, type Entry } from './entry.ts';
import { buildGroups, isUnread, RECENT_MS, type KeyInformationGroup, type Quote } from './key-information.ts';
import { sectionsOf } from './lines.ts';
import { hasStatus } from './quote-rows.ts';
import { mayBeOtherPatient, OTHER_PATIENT_TAG } from '../../identity/undone-merge.ts';

export interface Extract {
  readonly section: ExtractSection;
  /** The document, and then the other resources whose content the extract repeats. */
  readonly sources: readonly Resource[];
  readonly date?: string | undefined;
  /** Empty in a notice. */
  readonly parts: readonly Part[];
  /** See `UNREAD_PICTURES`. */
  readonly isOfPictures?: boolean;
  /** See `isInterimNotice`. */
  readonly isInterim?: boolean;
}

interface Part {
  readonly title?: Phrase | undefined;
  readonly text: Phrase;
  readonly emptyReason?: 'nilknown' | 'unavailable' | undefined;
}

/** A picture, such as `image/jpeg`. `image/tiff` is usually a faxed letter. */
const PICTURE_TYPE = /^image\/(?!tif)/i;
/** Up to three words that name a service: the "HIV " of "HIV clinic medications". */
const SERVICE_NAME = /^(?:[\p{L}-]+ ){1,3}(?=(?:clinic|service|department|unit|ward) \p{L})/iu;
/** Shows that such words qualify the items, as in "Started by clinic staff". */
const PREPOSITION = /\b(at|by|from|in|for)\b/i;

/**
 * Plans an extract of each document that the key information quotes, and a notice for each section of which
 * documents say more. Problem lists only get the notice: an old letter's diagnoses are its history.
 * @param delegates the hex ids of the people who have a share
 */
export function planExtracts(
  whole: RecordContext,
  isWithheld: (resource: Resource) => boolean,
  delegates: readonly string[] = [],
): Extract[] {
  const context = withoutReasons(whole);
  const documents = context.resources
    .filter((resource) => isDocument(resource) && !isMedicationConfirmation(resource))
    .map((resource) => ({ resource, display: displayResource(resource, context) }))
    .toSorted(newestFirst);
  if (documents.length === 0) return [];
  const resources = documents.map(({ resource }) => resource);
  const allGroups = buildGroups(context);
  return EXTRACT_SECTIONS.flatMap((section) => {
    const hasWithheldContent = (document: Resource): boolean =>
      [...sourcesOf(document, section, context), ...entriesOf(document, section, context)].some(isWithheld);
    const hidden = new Set(resources.filter(hasWithheldContent));
    // Equal texts are quoted once, so a withheld letter must make way for an older one that says the same.
    const sharedGroups = hidden.size === 0 ? allGroups : buildGroups(without(hidden, context));
    const current = section === 'drugs' ? withoutSupersededLists(documents, context) : documents;
    const extracts =
      section === 'conditions' ? [] : extractsOf(section, current, groupsOf(section, sharedGroups), context);
    const unquoted = unquotedSources(groupsOf(section, allGroups), extracts);
    const needingNotice = resources.filter((document) => unquoted.has(document));
    return [...extracts, ...noticesOf(section, needingNotice, isWithheld, delegates)];
  });
}

/** The resources that say more in these groups than the extracts repeat, or that may do so. */
function unquotedSources(
  groups: readonly KeyInformationGroup[],
  extracts: readonly Extract[],
): Set<Resource | undefined> {
  const repeated = new Set(extracts.flatMap(({ parts }) => parts.map(({ text }) => comparable(text))));
  const saysMore = ({ kind, text, rest }: Quote): boolean =>
    kind !== 'note' && rest !== '' && !repeated.has(comparable(text));
  const entries = groups.flatMap(({ quotes, omitted }) => [
    ...quotes.filter(saysMore),
    // A notice that came with an imported export is passed on.
    ...omitted.filter((omission) => isUnread(omission) || omission.reason === 'not-shared'),
  ]);
  return new Set(entries.map(({ resource }) => resource));
}

/**
 * A section's notice. A reader who has the notice's document ignores the notice, so it names the document that the
 * fewest shares open: the oldest withheld one, or else the oldest.
 * @param documents those that say more than the extracts, newest first
 */
function noticesOf(
  section: ExtractSection,
  documents: readonly Resource[],
  isWithheld: (resource: Resource) => boolean,
  delegates: readonly string[],
): Extract[] {
  const source = documents.findLast(isWithheld) ?? documents.at(-1);
  if (source === undefined) return [];
  const isOfPictures = documents.every((document) => isPicture(document) && !isWithheld(document));
  const notice: Extract = { section, sources: [source], parts: [], ...(isOfPictures && { isOfPictures }) };
  // A treating colleague has his own notes, even if he has no other document. He needs a notice of somebody else's.
  const writer = authorshipOf(source)?.writer ?? '';
  if (!delegates.includes(writer) || isWithheld(source)) return [notice];
  const byOtherWriter = documents.findLast((document) => authorshipOf(document)?.writer !== writer);
  return byOtherWriter ? [notice, { ...notice, sources: [byOtherWriter] }] : [notice];
}

const without = (hidden: ReadonlySet<Resource>, context: RecordContext): RecordContext => ({
  ...context,
  resources: context.resources.filter((resource) => !hidden.has(resource)),
});

/** The diagnosis behind a quoted medicine has a record of its own, which the extract's readers may not have. */
const withoutReasons = (context: RecordContext): RecordContext => ({
  ...context,
  resolve: (reference, from) =>
    objectsOf(from?.['reasonReference']).some((reason) => reason === reference)
      ? undefined
      : context.resolve(reference, from),
});

/**
 * Builds an extract's resource. It omits the document's title and authors, which can reveal its subject.
 * @param ids see `extractSources`
 */
export function extractResource(
  { section, sources, date, parts, isOfPictures, isInterim }: Extract,
  ids: readonly string[],
): Resource {
  const tag = [
    ...(authorshipOf(sources[0])?.isImported ? [IMPORTED_TAG] : []),
    ...(mayBeOtherPatient(sources[0]) ? [OTHER_PATIENT_TAG] : []),
  ];
  const emptyReason = { ...reasonConcept('withheld'), ...(isOfPictures && { text: UNREAD_PICTURES }) };
  return {
    resourceType: 'Composition',
    meta: tag.length > 0 ? { tag } : undefined,
    status: isInterim ? 'preliminary' : 'final',
    type: { coding: [{ system: EXTRACT_SYSTEM, code: section }] },
    date,
    relatesTo: ids.map((value) => ({ code: 'transforms', targetIdentifier: { value } })),
    section: parts.length === 0 ? [{ emptyReason }] : parts.map(sectionElement),
  };
}

/** Whether a document has only pictures, and no title such as "Allergy card" that says what they show. */
function isPicture({ content, description, type }: Resource): boolean {
  const files = objectsOf(content).flatMap(({ attachment }) => objectsOf(attachment));
  const titles = [description, at(type, 'text'), ...files.map(({ title }) => title)];
  return (
    files.length > 0 &&
    files.every(({ contentType }) => PICTURE_TYPE.test(textOf(contentType) ?? '')) &&
    !titles.some((title) => ALLERGY_NAME.test(textOf(title) ?? ''))
  );
}

const groupsOf = (section: ExtractSection, groups: readonly KeyInformationGroup[]): KeyInformationGroup[] =>
  groups.filter((group) => group.section === section || group.section === `${section}-quoted`);

const partsOf = (document: Resource, section: ExtractSection, context: RecordContext): DocumentSection[] =>
  documentSections(document, context)?.filter((part) => part.section === section) ?? [];

/** A document, its XML originals, and the resources that it lists in this section. */
const sourcesOf = (document: Resource, section: ExtractSection, context: RecordContext): Resource[] => [
  document,
  ...xmlOriginalsOf(document).flatMap((url) => context.resolve(url, document) ?? []),
  ...partsOf(document, section, context).flatMap((part) => (part.kind === 'listed' ? part.resource : [])),
];

/** A document's entries that have records of their own. Its text usually names them too. */
const entriesOf = (document: Resource, section: ExtractSection, context: RecordContext): Resource[] =>
  referencesIn(document)
    .flatMap((reference) => context.candidatesFor(reference, document))
    .filter((entry) => sectionsOf(entry).includes(section));

/**
 * Drops the medication lists that are over a year old and have a successor. Newer ones all stay, because a
 * specialist's letter may list only that specialist's medicines.
 */
function withoutSupersededLists(documents: readonly Entry[], context: RecordContext): Entry[] {
  const newestList = documents.find(
    (document) => appliesToPatient(document) && listsMedicines(document.resource, context),
  );
  const fromMs = Math.min((newestList && entryTimeMs(newestList)) ?? -Infinity, context.nowMs - RECENT_MS);
  return documents.filter((document) => (entryTimeMs(document) ?? fromMs) >= fromMs);
}

/** Whether a document is in force, and is about the patient herself. */
const appliesToPatient = ({ resource, display: { standing, about } }: Entry): boolean =>
  standing === 'current' && about === null && !mayBeOtherPatient(resource);

/** Whether a document names medicines, or says that there are none. */
const listsMedicines = (document: Resource, context: RecordContext): boolean =>
  entriesOf(document, 'drugs', context).length > 0 ||
  partsOf(document, 'drugs', context).some((part) => part.kind === 'text' || isDenial(part));

/** Whether a part says that its section is empty, as "No known allergies" does. */
const isDenial = (part: DocumentSection): part is DocumentSection & { kind: 'absence' } =>
  part.kind === 'absence' && part.absence.kind === 'none';

/**
 * An extract for each document that these groups quote, or from which they take a denial. Only the newest document
 * repeats each denial.
 * @param documents newest first
 */
function extractsOf(
  section: ExtractSection,
  documents: readonly Entry[],
  groups: readonly KeyInformationGroup[],
  context: RecordContext,
): Extract[] {
  const quotes = Map.groupBy(
    groups.flatMap((group) => group.quotes).filter(({ kind }) => kind !== 'count'),
    ({ resource }) => resource,
  );
  const denyingDocuments = new Set(groups.flatMap(({ absence }) => absence?.resources ?? []));
  const seenDenials = new Set<string>();
  const extracts: Extract[] = [];
  for (const { resource, display } of documents) {
    let date = (display.time?.start ?? display.time?.end)?.slice(0, DAY_LENGTH);
    const parts = (quotes.get(resource) ?? []).map(quotedPart);
    const denials = denyingDocuments.has(resource)
      ? partsOf(resource, section, context).filter(isDenial)
      : [];
    for (const { absence, asOf } of denials) {
      if (seenDenials.has(comparable(absence.text))) continue;
      seenDenials.add(comparable(absence.text));
      parts.push({ text: withoutServiceName(absence.text, resource), emptyReason: 'nilknown' });
      if (asOf !== undefined) date = inEnglish(asOf) || undefined;
    }
    if (parts.length > 0)
      extracts.push({ section, sources: sourcesOf(resource, section, context), date, parts });
  }
  return extracts;
}

const quotedPart = ({ resource, title, text, kind }: Quote): Part => ({
  title: title && withoutServiceName(title, resource),
  text,
  emptyReason: kind === 'note' ? 'unavailable' : undefined,
});

const inEnglish = (phrase: Phrase): string => renderPhrase(phrase, ENGLISH_DISPLAY_MESSAGES);

/** Turns a List's "HIV clinic medications" into "clinic medications". The rest of a title may qualify its items. */
function withoutServiceName(title: Phrase, document: Resource): Phrase {
  if (document.resourceType !== 'List') return title;
  return inEnglish(title).replace(SERVICE_NAME, (words) =>
    hasStatus(words) || PREPOSITION.test(words) ? words : '',
  );
}

const reasonConcept = (code: string): JsonObject => ({
  coding: [{ system: 'http://terminology.hl7.org/CodeSystem/list-empty-reason', code }],
});

function sectionElement({ title = '', text, emptyReason }: Part): JsonObject {
  const rows = inEnglish(text)
    .split('\n')
    .map((row) => `<p>${escapeMarkup(row)}</p>`);
  return {
    title: inEnglish(title) || undefined,
    text: { status: 'additional', div: `<div xmlns="http://www.w3.org/1999/xhtml">${rows.join('')}</div>` },
    emptyReason: emptyReason && reasonConcept(emptyReason),
  };
}
