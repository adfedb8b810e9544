import { RecordsError } from '../records-error.ts';
import { isAppleEcg } from './apple-health/ecg.ts';
import { detectUtf16 } from './streams/text-decoding.ts';
import type { ImportFormat } from './import-item.ts';

export type DetectedFormat = Exclude<ImportFormat, 'folder'> | 'gzip';

const AS_CSV = 'open it and save it as .xlsx or CSV';

const NO_ARCHIVE = 'an archive that is not read here: unpack it first';

/** First bytes of what is no data, with the name that people know. */
const OTHERS: readonly (readonly [string, string])[] = [
  ['%PDF', 'a PDF'],
  ['\u0089PNG', 'a picture'],
  ['\u00FF\u00D8\u00FF', 'a picture'],
  ['GIF8', 'a picture'],
  ['II*\0', 'a picture'],
  ['MM\0*', 'a picture'],
  ['RIFF', 'a picture or sound'],
  ['ID3', 'sound'],
  ['OggS', 'sound'],
  ['\u00D0\u00CF\u0011\u00E0', `an old or locked Excel or Word file: ${AS_CSV}`],
  ['SQLite format 3', 'a database'],
  ['{\\rtf', 'a text document'],
  ['PK\u0005\u0006', 'an empty archive'],
  ['Rar!', NO_ARCHIVE],
  ["7z\u00BC\u00AF'", NO_ARCHIVE],
];
/** The same, of formats that begin with a length. */
const OTHERS_LATER: readonly (readonly [number, string, string])[] = [
  [4, 'ftyp', 'a picture or video'],
  [257, 'ustar', NO_ARCHIVE],
  [8, '.FIT', 'a FIT file of a sports watch: export it as CSV in the app of the watch'],
  [128, 'DICM', 'a DICOM image'],
];

/** The first entry, or the marker that precedes it in an archive that was set to split (APPNOTE.TXT 8.5.3 and 8.5.4). */
const ZIP_SIGNATURES = ['PK\u0003\u0004', 'PK\u0007\u0008PK', 'PK00PK'];

/** Not at all, or by DEFLATE. */
export const ZIP_COMPRESSION_METHODS: readonly number[] = [0, 8];

const CONTROLS_SHARE_MAX = 0.05;

/** Whether people could read it: text in any encoding has hardly any control characters. */
function isText(head: Uint8Array): boolean {
  if (detectUtf16(head) !== undefined) return true;
  const sample = head.subarray(0, 4096);
  const share = (test: (byte: number) => boolean): number => sample.filter(test).length / sample.length;
  return (
    share((byte) => byte === 0x7f || (byte < 0x20 && (byte < 0x09 || byte > 0x0d))) <= CONTROLS_SHARE_MAX
  );
}

/** The text of the head, whatever encoding it is in: for what tells formats apart plain letters are enough. */
const textOfHead = (head: Uint8Array): string =>
  new TextDecoder('windows-1252')
    .decode(head)
    .replaceAll('\0', '')
    .replace(/^(?:ï»¿|ÿþ|þÿ)/, '')
    .trimStart();

/** Names with which archives of office programs begin; another archive may hold such files unpacked. */
const OFFICE_FIRST = /^(?:\[Content_Types\]\.xml|(?:_rels|docProps|customXml|xl|word|ppt)\/)/;

/** By its first files. Behind the mark of each stand flags (2), how it is packed (4) and its name (26). */
function kindOfArchive(head: Uint8Array): DetectedFormat {
  const entries = new TextDecoder('windows-1252').decode(head).split('PK\u0003\u0004').slice(1);
  // Only the first mark is certain to begin a file: packed data can contain the same bytes.
  if (((entries[0]?.charCodeAt(2) ?? 0) & 1) === 1)
    throw new RecordsError('format-unknown', { is: 'an archive with a password: unpack it first' });
  if (entries[0] !== undefined && !ZIP_COMPRESSION_METHODS.includes(entries[0].charCodeAt(4)))
    throw new RecordsError('format-unknown', { is: NO_ARCHIVE });
  const names = entries.map((entry) => entry.slice(26, 200));
  const [first = ''] = names;
  let is: string | undefined;
  if (OFFICE_FIRST.test(first)) {
    // A workbook's parts need not be in xl/.
    if (!names.some((name) => /^(?:word|ppt)\//.test(name))) return 'xlsx';
    is = 'a Word or PowerPoint file';
  } else if (first.startsWith('mimetypeapplication/vnd.oasis')) is = `an OpenDocument file: ${AS_CSV}`;
  else if (names.some((name) => /^Index\/[\w-]+\.iwa/.test(name)))
    is = 'a file of Numbers or Pages: open it there and choose File, Export To, CSV';
  if (is !== undefined) throw new RecordsError('format-unknown', { is });
  return 'zip';
}

function kindOfXml(text: string): DetectedFormat {
  const body = text
    .replaceAll(/<\?[^]*?\?>|<!--[^]*?-->/g, '')
    .replace(/<!DOCTYPE[^[>]*(?:\[[^]*?\]\s*)?>/i, '');
  const [, root = '', attributes = ''] = /<(?:[\w-]+:)?([\w-]+)([^>]*)/.exec(body) ?? [];
  if (root === 'HealthData') return 'apple-health';
  if (root === 'ClinicalDocument') return 'cda';
  if (attributes.includes('http://hl7.org/fhir')) return 'fhir-xml';
  throw new RecordsError('format-unknown', {
    is: /^html$/i.test(root) ? 'a web page' : 'XML of another kind',
  });
}

function kindOfJson(text: string, isWhole: boolean, name: string): DetectedFormat {
  // Every resource says what it is; readings of apps are lists of something else.
  if (!text.includes('"resourceType"') && /^\[\s*\{|:\s*\[\s*\{/.test(text)) return 'json';
  const end = text.indexOf('\n');
  const isNamedLines = /\.(?:ndjson|jsonl)$/i.test(name);
  // One long line is a bundle, or one record of many.
  if (end < 0 || text.slice(end).trim() === '') return isNamedLines && !isWhole ? 'ndjson' : 'bundle';
  const first = text.slice(0, end).trim();
  try {
    JSON.parse(first);
    return 'ndjson';
  } catch {
    return isNamedLines && !/^[[{]$|[,[{]$/.test(first) ? 'ndjson' : 'bundle';
  }
}

/**
 * What a file is, by its content; its name decides where the content leaves it open.
 * @throws RecordsError `format-unknown`; the fact `is` names what it is instead
 */
export function detectFormat(head: Uint8Array, isWhole: boolean, name: string): DetectedFormat {
  if (head[0] === 0x1f && head[1] === 0x8b) return 'gzip';
  const start = String.fromCodePoint(...head.subarray(0, 16));
  if (ZIP_SIGNATURES.some((signature) => start.startsWith(signature))) return kindOfArchive(head);
  const other = OTHERS.find(([signature]) => start.startsWith(signature));
  const later = OTHERS_LATER.find(
    ([at, signature]) => String.fromCodePoint(...head.subarray(at, at + signature.length)) === signature,
  );
  const is = other?.[1] ?? later?.[2];
  if (is !== undefined) throw new RecordsError('format-unknown', { is });
  const text = textOfHead(head);
  if (text === '' && isWhole) throw new RecordsError('format-unknown', { is: 'an empty file' });
  if (!isText(head)) throw new RecordsError('format-unknown', { is: 'no text file' });
  if (/^(?:MSH|FHS|BHS)(?:\||[^\w\s,;]{5})/.test(text)) return 'hl7';
  if (text.startsWith('<')) return kindOfXml(text);
  if (/^[[{]/.test(text)) return kindOfJson(text, isWhole, name);
  if (/^(?:```|\/[/*]).*\n\s*[[{]/.test(text))
    throw new RecordsError('format-unknown', {
      is: 'JSON below a comment or a code fence: remove those lines',
    });
  return isAppleEcg(text) ? 'ecg' : 'csv';
}
