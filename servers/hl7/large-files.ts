/**
 * Takes the large files, such as scans, out of a message that is too large with them. They are stored in parts beside the
 * report, which would otherwise exceed the size of a resource and slow every reader of the chart.
 */
import { createHash } from 'node:crypto';
import { fromHex } from '#crypto';
import { at, objectsOf, textOf, type JsonObject } from '#client/clinical';
import {
  continuesFile,
  decodeSegments,
  originalKey,
  readAttachments,
  storedFileText,
  type ChartDraft,
  type PatientMessage,
  type Segment,
} from '#client/clinical/hl7';
import {
  FILE_PART_BYTES,
  fileIdOf,
  fileInUrl,
  fileUrlOf,
  manifestKeyword,
  resourceRecord,
  uploadedAttachments,
  type CallOptions,
  type PhrClient,
} from '#client/sdk';
import type { StoredChart } from './concerned.ts';
import { Hold } from './hold.ts';
import type { Inbox } from './inbox.ts';

/** Maximum size of a message with its files. A scan of 20 MB takes 27 MB in base64. */
export const FRAME_BYTES_MAX = 32 * 1024 * 1024;
/** Smaller files stay in their message. */
const DETACHED_BYTES_MIN = 256 * 1024;
const [CR, VALUE_FIELD] = [Uint8Array.of(0x0d), 5];

/** The contents of files, by their addresses. */
export type DetachedFiles = ReadonlyMap<string, Uint8Array>;

type Lines = [Segment, ...Segment[]];

/**
 * Replaces each large file in an ED field with its address.
 * @returns undefined if the message cannot be read, has several patients or a damaged file, or stays too large
 */
export function detachFiles(
  bytes: Uint8Array,
  charset: string | undefined,
): { message: Uint8Array; files: DetachedFiles } | undefined {
  try {
    const segments = decodeSegments(bytes, charset, new Set(), FRAME_BYTES_MAX);
    if (segments.filter(({ name }) => name === 'PID').length !== 1) return undefined;
    const files = new Map<string, Uint8Array>();
    const lines = groupFiles(segments).flatMap((group) => detach(group, segments[0], files));
    const message = Buffer.concat(lines.flatMap((line) => [line, CR]));
    // Unusual delimiters can break an address.
    const named = namedFiles(decodeSegments(message, charset)).map(({ url }) => url);
    return [...files.keys()].every((url) => named.includes(url)) ? { message, files } : undefined;
  } catch {
    return undefined;
  }
}

const isEncapsulated = (segment: Segment): boolean => segment.name === 'OBX' && segment.at(2) === 'ED';

/** The attachments that stand for detached files. */
const namedFiles = (segments: readonly Segment[]): JsonObject[] =>
  segments
    .filter(isEncapsulated)
    .flatMap((obx) => readAttachments([obx], new Set()).attachments.filter(({ url }) => url !== undefined));

/** Puts the segments of one file together. Every other segment is a group of its own. */
function groupFiles(segments: readonly Segment[]): Lines[] {
  const groups: Lines[] = [];
  for (const segment of segments) {
    const last = groups.at(-1);
    const isSameTest = last && isEncapsulated(last[0]) && last[0].raw(3) === segment.raw(3);
    if (isSameTest && isEncapsulated(segment) && continuesFile(last, segment)) last.push(segment);
    else groups.push([segment]);
  }
  return groups;
}

function detach(group: Lines, msh: Segment, files: Map<string, Uint8Array>): Uint8Array[] {
  const lines = group.map(({ bytes }) => bytes);
  const size = lines.reduce((sum, { length }) => sum + length, 0);
  if (!isEncapsulated(group[0]) || size < DETACHED_BYTES_MIN) return lines;
  const { attachments, isDamaged } = readAttachments(group, new Set());
  if (isDamaged) return lines;
  const [component = '', repetition = ''] = msh.raw(2);
  const values = attachments.map(({ contentType, data }) => {
    const contents = Buffer.from(textOf(data) ?? '', 'base64');
    const url = urlOf(contents);
    files.set(url, contents);
    return ['', '', '', 'A', storedFileText(url, contents.length, textOf(contentType) ?? '')].join(component);
  });
  return lines.map((line, i) => withValue(line, i === 0 ? values.join(repetition) : ''));
}

function urlOf(contents: Uint8Array): string {
  const digests: Uint8Array[] = [];
  for (let start = 0; start < contents.length; start += FILE_PART_BYTES)
    digests.push(
      createHash('sha256')
        .update(contents.subarray(start, start + FILE_PART_BYTES))
        .digest(),
    );
  return fileUrlOf(fileIdOf(contents.length, FILE_PART_BYTES, digests));
}

/** An OBX with another OBX-5. */
function withValue(line: Uint8Array, value: string): Uint8Array {
  const separator = line[3] ?? 0;
  let start = 0;
  for (let field = 0; field < VALUE_FIELD; field += 1)
    start = line.indexOf(separator, start) + 1 || line.length;
  const end = line.indexOf(separator, start);
  return Buffer.concat([
    line.subarray(0, start),
    Buffer.from(value),
    line.subarray(end < 0 ? line.length : end),
  ]);
}

/** Attaches to a new original those of its files that no entry has taken, such as an outdated result's, so that none is lost. */
export function keepUnusedFiles(draft: ChartDraft, message: PatientMessage): void {
  const original = draft.changes.get(originalKey(draft, message));
  const { buffer, byteOffset, length } = message.original;
  if (original === undefined || !Buffer.from(buffer, byteOffset, length).includes('urn:phr-mesh:file:'))
    return;
  const related = objectsOf(at(original, 'context', 'related')).map((one) =>
    draft.get(String(one['reference'])),
  );
  const used = new Set([original, ...related].flatMap(uploadedAttachments).map(({ url }) => url));
  const unused = namedFiles(decodeSegments(message.original)).filter(({ url }) => !used.has(url));
  const content = [...objectsOf(original['content']), ...unused.map((attachment) => ({ attachment }))];
  draft.put({ ...original, content });
}

/**
 * Stores the files that changed resources newly refer to, unless the record has them. It must precede the resources, so that a file
 * gets their marks.
 * @throws Hold if a file was erased, or is damaged in the inbox; ClientError
 */
export async function storeFiles(
  { client, inbox }: { client: PhrClient; inbox: Inbox },
  patientId: string,
  { changes, stored }: Record<'changes' | 'stored', StoredChart>,
  options: CallOptions,
): Promise<void> {
  const patient = fromHex(patientId);
  for (const [key, resource] of changes)
    for (const { url, contentType } of uploadedAttachments(resource)) {
      if (uploadedAttachments(stored.get(key)).some((one) => one['url'] === url)) continue;
      const file = fileInUrl(String(url)) ?? '';
      const record = resourceRecord(resource);
      const query = { patient, categories: [record.category], keywords: manifestKeyword(fromHex(file)) };
      if ((await client.records.search({ ...query, months: [record.month] }, options)).hits.length > 0)
        continue;
      const contents = inbox.readFile(String(url));
      if ((await client.records.search({ ...query, isErased: true }, options)).hits.length > 0)
        throw new Hold('erased');
      if (contents === undefined) throw new Hold('unreadable');
      const source = {
        size: contents.length,
        read: async (from: number, to: number) => new Uint8Array(contents.subarray(from, to)),
      };
      const upload = {
        patient,
        source,
        mediaType: String(contentType),
        resumes: file,
        describe: () => record,
      };
      await client.files.upload({ ...upload, isContentsOnly: true }, options);
    }
}
