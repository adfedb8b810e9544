/**
 * Reads the files in OBX segments (ED, v2.5.1, 2A.24). Senders misplace the components and split large files
 * into parts.
 */
import { fromHex, utf8 } from '#crypto';
import { toBase64 } from '../fhir/attachment.ts';
import { lookupOwn, type JsonObject } from '../resource.ts';
import { conceptText } from './datatypes.ts';
import type { Field, Segment } from './segments.ts';

export const DAMAGED_FILE_PROBLEM = 'OBX-5 has a damaged or incomplete file';

const MEDIA_TYPES: Readonly<Record<string, string>> = {
  pdf: 'application/pdf',
  rtf: 'application/rtf',
  xml: 'application/xml',
  jpeg: 'image/jpeg',
  jpg: 'image/jpeg',
  png: 'image/png',
  gif: 'image/gif',
  tiff: 'image/tiff',
  html: 'text/html',
  plain: 'text/plain',
  text: 'text/plain',
  txt: 'text/plain',
};

/** The first bytes of each kind of file. */
const SIGNATURES: readonly (readonly [start: string, subtype: string])[] = [
  ['%PDF', 'pdf'],
  ['{\\rtf', 'rtf'],
  ['<?xml', 'xml'],
  ['<ClinicalDocument', 'xml'],
  ['<html', 'html'],
  ['<!DOCTYPE html', 'html'],
  ['\u00FF\u00D8\u00FF', 'jpeg'],
  ['\u0089PNG', 'png'],
  ['GIF8', 'gif'],
  ['II*\0', 'tiff'],
  ['MM\0*', 'tiff'],
  ['PK\u0003\u0004', 'zip'],
  ['\u00D0\u00CF\u0011\u00E0', 'ole'],
];

/** The last bytes of the kinds of file that have a mark there, or for a zip file the start of its last record. */
const ENDINGS: Readonly<Record<string, string>> = {
  pdf: '%%EOF',
  rtf: '}',
  jpeg: '\u00FF\u00D9',
  png: 'IEND\u00AEB`\u0082',
  zip: 'PK\u0005\u0006',
};

/** Words of a header that `MEDIA_TYPES` lacks (HL7 tables 0191, 0291 and 0299). */
const HEADER_WORD = /^(?:a|ap|au|im|ns|sd|si|tx|ft|application|image|audio|multipart)$/;
const OTHER_SUBTYPE = /^(?:docx?|msword|dicom|tif|bmp|htm|zip|octet-stream)$/;
const isSubtype = (word: string): boolean => word in MEDIA_TYPES || OTHER_SUBTYPE.test(word);
/** Shorter data without a declared encoding may be an ordinary word, which is also valid base64. */
const ENCODED_LENGTH_MIN = 40;
/** The number of parts, and of characters, in which the end of a file is sought. */
const [TAIL_PARTS, TAIL_LENGTH] = [16, 256];

/** Senders split files only to fit the field length limit, which is 65,536 characters in most versions. */
const PART_LENGTH_MIN = 16_000;
const MIME_HEADER = /^(?:Content-[\w-]+|MIME-Version):[^\n]*$/i;

/** What the listener leaves in the place of a file that it stores apart from its message. */
export const storedFileText = (url: string, size: number, contentType: string): string =>
  `${url} ${size} ${contentType}`;
const STORED_FILE = /^(urn:phr-mesh:file:[\da-f]{64}) (\d{1,9}) (\w+\/[\w-]+)$/;

/** One repetition of OBX-5. */
interface FilePart {
  readonly subtype: string;
  readonly encoding: string;
  readonly data: string;
  /** `data` with the spaces around it, which matter where a text was cut. */
  readonly spaced?: string;
  /** Set if the sender did not specify the encoding. */
  readonly isGuessed?: boolean;
}

/** Some senders put a PDF into a text field. */
export const isFile = (obx: Segment): boolean =>
  obx.at(2) === 'ED' || /^(?:[^^]{0,40}\^){0,4}JVBERi0/.test(obx.raw(5).slice(0, 200));

/** Whether an OBX continues the file begun in an earlier OBX. */
export function continuesFile(lines: readonly [Segment, ...Segment[]], next: Segment): boolean {
  const first = lines.find((obx) => partsOf(obx).length > 0) ?? lines[0];
  const [[start], [part]] = [partsOf(first), partsOf(next)];
  if (first.at(2) !== next.at(2)) return false;
  if (start === undefined || part === undefined) return next.at(2) === 'ED' && next.at(11) === first.at(11);
  const isSameKind = signatureOf(start) !== undefined || first.text(4) === next.text(4);
  const mayBeData = next.at(2) === 'ED' || !/[^\w+/=]/.test(part.data);
  return isSameKind && mayBeData && continuesPart(start, lines.slice(-TAIL_PARTS).flatMap(partsOf), part);
}

/** @param lines the OBX segments of one result */
export function readAttachments(
  lines: readonly [Segment, ...Segment[]],
  problems: Set<string>,
): { attachments: JsonObject[]; isDamaged: boolean } {
  const files: [FilePart, ...FilePart[]][] = [];
  for (const part of lines.flatMap(partsOf)) {
    const file = files.at(-1);
    if (file !== undefined && continuesPart(file[0], file.slice(-TAIL_PARTS), part)) file.push(part);
    else files.push([part]);
  }
  let isDamaged = false;
  const title = conceptText(lines[0].field(3));
  const attachments = files.flatMap((parts): JsonObject[] => {
    const [first] = parts;
    const stored = STORED_FILE.exec(first.data);
    if (stored) return [{ contentType: stored[3], url: stored[1], size: Number(stored[2]), title }];
    const isWord = mayBeWord(first) && signatureOf(first) === undefined;
    const data = base64Of(
      isWord ? 'A' : first.encoding,
      first.encoding === 'A' && parts.length > 1 ? rtfParts(parts) : parts,
    );
    const subtype = isWord ? 'plain' : (signatureOf(first) ?? first.subtype);
    isDamaged ||= data === undefined || (subtype === 'pdf' && isCutPdf(data));
    const contentType = lookupOwn(MEDIA_TYPES, subtype) ?? 'application/octet-stream';
    if (data === undefined) return [];
    const pdf = subtype === 'xml' ? wrappedPdf(data) : undefined;
    return [
      ...(pdf ? [{ contentType: MEDIA_TYPES['pdf'], data: pdf, title }] : []),
      { contentType, data, title },
    ];
  });
  if (isDamaged) problems.add(DAMAGED_FILE_PROBLEM);
  return { attachments, isDamaged };
}

/** Caches the parsed parts, because a file's first segment is compared with every following segment. */
const knownParts = new WeakMap<Segment, FilePart[]>();

function partsOf(obx: Segment): FilePart[] {
  const parts =
    knownParts.get(obx) ??
    obx
      .repetitions(5)
      .map(partOf)
      .filter(({ data }) => data !== '' && !MIME_HEADER.test(data));
  knownParts.set(obx, parts);
  return parts;
}

function partOf(ed: Field): FilePart {
  const all = ed.components;
  const components = all.slice(0, all.findLastIndex(Boolean) + 1);
  const named = components.findIndex((one, i) => /^base ?64$|^hex$/i.test(one) || (one === 'A' && i === 3));
  const at = named >= 0 ? named + 1 : Math.min(components.length - 1, 4);
  const data = components.slice(at).join('^');
  const types = components.slice(0, at).map((one) => one.toLowerCase().split('/').at(-1) ?? '');
  // A pattern that repeats over megabytes can overflow the stack, so this looks for one other character.
  const guess = data === '' || /[^A-Za-z\d+/=\r\n]/.test(data) ? 'A' : 'BASE64';
  const encoding = named >= 0 ? (components[named] ?? '').toUpperCase().replace(' ', '') : guess;
  // `TEXT` in the second component is only a broad type, which also covers word processor files.
  const subtype = components[2] && at > 3 ? types[2] : types.findLast((one) => one in MEDIA_TYPES);
  // A last component that only names a type is a header without its file.
  const word = data.toLowerCase().replace(/^(?:application|image|text)\//, '');
  const isUnknownType = at < 3 && /^[\w.-]{1,15}$/.test(word) && !types.some(isSubtype);
  const namesType = isSubtype(word) || HEADER_WORD.test(word) || isUnknownType;
  const isHeader = named < 0 && at < 4 && (at > 0 ? namesType : data === 'MIME');
  return {
    subtype: subtype ?? (encoding === 'A' ? 'plain' : ''),
    encoding,
    data: isHeader ? '' : data,
    spaced: components.length === all.length ? ed.textFrom(at + 1) : data,
    isGuessed: named < 0,
  };
}

/**
 * Whether a part continues the previous one. If no signature shows where files begin, two short parts that
 * each have a header are treated as separate files.
 * @param tail the last parts so far
 */
function continuesPart(first: FilePart, tail: readonly FilePart[], next: FilePart): boolean {
  const [kind, nextKind] = [signatureOf(first), signatureOf(next)];
  if (first.encoding === 'A') {
    if (kind !== 'rtf' || nextKind !== undefined) return false;
    if (!next.isGuessed) return next.encoding === 'A' && next.subtype === first.subtype;
    return /[\\{}]/.test(next.data) || hasEnded(first, tail) === false;
  }
  if (next.subtype !== '' && next.subtype !== first.subtype) return false;
  if (nextKind !== undefined) {
    if (kind === 'jpeg') return tail[0] === first ? endsInJpegHeader(first, tail) : !hasEnded(first, tail);
    // A part may begin with a picture inside an unfinished file, or with the next member of an Office file.
    const mayBeInside =
      nextKind === 'zip'
        ? /^(?:word|xl|ppt|docProps|customXml|_rels)\//.test(headOf(next).slice(30))
        : (kind === 'pdf' || kind === 'zip') && ['jpeg', 'png', 'xml'].includes(nextKind);
    return mayBeInside && hasEnded(first, tail) === false;
  }
  if (mayBeWord(next) && hasEnded(first, tail) === true) return hasEnded(first, [...tail, next]) === true;
  return next.subtype === '' || kind !== undefined || first.data.length >= PART_LENGTH_MIN;
}

/** Whether these parts end within a JPEG's metadata segments (T.81, B.2.4.6), which can hold a thumbnail, TIFF or XML. */
function endsInJpegHeader({ encoding }: FilePart, parts: readonly FilePart[]): boolean {
  const bytes = atob(base64Of(encoding, parts) ?? '');
  let end = 2;
  while (/^\u00FF[\u00E0-\u00EF\u00FE]/.test(bytes.slice(end, end + 2)))
    end += 2 + 256 * bytes.charCodeAt(end + 2) + bytes.charCodeAt(end + 3) || bytes.length;
  return end > bytes.length;
}

const mayBeWord = ({ isGuessed, data }: FilePart): boolean =>
  isGuessed === true && data.length < ENCODED_LENGTH_MIN;

/** Whether these parts end as their kind of file does, or in padding. Undefined if that kind has no last mark. */
function hasEnded(first: FilePart, tail: readonly FilePart[]): boolean | undefined {
  const kind = signatureOf(first) ?? '';
  const ending = lookupOwn(ENDINGS, kind);
  if (ending === undefined) return undefined;
  const text = tail
    .map(({ data }) => data.slice(-TAIL_LENGTH))
    .join('')
    .replaceAll(/\s/g, '')
    .slice(-TAIL_LENGTH);
  // The text may begin anywhere in a group of four characters.
  return [0, 1, 2, 3].some((offset) => {
    const bytes = atob(base64Of(first.encoding, [{ ...first, data: text.slice(offset) }]) ?? '');
    if (kind === 'zip') return bytes.slice(-22).startsWith(ending);
    const content = bytes.replaceAll('\0', ' ').trimEnd();
    return content.endsWith(ending) || (content === '' && bytes !== '');
  });
}

/** RTF is cut at any character, or sent line by line. A line's last control word must not swallow the next word. */
const rtfParts = (parts: readonly FilePart[]): FilePart[] =>
  parts.map((part, i) => {
    const [text, next] = [part.spaced ?? part.data, parts[i + 1]?.spaced ?? ''];
    const endsLine = /\\(?:[a-z]+\d*\n[A-Z]|(?:par|line|tab)\n(?!d\b)[\w-])/.test(
      `${text.slice(-32)}\n${next.slice(0, 2)}`,
    );
    return { ...part, data: endsLine ? `${text}\n` : text };
  });

function headOf(part: FilePart): string {
  const data = part.encoding === 'A' ? part.data : part.data.slice(0, 128).replaceAll(/\s/g, '');
  const length = Math.min(80, data.length - (data.length % 4));
  return atob(
    base64Of(part.encoding, [{ ...part, data: data.slice(0, part.encoding === 'A' ? 80 : length) }]) ?? '',
  );
}

function signatureOf(part: FilePart): string | undefined {
  const head = headOf(part).replace(/^ï»¿/, '');
  return SIGNATURES.find(([start]) => head.startsWith(start))?.[1];
}

/**
 * Extracts the PDF from a CDA document that is only a wrapper around it, because the dashboard could not show
 * it otherwise.
 */
function wrappedPdf(base64: string): string | undefined {
  const xml = atob(base64);
  const start = xml.indexOf('JVBERi0');
  if (start < 0 || !xml.slice(0, start).includes('nonXMLBody')) return undefined;
  return base64Of('BASE64', [
    { subtype: 'pdf', encoding: 'BASE64', data: xml.slice(start, xml.indexOf('<', start)) },
  ]);
}

/** A PDF is cut if it has no end mark, or if more objects follow the last one. Senders pad files with anything. */
function isCutPdf(base64: string): boolean {
  if (atob(base64.slice(-2_048)).includes('%%EOF')) return false;
  const bytes = atob(base64);
  const end = bytes.lastIndexOf('%%EOF');
  return end < 0 || bytes.includes(' obj', end);
}

/**
 * Joins the parts as base64; undefined if the data is not in the given encoding. Senders either split one
 * encoded text or encode each part separately.
 */
function base64Of(encoding: string, parts: readonly FilePart[]): string | undefined {
  const data = parts.map((part) => part.data).join('');
  if (encoding === 'A') return toBase64(utf8(data));
  const text = data.replaceAll(/\s/g, '');
  try {
    if (encoding === 'HEX') return toBase64(fromHex(text.toLowerCase()));
    return btoa(
      text
        .split(/=+/)
        .map((run) => atob(run))
        .join(''),
    );
  } catch {
    return undefined;
  }
}
