/** Decides which extracts a record needs, so that a colleague reads from them what the patient reads from her documents. */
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
import { documentSections, isDocument, xmlOriginalsOf, type DocumentSection } from './document-sections.ts';
import { comparable, DAY_LENGTH, entryTimeMs, newestFirst, type Entry } from './entry.ts';
import { buildGroups, isUnread, RECENT_MS, type KeyInformationGroup } from './key-information.ts';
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
  /** A section's second notice, for the colleague who wrote the first one's document. */
  readonly isForWriter?: boolean;
}

interface Part {
  readonly title?: Phrase | undefined;
  readonly text: Phrase;
  readonly emptyReason?: 'nilknown' | 'unavailable' | undefined;
}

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
  const documents = context.resources.filter((one) => isDocument(one) && !isMedicationConfirmation(one));
  if (documents.length === 0) return [];
  const entries = documents
    .map((resource) => ({ resource, display: displayResource(resource, context) }))
    .toSorted(newestFirst);
  const all = buildGroups(context);
  return EXTRACT_SECTIONS.flatMap((section) => {
    const isHidden = (one: Resource): boolean =>
      [...sourcesOf(one, section, context), ...entriesOf(one, section, context)].some(isWithheld);
    const hidden = new Set(documents.filter(isHidden));
    // Equal texts are quoted once, so a withheld letter must make way for an older one that says the same.
    const resources = context.resources.filter((one) => !hidden.has(one));
    const shared = groupsOf(section, hidden.size === 0 ? all : buildGroups({ ...context, resources }));
    const current = section === 'drugs' ? withoutSupersededLists(entries, context) : entries;
    const extracts = section === 'conditions' ? [] : extractsOf(section, current, shared, context);
    const texts = new Set(extracts.flatMap(({ parts }) => parts.map(({ text }) => comparable(text))));
    const untold = new Set(
      groupsOf(section, all).flatMap(({ quotes, omitted }) =>
        [
          ...quotes.filter(
            ({ kind, text, rest }) => kind !== 'note' && rest !== '' && !texts.has(comparable(text)),
          ),
          // A notice that came with an imported export is passed on.
          ...omitted.filter((one) => isUnread(one) || one.reason === 'not-shared'),
        ].map(({ resource }) => resource),
      ),
    );
    // A reader who has the notice's document ignores the notice, so name the one that the fewest shares open.
    const candidates = entries.map(({ resource }) => resource).filter((one) => untold.has(one));
    const noticed = candidates.findLast(isWithheld) ?? candidates.at(-1);
    if (noticed === undefined) return extracts;
    const isOfPictures = candidates.every((one) => isPicture(one) && !isWithheld(one));
    const notice: Extract = { section, sources: [noticed], parts: [], ...(isOfPictures && { isOfPictures }) };
    // A treating colleague has his own notes, even if he has no other document.
    const writer = authorshipOf(noticed)?.writer ?? '';
    const other =
      delegates.includes(writer) && !isWithheld(noticed)
        ? candidates.findLast((one) => authorshipOf(one)?.writer !== writer)
        : undefined;
    return [...extracts, notice, ...(other ? [{ ...notice, sources: [other], isForWriter: true }] : [])];
  });
}

/** The diagnosis behind a quoted medicine has a record of its own, which the extract's readers may not have. */
const withoutReasons = (context: RecordContext): RecordContext => ({
  ...context,
  resolve: (reference, from) =>
    objectsOf(from?.['reasonReference']).some((one) => one === reference)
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

/** A TIFF file is usually a faxed letter, and a title such as "Allergy card" says what a picture shows. */
function isPicture({ content, description, type }: Resource): boolean {
  const files = objectsOf(content).flatMap(({ attachment }) => objectsOf(attachment));
  const titles = [description, at(type, 'text'), ...files.map(({ title }) => title)];
  return (
    files.length > 0 &&
    files.every(({ contentType }) => /^image\/(?!tif)/i.test(textOf(contentType) ?? '')) &&
    !titles.some((title) => ALLERGY_NAME.test(textOf(title) ?? ''))
  );
}

const groupsOf = (section: ExtractSection, groups: readonly KeyInformationGroup[]): KeyInformationGroup[] =>
  groups.filter((group) => group.section === section || group.section === `${section}-quoted`);

const partsOf = (document: Resource, section: ExtractSection, context: RecordContext): DocumentSection[] =>
  documentSections(document, context)?.filter((part) => part.section === section) ?? [];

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
function withoutSupersededLists(newest: readonly Entry[], context: RecordContext): Entry[] {
  const last = newest.find(
    ({ resource, display: { standing, about } }) =>
      standing === 'current' &&
      about === null &&
      !mayBeOtherPatient(resource) &&
      (entriesOf(resource, 'drugs', context).length > 0 ||
        partsOf(resource, 'drugs', context).some(
          (part) => part.kind === 'text' || (part.kind === 'absence' && part.absence.kind === 'none'),
        )),
  );
  const fromMs = Math.min((last && entryTimeMs(last)) ?? -Infinity, context.nowMs - RECENT_MS);
  return newest.filter((entry) => (entryTimeMs(entry) ?? fromMs) >= fromMs);
}

function extractsOf(
  section: ExtractSection,
  newest: readonly Entry[],
  groups: readonly KeyInformationGroup[],
  context: RecordContext,
): Extract[] {
  const quotes = Map.groupBy(
    groups.flatMap((group) => group.quotes).filter(({ kind }) => kind !== 'count'),
    ({ resource }) => resource,
  );
  const denying = new Set(groups.flatMap(({ absence }) => absence?.resources ?? []));
  const denied = new Set<string>();
  return newest.flatMap(({ resource, display: { time } }) => {
    let date = (time?.start ?? time?.end)?.slice(0, DAY_LENGTH);
    const told = (title: Phrase): Phrase =>
      resource.resourceType === 'List' ? withoutService(title) : title;
    const parts = (quotes.get(resource) ?? []).map(({ title, text, kind }): Part => ({
      title: title && told(title),
      text,
      emptyReason: kind === 'note' ? 'unavailable' : undefined,
    }));
    for (const part of denying.has(resource) ? partsOf(resource, section, context) : []) {
      if (part.kind !== 'absence' || part.absence.kind !== 'none') continue;
      const { text } = part.absence;
      if (denied.has(comparable(text))) continue;
      denied.add(comparable(text));
      parts.push({ text: told(text), emptyReason: 'nilknown' });
      if (part.asOf !== undefined) date = inEnglish(part.asOf) || undefined;
    }
    return parts.length === 0 ? [] : { section, sources: sourcesOf(resource, section, context), date, parts };
  });
}

const inEnglish = (phrase: Phrase): string => renderPhrase(phrase, ENGLISH_DISPLAY_MESSAGES);

/** Turns a List's "HIV clinic medications" into "clinic medications". The rest of a title may qualify its items. */
const withoutService = (title: Phrase): string =>
  inEnglish(title).replace(
    /^(?:[\p{L}-]+ ){1,3}(?=(?:clinic|service|department|unit|ward) \p{L})/iu,
    (name) => (hasStatus(name) || /\b(at|by|from|in|for)\b/i.test(name) ? name : ''),
  );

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
