/**
 * The allergy, medication, problem, directive, alert, implant and pregnancy sections of CDA documents, FHIR Compositions and Lists. Sections are found by
 * their LOINC codes, or by their titles if they have none, and quoted with their titles and rows. Nothing in the text is interpreted, except a bare "none".
 */
import { categoryOf, isMedicationConfirmation } from '../../category.ts';
import { documentWordsText, hasDocumentTag } from '../../fhir/document-index.ts';
import { extractSectionOf } from '../../fhir/extract.ts';
import { isConvertedOriginal, isOriginal, originalText } from '../../codes/hl7-names.ts';
import { isXml, readCda, xmlAttachments } from '../../cda/attached-cda.ts';
import type { CdaNarrative, CdaSection } from '../../cda/narrative.ts';
import { at, lookupOwn, objectsOf, textOf, type JsonObject, type Resource } from '../../resource.ts';
import { conceptCodes, conceptName, firstConceptCode } from '../../datatypes/codeable-concept.ts';
import { isMachineNarrative } from '../../datatypes/narrative.ts';
import { narrativeRows } from '../../datatypes/html.ts';
import { CELL, rowText, type NarrativeRow } from '../../datatypes/narrative-lines.ts';
import { displayResource } from '../display-resource.ts';
import { keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { attachedText } from '../../datatypes/attached-text.ts';
import {
  absenceStatement,
  isCodedUnknown,
  noneKnownIn,
  writtenAbsence,
  type AbsenceStatement,
} from '../../meaning/absence.ts';
import { DIRECTIVE_CODES, DIRECTIVE_NAME } from '../../meaning/directive.ts';
import { comparable, contentPhrase } from './entry.ts';
import { isHeadingCell } from './quote-columns.ts';
import { hasStatus, ROW_BREAK } from './quote-rows.ts';
import {
  ALLERGY_NAME,
  keyInformationSectionFor,
  PREGNANCY,
  PREGNANT,
  type KeyInformationSectionId,
} from '../../meaning/sections.ts';
import { isNarrowTitle } from '../../meaning/section-title.ts';

/**
 * The content of one section of a document: a text to quote, a statement that it is empty, or something
 * unreadable.
 */
export type DocumentSection = {
  readonly section: KeyInformationSectionId;
  readonly title?: string | undefined;
} & (
  | {
      /** `note`: the section's codes say that it is empty, so its text is probably not an entry. */
      readonly kind: 'text' | 'note' | 'count';
      readonly text: string;
      /** The text without the rows that the section's entries name. */
      readonly rest?: string;
      /** Set if the text was built from the names of the section's coded entries. */
      readonly isFromCodes?: boolean;
    }
  | { readonly kind: 'unreadable' }
  | { readonly kind: 'not-shared' }
  | { readonly kind: 'other-person' }
  | { readonly kind: 'listed'; readonly resource: Resource; readonly flag?: string }
  | { readonly kind: 'absence'; readonly absence: AbsenceStatement; readonly asOf?: Phrase }
);

const SECTION_CODES: Readonly<Record<string, KeyInformationSectionId>> = {
  '48765-2': 'allergies',
  '52472-8': 'allergies',
  '10155-0': 'allergies',
  '10160-0': 'drugs',
  '10183-2': 'drugs',
  '75311-1': 'drugs',
  '42346-7': 'drugs',
  '19009-0': 'drugs',
  '11450-4': 'conditions',
  '11535-2': 'conditions',
  '78375-3': 'conditions',
  '29548-5': 'conditions',
  ...Object.fromEntries(DIRECTIVE_CODES.map((code) => [code, 'directives'])),
  '104605-1': 'alerts',
  '46264-8': 'devices',
  ...Object.fromEntries(['10162-6', ...PREGNANCY].map((code) => [code, 'pregnancy'])),
};
const SECTION_TITLES: readonly (readonly [RegExp, KeyInformationSectionId])[] = [
  [ALLERGY_NAME, 'allergies'],
  [/m[eé]di[ck](a[tcçmz]|ine[sr])/i, 'drugs'],
  // After most other words, "medicine" is a specialty.
  [
    /(^|\b(current|regular|usual|your|new|home|discharge|prescribed|stopped) )medicine\b(?! (consult|clinic))|medicine list/i,
    'drugs',
  ],
  [/^(?!.*(alcohol|tobacco|smoking|recreational|illicit|illegal|street|abuse|misuse)).*\bdrugs\b/i, 'drugs'],
  [/probl[eè]m|diagn[oó]s(is|es|e|en)\b/i, 'conditions'],
  [DIRECTIVE_NAME, 'directives'],
  [/advanced directive|^(code|resuscitation) status/i, 'directives'],
  [PREGNANT, 'pregnancy'],
];
/** Sections that document templates include even when they are empty. */
const OPTIONAL_SECTIONS: ReadonlySet<KeyInformationSectionId> = new Set([
  'directives',
  'alerts',
  'devices',
  'pregnancy',
]);
const PLACEHOLDER = /^(none|n\/a|unknown|no (information|data)( available)?|not (indicated|recorded))\.?$/i;
const FAMILY_HISTORY = '10157-6';
const PERSON_TITLE =
  /^(?:newborn|neonate|baby|infant|child|twin|fo?etus|mother|maternal|father|partner|donor)(?:['’]s)?(?: (?:details|information|history|\w))?\W*$/i;
const LOINC_CODE = /^\d+-\d$/;
const SECTION_DEPTH_MAX = 6;

/** CSS classes of the paragraphs in which our own patient summaries keep text that has no entry. */
export const SUMMARY_NOTE_CLASSES = {
  text: 'summary-quote',
  note: 'summary-quote note',
  count: 'summary-omitted',
} as const;
/**
 * The title of the section in which our own patient summaries keep entries that the standard IPS sections do
 * not allow, such as a Device.
 */
export const CODED_ENTRIES = 'Coded entries';
const SUMMARY_NOTE = /<p class="summary-(quote|quote note|omitted)">([^<]*)<\/p>/g;
/** The sections with which our own patient summaries begin, and the only markup that they use. */
const OWN_TITLES = ['Medication summary', 'Allergies and intolerances', 'Problem list'];
const OWN_MARKUP =
  /^<div [^<>]*>(<ul>(<li>[^<]*<\/li>)*<\/ul>)?(<p class="summary-[\w ]+">[^<]*<\/p>)*<\/div>$/;
/** Matches a dated "none known" statement in our own patient summaries. */
const DATED_NONE = /^none known \((?:as of (\S+)|no date)\)$/;

/** The quotes in the Composition of one of our own patient summaries, as escaped text. */
export const summaryQuotes = (composition: JsonObject): string[] =>
  objectsOf(composition['section'])
    .flatMap(({ text }) => [...(textOf(at(text, 'div')) ?? '').matchAll(SUMMARY_NOTE)])
    .flatMap(([, kind, text = '']) => (kind === 'omitted' ? [] : [text]));

const isFamilyHistory = (codes: readonly string[], title: string): boolean =>
  codes.includes(FAMILY_HISTORY) || /^family (?:\w+ )?history\W*$/i.test(title);

/** Whether a heading says whose subsections follow. Other headings stay out of a quote, which more readers can open. */
const namesPerson = (codes: readonly string[], title = ''): boolean =>
  isFamilyHistory(codes, title) || PERSON_TITLE.test(title);

/** Whether the subsections "Medications" and "Diagnoses" of this section would list allergens or a relative's diseases. */
const qualifiesSubsections = (codes: readonly string[], title = ''): boolean =>
  isFamilyHistory(codes, title) ||
  (sectionFor(codes, title) === 'allergies' && !isNarrowTitle(title, 'allergies'));

function sectionFor(
  codes: readonly string[],
  title = '',
  isQualified = false,
): KeyInformationSectionId | undefined {
  const loinc = codes.filter((code) => LOINC_CODE.test(code));
  const titled = SECTION_TITLES.find(([pattern]) => pattern.test(title))?.[1];
  const coded = loinc.map((code) => lookupOwn(SECTION_CODES, code)).find((section) => section !== undefined);
  // A section with another code may list past or administered drugs, so its title is ignored. The other
  // sections are recognised by title under any code.
  return (
    coded ??
    ((loinc.length === 0 && !isQualified) || (titled !== 'drugs' && titled !== 'conditions')
      ? titled
      : undefined)
  );
}

/** The title of a List or a section, or else the name of its local code. */
function headingOf({ code, title }: JsonObject): string | undefined {
  const name = conceptCodes(code).some((one) => LOINC_CODE.test(one)) ? '' : conceptName(code, 'en');
  return textOf(title) ?? (typeof name === 'string' && name !== '' ? name : undefined);
}

const sectionOfPart = (part: JsonObject, parent: JsonObject = {}): KeyInformationSectionId | undefined =>
  sectionFor(
    conceptCodes(part['code']),
    headingOf(part),
    !('resourceType' in parent) && qualifiesSubsections(conceptCodes(parent['code']), headingOf(parent)),
  );

const sectionOfCda = ({ code, title, parents = [] }: CdaSection): KeyInformationSectionId | undefined =>
  sectionFor(
    [code],
    title,
    parents.some((one) => qualifiesSubsections([one.code], one.title)),
  );

function titleOfCda({ title, parents = [] }: CdaSection): string {
  const from = parents.findIndex((one) => namesPerson([one.code], one.title));
  return from === -1 ? title : [...parents.slice(from).map((one) => one.title), title].join(', ');
}

/** The key information sections of a Composition, including those whose entries leave nothing to quote. */
export const keySectionsOf = (parent: JsonObject, depth = 0): KeyInformationSectionId[] =>
  depth > SECTION_DEPTH_MAX
    ? []
    : objectsOf(parent['section'])
        .flatMap((part) => [sectionOfPart(part, parent), ...keySectionsOf(part, depth + 1)])
        .filter((section) => section !== undefined);

const hasKeySection = (document: JsonObject): boolean => keySectionsOf(document).length > 0;

export const isDocument = (resource: Resource): boolean =>
  ['DocumentReference', 'Composition', 'List'].includes(resource.resourceType) &&
  !isConvertedOriginal(resource);

/**
 * The key information sections of a document. Undefined if it has none, or cannot be read by section, such as
 * a PDF.
 */
export function documentSections(document: Resource, context: RecordContext): DocumentSection[] | undefined {
  const extracted = extractSectionOf(document);
  if (extracted !== undefined)
    return objectsOf(document['section']).map((part) => extractPart(part, extracted));
  if (document.resourceType === 'List') return listSections(document, context);
  if (document.resourceType === 'Composition')
    return hasKeySection(document) ? compositionSections(document, document, context, 0) : undefined;
  const sections = cdaSectionsOf(document, context).flatMap((part) => {
    const { text, isCodedEmpty, substances } = part;
    const title = titleOfCda(part);
    const section = sectionOfCda(part);
    const rows = text.replaceAll(/^\| | \|$/gm, '').replaceAll(/\n+/g, ROW_BREAK);
    if (section === undefined) return [];
    const isEmpty = isCodedEmpty || (!rows.includes(ROW_BREAK) && deniesAllergies(rows.split(' | ')));
    // The text may list a substance with another strength or salt, so only its first word is compared.
    const unnamed = substances.filter(
      (name) =>
        /[\p{L}\d]/u.test(name) &&
        !comparable(text).includes(/\p{L}{3,}/u.exec(comparable(name))?.[0] ?? comparable(name)),
    );
    const isSubstanceList = section === 'allergies' || section === 'drugs';
    return [
      ...quoted(section, rows, { title, kind: isEmpty ? 'note' : 'text' }),
      ...(isSubstanceList ? quoted(section, unnamed.join(ROW_BREAK), { title, isFromCodes: true }) : []),
    ];
  });
  return sections.length === 0 ? undefined : sections;
}

/** An extract's text was interpreted when it was written, and is only repeated here. */
function extractPart(part: JsonObject, section: KeyInformationSectionId): DocumentSection {
  const reason = firstConceptCode(part['emptyReason']);
  if (reason === 'withheld') return { kind: 'not-shared', section };
  const text = narrativeRows(divOf(part))
    .flatMap(({ cells }) => cells)
    .join('\n');
  const absence = isNilKnown(part) ? writtenAbsence(text, section) : undefined;
  return absence
    ? { kind: 'absence', section, absence }
    : { kind: reason ? 'note' : 'text', section, text, title: textOf(part['title']) };
}

/** Whether a document or a Binary can hold sections, judged without reading its file. */
export const mayHaveSections = (resource: Resource): boolean =>
  resource.resourceType === 'List'
    ? !isMedicationConfirmation(resource)
    : hasKeySection(resource) || isXml(resource) || xmlAttachments(resource).length > 0;

/** Whether a document's CDA has a restricting confidentiality code. The context must have its Binary. */
export const isRestrictedCda = (document: Resource, context: RecordContext): boolean =>
  cdasOf(document, context).some(({ isRestricted }) => isRestricted);

/**
 * The whole text of a document that has no sections to quote; undefined if some of it is unreadable, like a
 * scan.
 */
export function documentText(document: Resource, context: RecordContext): string | undefined {
  if (isOriginal(document)) return unconvertedText(document);
  if (document.resourceType !== 'DocumentReference' || categoryOf(document) === 'imaging')
    return JSON.stringify([document['text'], document['section']]);
  if (hasDocumentTag(document, 'text-all')) return documentWordsText(document);
  const texts = objectsOf(document['content'])
    .flatMap(({ attachment }) => objectsOf(attachment))
    .map((one) => (one['data'] === undefined ? context.resolve(one['url'], document) : one))
    .map((file) => attachedText(file?.['contentType'], file?.['data']));
  return texts.length === 0 || texts.includes('') ? undefined : texts.join('\n');
}

/**
 * The segments of an HL7 message that were not converted to records. They are listed in the original's
 * description.
 */
function unconvertedText(original: Resource): string | undefined {
  const names =
    /Not added to the record: ([A-Z\d, ]+)/.exec(textOf(original['description']) ?? '')?.[1] ?? '';
  if (names === '' || /AL1|IAM/.test(names)) return undefined;
  const segments = originalText(original).split(/[\r\n]+/);
  return segments.filter((line) => names.split(', ').includes(line.slice(0, 3))).join('\n');
}

/**
 * Whether a document has text in sections that summaries do not quote, such as results. That text is not
 * stored in any other record.
 */
export const hasUnquotedSections = (document: Resource, context: RecordContext): boolean =>
  cdaSectionsOf(document, context).some((part) => part.text !== '' && sectionOfCda(part) === undefined) ||
  (extractSectionOf(document) === undefined && !isOwnSummary(document) && hasUnquotedText(document));

const hasUnquotedText = (parent: JsonObject, depth = 0): boolean =>
  depth <= SECTION_DEPTH_MAX &&
  objectsOf(parent['section']).some(
    (part) =>
      sectionOfPart(part, parent) === undefined &&
      ((divOf(part) !== '' && (part['entry'] ?? part['emptyReason']) === undefined) ||
        hasUnquotedText(part, depth + 1)),
  );

const cdaSectionsOf = (document: Resource, context: RecordContext): CdaSection[] =>
  cdasOf(document, context).flatMap(({ sections }) => sections);

/** The CDA documents that a DocumentReference holds. The context must have its Binary. */
export const cdasOf = (document: Resource, context: RecordContext): CdaNarrative[] =>
  xmlAttachments(document)
    .map((one) => (one['data'] === undefined ? context.resolve(one['url'], document) : one))
    .flatMap((file) => (file === undefined ? [] : (readCda(file) ?? [])));

/** The content of a List: its empty reason, its notes, and any entries that are missing from the record. */
function listSections(list: Resource, context: RecordContext): DocumentSection[] {
  const section = sectionOfPart(list);
  if (section === undefined || isMedicationConfirmation(list)) return [];
  const title = listTitleOf(list);
  // Quotes reach extracts, and a List's title can name a clinic. They keep it only if their meaning depends on it.
  const quote = (text: string, kind: 'text' | 'note' = 'text'): DocumentSection[] => {
    const isNeeded =
      hasStatus(title ?? '') || PLACEHOLDER.test(text) || writtenAbsence(text, section) !== undefined;
    return quoted(section, text, {
      kind,
      title: isNeeded ? title : isOfChanges(list) ? CHANGES_ONLY : undefined,
    });
  };
  const noted = objectsOf(list['note']).flatMap(({ text }) => textOf(text) ?? []);
  const notes =
    list['emptyReason'] === undefined || isNilKnown(list) ? quote(noted.join(ROW_BREAK), 'note') : [];
  if (objectsOf(list['entry']).length === 0) {
    // A generated text only repeats the empty reason.
    const isRepeat = list['emptyReason'] !== undefined && at(list, 'text', 'status') === 'generated';
    const shown = { ...list, ...(isRepeat && { text: undefined }), ...(isOfChanges(list) && { title }) };
    const parts = sectionContent(shown, section, list, context);
    return [...parts, ...notes];
  }
  const absence = isNilKnown(list) ? noneKnownIn(section) : undefined;
  const missing = objectsOf(list['entry'])
    .filter(({ item, deleted }) => deleted !== true && context.resolve(item, list) === undefined)
    .map(({ item, flag }) => {
      const [name, label] = [textOf(at(item, 'display')), flagText(flag, context)];
      return name && label ? `${name} (${label})` : name;
    });
  return [
    ...(absence === undefined ? [] : [underTitle(absence, title)]),
    ...listedEntries(
      section,
      objectsOf(list['entry']).filter(({ deleted }) => deleted !== true),
      list,
      context,
    ),
    ...quote(missing.filter((name) => name !== undefined).join(ROW_BREAK)),
    ...(at(list, 'text', 'status') === 'additional' ? quote(rowsText(narrativeRows(divOf(list)))) : []),
    ...notes,
    ...(missing.includes(undefined) ? [{ kind: 'unreadable' as const, section }] : []),
  ];
}

const CHANGES_ONLY = 'changes only';
const isOfChanges = (list: Resource): boolean => list['mode'] === 'changes';

/** A list of changes says nothing about the entries that it lacks, and its "none" only means that nothing changed. */
const listTitleOf = (list: Resource): string | undefined =>
  isOfChanges(list) ? [headingOf(list) ?? [], CHANGES_ONLY].flat().join(', ') : headingOf(list);

function flagText(flag: unknown, { language }: RecordContext): string {
  const name = conceptName(flag, language);
  return typeof name === 'string' ? name : firstConceptCode(flag);
}

/**
 * Entries that the section would otherwise miss: entries contained in their list or document, entries of
 * another type, and current entries that the list flags as ended or paused.
 */
const listedEntries = (
  section: KeyInformationSectionId,
  entries: readonly JsonObject[],
  holder: Resource,
  context: RecordContext,
): DocumentSection[] =>
  entries.flatMap(({ item: reference, flag: state }) => {
    const resource = context.resolve(reference, holder);
    if (resource === undefined || resource.resourceType === 'List') return [];
    const isInside = textOf(at(reference, 'reference'))?.startsWith('#') === true;
    const title = listTitleOf(holder);
    const flag = flagText(state, context);
    const isDisputed = hasStatus(flag) && displayResource(resource, context).standing === 'current';
    return isInside || isDisputed || keyInformationSectionFor(resource) === undefined
      ? { kind: 'listed' as const, section, resource, ...(holder.resourceType === 'List' && { title, flag }) }
      : [];
  });

function quoted(
  section: KeyInformationSectionId,
  text: string,
  details: { kind?: 'text' | 'note'; title?: string | undefined; rest?: string; isFromCodes?: boolean } = {},
): DocumentSection[] {
  if (
    text === '' ||
    (OPTIONAL_SECTIONS.has(section) && PLACEHOLDER.test(text) && !isNarrowTitle(details.title, section))
  )
    return [];
  const absence = writtenAbsence(text, section);
  return [
    absence?.section === section
      ? underTitle(absence, details.title, text)
      : { kind: 'text', section, text, ...details },
  ];
}

/** A "none" answers only its own heading, so it keeps a title such as "Latex allergy". */
export function underTitle(
  absence: AbsenceStatement,
  title = '',
  written: Phrase = keyedPhrase('none-known'),
): Extract<DocumentSection, { kind: 'absence' }> {
  const { section, isWhole } = absence;
  const narrow = { ...absence, isWhole: false, text: [title.replace(/:$/, ''), ': ', written] };
  return { kind: 'absence', section, absence: isWhole && isNarrowTitle(title, section) ? narrow : absence };
}

/** Whether a row begins with a whole statement such as "No known allergies". Its other cells may still qualify it. */
const deniesAllergies = ([first = '']: readonly string[]): boolean =>
  ALLERGY_NAME.test(first) && writtenAbsence(first, 'allergies') !== undefined;

const isNilKnown = (holder: JsonObject): boolean => firstConceptCode(holder['emptyReason']) === 'nilknown';
const divOf = (section: JsonObject | undefined): string => textOf(at(section, 'text', 'div')) ?? '';
const rowsText = (rows: readonly NarrativeRow[]): string => rows.map((row) => rowText(row)).join(ROW_BREAK);

/**
 * Whether this project generated the summary. Only then is its text known to be built from its entries, and
 * therefore redundant.
 */
function isOwnSummary(composition: Resource): boolean {
  const sections = objectsOf(composition['section']);
  return (
    composition['title'] === 'Patient summary' &&
    OWN_TITLES.every((title, i) => sections[i]?.['title'] === title && OWN_MARKUP.test(divOf(sections[i])))
  );
}

/** @param inherited the kind of the enclosing section */
function compositionSections(
  parent: JsonObject,
  composition: Resource,
  context: RecordContext,
  depth: number,
  inherited?: KeyInformationSectionId,
  isOfPerson = false,
): DocumentSection[] {
  if (depth > SECTION_DEPTH_MAX) return [];
  return objectsOf(parent['section']).flatMap((own): DocumentSection[] => {
    const section = sectionOfPart(own, parent) ?? inherited;
    const above = headingOf(parent);
    const isNarrowed = inherited !== undefined && section === inherited && isNarrowTitle(above, inherited);
    const part =
      isNarrowed || isOfPerson ? { ...own, title: [above, headingOf(own)].filter(Boolean).join(', ') } : own;
    const heading =
      section === undefined && at(part, 'code', 'coding') !== undefined ? textOf(part['title']) : '';
    const notes = [...divOf(part).matchAll(SUMMARY_NOTE)].map(([, kind, text = '']): DocumentSection => {
      const lines = text.split('\n').map((line) => rowsText(narrativeRows(line)));
      return {
        kind: kind === 'omitted' ? 'count' : kind === 'quote note' ? 'note' : 'text',
        section: section ?? 'other',
        text: [heading, lines.join('\n')].filter(Boolean).join(': '),
      };
    });
    const isNamed = isOfPerson || namesPerson(conceptCodes(own['code']), headingOf(own));
    const parts = [
      ...(section === undefined ? [] : sectionContent(part, section, composition, context)),
      ...notes,
      ...compositionSections(part, composition, context, depth + 1, section, isNamed),
    ];
    const [focus] = objectsOf(own['focus']);
    return focus &&
      context.resolve(focus, composition)?.resourceType === 'Patient' &&
      context.isSomebodyElse(focus, composition)
      ? parts.map((one) => ({ kind: 'other-person', section: one.section }))
      : parts;
  });
}

/**
 * Whether an entry gets its own line or states an absence. Otherwise it is visible only through the section's
 * text.
 */
function isShownAsItIs(entry: Resource, context: RecordContext): boolean {
  const { standing, about, isSafe } = displayResource(entry, context);
  return about === null && isSafe && (standing === 'current' || absenceStatement(entry) !== undefined);
}

/** Whether a List is not read by itself, and has an item that no other record shows. */
function isUnreadList(list: Resource, context: RecordContext): boolean {
  const isRecord = (resource: Resource | undefined): boolean =>
    resource !== undefined && context.resources.includes(resource);
  return (
    list.resourceType === 'List' &&
    !isMedicationConfirmation(list) &&
    (!isRecord(list) || sectionOfPart(list) === undefined) &&
    objectsOf(list['entry']).some(
      ({ item, deleted }) => deleted !== true && !isRecord(context.resolve(item, list)),
    )
  );
}

/** The content of one section, without the sections inside it. */
function sectionContent(
  part: JsonObject,
  section: KeyInformationSectionId,
  composition: Resource,
  context: RecordContext,
): DocumentSection[] {
  const title = headingOf(part);
  const div = divOf(part).replaceAll(SUMMARY_NOTE, '');
  const references = objectsOf(part['entry']);
  const entries = references.flatMap((entry) => context.resolve(entry, composition) ?? []);
  const isWhole = entries.length === references.length && !entries.some((one) => isUnreadList(one, context));
  // Ignore text that only repeats the title, which converters use to fill the required narrative.
  const written = narrativeRows(div).filter(({ cells }) => comparable(cells) !== comparable(title ?? ''));
  const none = isNilKnown(part) ? noneKnownIn(section) : undefined;
  const dated = DATED_NONE.exec(rowsText(written));
  if (none !== undefined && (written.length === 0 || dated !== null))
    return [{ ...underTitle(none, title), ...(dated && { asOf: dated[1] ?? '' }) }];
  const rows = isWhole && (isOwnSummary(composition) || isMachineNarrative(div)) ? [] : written;
  const listed = listedEntries(
    section,
    references.map((item) => ({ item })),
    composition,
    context,
  ).map((one) => ({ ...one, title }));
  if (rows.length === 0) return isWhole ? listed : [{ kind: 'unreadable', section }, ...listed];
  const names = new Set(
    entries
      .filter((one) => isShownAsItIs(one, context))
      .map((one) =>
        comparable(conceptName(one['code'] ?? one['medicationCodeableConcept'], context.language)),
      ),
  );
  // Without column headings, any cell that the entries do not repeat may be another allergen.
  const isGrid =
    section === 'allergies' &&
    !rows.some(({ cells, isHeading }) => cells.length > 1 && (isHeading || cells.every(isHeadingCell)));
  const said = isGrid ? comparable(entries.map((one) => contentPhrase(displayResource(one, context)))) : '';
  const isNews = (cell: string): boolean =>
    isGrid && /\p{L}/u.test(cell) && !names.has(cell) && !said.includes(cell);
  // A row stays if the next one continues it.
  const unnamed = rows.filter(
    ({ cells }, i) =>
      !cells.some((cell) => names.has(comparable(cell))) ||
      cells.map(comparable).some(isNews) ||
      rows[i + 1]?.cells.includes(CELL.above),
  );
  const rest = unnamed.every(({ isHeading }) => isHeading) && entries.length > 0 ? '' : rowsText(unnamed);
  const isEmpty =
    references.length === 0
      ? part['emptyReason'] !== undefined ||
        rows.every(({ cells, isHeading }) => isHeading || deniesAllergies(cells))
      : isWhole && entries.every((one) => absenceStatement(one) !== undefined || isCodedUnknown(one));
  // Skip text that only repeats the names of the entries.
  if (rest === '' && (isEmpty || rows.every(({ cells }) => cells.length === 1))) return listed;
  return [...quoted(section, rowsText(rows), { title, rest, kind: isEmpty ? 'note' : 'text' }), ...listed];
}
