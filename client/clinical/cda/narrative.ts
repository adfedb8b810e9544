import { SaxesParser } from 'saxes';
import { RecordsError } from '../records-error.ts';
import { isRestrictingElement } from './confidentiality.ts';
import { NarrativeLines, type Layout, type NarrativeRow } from '../datatypes/narrative-lines.ts';
import {
  isLateDeclaration,
  stripInvalidXmlCharacters,
  stripInvalidXmlReferences,
} from '../streams/xml-characters.ts';

/** A section of a CDA document. */
export interface CdaSection {
  /** Its LOINC code, or ''. */
  readonly code: string;
  readonly title: string;
  /** The enclosing sections, outermost first. */
  readonly parents?: readonly { readonly code: string; readonly title: string }[];
  /** The section's text without its title, followed by the titles and texts of its subsections. */
  readonly text: string;
  /**
   * Whether the section is coded as having no information, or all its entries are negated. False if it has further
   * rows or subsections, which those codes do not cover.
   */
  readonly isCodedEmpty: boolean;
  /** The names of the allergens and drugs in its entries that are not negated. */
  readonly substances: readonly string[];
}

/** The human-readable part of a CDA document. */
export interface CdaNarrative {
  readonly title: string;
  /** The creation time as written, e.g. `20260313081000+0100`. */
  readonly made: string;
  /** The document's patients: names with dates of birth. */
  readonly people: readonly string[];
  readonly text: string;
  readonly rows: readonly NarrativeRow[];
  /** The people who wrote it, and their organisation or else the document's custodian. */
  readonly author: string;
  readonly sections: readonly CdaSection[];
  /** Whether the document, its body, a section or an entry has a restricting confidentiality code. */
  readonly isRestricted: boolean;
  /** The embedded file in base64, if the document only wraps a PDF or an image. */
  readonly file?: { readonly contentType: string; readonly data: string };
}

/** Maximum nesting depth. Real documents nest about 40 levels deep. */
const DEPTH_MAX = 256;
/**
 * Maximum number of sections, each of which is stored with the text of its subsections. Real documents have
 * about 30.
 */
const SECTIONS_MAX = 500;
const PERSON = 'ClinicalDocument/recordTarget/patientRole/patient';
const AUTHOR = 'ClinicalDocument/author/assignedAuthor/assignedPerson/name';
const ORGANISATION = /^ClinicalDocument\/(?:author|custodian)\/.*Organization\/name$/;
const BODY = 'ClinicalDocument/component/nonXMLBody/text';
/** Searches for a fault, because a pattern that repeats over megabytes can overflow the stack. */
const NOT_BASE64 = /^$|^=|[^A-Za-z0-9+/=]|=[^=]|===/;

/** SNOMED CT's code for the role of a drug's vehicle, such as "Aerosol". */
const DRUG_VEHICLE = '412307009';

const isRow = (name: string): boolean => name === 'item' || name === 'tr';
const isStatement = (name: string): boolean => name === 'observation' || name === 'substanceAdministration';

/** A section that is being parsed. */
interface Section {
  entries: number;
  /** For each entry, whether its first observation or drug is negated, and no other affirms a substance. */
  readonly negated: boolean[];
  readonly substances: Set<string>;
  readonly isNull: boolean;
  hasText: boolean;
  /** The outermost list items and table rows of its text, less one row of headings for each table. */
  rows: number;
  hasFilledSubsection: boolean;
  code: string;
  title: string;
  /** The position of the section's text in the document's output. */
  start: number;
}

class NarrativeReader {
  readonly #path: string[] = [];
  readonly #sections: Section[] = [];
  readonly #closedSections: CdaSection[] = [];
  readonly #lines: NarrativeLines;
  readonly #authors: string[][] = [];
  #organisation = '';
  readonly #people: string[] = [];
  #title = '';
  #made = '';
  #isRestricted = false;
  /** Whether the outermost open observation or drug is negated. */
  #isNegated = false;
  /** Whether the last participant is a drug's vehicle. */
  #isVehicle = false;
  #person = '';
  #file = { contentType: '', data: '' };
  /** The open section text or entry, and its depth. */
  #block: { readonly is: 'text' | 'entry'; readonly depth: number } | undefined;

  constructor(layout: Layout) {
    this.#lines = new NarrativeLines(layout);
  }

  open(name: string, said: (attribute: string) => string): void {
    const parent = this.#path.at(-1);
    if (this.#path.push(name) > DEPTH_MAX) throw new RecordsError('too-large', { depthMax: DEPTH_MAX });
    const section = this.#sections.at(-1);
    this.#isRestricted ||= isRestrictingElement(name, said);
    if (this.#block?.is === 'text') this.#openInText(name, said);
    else if (this.#block !== undefined) this.#openInEntry(name, parent, said);
    else if (name === 'section') {
      this.#finish(section);
      this.#sections.push({
        entries: 0,
        negated: [],
        substances: new Set(),
        isNull: said('nullFlavor') !== '',
        hasText: false,
        rows: 0,
        hasFilledSubsection: false,
        code: '',
        title: '',
        start: this.#lines.length,
      });
    } else if (section !== undefined && parent === 'section' && name === 'code') section.code = said('code');
    else if (parent === 'section' && name === 'title') {
      this.#lines.line('');
      this.#lines.line('');
      this.#lines.style = 'title';
    } else if (parent === 'section' && name === 'text') {
      this.#lines.line('');
      this.#block = { is: 'text', depth: this.#path.length };
    } else if (section !== undefined && name === 'entry') {
      section.entries += 1;
      this.#block = { is: 'entry', depth: this.#path.length };
    } else this.#openHeader(said);
  }

  #openInText(name: string, said: (attribute: string) => string): void {
    this.#lines.open(name, said);
    const section = this.#sections.at(-1);
    if (section && (isRow(name) || name === 'table') && !this.#path.slice(0, -1).some(isRow))
      section.rows += isRow(name) ? 1 : -1;
  }

  #openInEntry(name: string, parent: string | undefined, said: (attribute: string) => string): void {
    const section = this.#sections.at(-1);
    if (section === undefined) return;
    const entry = section.entries - 1;
    // Ignore nested substances: a reaction may name the drug that treated it, and a drug may name its
    // solvent.
    if (this.#path.filter(isStatement).length !== 1) return;
    if (isStatement(name)) {
      this.#isNegated = said('negationInd') === 'true';
      section.negated[entry] ??= this.#isNegated;
    }
    if (name === 'participant' || isStatement(name)) this.#isVehicle = false;
    if (name !== 'code') return;
    if (parent === 'participantRole') this.#isVehicle = said('code') === DRUG_VEHICLE;
    const isSubstance = parent === 'manufacturedMaterial' || (parent === 'playingEntity' && !this.#isVehicle);
    if (!isSubstance || this.#isNegated) return;
    section.negated[entry] = false;
    if (said('nullFlavor') === '' && said('displayName') !== '') section.substances.add(said('displayName'));
  }

  #openHeader(said: (attribute: string) => string): void {
    switch (this.#path.join('/')) {
      case 'ClinicalDocument/effectiveTime':
        this.#made = said('value');
        return;
      case `${PERSON}/birthTime`:
        this.#person += `, ${parseHl7Date(said('value')) ?? ''}`;
        return;
      case AUTHOR:
        this.#authors.push([]);
        return;
      case BODY:
        if (said('compression') !== '') this.#lines.line('(The document is packed inside the original.)');
        else if (said('representation') === 'B64')
          this.#file.contentType = said('mediaType') || 'application/octet-stream';
        return;
      case `${BODY}/reference`:
        this.#plainText(`(The document is another file: ${said('value')})`);
        return;
    }
  }

  text(text: string): void {
    const section = this.#sections.at(-1);
    const name = this.#path.at(-1);
    if (this.#block?.is === 'text') {
      this.#lines.text(text);
      if (section && text.trim() !== '') section.hasText = true;
    } else if (this.#block !== undefined) return;
    else if (name === 'title') {
      if (this.#path.length === 2) this.#title += text.replaceAll(/\s+/g, ' ');
      else this.#lines.text(text);
    } else if (text.trim() !== '') this.#headerText(text);
  }

  #headerText(text: string): void {
    const place = this.#path.join('/');
    if (place.startsWith(`${PERSON}/name`)) this.#person += ` ${text.trim()}`;
    else if (place.startsWith(AUTHOR)) this.#authors.at(-1)?.push(text.trim());
    else if (ORGANISATION.test(place)) this.#organisation ||= text.trim();
    else if (place === BODY && this.#file.contentType !== '') this.#file.data += text.replaceAll(/\s+/g, '');
    else if (place === BODY) this.#plainText(text);
  }

  #plainText(text: string): void {
    this.#lines.style = 'preformatted';
    for (const line of text.split('\n')) this.#lines.line(line);
    this.#lines.style = undefined;
  }

  close(name: string): void {
    if (this.#block?.depth === this.#path.length) this.#block = undefined;
    else if (this.#block?.is === 'text') this.#lines.close(name);
    else if (this.#block === undefined && name === 'section') this.#closeSection();
    else if (this.#block === undefined && name === 'title' && this.#path.at(-2) === 'section')
      this.#closeTitle();
    else if (this.#path.join('/') === PERSON) {
      this.#people.push(this.#person.replace(/^[\s,]+|[\s,]+$/g, ''));
      this.#person = '';
    }
    this.#path.pop();
  }

  #closeTitle(): void {
    this.#lines.style = undefined;
    const section = this.#sections.at(-1);
    if (section === undefined || section.hasText) return;
    section.title = this.#lines.textFrom(section.start);
    section.start = this.#lines.length;
  }

  #closeSection(): void {
    const section = this.#sections.pop();
    const parents = this.#sections.map(({ code, title }) => ({ code, title }));
    this.#finish(section);
    if (section === undefined) return;
    const { entries, isNull, negated, rows, hasText, hasFilledSubsection } = section;
    const isDenied = entries === 0 ? isNull : negated.filter(Boolean).length === entries;
    const isCodedEmpty = isDenied && rows <= Math.max(1, entries) && !hasFilledSubsection;
    const parent = this.#sections.at(-1);
    if (parent) parent.hasFilledSubsection ||= hasFilledSubsection || (hasText && !isCodedEmpty);
    if (this.#closedSections.length < SECTIONS_MAX)
      this.#closedSections.push({
        code: section.code,
        title: section.title,
        ...(parents.length > 0 && { parents }),
        text: this.#lines.textFrom(section.start),
        substances: [...section.substances],
        isCodedEmpty,
      });
  }

  /**
   * Adds a placeholder to a section without text, because a heading such as "Medicines" with nothing below it
   * would be read as "none".
   */
  #finish(section: Section | undefined): void {
    if (section === undefined || section.hasText || section.entries === 0) return;
    section.hasText = true;
    this.#lines.line(`(This part has no text, but entries: ${section.entries}. They are in the original.)`);
  }

  result(): CdaNarrative {
    const isWhole = !NOT_BASE64.test(this.#file.data) && this.#file.data.length % 4 === 0;
    if (!isWhole && this.#file.contentType !== '') this.#lines.line('(The document inside is damaged.)');
    const file = isWhole ? { file: this.#file } : {};
    const [title, made, people] = [this.#title.trim(), this.#made, this.#people.filter(Boolean)];
    const authors = new Set([...this.#authors.map((name) => name.join(' ')), this.#organisation]);
    return {
      title,
      made,
      people,
      text: this.#lines.textFrom(0),
      rows: this.#lines.rows(),
      author: [...authors].filter(Boolean).join(', '),
      sections: this.#closedSections,
      isRestricted: this.#isRestricted,
      ...file,
    };
  }
}

/** The date of an HL7 timestamp at its original precision: `2026`, `2026-03` or `2026-03-13`. */
export function parseHl7Date(value: string): string | undefined {
  const [, year, month, day] =
    /^(\d{4})(?:(0[1-9]|1[0-2])(?:(0[1-9]|[12]\d|3[01])(?:\d.*)?)?)?$/.exec(value) ?? [];
  const date = [year, month, day].filter(Boolean).join('-');
  const isReal = year !== undefined && new Date(date).toISOString().startsWith(date);
  return isReal ? date : undefined;
}

/**
 * Extracts the human-readable part of a CDA document. Coded entries only repeat their section's text in
 * machine-readable form, so their texts are omitted. Otherwise a reference range could appear after the wrong
 * result.
 *
 * @throws RecordsError `breaks-off`, `too-large`
 */
export function extractCdaNarrative(document: string, layout: Layout = 'quoted'): CdaNarrative {
  const parser = new SaxesParser();
  const reader = new NarrativeReader(layout);
  const localOf = (name: string): string => name.slice(name.indexOf(':') + 1);
  parser.on('error', (error) => {
    if (!isLateDeclaration(error)) throw error;
  });
  parser.on('opentag', ({ name, attributes }) =>
    reader.open(localOf(name), (attribute) => attributes[attribute] ?? ''),
  );
  parser.on('text', (text) => reader.text(text));
  parser.on('cdata', (text) => reader.text(text));
  parser.on('closetag', ({ name }) => reader.close(localOf(name)));
  try {
    parser.write(stripInvalidXmlReferences(stripInvalidXmlCharacters(document))).close();
  } catch (error) {
    if (error instanceof RecordsError) throw error;
    throw new RecordsError('breaks-off', { line: parser.line });
  }
  return reader.result();
}
