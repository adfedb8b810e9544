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
  // What the tools of HL7 write lists every element once more, by names and codes that are for machines.
  if (
    /^Generated Narrative|^(\w+: [^;]*; )?status: [\w-]+; |^\[Put rendering here\]$|Identifier: urn:|\bEntries:; [A-Z][A-Za-z]+\/|^Code: [^;]*\(https?:[^ ]*#[\w-]+\)$/.test(
      text,
    )
  )
    return '';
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
