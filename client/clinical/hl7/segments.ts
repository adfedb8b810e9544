/**
 * Decodes the bytes of one HL7 v2 message (v2.5.1, chapter 2). Medplum splits the fields; character sets, escape sequences
 * and the null value are handled here.
 */
import { Hl7Context, Hl7Segment } from '@medplum/core';
import { fromHex } from '#crypto';
import { withoutBom } from '../json-bytes.ts';
import { lookupOwn } from '../resource.ts';
import { Hl7Error } from './hl7-error.ts';

export const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
const SEGMENTS_MAX = 5_000;
/** Each delimiter costs an object when a field is parsed. */
const DELIMITERS_MAX = 200_000;
const [CR, LF] = [0x0d, 0x0a];
/** A field with this value is to be deleted, whereas an empty field says nothing. */
const NULL = '""';

/** Names of HL7 table 0211 that `TextDecoder` knows under another label. */
const CHARSETS: Readonly<Record<string, string>> = {
  'UNICODE UTF-8': 'utf-8',
  UNICODE: 'utf-8',
  'GB 18030-2000': 'gb18030',
  'KS X 1001': 'euc-kr',
  'BIG-5': 'big5',
};

interface Syntax {
  readonly context: Hl7Context;
  decode(bytes: Uint8Array): string;
}

/** One repetition of a field. Positions count from 1, and absent or null parts read as ''. */
export class Field {
  readonly #components: readonly string[];
  readonly #syntax: Syntax;

  constructor(components: readonly string[], syntax: Syntax) {
    this.#components = components;
    this.#syntax = syntax;
  }

  /** Includes any delimiters, because senders often fail to escape them in free text. */
  get text(): string {
    return unescapeText(
      this.#components.join(this.#syntax.context.componentSeparator),
      this.#syntax,
    ).trimEnd();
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
  /** As received, without the terminator. */
  readonly bytes: Uint8Array;
  readonly #parsed: Hl7Segment;
  readonly #syntax: Syntax;

  constructor(bytes: Uint8Array, syntax: Syntax) {
    this.#parsed = Hl7Segment.parse(syntax.decode(bytes), syntax.context);
    this.#syntax = syntax;
    this.name = this.#parsed.name;
    this.bytes = bytes;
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

  toString(): string {
    return this.#parsed.toString();
  }
}

/** One character for each byte. `TextDecoder` has no such encoding: its "latin1" is Windows-1252. */
const byteString = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => String.fromCodePoint(byte)).join('');

/** The MSH segment with its bytes undecoded, which is enough to answer even an unreadable message. */
export function peekHeader(message: Uint8Array): Segment | undefined {
  const [line = new Uint8Array()] = splitSegments(withoutBom(message).subarray(0, 4096));
  const context = delimitersOf(line);
  return context && new Segment(line, { context, decode: byteString });
}

/**
 * @param charset overrides MSH-18
 * @throws Hl7Error
 */
export function decodeSegments(message: Uint8Array, charset?: string): [Segment, ...Segment[]] {
  if (message.length > MESSAGE_BYTES_MAX) throw new Hl7Error('too-large', 'the message is larger than 4 MiB');
  const [first = new Uint8Array(), ...lines] = splitSegments(withoutBom(message));
  const context = delimitersOf(first);
  if (context === undefined)
    throw new Hl7Error('segment-sequence', 'the message does not begin with an MSH segment');
  const delimiters = first.subarray(3, 8);
  if (message.reduce((sum, byte) => sum + Number(delimiters.includes(byte)), 0) > DELIMITERS_MAX)
    throw new Hl7Error('too-large', `the message has more than ${DELIMITERS_MAX} delimiters`);
  const syntax = { context, decode: decoderFor(charset ?? peekHeader(message)?.at(18) ?? '') };
  const rest = lines.map((line) => new Segment(line, syntax));
  for (const [i, { name }] of rest.entries()) {
    if (name === 'MSH')
      throw new Hl7Error('segment-sequence', 'there is a second MSH segment: send one message at a time');
    if (!/^[A-Z][A-Z0-9]{2}$/.test(name))
      throw new Hl7Error(
        'segment-sequence',
        `segment ${i + 2} has no name: look for a line break inside a field`,
      );
  }
  return [new Segment(first, syntax), ...rest];
}

function delimitersOf(header: Uint8Array): Hl7Context | undefined {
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

/** Senders that declare nothing, or ASCII, use UTF-8 or Windows-1252 in practice. */
function decoderFor(declared: string): Syntax['decode'] {
  const name = declared.toUpperCase();
  const isOpen = name === '' || name === 'ASCII';
  let decoder: TextDecoder;
  try {
    const label = lookupOwn(CHARSETS, name) ?? name.replace(/^8859\//, 'iso-8859-');
    decoder = new TextDecoder(isOpen ? 'utf-8' : label, { fatal: true });
  } catch {
    throw new Hl7Error('table-value', 'MSH-18 names an unsupported character set: use UNICODE UTF-8');
  }
  return (bytes) => {
    try {
      return decoder.decode(bytes);
    } catch {
      if (isOpen) return new TextDecoder('windows-1252').decode(bytes);
      throw new Hl7Error('data-type', 'the text is not in the character set that MSH-18 names');
    }
  };
}

/** Unknown sequences stay as they are, so that a stray backslash swallows no text. */
function unescapeText(text: string, { context, decode }: Syntax): string {
  if (text === NULL) return '';
  if (!text.includes(context.escapeCharacter)) return text;
  const mark = `\\${context.escapeCharacter}`;
  const sequence = String.raw`[FSTREHN]|X[\dA-Fa-f]{2,512}|\.(?:br|sp|ce|fi|nf|in|ti|sk) ?[+-]?\d{0,3}`;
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
    if (/^\.(?:br|sp|ce)/.test(code)) return '\n';
    return delimiters[code] ?? (code.startsWith('.sk') ? ' ' : '');
  });
}
