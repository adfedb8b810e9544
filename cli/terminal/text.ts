import type { CliIo, TextStyle } from '../command.ts';

const COLUMNS_DEFAULT = 80;
/** Maximum line width. Longer lines are hard to read on any terminal. */
const COLUMNS_MAX = 100;
const STATE_STYLES = { ok: 'green', skipped: 'yellow', warning: 'yellow', failed: 'red' } as const;

/** Clears the line that a progress display has drawn. */
export const CLEAR_LINE = '\r\u001B[2K';
// oxlint-disable-next-line no-control-regex -- these are what it takes out
const CONTROL = /[\u0000-\u0008\u000B-\u001F\u007F-\u009F]/g;

/** Removes terminal control characters, since headings, names and messages come from untrusted sources. */
export const stripControlCharacters = (text: string): string =>
  text.startsWith(CLEAR_LINE)
    ? `${CLEAR_LINE}${stripControlCharacters(text.slice(CLEAR_LINE.length))}`
    : text.replaceAll(CONTROL, '');

/** Quotes a word of an advised command, if a shell would split or expand it. */
export const shellWord = (word: string): string =>
  /^[\w./@:-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;

/** The width to wrap at. Some pseudo-terminals report a width of 0. */
export const wrapWidth = (columns: number | undefined): number =>
  columns === undefined || columns === 0 ? COLUMNS_DEFAULT : Math.min(COLUMNS_MAX, columns);

/** Wraps a line, indenting the continuation lines. */
export function wrapLine(line: string, columns: number | undefined): string {
  const indent = /^ */.exec(line)?.[0] ?? '';
  return wrapWords(indent, line.slice(indent.length).split(' '), indent === '' ? '  ' : indent, columns);
}

/** Prints a label and a text. On a terminal, the text wraps between words and stays in its column. */
export function printRow(io: CliIo, label: string, text: string, style?: TextStyle): void {
  io.out(label);
  io.out(wrapBeside(label.length, text, io.outColumns), style);
  io.out('\n');
}

/** Prints one result of a check, with its state in colour. */
export function printFinding(
  io: CliIo,
  { state, part, text }: { state: keyof typeof STATE_STYLES; part: string; text: string },
): void {
  const [first, second] = [`${state.padEnd(8)} `, `${part.padEnd(8)} `];
  io.out(first, STATE_STYLES[state]);
  io.out(`${second}${wrapBeside(first.length + second.length, text, io.outColumns)}\n`);
}

function wrapBeside(labelWidth: number, text: string, columns: number | undefined): string {
  if (columns === undefined) return text;
  const indent = ' '.repeat(labelWidth);
  return wrapWords(indent, text.split(' '), indent, columns).slice(labelWidth);
}

function wrapWords(
  head: string,
  words: readonly string[],
  indent: string,
  columns: number | undefined,
): string {
  const lines: string[] = [];
  let line = head;
  let isEmpty = true;
  for (const word of words) {
    if (!isEmpty && line.length + 1 + word.length > wrapWidth(columns)) {
      lines.push(line);
      line = `${indent}${word}`;
    } else line += isEmpty ? word : ` ${word}`;
    isEmpty = false;
  }
  return [...lines, line].join('\n');
}
