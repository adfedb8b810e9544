/** Reads a whole letter from its stored original: a CDA document, an HTML file or a FHIR Composition. */
import { isXml, parseAttachedCda } from '../cda/attached-cda.ts';
import { attachedText } from '../datatypes/attached-text.ts';
import { conceptCodes } from '../datatypes/codeable-concept.ts';
import { narrativeRows } from '../datatypes/html.ts';
import type { NarrativeRow } from '../datatypes/narrative-lines.ts';
import { isMachineNarrative } from '../datatypes/narrative.ts';
import { extractSectionOf } from '../fhir/extract.ts';
import { isEnteredInError, type RecordContext } from '../meaning/record-context.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { displayResource } from './display-resource.ts';
import { cdasOf, isDocument } from './summary/document-sections.ts';
import { newestFirst, type Entry } from './summary/entry.ts';
import { quoteRows } from './summary/quote-rows.ts';

export interface Letter {
  readonly rows: readonly NarrativeRow[];
  readonly author?: string;
  /** The patients whom it names. */
  readonly people?: readonly string[];
}

/** The LOINC codes of the sections for results, discharge studies and vital signs. */
const RESULT_CODES = new Set(['30954-2', '19146-0', '26436-6', '11502-2', '11493-4', '8716-3']);
const RESULT_TITLE = /\b(?:results?|lab(?:s|oratory)?|investigations|vital signs)\b/i;
const SECTION_DEPTH_MAX = 6;

/** Reads an attachment or a Binary. Undefined if it is neither HTML nor CDA. */
export function attachedLetter(file: JsonObject): Letter | undefined {
  const cda = isXml(file) ? parseAttachedCda(file, 'whole') : undefined;
  if (cda) return { rows: cda.rows, author: cda.author, people: cda.people };
  const { contentType, data } = file;
  const html = /html/i.test(textOf(contentType) ?? '') ? attachedText(contentType, data) : '';
  return html === '' ? undefined : { rows: narrativeRows(html, 'whole') };
}

/** A Composition's own text and that of its sections. Undefined if it has none. */
export function compositionLetter(composition: Resource): Letter | undefined {
  const rows = [composition, ...sectionsIn(composition)].flatMap((part): NarrativeRow[] => {
    const div = divOf(part);
    const written = narrativeRows(div, 'whole');
    if (part === composition) return isMachineNarrative(div) ? [] : written;
    const title = textOf(part['title']);
    // A title with nothing below it would be read as "none".
    if (
      written.length === 0 &&
      sectionsIn(part).every((one) => narrativeRows(divOf(one), 'whole').length === 0)
    )
      return [];
    return [
      ...(title ? [{ cells: [title], isHeading: false, style: 'title' as const }] : []),
      ...(extractSectionOf(composition)
        ? quoteRows(written.flatMap(({ cells }) => cells).join('\n'))
        : written),
    ];
  });
  return rows.length === 0 ? undefined : { rows };
}

/** The patient's letters whose results or vital signs are only in their text, newest first. */
export const lettersWithResults = (context: RecordContext): Entry[] =>
  context.resources
    .filter(
      (one) =>
        isDocument(one) && hasResults(one, context) && !context.isSuperseded(one) && !isEnteredInError(one),
    )
    .map((resource) => ({ resource, display: displayResource(resource, context) }))
    .filter(({ display }) => display.about === null)
    .toSorted(newestFirst);

function hasResults(document: Resource, context: RecordContext): boolean {
  const isOfResults = (codes: readonly string[], title = ''): boolean =>
    codes.some((code) => RESULT_CODES.has(code)) || RESULT_TITLE.test(title);
  const texts = [
    ...cdasOf(document, context)
      .flatMap(({ sections }) => sections)
      .filter(({ code, title }) => isOfResults([code], title))
      .map(({ text }) => text),
    ...sectionsIn(document)
      .filter(
        ({ code, title, entry }) => entry === undefined && isOfResults(conceptCodes(code), textOf(title)),
      )
      .flatMap((section) => [section, ...sectionsIn(section).filter(({ entry }) => entry === undefined)])
      .flatMap((section) => narrativeRows(divOf(section)).flatMap(({ cells }) => cells)),
  ];
  // Templates keep an empty section, with its headings or a "No information".
  return texts.some((text) => /\b\d|positive|negative|detected|growth|normal(?! range)/i.test(text));
}

const divOf = (part: JsonObject): string => textOf(at(part, 'text', 'div')) ?? '';

const sectionsIn = (parent: JsonObject, depth = 0): JsonObject[] =>
  objectsOf(depth > SECTION_DEPTH_MAX ? [] : parent['section']).flatMap((one) => [
    one,
    ...sectionsIn(one, depth + 1),
  ]);
