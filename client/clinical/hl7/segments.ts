/**
 * Decodes the bytes of one HL7 v2 message (v2.5.1, chapter 2). Medplum splits the fields; character sets, escape sequences
 * and the null value are handled here.
 */
import { Hl7Context, Hl7Segment } from '@medplum/core';
import { fromHex, utf8 } from '#crypto';
import { joinBytes } from '../streams/byte-reader.ts';
import { withoutBom } from '../json-bytes.ts';
import { lookupOwn } from '../resource.ts';
import { Hl7Error } from './hl7-error.ts';

export const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
const SEGMENTS_MAX = 5_000;
/** Maximum number of delimiters, since parsing allocates an object for each. */
const DELIMITERS_MAX = 200_000;
const [CR, LF] = [0x0d, 0x0a];
/** HL7's explicit null, which deletes a value. An empty field leaves the value unchanged. */
const NULL = '""';
/** A no-break space. Releases up to 0.5.0 stored the same text without these. */
export const PADDING = '\u00A0';
const PADDING_MAX = 132;
/** The segments without a digit in their name that may follow an OBX or NTE. */
const KNOWN_SEGMENT =
  /^(?:Z|ACC|ADD|ARV|BLG|CON|CT[DI]|DRG|DSC|EVN|IA[MR]|INV|MRG|NTE|OB[RX]|ORC|PDA|PID|PRT|ROL|SAC|SID|SPM|TCD|TXA|[BF]TS)/;

/** Maps character set names of HL7 table 0211 to their `TextDecoder` labels, where the two differ. */
const CHARSETS: Readonly<Record<string, string>> = {
  'UNICODE UTF-8': 'utf-8',
  UNICODE: 'utf-8',
  'GB 18030-2000': 'gb18030',
  'KS X 1001': 'euc-kr',
  'BIG-5': 'big5',
};
const ONE_BYTE_CHARSET = /8859|1252|latin/i;
const TWO_BYTE_CHARSET = /^(?:BIG|GB)/i;

interface Syntax {
  /** Left out of the declarations, because applications do not have Medplum's package. @internal */
  readonly context: Hl7Context;
  decode(bytes: Uint8Array): string;
  /** Set if MSH-18 names a different character set from the one in use. */
  readonly decodeAsDeclared?: Syntax['decode'];
  /** Leaves `\.BR\` in a text, as releases up to 0.9.0 did. */
  readonly keepsCapitalBreaks?: boolean;
}

/** One repetition of a field. Positions count from 1, and absent or null parts read as ''. */
export class Field {
  readonly #components: readonly string[];
  readonly #syntax: Syntax;

  constructor(components: readonly string[], syntax: Syntax) {
    this.#components = components;
    this.#syntax = syntax;
  }

  /** The field's text including any delimiters, because senders often fail to escape them in free text. */
  get text(): string {
    return unescapeText(
      this.#components.join(this.#syntax.context.componentSeparator),
      this.#syntax,
    ).trimEnd();
  }

  /** Like `text`, with the columns of formatted text: each space that `\.sk\` or `\.ti\` adds is a `PADDING`. */
  get paddedText(): string {
    const text = this.#components.join(this.#syntax.context.componentSeparator);
    return unescapeText(text, this.#syntax, PADDING).trimEnd();
  }

  get components(): string[] {
    return this.#components.map((_, i) => this.at(i + 1));
  }

  /** The text from a component on, with the spaces around it. */
  textFrom(component: number): string {
    const text = this.#components.slice(component - 1).join(this.#syntax.context.componentSeparator);
    return unescapeText(text, this.#syntax);
  }

  get isEmpty(): boolean {
    const { subcomponentSeparator } = this.#syntax.context;
    return this.#components.every((one) =>
      ['', NULL].includes(one.replaceAll(subcomponentSeparator, '').trim()),
    );
  }

  /** A component whose subcomponents make up a data type of their own. */
  nested(component: number): Field {
    const whole = this.#components[component - 1] ?? '';
    return new Field(whole.split(this.#syntax.context.subcomponentSeparator), this.#syntax);
  }

  /** Some of the components, counted from 0 as in an array. */
  slice(start: number, end: number): Field {
    return new Field(this.#components.slice(start, end), this.#syntax);
  }

  at(component: number, subcomponent?: number): string {
    const whole = this.#components[component - 1] ?? '';
    const part =
      subcomponent === undefined
        ? whole
        : whole.split(this.#syntax.context.subcomponentSeparator)[subcomponent - 1];
    return unescapeText(part ?? '', this.#syntax).trim();
  }
}

export class Segment {
  readonly name: string;
  /** The segment's bytes as received, without the terminator. */
  readonly bytes: Uint8Array;
  readonly #further: readonly Uint8Array[];
  readonly #parsed: Hl7Segment;
  readonly #syntax: Syntax;

  /** @param further more lines of its text, which are no part of its `bytes` or `identity` */
  constructor(bytes: Uint8Array, syntax: Syntax, further: readonly Uint8Array[] = []) {
    const text = [bytes, ...further].map((line) => syntax.decode(line)).join('\n');
    this.#parsed = Hl7Segment.parse(text, syntax.context);
    this.#syntax = syntax;
    this.name = this.#parsed.name;
    this.bytes = bytes;
    this.#further = further;
  }

  /** The positions of the fields that are not empty. */
  get positions(): number[] {
    return [...this.#parsed.fields.keys()].filter((position) => position > 0 && this.raw(position) !== '');
  }

  repetitions(position: number): Field[] {
    if (this.raw(position) === '' || this.isNull(position)) return [];
    return this.#parsed
      .getField(position)
      .components.map((components) => new Field(components, this.#syntax));
  }

  field(position: number): Field {
    return this.repetitions(position)[0] ?? new Field([], this.#syntax);
  }

  at(position: number, component = 1): string {
    return this.field(position).at(component);
  }

  /** Free text, with one line for each repetition. */
  text(position: number): string {
    return this.repetitions(position)
      .map(({ text }) => text)
      .join('\n');
  }

  isNull(position: number): boolean {
    return this.raw(position) === NULL;
  }

  /** The field with its delimiters and escape sequences. */
  raw(position: number): string {
    return this.#parsed.getField(position)?.toString().trim() ?? '';
  }

  /** A segment without fields, to stand in for one that the message lacks. */
  blank(name: string): Segment {
    return new Segment(utf8(name), this.#syntax);
  }

  /** The segment as releases up to 0.9.0 read it, for an id that derives from its text. */
  withCapitalBreaks(): Segment {
    return new Segment(this.bytes, { ...this.#syntax, keepsCapitalBreaks: true }, this.#further);
  }

  toString(): string {
    return this.#parsed.toString();
  }

  /**
   * The text used to detect duplicate messages. It is decoded as MSH-18 declares, even if that is wrong, to
   * match stored digests.
   */
  get identity(): string {
    const text = this.#syntax.decodeAsDeclared?.(this.bytes) ?? this.#syntax.decode(this.bytes);
    return Hl7Segment.parse(text, this.#syntax.context).toString().trimEnd();
  }
}

/**
 * Decodes bytes as one character each. `TextDecoder` cannot do this, because its "latin1" is Windows-1252.
 */
const byteString = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => String.fromCodePoint(byte)).join('');

/**
 * Reads the MSH segment without decoding its character set, which is enough to acknowledge even an unreadable
 * message.
 */
export function peekHeader(message: Uint8Array): Segment | undefined {
  const [line = new Uint8Array()] = splitSegments(withoutBom(message).subarray(0, 4096));
  const context = delimitersOf(line);
  if (context === undefined) return undefined;
  const header = new Segment(line, { context, decode: byteString });
  if (TWO_BYTE_CHARSET.test(header.at(18)) || line.every((byte) => byte < 0x80)) return header;
  const paired = new Segment(line, { context, decode: pairedByteString });
  return TWO_BYTE_CHARSET.test(paired.at(18)) ? paired : header;
}

/** A bar that is the second byte of a letter becomes U+017C, which a Buffer writes in Latin-1 as the same byte. */
const pairedByteString = (bytes: Uint8Array): string =>
  byteString(bytes).replaceAll(/[\u0081-\u00FE]./g, (letter) => letter.replace('|', '\u017C'));

/**
 * @param charset overrides MSH-18
 * @param problems collects the faults that were worked around
 * @throws Hl7Error
 */
export function decodeSegments(
  message: Uint8Array,
  charset?: string,
  problems = new Set<string>(),
  bytesMax = MESSAGE_BYTES_MAX,
): [Segment, ...Segment[]] {
  if (message.length > bytesMax) throw new Hl7Error('too-large', 'the message is larger than 4 MiB');
  const [first = new Uint8Array(), ...lines] = splitSegments(withoutBom(message));
  const context = delimitersOf(first);
  if (context === undefined)
    throw new Hl7Error('segment-sequence', 'the message does not begin with an MSH segment');
  if (declaredDelimiters(first) === undefined)
    problems.add('MSH-2 is invalid, so the usual delimiters were assumed');
  if (countBytes(message, utf8(context.fieldSeparator + context.getMsh2())) > DELIMITERS_MAX)
    throw new Hl7Error('too-large', `the message has more than ${DELIMITERS_MAX} delimiters`);
  const name = charset ?? peekHeader(message)?.at(18) ?? '';
  const declared = { context, decode: decoderFor(name, problems) };
  // Accented text in a single-byte character set is practically never valid UTF-8.
  const isMislabelled = ONE_BYTE_CHARSET.test(name) && message.some((byte) => byte > 0x7f) && isUtf8(message);
  const syntax = isMislabelled
    ? { context, decode: decoderFor('', problems), decodeAsDeclared: declared.decode }
    : declared;
  const rest = joinBrokenLines(lines, context.fieldSeparator, problems).map(
    (line, i, all) => new Segment(line, syntax, furtherText(all, i, syntax)),
  );
  if (rest.some((segment) => segment.name === 'MSH'))
    throw new Hl7Error('segment-sequence', 'there is a second MSH segment: send one message at a time');
  // The sender's name is part of stored ids, so the header is always read as declared.
  return [new Segment(first, declared), ...rest];
}

function countBytes(message: Uint8Array, wanted: Uint8Array): number {
  let count = 0;
  for (const byte of new Set(wanted))
    for (let at = message.indexOf(byte); at >= 0; at = message.indexOf(byte, at + 1)) count += 1;
  return count;
}

/** Decodes a stored original. An imported file may have been saved as Unicode, whatever MSH-18 says. */
export function decodeStored(message: Uint8Array): [Segment, ...Segment[]] {
  // `decodeSegments` detects this itself for these sets, and keeps the sender's name that ids derive from.
  const isDetected = ONE_BYTE_CHARSET.test(peekHeader(message)?.at(18) ?? '');
  return decodeSegments(message, !isDetected && isUtf8(message) ? 'utf-8' : undefined);
}

/**
 * Joins a segment with its ADD continuation segments, and with any lines that were split off by a line break
 * inside a field.
 */
function joinBrokenLines(
  lines: readonly Uint8Array[],
  separator: string,
  problems: Set<string>,
): Uint8Array[] {
  const segments: Uint8Array[][] = [];
  for (const [i, line] of lines.entries()) {
    const head = byteString(line.subarray(0, 12));
    const name = head.split(separator)[0] ?? '';
    const last = segments.at(-1);
    const isNote = byteString(last?.[0]?.subarray(0, 3) ?? new Uint8Array()) === 'NTE';
    // A trailing empty ADD announces a continuation message. Senders also use ADD segments for the further
    // lines of a note.
    if (name === 'ADD' && last !== undefined && (line.length > 4 || i < lines.length - 1))
      last.push(isNote ? Uint8Array.of(LF) : new Uint8Array(), line.subarray(4));
    else if (/^[A-Z][A-Z0-9]{2}$/.test(name)) segments.push([line]);
    // Reject a damaged segment name, which could put results under the wrong patient or order.
    else if (
      last === undefined ||
      (name !== head && /(?:^|[^a-z])(?:MSH|PID|ORC|OB[RX]|AL1|IAM)\s*$/i.test(name))
    )
      throw new Hl7Error('segment-sequence', `segment ${i + 2} has no name`);
    else {
      last.push(Uint8Array.of(LF), line);
      problems.add('a line has no segment name, and was read as part of the line before it');
    }
  }
  return segments.map((parts) => (parts.length === 1 && parts[0] ? parts[0] : joinBytes(parts)));
}

/**
 * Finds the lines that continue an unfinished text but look like a segment's name, such as "HIV". They also remain
 * segments, because stored digests count them.
 */
function furtherText(lines: readonly Uint8Array[], index: number, syntax: Syntax): Uint8Array[] {
  const { fieldSeparator } = syntax.context;
  const further: Uint8Array[] = [];
  const fieldsAt = (i: number): string[] => syntax.decode(lines[i] ?? new Uint8Array()).split(fieldSeparator);
  const isText = (line: Uint8Array | undefined): line is Uint8Array => {
    const head = byteString(line?.subarray(0, 5) ?? new Uint8Array()).replaceAll(fieldSeparator, '|');
    return /^[A-Z]{3}(?:$|\n|\|\|)/.test(head) && !KNOWN_SEGMENT.test(head);
  };
  if (!isText(lines[index + 1])) return [];
  const { 0: name, 2: type = '', length } = fieldsAt(index);
  let isOpen = name === 'NTE' ? length === 4 : name === 'OBX' && length === 6 && /^(?:TX|FT|ST)$/.test(type);
  for (let i = index + 1; isOpen; i += 1) {
    const line = lines[i];
    if (!isText(line)) break;
    further.push(line);
    isOpen = fieldsAt(i).length === 1;
  }
  return further;
}

export function isUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}

const delimitersOf = (header: Uint8Array): Hl7Context | undefined =>
  declaredDelimiters(header) ??
  (byteString(header.subarray(0, 5)) === 'MSH|^' ? new Hl7Context() : undefined);

function declaredDelimiters(header: Uint8Array): Hl7Context | undefined {
  const delimiters = /^MSH([!-/:-@[-`{-~]{5})/.exec(byteString(header.subarray(0, 8)))?.[1]?.split('') ?? [];
  return new Set(delimiters).size === 5 ? new Hl7Context('\r', ...delimiters) : undefined;
}

/** Accepts any line ending. If segments end in a bare CR, an LF is text unless a segment follows it. */
function splitSegments(bytes: Uint8Array): Uint8Array[] {
  const lines: Uint8Array[] = [];
  let start = 0;
  let endsInCr = false;
  for (let at = 0; at <= bytes.length; at += 1) {
    const byte = bytes[at] ?? CR;
    if (at === start && byte <= 0x20) start += 1;
    else if (byte === CR || (byte === LF && (!endsInCr || startsSegment(bytes, at + 1, lines[0]?.[3])))) {
      if (lines.length === 0) endsInCr = byte === CR && bytes[at + 1] !== LF;
      if (lines.push(bytes.subarray(start, at)) > SEGMENTS_MAX)
        throw new Hl7Error('too-large', `the message has more than ${SEGMENTS_MAX} segments`);
      start = at + 1;
    }
  }
  return lines;
}

const startsSegment = (bytes: Uint8Array, at: number, separator: number | undefined): boolean =>
  bytes[at + 3] === separator && /^[A-Z][A-Z0-9]{2}/.test(byteString(bytes.subarray(at, at + 3)));

/**
 * Returns the decoder for a declared character set. Senders that declare ASCII or nothing use UTF-8 or
 * Windows-1252 in practice.
 */
function decoderFor(declared: string, problems: Set<string>): Syntax['decode'] {
  const name = declared.toUpperCase();
  const guess = (bytes: Uint8Array): string =>
    new TextDecoder(isUtf8(bytes) ? 'utf-8' : 'windows-1252').decode(bytes);
  if (name === '' || name === 'ASCII') return guess;
  let decoder: TextDecoder | undefined;
  try {
    const label = lookupOwn(CHARSETS, name) ?? name.replace(/^8859\//, 'iso-8859-');
    // Ignore a declared UTF-16: the header was readable byte by byte, so the message cannot be in that
    // encoding.
    if (!label.startsWith('UTF-16')) decoder = new TextDecoder(label, { fatal: true });
  } catch {
    // The character set is unknown, which matters only for non-ASCII text.
  }
  return (bytes) => {
    try {
      if (decoder !== undefined) return decoder.decode(bytes);
    } catch {
      // Fall through to the guess below.
    }
    if (bytes.some((byte) => byte > 0x7f || byte === 0x1b))
      problems.add(
        'the text is not in a known character set that MSH-18 names, so some letters may be wrong',
      );
    return guess(bytes);
  };
}

/** Unknown escape sequences are left unchanged, so that a stray backslash does not remove text. */
function unescapeText(text: string, { context, decode, keepsCapitalBreaks }: Syntax, padding = ''): string {
  if (text === NULL) return '';
  if (!text.includes(context.escapeCharacter)) return text;
  const mark = `\\${context.escapeCharacter}`;
  const breaks = keepsCapitalBreaks ? 'br' : 'br|BR';
  const sequence = String.raw`[FSTREHN]|X[\dA-Fa-f]{2,512}|\.(?:${breaks}|sp|ce|fi|nf|in|ti|sk) ?[+-]?\d{0,3}`;
  const delimiters: Readonly<Record<string, string>> = {
    F: context.fieldSeparator,
    S: context.componentSeparator,
    T: context.subcomponentSeparator,
    R: context.repetitionSeparator,
    E: context.escapeCharacter,
  };
  return text.replaceAll(new RegExp(`${mark}(${sequence})${mark}`, 'g'), (whole, code: string) => {
    if (code.startsWith('X'))
      return code.length % 2 === 0 ? whole : decode(fromHex(code.slice(1).toLowerCase()));
    if (/^\.(?:br|sp|ce)/i.test(code)) return '\n';
    const width = Math.min(Number(/^\.(?:sk|ti) ?\+?(\d+)$/.exec(code)?.[1] ?? 0), PADDING_MAX);
    if (code.startsWith('.sk')) return ` ${padding.repeat(Math.max(0, width - 1))}`;
    return delimiters[code] ?? padding.repeat(width);
  });
}
