/**
 * The text of an entry that a search covers. It comes from the functions that display the entry, so whatever they learn to
 * show can be found. Where they shorten a file or a narrative, it has the whole.
 */
import { isXml, readCda } from '../cda/attached-cda.ts';
import { isOriginal } from '../codes/hl7-names.ts';
import { attachedText } from '../datatypes/attached-text.ts';
import { isMachineNarrative, narrativeText } from '../datatypes/narrative.ts';
import { narrativeRows } from '../datatypes/html.ts';
import { rowText } from '../datatypes/narrative-lines.ts';
import { displayResource } from '../display/display-resource.ts';
import { headPhrase, valuePhrase } from '../display/line.ts';
import { performerOf } from '../display/performer.ts';
import { documentSections, isDocument } from '../display/summary/document-sections.ts';
import { attachmentsIn } from '../datatypes/attachments.ts';
import { hasDocumentTag, type TextCoverage } from '../fhir/document-index.ts';
import { claimedAuthorOf } from '../identity/origin.ts';
import { resourceTypeText } from '../meaning/element.ts';
import { createRecordContext, type RecordContext } from '../meaning/record-context.ts';
import { partReferencesOf } from '../parts.ts';
import { at, numberOf, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { ENGLISH_DISPLAY_MESSAGES } from '../wording/english.ts';
import {
  isEmptyPhrase,
  joinPhrases,
  mapOwnText,
  ownTextOf,
  renderPhrase,
  type Phrase,
} from '../wording/phrase.ts';
import { sentencesOf } from './sentences.ts';

/** A file that an entry holds or refers to. */
export interface DisplayedFile {
  readonly title: string;
  /** `other` has no text that we can read, like a picture. */
  readonly kind: 'text' | 'xml' | 'pdf' | 'other';
  readonly contentType: string;
  /** The attachment or the Binary that has its `data`, if that is at hand. */
  readonly content: JsonObject | undefined;
  /** The reference to its Binary, or the URL of a stored file. */
  readonly reference: string | undefined;
  /** The size in bytes that the entry claims, or 0. */
  readonly size: number;
  /** How much of its text the entry itself lists as words, if it does. */
  readonly indexed: TextCoverage | undefined;
  /** Whether it is the XML form of a document whose text is at hand too, as after the import of a CDA document. */
  readonly isCopy?: boolean;
}

const COVERAGES = ['all', 'part', 'none', 'unread'] as const;
const SECTION_DEPTH_MAX = 6;
/** The remarks that the import of a CDA document adds to its text. */
const OUR_REMARK = /^\((?:This part has no text|The document (?:is|inside)) ?[^\n]*\)$/gm;
/** A short line that begins a paragraph or ends in a colon, and the table below it, as the import of a CDA document writes them. */
const HEADED_TABLE = /(?<=^|\n\n|\n(?=[^|\n]{1,60}:\n))([^|\n]{1,60}(?:\n\|[^\n]*)+)/;
const ROW_EDGES = /^\| | \|$/g;
const BASE64_RUN = /[A-Za-z\d+/=]{200,}/g;

export function displayedFiles(resource: Resource, context: RecordContext): DisplayedFile[] {
  if (isOriginal(resource)) return [];
  const indexed = COVERAGES.find((coverage) => hasDocumentTag(resource, `text-${coverage}`));
  const portraits = objectsOf(resource['photo']);
  const own = attachmentsIn(resource)
    .filter((attachment) => !portraits.includes(attachment))
    .map((attachment, i): DisplayedFile => {
      const url = attachment['data'] === undefined ? textOf(attachment['url']) : undefined;
      const [reference] = url?.startsWith('urn:') === false ? partReferencesOf({ attachment }) : [url];
      const content = url === undefined ? attachment : context.resolve(reference ?? url, resource);
      const contentType = textOf(content?.['contentType'] ?? attachment['contentType']) ?? '';
      return {
        title: textOf(attachment['title'])?.trim() ?? '',
        kind: kindOf({ contentType, data: content?.['data'] }),
        contentType,
        content,
        reference,
        size: numberOf(attachment['size']) ?? 0,
        indexed: i === 0 ? indexed : undefined,
      };
    });
  const hasPlainForm =
    resource.resourceType === 'DocumentReference' &&
    own.some(({ kind, content }) => kind === 'text' && content !== undefined);
  return [
    ...own.map((file) => ({ ...file, isCopy: hasPlainForm && file.kind === 'xml' })),
    ...bundled(resource).flatMap((one) => displayedFiles(...one)),
  ];
}

function kindOf(file: JsonObject): DisplayedFile['kind'] {
  const type = textOf(file['contentType']) ?? '';
  if (/^application\/pdf/i.test(type) || textOf(file['data'])?.startsWith('JVBERi0')) return 'pdf';
  if (/^(?:text\/(?:plain|markdown|csv|html)|application\/xhtml|$)/i.test(type)) return 'text';
  return isXml(file) && !type.startsWith('image') ? 'xml' : 'other';
}

/** The passages of a text, HTML or XML file. There are none if it is not at hand or cannot be decoded. */
export function filePassages({ kind, contentType: type, content }: DisplayedFile): string[] {
  if (content === undefined || (kind !== 'text' && kind !== 'xml')) return [];
  const cda = kind === 'xml' ? readCda(content) : undefined;
  const text = cda?.text ?? attachedText(type.replace(/^[^;]*/, 'text/plain'), content['data']);
  // The file is binary, or in an encoding that it does not declare.
  if (text.includes('\0')) return [];
  const isMarkup = cda === undefined && /html|xml/i.test(type);
  const passages = withHeadings(isMarkup ? plainLayout(text) : text.replaceAll(/\r\n?/g, '\n'));
  return passages.map((one) => one.replaceAll(BASE64_RUN, '')).filter((one) => one.trim() !== '');
}

/** Lays out markup like an imported CDA document, so that a line stays with the heading or negation above it. */
const plainLayout = (markup: string): string =>
  narrativeRows(markup)
    .map((row, i, rows) => {
      if (row.cells.length > 1) return `| ${rowText(row)} |`;
      const isSubtitle = rows[i - 1]?.style === 'title' && rows[i + 1]?.cells.length === 1;
      return `${row.style === 'title' && !isSubtitle ? '\n' : ''}${rowText(row)}`;
    })
    .join('\n')
    .trim();

/** Repeats a table's heading before each row, because "Stroke" under "Family history" is no diagnosis. */
function withHeadings(text: string): string[] {
  return text.split(HEADED_TABLE).flatMap((part, i) => {
    const [heading = '', ...rows] = part.split('\n');
    return i % 2 === 0
      ? part
      : rows.map((row) => `${heading.replace(/:$/, '')}: ${row.replaceAll(ROW_EDGES, '')}`);
  });
}

/**
 * The passages of an entry, with our own words as keys. Those of its files come first, except for PDFs, which the caller
 * must read.
 */
export function displayedPassages(resource: Resource, context: RecordContext): Phrase[] {
  if (isOriginal(resource)) return segmentsOf(resource);
  const display = displayResource(resource, context);
  const files = displayedFiles(resource, context);
  const recorded = withRecordedWords(resource);
  const shown = [
    headPhrase({
      ...display,
      statement: recorded(display.statement),
      qualifiers: display.qualifiers.map(recorded),
    }),
    recorded(
      valuePhrase({ ...display, flags: [], parts: display.parts.map((part) => ({ ...part, flags: [] })) }),
    ),
    display.time?.text ?? '',
    performerOf(resource, context),
    claimedAuthorOf(resource)?.name ?? '',
    textOf(at(resource, 'referenceRange', 'text')) ?? '',
    textOf(resource['lotNumber']) ?? '',
  ];
  const typeName = resourceTypeText(resource);
  return [
    ...files.filter(({ isCopy }) => !isCopy).flatMap(filePassages),
    ...sectionPassages(resource),
    ...(isShortened(resource, shown) ? withHeadings(plainLayout(divOf(resource))) : []),
    // A bare string would count as a file's or a section's own text.
    ...shown.map((one) => [one]),
    ...quotesOf(resource, context),
    ...bundled(resource).flatMap((one) => displayedPassages(...one)),
  ]
    .map((passage) =>
      mapOwnText(passage, (text) => (text === typeName ? '' : text.replaceAll(OUR_REMARK, ''))),
    )
    .filter((passage) => !isEmptyPhrase(passage));
}

/** The display translates some coded values, such as `severe`. Where the record has that very word, it is the record's. */
function withRecordedWords(resource: Resource): (phrase: Phrase) => Phrase {
  let json: string | undefined;
  const restore = (phrase: Phrase): Phrase => {
    if (typeof phrase === 'string' || 'date' in phrase) return phrase;
    if ('length' in phrase) return phrase.map(restore);
    if (phrase.facts) return phrase;
    const text = renderPhrase(phrase, ENGLISH_DISPLAY_MESSAGES);
    json ??= JSON.stringify(resource, (name, value: unknown) => (name === 'data' ? 0 : value)).toLowerCase();
    return json.includes(`:"${text.toLowerCase()}"`) ? text : phrase;
  };
  return restore;
}

const divOf = ({ text }: JsonObject): string => textOf(at(text, 'div')) ?? '';
const rowsOf = (markup: string): string[] =>
  withHeadings(plainLayout(markup))
    .flatMap(sentencesOf)
    .flatMap((row) => row.trim().replaceAll(ROW_EDGES, '') || []);

/** Whether the display shows only the beginning of the resource's narrative. */
function isShortened({ text }: JsonObject, shown: Phrase): boolean {
  const beginning = narrativeText(text);
  return beginning.endsWith('…') && ownTextOf(shown).includes(beginning);
}

/** The display shows a section's narrative while its entries are unopened, so the search covers it in any case. */
function sectionPassages(parent: JsonObject, above: readonly string[] = []): Phrase[] {
  return objectsOf(above.length > SECTION_DEPTH_MAX ? [] : parent['section']).flatMap((section) => {
    const titles = [...above, textOf(section['title']) ?? ''];
    const rows = isMachineNarrative(divOf(section)) ? [] : rowsOf(divOf(section));
    return [
      ...rows.map((row) => [...titles, row].filter(Boolean).join(': ')),
      ...sectionPassages(section, titles),
    ];
  });
}

/** The key information also quotes a document's coded substances and contained entries. */
const quotesOf = (resource: Resource, context: RecordContext): Phrase[] =>
  (isDocument(resource) ? (documentSections(resource, context) ?? []) : []).flatMap((part): Phrase[] => {
    if (part.kind === 'listed' && !isDocument(part.resource))
      return displayedPassages(part.resource, context);
    const rows = 'text' in part && part.isFromCodes ? part.text.split(';\n') : [];
    return rows.map((row) => joinPhrases([part.title, row], ': '));
  });

/** An HL7 message is shown as it arrived. It also has the fields that were not converted. */
const segmentsOf = (original: Resource): string[] =>
  attachedText('text/plain', at(original, 'content', 'attachment', 'data'))
    .replaceAll(BASE64_RUN, '')
    .replaceAll(/\\(?:[A-Z]|\.br)\\/g, ' ')
    .split(/[\r\n]+/);

/** The entries of a document that was stored as one Bundle. They refer only to each other. */
function bundled(bundle: Resource): [Resource, RecordContext][] {
  if (bundle.resourceType !== 'Bundle') return [];
  const entries = objectsOf(bundle['entry']).flatMap(({ fullUrl, resource }) =>
    objectsOf(resource).map((one) => [textOf(fullUrl) ?? '', one as Resource] as const),
  );
  const context = createRecordContext(
    entries.map(([, one]) => one),
    { nowMs: Date.now(), urls: new Map(entries) },
  );
  return context.resources.filter((one) => one.resourceType !== 'Bundle').map((one) => [one, context]);
}
