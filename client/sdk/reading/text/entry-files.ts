/** Finds the records that hold entries' files: a Binary, or the only part of a stored file. */
import { equalBytes, fromHex, sha256 } from '#crypto';
import {
  displayedFiles,
  PERIOD_ALL,
  toBase64,
  type DisplayedFile,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import {
  FILE_PART_BYTES,
  FILE_PART_TYPE,
  fileIdOf,
  fileInUrl,
  fileUrlOf,
  partKeyword,
} from '../../records/files/manifest.ts';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { distinct, linkKeywords } from '../../records/store/placement.ts';
import { buildDisplayContext } from '../../records/store/versions.ts';
import type { ChartRecords } from '../entries/chart-records.ts';
import { shownResource } from './entry-text.ts';
import { BINARY_KEYWORD, idOf, newestFirst } from './text-listing.ts';

const storedFiles = new WeakMap<Uint8Array, [url: string, binary: Resource]>();

export const isFilePart = ({ mediaType }: OpenedRecord): boolean => mediaType === FILE_PART_TYPE;

/** Whether a search can read a file at all. Its entry may say that it has no text, and a file of several parts is too large. */
export const isReadable = ({ kind, indexed, size, reference = '' }: DisplayedFile): boolean =>
  kind !== 'other' &&
  indexed !== 'none' &&
  indexed !== 'unread' &&
  (fileInUrl(reference) === undefined || (size > 0 && size <= FILE_PART_BYTES));

/** A display context in which the URL of a stored file resolves to its content. A file's id is its hash, so no manifest is needed. */
export function contextWithFiles(records: readonly OpenedRecord[]): RecordContext {
  const files = records.filter(isFilePart).map(({ resource: bytes }) => {
    const file = storedFiles.get(bytes) ?? [
      fileUrlOf(fileIdOf(bytes.length, FILE_PART_BYTES, [sha256(bytes)])),
      { resourceType: 'Binary', data: toBase64(bytes) },
    ];
    storedFiles.set(bytes, file);
    return file;
  });
  return buildDisplayContext(records, undefined, { urls: new Map(files) });
}

/** @param binaries all the Binary records that the reader may open */
export async function findFiles(
  chart: ChartRecords,
  { entries, binaries }: { readonly entries: readonly OpenedRecord[]; readonly binaries: readonly Hit[] },
  isWanted: (file: DisplayedFile) => boolean,
  options: CallOptions,
): Promise<Hit[]> {
  const { opened } = chart;
  const context = contextWithFiles([
    ...binaries.flatMap((hit) => opened.get(idOf(hit)) ?? []),
    ...[...opened.values()].filter(isFilePart),
  ]);
  const [links, parts, categories, unlinked] = [[], [], [], []] as [string[], string[], string[], Hit[]];
  for (const entry of entries)
    for (const file of displayedFiles(shownResource(entry), context)) {
      if (file.reference === undefined || !isWanted(file)) continue;
      const stored = fileInUrl(file.reference);
      if (stored !== undefined) {
        parts.push(partKeyword(fromHex(stored)));
        categories.push(entry.hit.compartment.category);
        continue;
      }
      const [link = ''] = linkKeywords({ resourceType: 'Media', content: { url: file.reference } });
      links.push(link);
      if (entry.keywords.some(({ keyword }) => keyword === link)) continue;
      // Older releases wrote no links. Their files usually follow their entry, and otherwise lie in its month or in none.
      const next = binaries.find((hit) => follows(hit, entry.hit));
      const isNext = next && (file.content !== undefined || !opened.has(idOf(next)));
      unlinked.push(...(isNext ? [next] : binaries.filter((hit) => isFiledWith(hit, entry.hit))));
    }
  const find = async (keywords: string[], anyOf: string[], scope = {}): Promise<readonly Hit[]> =>
    anyOf.length === 0
      ? []
      : (await chart.find({ ...scope, keywords, anyOf: distinct(anyOf), isByPeople: true }, options)).hits;
  const [linked, stored] = await Promise.all([
    find([BINARY_KEYWORD], binaries.length === 0 ? [] : links),
    find([], parts, { categories: distinct(categories) }),
  ]);
  const current = new Set(binaries.map(idOf));
  // An entry can understate its file's size, so the number of parts is limited too.
  const found = [...linked.filter((hit) => current.has(idOf(hit))), ...stored.slice(0, 2 * parts.length)];
  return uniqueBy([...found.toSorted(newestFirst), ...unlinked], idOf);
}

const follows = (file: Hit, entry: Hit): boolean =>
  file.sequence === entry.sequence + 1 && equalBytes(file.writer, entry.writer);

const isFiledWith = ({ compartment: { period } }: Hit, entry: Hit): boolean =>
  period === PERIOD_ALL || period === entry.compartment.period;
