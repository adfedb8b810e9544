/** Reads HTML and XHTML as rows of plain text. No markup survives, and nothing is loaded or run. */
import { Parser } from 'htmlparser2';
import { NarrativeLines, type Layout, type NarrativeRow } from './narrative-lines.ts';

const BLOCK =
  /^(?:p|div|h[1-6r]|d[tdl]|pre|blockquote|section|article|aside|main|nav|header|footer|address|center|title|figure|figcaption|fieldset|legend|details|summary|option|textarea)$/;
const LIST_ELEMENTS = new Map([
  ['ol', 'list'],
  ['ul', 'list'],
  ['li', 'item'],
]);
/** Matches CDATA, and a `<` that begins no tag, which would swallow the words up to the next one. */
const LITERAL = /<!\[CDATA\[(.*?)(?:\]\]>|$)|<(?!!--|[!?][^<>]*>|\/?[a-z][\w:.-]*(?:[\s/][^<>]*)?>)/gis;
/** Word writes `text-line-through: none` for text that is not struck out. */
const STRUCK_STYLE = /line-through(?!\s*:\s*none)/i;
/** The Symbol font draws these characters as others. Word processors write `µg` with its `m`. */
const SYMBOLS: Readonly<Record<string, string>> = { a: 'α', b: 'β', g: 'γ', m: 'µ', '£': '≤', '³': '≥' };
/** The parser's work for each tag grows with the depth, so deeper markup is continued by a new parser. */
const DEPTH_MAX = 256;

/** All rows of a text, without truncation. */
export function narrativeRows(html: string, layout: Layout = 'quoted'): NarrativeRow[] {
  const reader = new HtmlReader(layout);
  let rest = html.replaceAll(LITERAL, (whole, data?: string) => (data ?? whole).replaceAll('<', '&lt;'));
  while (rest !== '') rest = rest.slice(reader.read(rest));
  return reader.lines.rows();
}

class HtmlReader {
  readonly lines: NarrativeLines;
  /** The open elements, each with the style around it and its own font. One that was ended early has no name. */
  readonly #elements: {
    readonly name: string;
    readonly style: NarrativeRow['style'];
    readonly font?: string | undefined;
  }[] = [];
  readonly #struckSelectors = new Set<string>();
  readonly #marksPictures: boolean;

  constructor(layout: Layout) {
    this.lines = new NarrativeLines(layout);
    this.#marksPictures = layout === 'whole';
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
    const { style = '', class: classes = '', id = '', face, type = '', value = '' } = attributes;
    const selectors = ['', `#${id}`, ...classes.split(/\s+/).map((one) => `.${one}`)];
    const isStruck =
      /^(?:del|s|strike)$/.test(tag) ||
      STRUCK_STYLE.test(style) ||
      selectors.some((one) => this.#struckSelectors.has(one) || this.#struckSelectors.has(tag + one));
    const name = BLOCK.test(tag)
      ? 'paragraph'
      : tag === 'img' && this.#marksPictures
        ? 'renderMultiMedia'
        : /vertical-align:\s*super/i.test(style) && tag === 'span'
          ? 'sup'
          : (LIST_ELEMENTS.get(tag) ?? tag);
    if (/^t[rdh]$/.test(tag)) this.#endOpen(/^t[dh]$/);
    if (tag === 'tr') this.#endOpen(/^tr$/);
    const font = /(?<!-)font-family:([^;]*)/i.exec(style)?.[1] ?? face ?? this.#elements.at(-1)?.font;
    this.#elements.push({ name, style: lines.style, font });
    // A list that counts down gets no numbers, because its length is not known yet.
    const listType = tag === 'ol' && !('reversed' in attributes) ? 'ordered' : '';
    const mapped: Record<string, string> = { ...attributes, listType, styleCode: isStruck ? 'strike' : '' };
    lines.open(name, (key) => mapped[key] ?? '');
    if (/^h\d$/.test(tag)) lines.style = 'title';
    else if (tag === 'pre') lines.style = 'preformatted';
    else if (tag === 'input' && /^(?:checkbox|radio)$/i.test(type))
      lines.text('checked' in attributes ? ' ☑ ' : ' ☐ ');
    else if (tag === 'option') lines.text('selected' in attributes ? '☑ ' : '☐ ');
    else if (tag === 'input' && type !== 'hidden') lines.text(` ${value} `);
  }

  #text(text: string): void {
    const { name, font = '' } = this.#elements.at(-1) ?? {};
    const isSymbol = /^\W*symbol\b/i.test(font);
    if (name === 'style') for (const one of struckSelectorsIn(text)) this.#struckSelectors.add(one);
    else if (name !== 'script')
      this.lines.text(isSymbol ? text.replaceAll(/./g, (one) => SYMBOLS[one] ?? one) : text);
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

/** Word processors strike text out through their style sheet. Of `.list .old`, only the last class is compared. */
const struckSelectorsIn = (css: string): string[] =>
  css
    .replaceAll(/<!--|\/\*.*?(?:\*\/|$)/gs, '')
    .split('}')
    .flatMap((rule) => {
      const [declarations = '', selectors = ''] = rule.split('{').toReversed();
      return STRUCK_STYLE.test(declarations)
        ? selectors
            .split(',')
            .flatMap(
              (one) =>
                /^\w+$|(?<=^|[\s>])\w*[.#][\w-]+$/
                  .exec(one.trim())?.[0]
                  .replace(/^\w+/, (tag) => tag.toLowerCase()) ?? [],
            )
        : [];
    });
