import {
  BUNDLE_BYTES_MAX,
  BUNDLE_ENTRIES_MAX,
  parseResource,
  RESOURCE_BYTES_MAX,
} from '../../parse-bundle.ts';
import { elementsOf, memberOf, spanOfValue, startOfMember } from '../../json-span.ts';
import type { Span } from '../../json-span.ts';
import { RecordsError } from '../../records-error.ts';
import { isObject } from '../../resource.ts';
import type { Resource } from '../../resource.ts';
import { hasNextPage, standingsOf } from './bundle-entries.ts';
import { linesOf } from '../streams/byte-lines.ts';
import type { ByteSource, Found, ImportItem, ImportOptions, RejectCode } from '../import-item.ts';
import { sortOut } from '../deduplicate.ts';
import type { Reading } from '../deduplicate.ts';
import { deletedBy } from '../retraction.ts';

const REASONS: Readonly<Record<string, RejectCode>> = {
  'not-json': 'not-json',
  'not-a-bundle': 'not-a-resource',
  'too-large': 'too-large',
  ambiguous: 'ambiguous',
};
/** Bundles within bundles that are followed: a batch of searches has two. */
const DEPTH_MAX = 8;
/** How every type of FHIR is written: what differs in case alone is none, and must not become a record that no list shows. */
const TYPE = /^(?!BUNDLE$)[A-Z][A-Za-z]*$/;
const OPEN_OBJECT = 0x7b;
const OPEN_ARRAY = 0x5b;

/** Line of a position in a text that is gone through once. */
type LineAt = (position: number) => number;

function lineCounter(bytes: Uint8Array, first = 1): LineAt {
  let [line, counted] = [first, 0];
  return (position) => {
    for (; counted < position; counted += 1) if (bytes[counted] === 0x0a) line += 1;
    return line;
  };
}

/** One resource, or what a Bundle in its place holds. */
function* foundInResource(line: number, bytes: Uint8Array, lineAt: LineAt, depth: number): Generator<Found> {
  let resource;
  try {
    resource = parseResource(bytes);
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    return yield { kind: 'reject', line, code: REASONS[error.code] ?? 'not-json' };
  }
  const { resourceType } = resource;
  if (!TYPE.test(resourceType)) yield { kind: 'reject', line, code: 'not-a-resource' };
  else if (resourceType === 'OperationOutcome') yield { kind: 'reject', line, code: 'server-remark' };
  else if (resourceType !== 'Bundle') yield { kind: 'record', line, bytes, resource };
  else if (depth >= DEPTH_MAX) yield { kind: 'reject', line, code: 'too-large' };
  else {
    const overview = overviewOf(bytes);
    if (overview) yield* foundInBundle(bytes, overview, lineAt, depth);
  }
}

/** What is known of a JSON text once it was parsed; the parsed text itself is large, and is not kept. */
interface Overview {
  /** `list` for a list, empty for what is no FHIR. */
  readonly type: string;
  /** Of a Bundle: why each entry is no record. */
  readonly standings: readonly (RejectCode | undefined)[];
  readonly hasNextPage: boolean;
}

/** Undefined for what is no JSON. @throws RecordsError `not-a-bundle` */
function overviewOf(bytes: Uint8Array): Overview | undefined {
  let value: unknown;
  try {
    value = JSON.parse(new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes));
  } catch {
    // The engine's message quotes the text, which is a patient's data.
    return undefined;
  }
  if (Array.isArray(value)) return { type: 'list', standings: [], hasNextPage: false };
  const type = isObject(value) && typeof value['resourceType'] === 'string' ? value['resourceType'] : '';
  if (!isObject(value) || type !== 'Bundle') return { type, standings: [], hasNextPage: false };
  if (value['entry'] !== undefined && !Array.isArray(value['entry'])) throw new RecordsError('not-a-bundle');
  return { type, standings: standingsOf(value), hasNextPage: hasNextPage(value) };
}

/** The entries of a Bundle. @throws RecordsError `ambiguous`, `too-large` */
function* foundInBundle(
  bytes: Uint8Array,
  { standings, hasNextPage: hasNext }: Overview,
  lineAt: LineAt,
  depth: number,
): Generator<Found> {
  if (standings.length > BUNDLE_ENTRIES_MAX)
    throw new RecordsError('too-large', { entriesMax: BUNDLE_ENTRIES_MAX });
  if (hasNext) yield { kind: 'reject', line: lineAt(0), code: 'more-pages' };
  const list = memberOf(bytes, spanOfValue(bytes, 0), 'entry');
  let i = 0;
  for (const element of list ? elementsOf(bytes, list) : []) {
    yield* foundInEntry(bytes, element, { lineAt, depth, standing: standings[i] });
    i += 1;
  }
}

function* foundInEntry(
  bytes: Uint8Array,
  element: Span,
  { lineAt, depth, standing }: { lineAt: LineAt; depth: number; standing?: RejectCode | undefined },
): Generator<Found> {
  const line = lineAt(element.start);
  if (bytes[element.start] !== OPEN_OBJECT) return yield { kind: 'reject', line, code: 'not-a-resource' };
  if (standing === 'deleted')
    return yield { kind: 'reject', line, code: standing, ...deletionIn(bytes, element) };
  if (standing !== undefined) return yield { kind: 'reject', line, code: standing };
  let span;
  try {
    span = memberOf(bytes, element, 'resource');
  } catch {
    return yield { kind: 'reject', line, code: 'ambiguous' };
  }
  if (!span) return;
  const { start } = span;
  const found = foundInResource(
    lineAt(start),
    bytes.slice(start, span.end),
    (at) => lineAt(start + at),
    depth + 1,
  );
  for (const one of found)
    yield one.kind === 'record' && one.resource.resourceType === 'Patient' && one.url === undefined
      ? { ...one, ...urlOf(bytes, element) }
      : one;
}

function urlOf(bytes: Uint8Array, element: Span): { url?: string } {
  const span = memberOf(bytes, element, 'fullUrl');
  const url: unknown = span && JSON.parse(new TextDecoder().decode(bytes.subarray(span.start, span.end)));
  return typeof url === 'string' ? { url } : {};
}

function deletionIn(bytes: Uint8Array, { start, end }: Span): { withdraws?: Resource } {
  const entry: unknown = JSON.parse(new TextDecoder().decode(bytes.subarray(start, end)));
  const withdraws = isObject(entry) ? deletedBy(entry) : undefined;
  return withdraws === undefined ? {} : { withdraws };
}

/** A resource a line. */
export async function* foundInLines(source: ByteSource, reading: Reading): AsyncGenerator<Found> {
  for await (const { line, bytes } of linesOf(source, reading, RESOURCE_BYTES_MAX)) {
    if (bytes === null) yield { kind: 'reject', line, code: 'too-large' };
    else yield* foundInLine(line, bytes);
  }
}

function* foundInLine(line: number, bytes: Uint8Array): Generator<Found> {
  const first = bytes.find((byte) => byte !== 0x20 && byte !== 0x09);
  if (first === undefined) return;
  if (first !== OPEN_ARRAY) return yield* foundInResource(line, bytes, () => line, 0);
  if (isJson(bytes)) yield* foundInList(bytes, () => line);
  else yield { kind: 'reject', line, code: 'not-json' };
}

/** FHIR Bulk Data: a resource a line, of any type, each kept byte for byte; of a Bundle what is in it. */
export function importNdjson(source: ByteSource, options: ImportOptions = {}): AsyncGenerator<ImportItem> {
  const reading: Reading = { bytesRead: 0 };
  return sortOut('ndjson', foundInLines(source, reading), reading, options);
}

/** @throws RecordsError `too-large` */
export async function collect(source: ByteSource, reading: Reading): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  for await (const part of source) {
    reading.bytesRead += part.length;
    if (reading.bytesRead > BUNDLE_BYTES_MAX)
      throw new RecordsError('too-large', { bytesMax: BUNDLE_BYTES_MAX });
    parts.push(part.slice());
  }
  const all = new Uint8Array(reading.bytesRead);
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

/** The resources of a JSON list. */
function* foundInList(bytes: Uint8Array, lineAt: LineAt): Generator<Found> {
  for (const { start, end } of elementsOf(bytes, spanOfValue(bytes, 0)))
    yield* foundInResource(lineAt(start), bytes.slice(start, end), (at) => lineAt(start + at), 0);
}

const isJson = (bytes: Uint8Array): boolean => {
  try {
    JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
    return true;
  } catch {
    return false;
  }
};

/** One JSON text. @throws RecordsError as `importBundle` */
export async function* foundInDocument(source: ByteSource, reading: Reading): AsyncGenerator<Found> {
  const whole = await collect(source, reading);
  const marked = whole[0] === 0xef && whole[1] === 0xbb && whole[2] === 0xbf;
  const bytes = marked ? whole.subarray(3) : whole;
  const lineAt = lineCounter(bytes);
  const overview = overviewOf(bytes);
  if (overview === undefined) return yield* foundInBroken(bytes, lineAt);
  if (overview.type === '') throw new RecordsError('not-a-bundle');
  if (overview.type === 'list') return yield* foundInList(bytes, lineAt);
  if (overview.type === 'Bundle') return yield* foundInBundle(bytes, overview, lineAt, 0);
  const { start, end } = spanOfValue(bytes, 0);
  yield* foundInResource(lineAt(start), bytes.slice(start, end), lineAt, 0);
}

/**
 * Text that is no JSON as a whole: a resource a line under another name, or a file that breaks off, of which every entry
 * before the break is taken.
 * @throws RecordsError `breaks-off`, `not-json`
 */
function* foundInBroken(bytes: Uint8Array, lineAt: LineAt): Generator<Found> {
  const end = bytes.indexOf(0x0a);
  if (end > 0 && isJson(bytes.subarray(0, end))) {
    for (let [start, line] = [0, 1]; start < bytes.length; line += 1) {
      const next = bytes.indexOf(0x0a, start);
      const stop = next < 0 ? bytes.length : next;
      yield* foundInLine(line, bytes.slice(start, bytes[stop - 1] === 0x0d ? stop - 1 : stop));
      start = stop + 1;
    }
    return;
  }
  try {
    spanOfValue(bytes, 0);
  } catch {
    // It ends too soon.
    const start = bytes[0] === OPEN_ARRAY ? 0 : startOfEntries(bytes);
    if (start !== undefined) yield* foundBeforeBreak(bytes, start, lineAt);
    throw new RecordsError('breaks-off', { line: lineAt(bytes.length) });
  }
  throw new RecordsError('not-json');
}

function startOfEntries(bytes: Uint8Array): number | undefined {
  try {
    return startOfMember(bytes, 0, 'entry');
  } catch {
    return undefined;
  }
}

function* foundBeforeBreak(bytes: Uint8Array, start: number, lineAt: LineAt): Generator<Found> {
  const elements = elementsOf(bytes, { start, end: bytes.length });
  for (;;) {
    let element: Span;
    try {
      const next = elements.next();
      if (next.done) return;
      element = next.value;
      if (!isJson(bytes.subarray(element.start, element.end))) return;
    } catch {
      return;
    }
    if (start > 0) yield* foundInEntry(bytes, element, { lineAt, depth: 0 });
    else {
      const slice = bytes.slice(element.start, element.end);
      yield* foundInResource(lineAt(element.start), slice, (at) => lineAt(element.start + at), 0);
    }
  }
}

/**
 * FHIR as one JSON text: the resources of a Bundle, each by the meaning that the type of the Bundle gives it, a list of
 * resources, or a single one. Each is kept byte for byte. A bad entry is reported and left out. The text lies in memory
 * whole, at most `BUNDLE_BYTES_MAX`.
 * @throws RecordsError `not-json`, `not-a-bundle`, `ambiguous`, `too-large`; `breaks-off` behind what came before the break
 */
export function importBundle(source: ByteSource, options: ImportOptions = {}): AsyncGenerator<ImportItem> {
  const reading: Reading = { bytesRead: 0 };
  return sortOut('bundle', foundInDocument(source, reading), reading, options);
}
