/** Of a terminal that nobody has widened. */
export const COLUMNS_DEFAULT = 80;
/** Longer lines are hard to read on any terminal. */
const COLUMNS_MAX = 100;
/** `  --name <value>   what it is` */
const ROW = /^( {2,})(\S+(?: \S+)*?)( {2,})(?=\S)/;
/** `bundle (default): what it is`, in the second column: the next of a list. */
const ITEM = /^[a-z]+(?: \([a-z]+\))?: /;

/** Takes back the line that a progress display has drawn. */
export const CLEAR_LINE = '\r\u001B[2K';
// oxlint-disable-next-line no-control-regex -- these are what it takes out
const CONTROL = /[\u0000-\u0008\u000B-\u001F\u007F-\u009F]/g;

/** Text without characters that steer a terminal: headings, names and messages come from files and from others. */
export const stripControlCharacters = (text: string): string =>
  text.startsWith(CLEAR_LINE)
    ? `${CLEAR_LINE}${stripControlCharacters(text.slice(CLEAR_LINE.length))}`
    : text.replaceAll(CONTROL, '');

interface Paragraph {
  readonly head: string;
  /** Of every line but the first. */
  readonly indent: string;
  body: string;
}

const isItem = (indent: string, body: string): boolean => indent.length > 4 && ITEM.test(body);

/** Width to which text is folded; 80 when it goes to no terminal. */
export const wrapWidth = (columns: number | undefined): number =>
  Math.min(COLUMNS_MAX, columns ?? COLUMNS_DEFAULT);

/**
 * Help folded between words. Lines of a paragraph are joined first; what follows the name of an option hangs in its
 * column.
 */
export function wrapHelp(text: string, columns: number): string {
  const paragraphs: (Paragraph | '')[] = [];
  for (const line of text.split('\n')) {
    const last = paragraphs.at(-1);
    const row = ROW.exec(line)?.[0];
    const indent = /^ */.exec(line)?.[0] ?? '';
    const body = line.slice(indent.length);
    if (body === '') paragraphs.push('');
    else if (row !== undefined)
      paragraphs.push({ head: row, indent: ' '.repeat(row.length), body: line.slice(row.length) });
    else if (last !== undefined && last !== '' && indent === last.indent && !isItem(indent, body))
      last.body += ` ${body}`;
    else paragraphs.push({ head: indent, indent, body });
  }
  return paragraphs
    .map((one) => (one === '' ? '' : wrapWords(one.head, one.body.split(/ +/), one.indent, columns)))
    .join('\n');
}

/** A sentence; what does not fit on its first line is indented. */
export function wrapLine(line: string, columns: number): string {
  const indent = /^ */.exec(line)?.[0] ?? '';
  return wrapWords(indent, line.slice(indent.length).split(' '), indent === '' ? '  ' : indent, columns);
}

/** `usage: phr import --node <url> [--json] <file>`: nothing in brackets, and no option from its value, is torn. */
export function wrapUsage(head: string, usage: string, columns: number): string {
  return wrapWords(`usage: ${head} `, usageTokens(usage), ' '.repeat(9), columns);
}

/** The parts of a usage line that belong together. */
export function usageTokens(usage: string): string[] {
  const words: string[] = [];
  let depth = 0;
  for (const word of usage.split(' ')) {
    const last = words.at(-1);
    const isValue = word.startsWith('<') && last !== undefined && /^--[a-z-]+$/.test(last);
    if (last !== undefined && (depth > 0 || isValue)) words[words.length - 1] = `${last} ${word}`;
    else words.push(word);
    depth += (word.match(/[[(<]/g)?.length ?? 0) - (word.match(/[\])>]/g)?.length ?? 0);
  }
  return words;
}

function wrapWords(head: string, words: readonly string[], indent: string, columns: number): string {
  const lines: string[] = [];
  let line = head;
  let isEmpty = true;
  for (const word of words) {
    if (!isEmpty && line.length + 1 + word.length > columns) {
      lines.push(line);
      line = `${indent}${word}`;
    } else line += isEmpty ? word : ` ${word}`;
    isEmpty = false;
  }
  return [...lines, line].join('\n');
}
