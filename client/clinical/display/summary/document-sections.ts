/**
 * The allergy, medication, problem, directive, alert and implant sections of CDA documents, FHIR Compositions and Lists. Sections are found by
 * their LOINC codes, or by their titles if they have none, and quoted as text; nothing in the text is interpreted, except a bare "none".
 */
import { isConvertedOriginal } from '../../hl7/names.ts';
import { extractCdaNarrative, type CdaSection } from '../../import/cda/narrative.ts';
import { RecordsError } from '../../records-error.ts';
import { at, lookupOwn, objectsOf, textOf, type JsonObject, type Resource } from '../../resource.ts';
import { conceptCodes, firstConceptCode } from '../datatypes/codeable-concept.ts';
import { narrativeText, sectionTexts } from '../datatypes/narrative.ts';
import type { Phrase } from '../phrase.ts';
import type { RecordContext } from '../record-context.ts';
import { attachedText } from '../resources/document.ts';
import { noneKnownIn, writtenAbsence, type AbsenceStatement } from './absence.ts';
import type { KeyInformationSectionId } from './sections.ts';

/** What a document says in one section: a text to quote, that there is nothing, or something that is out of reach. */
export type DocumentSection = { readonly section: KeyInformationSectionId } & (
  | { readonly kind: 'text' | 'count'; readonly text: string }
  | { readonly kind: 'unreadable' }
  | { readonly kind: 'contained'; readonly resource: Resource }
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
  '42348-3': 'directives',
  '104605-1': 'alerts',
  '46264-8': 'devices',
};
const SECTION_TITLES: readonly (readonly [RegExp, KeyInformationSectionId])[] = [
  [/all?[eé]rg|intol[eé]ran|unverträglich/i, 'allergies'],
  [/m[eé]di[ck](a|ine)|\bdrugs\b/i, 'drugs'],
  [/probl[eè]m|diagn[oó]s(is|es|e|en)\b/i, 'conditions'],
];
/** Templates print these sections even when there is nothing to put in them. */
const OPTIONAL_SECTIONS: ReadonlySet<KeyInformationSectionId> = new Set(['directives', 'alerts', 'devices']);
const PLACEHOLDER = /^(none|n\/a|unknown|no (information|data)( available)?|not (indicated|recorded))\.?$/i;
const LOINC_CODE = /^\d+-\d$/;
const SECTION_DEPTH_MAX = 6;

/** Classes of the paragraphs in which our own patient summaries keep what their entries do not say. */
export const SUMMARY_NOTE_CLASSES = { text: 'summary-quote', count: 'summary-omitted' } as const;
/** The section in which our own patient summaries keep entries that the IPS guide does not allow in theirs, such as a Device. */
export const CODED_ENTRIES = 'Coded entries';
const SUMMARY_NOTE = /<p class="summary-(quote|omitted)">([^<]*)<\/p>/g;
/** How our own patient summaries write a dated "none". */
const DATED_NONE = /^none known \((?:as of (\S+)|no date)\)$/;

/** The quotes in the Composition of one of our own patient summaries, as escaped text. */
export const summaryQuotes = (composition: JsonObject): string[] =>
  objectsOf(composition['section'])
    .flatMap(({ text }) => [...(textOf(at(text, 'div')) ?? '').matchAll(SUMMARY_NOTE)])
    .flatMap(([, kind, text = '']) => (kind === 'quote' ? [text] : []));

function sectionFor(codes: readonly string[], title = ''): KeyInformationSectionId | undefined {
  const loinc = codes.filter((code) => LOINC_CODE.test(code));
  const titled = SECTION_TITLES.find(([pattern]) => pattern.test(title))?.[1];
  const coded = loinc.map((code) => lookupOwn(SECTION_CODES, code)).find((section) => section !== undefined);
  // Another code may mean past or administered drugs, but allergies count under any code.
  return coded ?? (loinc.length === 0 || titled === 'allergies' ? titled : undefined);
}

const sectionOfPart = ({ code, title }: JsonObject): KeyInformationSectionId | undefined =>
  sectionFor(conceptCodes(code), textOf(title));

const hasKeySection = (parent: JsonObject, depth = 0): boolean =>
  depth <= SECTION_DEPTH_MAX &&
  objectsOf(parent['section']).some(
    (part) => sectionOfPart(part) !== undefined || hasKeySection(part, depth + 1),
  );

export const isDocument = (resource: Resource): boolean =>
  ['DocumentReference', 'Composition', 'List'].includes(resource.resourceType) &&
  !isConvertedOriginal(resource);

/** Undefined for a document that has none of these sections, or cannot be read by section, such as a PDF. */
export function documentSections(document: Resource, context: RecordContext): DocumentSection[] | undefined {
  if (document.resourceType === 'List') return listSections(document, context);
  if (document.resourceType === 'Composition')
    return hasKeySection(document) ? compositionSections(document, document, context, 0) : undefined;
  const sections = cdaSectionsOf(document, context).flatMap(({ code, title, text }) => {
    const section = sectionFor([code], title);
    return section === undefined
      ? []
      : quoted(section, text.replaceAll(/^\| | \|$/gm, '').replaceAll(/\n+/g, '; '));
  });
  return sections.length === 0 ? undefined : sections;
}

/** Whether a CDA document has text in sections that summaries do not quote, such as results. No other record holds it. */
export const hasUnquotedSections = (document: Resource, context: RecordContext): boolean =>
  cdaSectionsOf(document, context).some(
    ({ code, title, text }) => text !== '' && sectionFor([code], title) === undefined,
  );

const cdaSectionsOf = (document: Resource, context: RecordContext): CdaSection[] =>
  xmlAttachments(document)
    .map((one) => (one['data'] === undefined ? context.resolve(one['url'], document) : one))
    .flatMap((file) => (file === undefined ? [] : cdaSections(file)));

/** A list adds its reason for being empty, and the entries that the record does not hold. */
function listSections(list: Resource, context: RecordContext): DocumentSection[] {
  const section = sectionOfPart(list);
  if (section === undefined) return [];
  const absence = isNilKnown(list) ? noneKnownIn(section) : undefined;
  const missing = objectsOf(list['entry'])
    .filter(({ item, deleted }) => deleted !== true && context.resolve(item, list) === undefined)
    .map(({ item }) => textOf(at(item, 'display')));
  return [
    ...(absence === undefined ? [] : [{ kind: 'absence' as const, section, absence }]),
    ...containedEntries(
      section,
      objectsOf(list['entry']).map(({ item, deleted }) => (deleted === true ? undefined : item)),
      list,
      context,
    ),
    ...quoted(section, missing.filter((name) => name !== undefined).join('; ')),
    ...(missing.includes(undefined) ? [{ kind: 'unreadable' as const, section }] : []),
  ];
}

/** Entries that exist only inside their list or document, so that the record has no resource for them. */
const containedEntries = (
  section: KeyInformationSectionId,
  references: readonly unknown[],
  holder: Resource,
  context: RecordContext,
): DocumentSection[] =>
  references
    .filter((reference) => textOf(at(reference, 'reference'))?.startsWith('#'))
    .flatMap((reference) => context.resolve(reference, holder) ?? [])
    .map((resource) => ({ kind: 'contained', section, resource }));

const xmlAttachments = (reference: JsonObject): JsonObject[] =>
  objectsOf(reference['content'])
    .flatMap(({ attachment }) => objectsOf(attachment))
    .filter(({ contentType }) => /^(application|text)\/([\w.+-]+\+)?xml\b/i.test(textOf(contentType) ?? ''));

/** References to the Binary resources that hold a document's XML, which must be loaded for its sections to be read. */
export const xmlOriginalsOf = (resource: JsonObject): string[] =>
  resource['resourceType'] === 'DocumentReference'
    ? xmlAttachments(resource).flatMap(({ data, url }) => (data === undefined ? (textOf(url) ?? []) : []))
    : [];

/** Several views read the same document, and parsing it is by far their largest cost. */
const parsed = new WeakMap<JsonObject, readonly CdaSection[]>();

function cdaSections(file: JsonObject): readonly CdaSection[] {
  const sections = parsed.get(file) ?? parseSections(file);
  parsed.set(file, sections);
  return sections;
}

function parseSections({ contentType, data }: JsonObject): readonly CdaSection[] {
  const xml = attachedText((textOf(contentType) ?? '').replace(/^[^;]*/, 'application/xml'), data);
  try {
    return xml.includes('ClinicalDocument') ? extractCdaNarrative(xml).sections : [];
  } catch (error) {
    if (error instanceof RecordsError) return [];
    throw error;
  }
}

function quoted(section: KeyInformationSectionId, text: string): DocumentSection[] {
  if (text === '' || (OPTIONAL_SECTIONS.has(section) && PLACEHOLDER.test(text))) return [];
  const absence = writtenAbsence(text, section);
  return [
    absence?.section === section ? { kind: 'absence', section, absence } : { kind: 'text', section, text },
  ];
}

const isNilKnown = (holder: JsonObject): boolean => firstConceptCode(holder['emptyReason']) === 'nilknown';

function compositionSections(
  parent: JsonObject,
  composition: Resource,
  context: RecordContext,
  depth: number,
): DocumentSection[] {
  if (depth > SECTION_DEPTH_MAX) return [];
  return objectsOf(parent['section']).flatMap((part): DocumentSection[] => {
    const section = sectionOfPart(part);
    const div = textOf(at(part, 'text', 'div')) ?? '';
    const notes = [...div.matchAll(SUMMARY_NOTE)].map(([, kind, text]): DocumentSection => ({
      kind: kind === 'quote' ? 'text' : 'count',
      section: section ?? 'other',
      text: [
        section === undefined && at(part, 'code', 'coding') !== undefined ? textOf(part['title']) : '',
        narrativeText(text),
      ]
        .filter(Boolean)
        .join(': '),
    }));
    if (section === undefined)
      return [...notes, ...compositionSections(part, composition, context, depth + 1)];
    const written = narrativeText(div.replaceAll(SUMMARY_NOTE, ''));
    // Converters fill the required text with the title.
    const text = written === part['title'] ? '' : written;
    const none = isNilKnown(part) ? noneKnownIn(section) : undefined;
    const dated = DATED_NONE.exec(text);
    if (none !== undefined && (text === '' || dated !== null)) {
      const asOf = dated === null ? {} : { asOf: dated[1] ?? '' };
      return [{ kind: 'absence', section, absence: none, ...asOf }, ...notes];
    }
    const isQuoted = (one: JsonObject): boolean => notes.length === 0 && saysMore(one, composition, context);
    const texts = [isQuoted(part) ? text : '', ...sectionTexts(part['section'], isQuoted)];
    const rest = [...containedEntries(section, objectsOf(part['entry']), composition, context), ...notes];
    if (texts.join('') === '' && hasMissingEntry(part, composition, context))
      return [{ kind: 'unreadable', section }, ...rest];
    return [...quoted(section, texts.filter((one) => one !== '').join('; ')), ...rest];
  });
}

/** Whether a section's text may say something that the summary does not get from the section's entries. */
function saysMore(section: JsonObject, composition: Resource, context: RecordContext): boolean {
  const status = textOf(at(section, 'text', 'status'));
  const entries = objectsOf(section['entry']);
  if (status === 'additional' || isNilKnown(section)) return true;
  if (entries.length > 0) return hasMissingEntry(section, composition, context);
  if (status !== 'generated') return true;
  if (section['emptyReason'] !== undefined) return false;
  const coded = objectsOf(composition['section']).find(({ code }) => at(code, 'text') === CODED_ENTRIES);
  return coded === undefined || hasMissingEntry(coded, composition, context);
}

const hasMissingEntry = (section: JsonObject, composition: Resource, context: RecordContext): boolean =>
  objectsOf(section['entry']).some((entry) => context.resolve(entry, composition) === undefined);
