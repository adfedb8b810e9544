import { unzipSync } from 'fflate';
import { SaxesParser } from 'saxes';
import { RecordsError } from '../../records-error.ts';
import { readCellFormats, workbookCellText, type CellFormat, type XmlHandlers } from './xlsx-cells.ts';
import type { SpreadsheetEpoch } from './serial-date.ts';

/** Packed and unpacked; tables of measurements are far smaller. */
export const WORKBOOK_BYTES_MAX = 64 * 1024 * 1024;
export const WORKBOOK_PART_BYTES_MAX = 256 * 1024 * 1024;
const SLICE_BYTES = 64 * 1024;

/** Reads XML slice by slice; yields after each, so that what was found can be handed on. */
function* walk(bytes: Uint8Array, handlers: XmlHandlers): Generator<void> {
  if (bytes.length === 0) return;
  const parser = new SaxesParser();
  const decoder = new TextDecoder();
  // Some programs write every element with the prefix of its namespace.
  const plain = (name: string): string => name.slice(name.indexOf(':') + 1);
  parser.on('opentag', ({ name, attributes }) => handlers.open(plain(name), (one) => attributes[one]));
  parser.on('closetag', ({ name }) => handlers.close?.(plain(name)));
  parser.on('text', (text) => handlers.text?.(text));
  parser.on('error', () => {
    throw new RecordsError('breaks-off', { line: 1 });
  });
  for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
    parser.write(decoder.decode(bytes.subarray(at, at + SLICE_BYTES), { stream: true }));
    yield;
  }
  parser.close();
}

const all = (bytes: Uint8Array, handlers: XmlHandlers): void => {
  for (const _ of walk(bytes, handlers));
};

/** Column number of `AB12`, from 0. */
function columnOf(place: string): number {
  let column = 0;
  for (const letter of place.match(/[A-Z]/g) ?? []) column = column * 26 + letter.charCodeAt(0) - 64;
  return Math.max(0, column - 1);
}

export interface Worksheet {
  readonly name: string;
  /** Its rows as a table between tabs, a line each, so that lines are counted as the spreadsheet counts them. */
  readonly rows: () => Generator<Uint8Array>;
}

/** An Excel workbook (ECMA-376, part 1, 18) as the tables in it. */
export class Workbook {
  readonly #archive: Uint8Array;
  readonly #texts: string[] = [];
  readonly #formats: readonly CellFormat[];
  readonly sheets: readonly Worksheet[];
  /** From where its days are counted. */
  readonly daysSince: SpreadsheetEpoch;

  /** @throws RecordsError `breaks-off`, `too-large` */
  constructor(archive: Uint8Array) {
    this.#archive = archive;
    const sheets: { name: string; id: string }[] = [];
    let daysSince: SpreadsheetEpoch = 1900;
    all(this.#part('xl/workbook.xml'), {
      open: (name, said) => {
        if (name === 'workbookPr' && /^(?:1|true)$/.test(said('date1904') ?? '')) daysSince = 1904;
        if (name === 'sheet') sheets.push({ name: said('name') ?? '', id: said('r:id') ?? '' });
      },
    });
    this.daysSince = daysSince;
    const targets = new Map<string, string>();
    all(this.#part('xl/_rels/workbook.xml.rels'), {
      open: (_, said) => {
        const target = said('Target') ?? '';
        const path = target.startsWith('/') ? target.slice(1) : `xl/${target}`;
        for (const key of [said('Id'), said('Type')?.replace(/^.*\//, '')]) targets.set(key ?? '', path);
      },
    });
    this.#formats = readCellFormats((handlers) => all(this.#part(targets.get('styles')), handlers));
    this.#readTexts(targets.get('sharedStrings'));
    this.sheets = sheets.map(({ name, id }) => ({ name, rows: () => this.#rows(targets.get(id)) }));
  }

  /** Nothing where the workbook has no such part. */
  #part(path: string | undefined): Uint8Array {
    try {
      const parts = unzipSync(this.#archive, {
        filter: ({ name, originalSize }) => {
          if (name !== path) return false;
          if (originalSize > WORKBOOK_PART_BYTES_MAX)
            throw new RecordsError('too-large', { bytesMax: WORKBOOK_PART_BYTES_MAX });
          return true;
        },
      });
      return parts[path ?? ''] ?? new Uint8Array(0);
    } catch (error) {
      throw error instanceof RecordsError ? error : new RecordsError('breaks-off', { line: 1 });
    }
  }

  #readTexts(path: string | undefined): void {
    let [text, isText, isReading] = ['', false, false];
    all(this.#part(path), {
      open: (name) => {
        if (name === 'si') text = '';
        // How a Japanese word is spoken is no part of it.
        if (name === 'rPh') isReading = true;
        isText = name === 't' && !isReading;
      },
      text: (part) => void (text += isText ? part : ''),
      close: (name) => {
        if (name === 'si') this.#texts.push(text);
        if (name === 'rPh') isReading = false;
        isText = false;
      },
    });
  }

  *#rows(path: string | undefined): Generator<Uint8Array> {
    const encoder = new TextEncoder();
    let out = '';
    let line = 0;
    let cells: string[] = [];
    let column = -1;
    let [type, style, value, isValue] = ['', 0, '', false];
    const walked = walk(this.#part(path), {
      open: (name, said) => {
        if (name === 'row') {
          const next = Number(said('r') ?? line + 1);
          out += '\n'.repeat(Math.max(0, next - line - 1));
          line = Math.max(next, line + 1);
          [cells, column] = [[], -1];
        } else if (name === 'c') {
          const place = said('r');
          column = place === undefined ? column + 1 : columnOf(place);
          [type, style, value] = [said('t') ?? 'n', Number(said('s') ?? 0), ''];
        }
        isValue = name === 'v' || name === 't';
      },
      text: (text) => void (value += isValue ? text : ''),
      close: (name) => {
        isValue = false;
        if (name === 'c' && value !== '') {
          while (cells.length < column) cells.push('');
          const text = type === 's' ? (this.#texts[Number(value)] ?? '') : value;
          cells[column] = quoted(workbookCellText(type, text, this.#formats[style], this.daysSince));
        } else if (name === 'row') out += `${cells.join('\t')}\n`;
      },
    });
    for (const _ of walked) {
      if (out !== '') yield encoder.encode(out);
      out = '';
    }
  }
}

const quoted = (text: string): string => {
  const line = text.replaceAll(/\s+/g, ' ').trim();
  return line.includes('"') ? `"${line.replaceAll('"', '""')}"` : line;
};
