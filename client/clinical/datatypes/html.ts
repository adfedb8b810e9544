/** Reads HTML and XHTML as rows of plain text. No markup survives, and nothing is loaded or run. */
import { Parser } from 'htmlparser2';
import { NarrativeLines, type NarrativeRow } from './narrative-lines.ts';

const BLOCK =
  /^(?:p|li|div|h[1-6r]|d[tdl]|[uo]l|pre|blockquote|section|article|aside|main|nav|header|footer|address|center|title|figure|figcaption|fieldset|legend|details|summary|option|textarea)$/;
/** Matches CDATA, and a `<` that begins no tag, which would swallow the words up to the next one. */
const LITERAL = /<!\[CDATA\[(.*?)(?:\]\]>|$)|<(?![!?]|\/?[a-z][\w:.-]*(?:[\s/][^<>]*)?>)/gis;
/** The parser's work for each tag grows with the depth, so deeper markup is continued by a new parser. */
const DEPTH_MAX = 256;

/**
 * All rows of a text, without truncation.
 * @param marksPictures whether to say where a picture was left out
 */
export function narrativeRows(html: string, { marksPictures = false } = {}): NarrativeRow[] {
  const reader = new HtmlReader(marksPictures);
  let rest = html.replaceAll(LITERAL, (whole, data?: string) => (data ?? whole).replaceAll('<', '&lt;'));
  while (rest !== '') rest = rest.slice(reader.read(rest));
  return reader.lines.rows();
}

class HtmlReader {
  readonly lines = new NarrativeLines();
  /** The open elements, each with the style around it. One that was ended early has no name. */
  readonly #elements: { readonly name: string; readonly style: NarrativeRow['style'] }[] = [];
  readonly #struckClasses = new Set<string>();
  readonly #marksPictures: boolean;

  constructor(marksPictures: boolean) {
    this.#marksPictures = marksPictures;
  }

  /** Returns the number of characters that it read. */
  read(html: string): number {
    let { length } = html;
    const parser: Parser = new Parser(
      {
        onopentag: (tag, attributes) => {
          this.#open(tag.slice(tag.indexOf(':') + 1), attributes);
          if (this.#elements.length < DEPTH_MAX) return;
          length = parser.endIndex + 1;
          parser.pause();
        },
        ontext: (text) => this.#text(text),
        onclosetag: () => this.#close(),
      },
      { recognizeSelfClosing: true },
    );
    parser.end(html);
    while (this.#elements.length > 0) this.#close();
    return length;
  }

  #open(tag: string, attributes: Record<string, string>): void {
    const { lines } = this;
    const { style = '', class: classes = '', type = '', value = '' } = attributes;
    const isStruck =
      /^(?:del|s|strike)$/.test(tag) ||
      /line-through/i.test(style) ||
      classes.split(/\s+/).some((one) => this.#struckClasses.has(one));
    const name = BLOCK.test(tag)
      ? 'paragraph'
      : tag === 'img' && this.#marksPictures
        ? 'renderMultiMedia'
        : /vertical-align:\s*super/i.test(style) && tag === 'span'
          ? 'sup'
          : tag;
    if (/^t[rdh]$/.test(tag)) this.#endOpen(/^t[dh]$/);
    if (tag === 'tr') this.#endOpen(/^tr$/);
    this.#elements.push({ name, style: lines.style });
    lines.open(name, (key) => (key === 'styleCode' && isStruck ? 'strike' : (attributes[key] ?? '')));
    if (/^h\d$/.test(tag)) lines.style = 'title';
    else if (tag === 'pre') lines.style = 'preformatted';
    else if (tag === 'input' && /^(?:checkbox|radio)$/i.test(type))
      lines.text('checked' in attributes ? ' ☑ ' : ' ☐ ');
    else if (tag === 'input' && type !== 'hidden') lines.text(` ${value} `);
  }

  #text(text: string): void {
    const name = this.#elements.at(-1)?.name;
    if (name === 'style') for (const one of struckClassesIn(text)) this.#struckClasses.add(one);
    else if (name !== 'script') this.lines.text(text);
  }

  #close(): void {
    const { name, style } = this.#elements.pop() ?? {};
    if (!name) return;
    this.lines.close(name);
    this.lines.style = style;
  }

  /** Ends a cell or row that has no end tag. The parser leaves it open if something inside it is open too. */
  #endOpen(names: RegExp): void {
    const at = this.#elements.findLastIndex(({ name }) => names.test(name) || name === 'table');
    if (at === -1 || this.#elements[at]?.name === 'table') return;
    const { length } = this.#elements;
    while (this.#elements.length > at) this.#close();
    while (this.#elements.length < length) this.#elements.push({ name: '', style: undefined });
  }
}

/** Word processors strike text out through a class in their style sheet. */
const struckClassesIn = (css: string): string[] =>
  css.split('}').flatMap((rule) => {
    const [selectors = '', declarations = ''] = rule.split('{');
    return /line-through/i.test(declarations)
      ? selectors.split(',').flatMap((one) => /^\w*\.([\w-]+)$/.exec(one.trim())?.[1] ?? [])
      : [];
  });
