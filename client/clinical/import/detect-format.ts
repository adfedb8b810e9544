import { RecordsError } from '../records-error.ts';
import { isAppleEcg } from './apple-health/ecg.ts';
import { detectUtf16 } from '../streams/text-decoding.ts';
import type { ImportFormat } from './import-item.ts';
import { tryParseJson } from '../json-bytes.ts';
import { utf8 } from '#crypto';

export type DetectedFormat = Exclude<ImportFormat, 'folder'> | 'gzip';

const AS_CSV = 'open it and save it as .xlsx or CSV';

const NO_ARCHIVE = 'an archive that is not read here: unpack it first';

/** Signatures of files that are not importable data, with their familiar names. Some start at an offset. */
const OTHERS: readonly (readonly [signature: string, is: string, offset?: number])[] = [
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
  ['ftyp', 'a picture or video', 4],
  ['ustar\0', NO_ARCHIVE, 257],
  ['ustar  \0', NO_ARCHIVE, 257],
  ['.FIT', 'a FIT file of a sports watch: export it as CSV in the app of the watch', 8],
  ['DICM', 'a DICOM image', 128],
];

/**
 * The signatures that can start a zip archive: a first entry, or the marker that precedes it in a split
 * archive (APPNOTE.TXT 8.5.3 and 8.5.4).
 */
const ZIP_SIGNATURES = ['PK\u0003\u0004', 'PK\u0007\u0008PK', 'PK00PK'];

/** The supported methods: stored and DEFLATE. */
export const ZIP_COMPRESSION_METHODS: readonly number[] = [0, 8];

export const hasSignature = (head: Uint8Array, signature: string, at = 0): boolean =>
  String.fromCodePoint(...head.subarray(at, at + signature.length)) === signature;

const CONTROLS_SHARE_MAX = 0.05;

/** Whether the data is text, which has few control characters in any encoding. */
function isText(head: Uint8Array): boolean {
  if (detectUtf16(head) !== undefined) return true;
  const sample = head.subarray(0, 4096);
  const controls = sample.filter((byte) => byte === 0x7f || byte < 0x09 || (byte > 0x0d && byte < 0x20));
  return controls.length / sample.length <= CONTROLS_SHARE_MAX;
}

/** Decodes the start of a file in any encoding. ASCII letters are enough to tell formats apart. */
const textOfHead = (head: Uint8Array): string =>
  new TextDecoder('windows-1252')
    .decode(head)
    .replaceAll('\0', '')
    .replace(/^(?:ï»¿|ÿþ|þÿ)/, '')
    .trimStart();

/** Names of the first entries in Office archives. An ordinary archive may contain such files further on. */
const OFFICE_FIRST = /^(?:\[Content_Types\]\.xml|(?:_rels|docProps|customXml|xl|\[trash\])\/)/;
/** A part of a Word or PowerPoint file. A folder of letters may be named `word` too. */
const DOCUMENT_PART = /^(?:word|ppt)\/(?:_rels\/|media\/image\d|[\w/]+\.xml)/;
const IWORK_FIRST = /^(?:(?:Index|Data|Metadata)\/|preview)/;

/**
 * Classifies an archive by its first entries. Each signature is followed by flags (offset 2), compression
 * method (4) and name (26).
 */
function kindOfArchive(head: Uint8Array): DetectedFormat {
  const entries = new TextDecoder('windows-1252').decode(head).split('PK\u0003\u0004').slice(1);
  // Check only the first signature, since later matches may be part of the compressed data.
  if (((entries[0]?.charCodeAt(2) ?? 0) & 1) === 1)
    throw new RecordsError('format-unknown', { is: 'an archive with a password: unpack it first' });
  if (entries[0] !== undefined && !ZIP_COMPRESSION_METHODS.includes(entries[0].charCodeAt(4)))
    throw new RecordsError('format-unknown', { is: NO_ARCHIVE });
  const names = entries.map((entry) => entry.slice(26, 200));
  const [first = ''] = names;
  let is: string | undefined;
  const isDocument = /^(?:word|ppt)\//.test(first) && names.some((name) => DOCUMENT_PART.test(name));
  if (OFFICE_FIRST.test(first) || isDocument) {
    // A workbook's parts need not be in xl/.
    if (!names.some((name) => /^(?:word|ppt)\//.test(name))) return 'xlsx';
    is = 'a Word or PowerPoint file';
  } else if (first.startsWith('mimetypeapplication/vnd.oasis')) is = `an OpenDocument file: ${AS_CSV}`;
  else if (IWORK_FIRST.test(first) && names.some((name) => /^Index\/[\w-]+\.iwa/.test(name)))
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
  // Every FHIR resource has a `resourceType`; without one, nested lists and dates as keys are an app's readings.
  if (!text.includes('"resourceType"') && /(?:^|:\s*)\[\s*[[{]|\{\s*"\d{1,4}[-./]\d\d?[-./]\d/.test(text))
    return 'json';
  const end = text.indexOf('\n');
  const isNamedLines = /\.(?:ndjson|jsonl)$/i.test(name);
  // A single line is either a bundle or the first record of an NDJSON file.
  if (end < 0 || text.slice(end).trim() === '') return isNamedLines && !isWhole ? 'ndjson' : 'bundle';
  const first = text.slice(0, end).trim();
  if (tryParseJson(utf8(first)) !== undefined) return 'ndjson';
  return isNamedLines && !/[,[{]$/.test(first) ? 'ndjson' : 'bundle';
}

/**
 * Detects a file's format from its content, using the name only if the content is ambiguous.
 *
 * @throws RecordsError `format-unknown`; the fact `is` names what the file is instead
 */
export function detectFormat(head: Uint8Array, isWhole: boolean, name: string): DetectedFormat {
  if (head[0] === 0x1f && head[1] === 0x8b) return 'gzip';
  if (ZIP_SIGNATURES.some((signature) => hasSignature(head, signature))) return kindOfArchive(head);
  const [, is] = OTHERS.find(([signature, , at]) => hasSignature(head, signature, at)) ?? [];
  if (is !== undefined) throw new RecordsError('format-unknown', { is });
  const text = textOfHead(head);
  if (text === '' && isWhole) throw new RecordsError('format-unknown', { is: 'an empty file' });
  if (!isText(head)) throw new RecordsError('format-unknown', { is: 'no text file' });
  if (/^(?:MSH|FHS|BHS)(?:\||[^\w\s,;]{5})/.test(text)) return 'hl7';
  if (text.startsWith('<')) return kindOfXml(text);
  if (/^\[[a-z]/i.test(text) && /\.[ct]sv$/i.test(name)) return 'csv';
  if (/^[[{]/.test(text)) return kindOfJson(text, isWhole, name);
  if (/^(?:```|\/[/*]).*\n\s*[[{]/.test(text))
    throw new RecordsError('format-unknown', {
      is: 'JSON below a comment or a code fence: remove those lines',
    });
  return isAppleEcg(text) ? 'ecg' : 'csv';
}
