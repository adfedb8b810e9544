/** Reads HTML and XHTML as rows of plain text. No markup survives, and nothing is loaded or run. */
import { Parser } from 'htmlparser2';
import { NarrativeLines, type Layout, type NarrativeRow } from './narrative-lines.ts';
import { StyleSheet } from './style-sheet.ts';

const BLOCK =
  /^(?:p|div|h[1-6r]|d[tdl]|pre|blockquote|section|article|aside|main|nav|header|footer|address|center|title|figure|figcaption|fieldset|legend|details|summary|option|textarea|xmp|plaintext|iframe|noembed|noframes)$/;
const LIST_ELEMENTS = new Map([
  ['ol', 'list'],
  ['ul', 'list'],
  ['li', 'item'],
]);
/** Matches a well-formed tag after its `<`. Its quoted attributes may hold another `<`. */
const TAG_BODY = /(?<=<)[a-z][\w:.-]*(?:\s+[\w:-]+(?:=(?:"[^"]*"|'[^']*'|[^\s"'<>]+))?){1,32}\s*\/?>/gi;
/** Matches CDATA, and a `<` that begins no tag, which would swallow the words up to the next one. */
const LITERAL = /<!\[CDATA\[(.*?)(?:\]\]>|$)|<(?!!--|[!?][^<>]*>|\/?[a-z][\w:.-]*(?:[\s/][^<>]*)?>)/gis;
/** Matches the tags around a fallback. The parser would take its markup for text, unless the tag has a prefix. */
const FALLBACK_TAG = /(?<=<\/?)(?:iframe|noembed|noframes)[\s/>]/gi;
/** A browser continues a strike-through past the end of its paragraph, up to its own end tag or the end of its cell. */
const STRIKE_END = /<\/(?:s|strike|t[dhr]|table)\s*>|<t[dhr][\s>]|$/gi;
/** The parser reads the contents of these elements as text, and leaves its entities. */
const RAW_TEXT = /^(?:xmp|plaintext)$/;
/** Maps each stored character to the drawn one at its position. */
const glyphs = (stored: string, drawn = stored): Record<string, string> =>
  Object.fromEntries(Array.from(stored, (one, i) => [one, drawn.charAt(i)]));
/** These fonts draw characters as others. Word processors write `µg` with the `m` of Symbol. */
const SYMBOL_FONTS: readonly (readonly [RegExp, Readonly<Record<string, string>>])[] = [
  [
    /^\W*symbol\b/i,
    { ...glyphs('abgdeklmD£³´®\u00AD¯¹»·', 'αβγδεκλµΔ≤≥×→↑↓≠≈·'), ...glyphs(' %()+,-./0123456789:<=>?°±') },
  ],
  [/^\W*wingdings(?! ?\d)/i, { o: '☐', '¨': '☐', þ: '☑', ý: '☒', x: '☒', ü: '✓', û: '✗' }],
];
/** Word also stores the characters of those fonts in the private use area, at this offset. */
const PRIVATE_USE_OFFSET = 0xf0_00;
/** The parser's work for each tag grows with the depth, so deeper markup is continued by a new parser. */
const DEPTH_MAX = 256;

/** All rows of a text, without truncation. */
export function narrativeRows(html: string, layout: Layout = 'quoted'): NarrativeRow[] {
  const reader = new HtmlReader(layout);
  let rest = html
    .replaceAll(TAG_BODY, (tag) => tag.replaceAll('<', '&lt;'))
    .replaceAll(LITERAL, (whole, data?: string) => (data ?? whole).replaceAll('<', '&lt;'))
    .replaceAll(FALLBACK_TAG, 'html:$&');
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
    readonly selectors?: ReadonlySet<string>;
    readonly isHidden?: boolean | undefined;
    readonly isRaw?: boolean;
  }[] = [];
  readonly #sheet = new StyleSheet();
  readonly #marksPictures: boolean;

  constructor(layout: Layout) {
    this.lines = new NarrativeLines(layout);
    this.#marksPictures = layout === 'whole';
  }

  /** Returns the number of characters that it read. */
  read(html: string): number {
    let { length } = html;
    let struckUntil = -1;
    const parser: Parser = new Parser(
      {
        onopentag: (tag, attributes) => {
          this.#open(tag.slice(tag.indexOf(':') + 1), attributes);
          if (this.#elements.length < DEPTH_MAX) return;
          length = parser.endIndex + 1;
          parser.pause();
        },
        ontext: (text) => {
          this.lines.continueStrike(parser.endIndex < struckUntil);
          this.#text(text);
        },
        onclosetag: (tag, isImplied) => {
          const isCutShort = isImplied && /^(?:s|strike)$/.test(tag) && html[parser.endIndex - 1] !== '/';
          if (isCutShort && struckUntil < parser.startIndex) {
            STRIKE_END.lastIndex = parser.startIndex;
            struckUntil = STRIKE_END.exec(html)?.index ?? -1;
            this.lines.continueStrike(true);
          }
          this.#close();
        },
      },
      { recognizeSelfClosing: true },
    );
    parser.end(html);
    this.lines.continueStrike(false);
    while (this.#elements.length > 0) this.#close();
    return length;
  }

  #open(tag: string, attributes: Record<string, string>): void {
    const { lines } = this;
    const { style = '', class: classes = '', id = '', face, type = '', value = '' } = attributes;
    if (/^t[rdh]$/.test(tag)) this.#endOpen(/^t[dh]$/);
    if (tag === 'tr') this.#endOpen(/^tr$/);
    const selectors = new Set([tag, `#${id}`, ...classes.split(/\s+/).map((one) => `.${one}`)]);
    const css = this.#sheet.open(selectors, style);
    const isStruck = /^(?:del|s|strike)$/.test(tag) || css.isStruck;
    const name =
      BLOCK.test(tag) || (css.isBlock && tag === 'span')
        ? 'paragraph'
        : tag === 'img' && this.#marksPictures
          ? 'renderMultiMedia'
          : css.isRaised && (tag === 'span' || tag === 'font')
            ? 'sup'
            : (LIST_ELEMENTS.get(tag) ?? tag);
    const font = css.font ?? face ?? this.#elements.at(-1)?.font;
    // A style sheet is not asked, because it may hide a text only in print or until a click.
    const isHidden =
      'hidden' in attributes || /display\s*:\s*none/i.test(style) || this.#elements.at(-1)?.isHidden;
    this.#elements.push({ name, style: lines.style, font, selectors, isHidden, isRaw: RAW_TEXT.test(tag) });
    // A list that counts down gets no numbers, because its length is not known yet.
    const listType = tag === 'ol' && !('reversed' in attributes) ? 'ordered' : '';
    const mapped: Record<string, string> = { ...attributes, listType, styleCode: isStruck ? 'strike' : '' };
    lines.open(name, (key) => mapped[key] ?? '');
    if (/^h\d$/.test(tag)) lines.style = 'title';
    else if (tag === 'pre' || RAW_TEXT.test(tag)) lines.style = 'preformatted';
    else if (tag === 'input' && /^(?:checkbox|radio)$/i.test(type))
      lines.text('checked' in attributes ? ' ☑ ' : ' ☐ ');
    else if (tag === 'option') lines.text('selected' in attributes ? '☑ ' : '☐ ');
    else if (tag === 'input' && type !== 'hidden') lines.text(` ${value} `);
  }

  #text(text: string): void {
    const { name, font = '', isHidden, isRaw } = this.#elements.at(-1) ?? {};
    const drawn = asDrawn(isRaw ? decodeEntities(text) : text, font);
    if (name === 'style') this.#sheet.add(text);
    else if (name !== 'script')
      this.lines.text(isHidden && drawn.trim() !== '' ? `[hidden: ${drawn}]` : drawn);
  }

  #close(): void {
    const { name, style, selectors = [] } = this.#elements.pop() ?? {};
    this.#sheet.close(selectors);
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

function decodeEntities(text: string): string {
  const parts: string[] = [];
  new Parser({ ontext: (part) => void parts.push(part) }).end(text.replaceAll('<', '&lt;'));
  return parts.join('');
}

function asDrawn(text: string, font: string): string {
  const symbols = SYMBOL_FONTS.find(([name]) => name.test(font))?.[1];
  return symbols === undefined
    ? text
    : text.replaceAll(
        /./g,
        (one) => symbols[String.fromCharCode(one.charCodeAt(0) % PRIVATE_USE_OFFSET)] ?? one,
      );
}
