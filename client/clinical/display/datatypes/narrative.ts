import { at, lookupOwn, objectsOf, textOf, type JsonObject } from '../../resource.ts';
import { nonEmptyText } from './codeable-concept.ts';

const LENGTH_MAX = 4_000;
const ENTITIES: Readonly<Record<string, string>> = {
  lt: '<',
  gt: '>',
  amp: '&',
  quot: '"',
  apos: "'",
  nbsp: ' ',
};

function entityText(whole: string, name: string): string {
  if (!name.startsWith('#')) return lookupOwn(ENTITIES, name) ?? whole;
  const point = /^#x/i.test(name) ? Number.parseInt(name.slice(2), 16) : Number(name.slice(1));
  return point > 0 && point <= 0x10_ff_ff ? String.fromCodePoint(point) : whole;
}

/** A note without the HTML that some editors leave in it. Only common tags go: "<5 or >10" is text. */
export const plainText = (note: unknown): string =>
  nonEmptyText(
    textOf(note)
      ?.replaceAll(/<\/?(?:p|br|div|span|b|i|u|strong|em|font|ul|ol|li)(?:\s+[\w-]+=[^<>]*)?\s*\/?>/gi, ' ')
      .replaceAll(/&(#?\w+);/g, entityText),
  ) ?? '';

/** A page shows a text line by line, as it was written: a table of doses in one line is read wrongly. */
export const normalizeLines = (text: string): string =>
  text
    .replaceAll(/[^\S\n]+/g, ' ')
    .replaceAll(/ ?\n ?/g, '\n')
    .replaceAll(/\n{3,}/g, '\n\n')
    .trim();

/** What the tools of HL7 write lists every element once more, by names and codes that are for machines. */
const MACHINE_TEXT =
  /^Generated Narrative|^(\w+: [^;]*; )?status: [\w-]+; |^\[Put rendering here\]$|Identifier: urn:|\bEntries:; [A-Z][A-Za-z]+\/|^Code: [^;]*\(https?:[^ ]*#[\w-]+\)$/;

/** A paragraph, an item of a list, or a row of a table. */
export interface NarrativeRow {
  readonly cells: readonly string[];
  readonly isHeading: boolean;
}

const BLOCK_TAGS = new Set('br p li div h1 h2 h3 h4 h5 h6 caption dt dd table tr'.split(' '));

/** All rows of an XHTML narrative, uncut. An empty cell keeps its place, so that no value moves under another heading. */
export function narrativeRows(div: string): NarrativeRow[] {
  const rows: NarrativeRow[] = [];
  let [cells, isHeading, cellDepth] = [[''], true, 0];
  const write = (text: string): void => void cells.push(`${cells.pop() ?? ''}${text}`);
  const endRow = (): void => {
    const texts = cells.map((cell) =>
      cell
        .split('\n')
        .map((line) =>
          line
            .replaceAll(/&(#?\w+);/g, entityText)
            .replaceAll(/\s+/g, ' ')
            .trim(),
        )
        .filter(Boolean)
        .join(' / '),
    );
    const inRow = texts.length > 1 && texts[0] === '' ? texts.slice(1) : texts;
    if (texts.some(Boolean))
      rows.push({ cells: inRow.map((cell) => cell || '–'), isHeading: isHeading && texts.length > 1 });
    [cells, isHeading] = [[''], true];
  };
  const visible = div.replaceAll(/<!--[\s\S]*?(?:-->|$)|<(style|script)\b[\s\S]*?(?:<\/\1\s*>|$)/gi, '');
  for (const piece of visible.split(/(<[^<>]*>)/)) {
    const [, slash, tag] = /^<(\/?)(?:\w+:)?(\w+)/.exec(piece) ?? [];
    const name = tag?.toLowerCase();
    if (name === undefined) write(piece.replaceAll(/\s+/g, ' '));
    else if (name === 'td' || name === 'th') {
      if (slash === '' && cellDepth === 0) cells.push('');
      else write('\n');
      isHeading &&= name === 'th';
      cellDepth = Math.max(0, cellDepth + (slash === '/' ? -1 : piece.endsWith('/>') ? 0 : 1));
    } else if (name === 'sup' && slash === '') write('^');
    else if (BLOCK_TAGS.has(name) && cellDepth > 0) write('\n');
    else if (BLOCK_TAGS.has(name)) endRow();
  }
  endRow();
  return rows;
}

/** Whether a narrative only lists the elements of its resources for machines. */
export const isMachineNarrative = (div: string): boolean =>
  div.length < LENGTH_MAX * 16 && narrativeText(div) === '';

/** The text of an XHTML narrative, without its markup: cells and lines stay apart, nothing in it can become a page. */
export function narrativeText(narrative: unknown): string {
  const div = textOf(at(narrative, 'div')) ?? textOf(narrative) ?? '';
  const text = div
    .slice(0, LENGTH_MAX * 16)
    .replaceAll(/<!--[\s\S]*?-->|<(style|script)\b[\s\S]*?<\/\1\s*>/gi, '')
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/<\/(?:td|th)\s*>/gi, ' | ')
    .replaceAll(/<br\b[^>]*>|<\/(?:p|li|tr|div|h\d|caption|dt|dd|table|thead)\s*>/gi, '; ')
    .replaceAll(/<[^>]*>/g, '')
    .replaceAll(/&(#?\w+);/g, entityText)
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/(?:[;|]\s*)*;\s*(?:[;|]\s*)*/g, '; ')
    .replaceAll(/^[\s;|]+|[\s;|]+$/g, '');
  if (MACHINE_TEXT.test(text)) return '';
  return text.length > LENGTH_MAX ? `${text.slice(0, LENGTH_MAX)} …` : text;
}

/** The sections of a document as they were signed, inner ones with them: `Allergies: Anaphylaxis to cefazolin`. */
export function sectionTexts(
  sections: unknown,
  isMeant: (section: JsonObject) => boolean,
  depth = 0,
): string[] {
  if (depth > 6) return [];
  return objectsOf(sections).flatMap((section: JsonObject) => {
    const text = isMeant(section) ? narrativeText(section['text']) : '';
    const title = nonEmptyText(section['title']);
    const own =
      text === '' ? [] : [title === undefined || text.startsWith(title) ? text : `${title}: ${text}`];
    return [...own, ...sectionTexts(section['section'], isMeant, depth + 1)];
  });
}
