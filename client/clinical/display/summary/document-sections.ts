/**
 * The allergy, medication and problem sections of CDA documents, FHIR Compositions and Lists. Sections are found by
 * their LOINC codes and quoted as text; nothing in the text is interpreted, except a bare "none".
 */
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

/** What a document says in one section: a text to quote, or that there is nothing. */
export type DocumentSection = { readonly section: KeyInformationSectionId } & (
  | { readonly kind: 'text' | 'count'; readonly text: string }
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
};
const SECTION_DEPTH_MAX = 6;

/** Classes of the paragraphs in which our own patient summaries keep what their entries do not say. */
export const SUMMARY_NOTE_CLASSES = { text: 'summary-quote', count: 'summary-omitted' } as const;
const SUMMARY_NOTE = /<p class="summary-(quote|omitted)">([^<]*)<\/p>/g;
/** How our own patient summaries write a dated "none". */
const DATED_NONE = /^none known \((?:as of (\S+)|no date)\)$/;

/** The quotes in the Composition of one of our own patient summaries, as escaped text. */
export const summaryQuotes = (composition: JsonObject): string[] =>
  objectsOf(composition['section'])
    .flatMap(({ text }) => [...(textOf(at(text, 'div')) ?? '').matchAll(SUMMARY_NOTE)])
    .flatMap(([, kind, text = '']) => (kind === 'quote' ? [text] : []));

const sectionFor = (codes: readonly string[]): KeyInformationSectionId | undefined =>
  codes.map((code) => lookupOwn(SECTION_CODES, code)).find((section) => section !== undefined);

export const isDocument = ({ resourceType }: Resource): boolean =>
  resourceType === 'DocumentReference' || resourceType === 'Composition' || resourceType === 'List';

/** Undefined for a document whose content cannot be read by section, such as a PDF. */
export function documentSections(document: Resource, context: RecordContext): DocumentSection[] | undefined {
  if (document.resourceType === 'Composition') return compositionSections(document, document, context, 0);
  if (document.resourceType === 'List') {
    const section = sectionFor(conceptCodes(document['code']));
    const absence = section && noneKnownIn(section);
    return absence && isNilKnown(document) ? [{ kind: 'absence', section: absence.section, absence }] : [];
  }
  const sections = xmlAttachments(document)
    .map((one) => (one['data'] === undefined ? context.resolve(one['url'], document) : one))
    .flatMap((file) => (file === undefined ? [] : cdaSections(file)));
  if (sections.length === 0) return undefined;
  return sections.flatMap(({ code, text }) => {
    const section = sectionFor([code]);
    return section === undefined
      ? []
      : quoted(section, text.replaceAll(/^\| | \|$/gm, '').replaceAll(/\n+/g, '; '));
  });
}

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
  if (text === '') return [];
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
    const section = sectionFor(conceptCodes(part['code']));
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
    const text = narrativeText(div.replaceAll(SUMMARY_NOTE, ''));
    const none = isNilKnown(part) ? noneKnownIn(section) : undefined;
    const dated = DATED_NONE.exec(text);
    if (none !== undefined && (text === '' || dated !== null)) {
      const asOf = dated === null ? {} : { asOf: dated[1] ?? '' };
      return [{ kind: 'absence', section, absence: none, ...asOf }, ...notes];
    }
    const isQuoted = (one: JsonObject): boolean => notes.length === 0 && saysMore(one, composition, context);
    const texts = [isQuoted(part) ? text : '', ...sectionTexts(part['section'], isQuoted)];
    return [...quoted(section, texts.filter((one) => one !== '').join('; ')), ...notes];
  });
}

/** Whether a section's text may say something that the summary does not get from the section's entries. */
function saysMore(section: JsonObject, composition: Resource, context: RecordContext): boolean {
  const status = textOf(at(section, 'text', 'status'));
  const entries = objectsOf(section['entry']);
  if (status === 'additional' || isNilKnown(section)) return true;
  if (entries.length === 0) return section['emptyReason'] === undefined || status !== 'generated';
  return entries.some((entry) => context.resolve(entry, composition) === undefined);
}
