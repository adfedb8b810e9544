/** Locates and compacts JSON values in their original bytes, so that numbers keep their written form. */
import { RecordsError } from './records-error.ts';

/** Maximum nesting depth; FHIR resources stay below 20. */
export const JSON_DEPTH_MAX = 128;

/** Half-open byte range of one JSON value, without the white space around it. */
export interface JsonSpan {
  readonly start: number;
  readonly end: number;
}

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;

/** UTF-8 without the byte order mark that some programs put first. */
export const withoutBom = (bytes: Uint8Array): Uint8Array =>
  bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? bytes.subarray(3) : bytes;

/**
 * Parses JSON, or returns undefined if the bytes are not UTF-8 JSON. The engine's error is dropped, because
 * it could quote patient data.
 */
export function tryParseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes));
  } catch {
    return undefined;
  }
}

const isSpace = (byte: number | undefined): boolean =>
  byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09;

function skipSpace(bytes: Uint8Array, at: number): number {
  let i = at;
  while (isSpace(bytes[i])) i += 1;
  return i;
}

function endOfString(bytes: Uint8Array, at: number): number {
  for (let i = at + 1; i < bytes.length; i += 1) {
    if (bytes[i] === BACKSLASH) i += 1;
    else if (bytes[i] === QUOTE) return i + 1;
  }
  throw new RecordsError('not-json', { at });
}

/**
 * The span of the value that begins at or after `at`. The text must already have passed `JSON.parse`, since
 * this only locates values and does not validate them.
 *
 * @throws RecordsError `too-large` if the nesting exceeds `JSON_DEPTH_MAX`, `not-json` if the text is
 * truncated.
 */
export function jsonValueSpan(bytes: Uint8Array, at: number): JsonSpan {
  const start = skipSpace(bytes, at);
  let depth = 0;
  let i = start;
  while (i < bytes.length) {
    const byte = bytes[i];
    if (byte === QUOTE) {
      i = endOfString(bytes, i);
      if (depth === 0) return { start, end: i };
      continue;
    }
    if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) {
      depth += 1;
      if (depth > JSON_DEPTH_MAX) throw new RecordsError('too-large', { at: i, depthMax: JSON_DEPTH_MAX });
    } else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) {
      if (depth === 0) return { start, end: i };
      depth -= 1;
      if (depth === 0) return { start, end: i + 1 };
    } else if (depth === 0 && (byte === COMMA || isSpace(byte))) {
      return { start, end: i };
    }
    i += 1;
  }
  if (depth !== 0 || i === start) throw new RecordsError('not-json', { at: start });
  return { start, end: i };
}

/** Yields the members of the object at `span` in order, including duplicates, with their names decoded. */
export function* jsonMembers(
  bytes: Uint8Array,
  span: JsonSpan,
): Generator<{ name: string; value: JsonSpan }> {
  let i = skipSpace(bytes, span.start + 1);
  while (i < span.end && bytes[i] === QUOTE) {
    const nameEnd = endOfString(bytes, i);
    const name: unknown = JSON.parse(new TextDecoder().decode(bytes.subarray(i, nameEnd)));
    const value = jsonValueSpan(bytes, skipSpace(bytes, nameEnd) + 1);
    yield { name: String(name), value };
    i = skipSpace(bytes, value.end);
    if (bytes[i] === COMMA) i = skipSpace(bytes, i + 1);
  }
}

/** The offset of a member's value in an object that may be truncated; undefined if the text ends first. */
export function jsonMemberStart(bytes: Uint8Array, at: number, name: string): number | undefined {
  let i = skipSpace(bytes, skipSpace(bytes, at) + 1);
  while (bytes[i] === QUOTE) {
    const nameEnd = endOfString(bytes, i);
    const value = skipSpace(bytes, skipSpace(bytes, nameEnd) + 1);
    if (new TextDecoder().decode(bytes.subarray(i + 1, nameEnd - 1)) === name) return value;
    i = skipSpace(bytes, jsonValueSpan(bytes, value).end);
    if (bytes[i] === COMMA) i = skipSpace(bytes, i + 1);
  }
  return undefined;
}

/** Elements of the array at `span`, in order. */
export function* jsonElements(bytes: Uint8Array, span: JsonSpan): Generator<JsonSpan> {
  let i = skipSpace(bytes, span.start + 1);
  while (i < span.end && bytes[i] !== CLOSE_ARRAY) {
    const element = jsonValueSpan(bytes, i);
    yield element;
    i = skipSpace(bytes, element.end);
    if (bytes[i] === COMMA) i = skipSpace(bytes, i + 1);
  }
}

/** The one member called `name`, or undefined. @throws RecordsError `ambiguous` when it occurs twice. */
export function findJsonMember(bytes: Uint8Array, span: JsonSpan, name: string): JsonSpan | undefined {
  let found: JsonSpan | undefined;
  for (const member of jsonMembers(bytes, span)) {
    if (member.name !== name) continue;
    if (found) throw new RecordsError('ambiguous', { at: member.value.start });
    found = member.value;
  }
  return found;
}

/**
 * Removes the white space between JSON tokens. Number formats and escapes are unchanged, so "1.50" stays
 * "1.50". The text must already have passed `JSON.parse`.
 */
export function compactJson(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  const compact = new Uint8Array(bytes.length);
  let length = 0;
  let isText = false;
  for (let i = 0; i < bytes.length; i += 1) {
    const byte = bytes[i] ?? 0;
    if (isText) {
      compact[length] = byte;
      length += 1;
      if (byte === BACKSLASH) {
        i += 1;
        compact[length] = bytes[i] ?? 0;
        length += 1;
      } else if (byte === QUOTE) isText = false;
    } else if (!isSpace(byte)) {
      compact[length] = byte;
      length += 1;
      isText = byte === QUOTE;
    }
  }
  return compact.slice(0, length);
}

/** A stored resource may be deeper than an imported one, but code that walks it must stay far below the stack's limit. */
const STORED_DEPTH_MAX = 2 * JSON_DEPTH_MAX;

/** Whether JSON is nested too deeply to be read as a resource. */
export function isNestedTooDeeply(bytes: Uint8Array): boolean {
  let depth = 0;
  let isInString = false;
  for (let i = 0; i < bytes.length && depth <= STORED_DEPTH_MAX; i += 1) {
    const byte = bytes[i];
    if (byte === QUOTE) isInString = !isInString;
    else if (isInString) i += Number(byte === BACKSLASH);
    else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) depth += 1;
    else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) depth -= 1;
  }
  return depth > STORED_DEPTH_MAX;
}
