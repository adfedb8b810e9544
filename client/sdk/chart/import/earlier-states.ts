/**
 * Finds the allergies, medicines and conditions that a file has in a state which a later import has replaced. Without
 * dates, a return to that state cannot be told from an old file, so a file that is new to the chart shows both.
 */
import { toHex } from '#crypto';
import {
  at,
  displayResource,
  ENGLISH_DISPLAY_MESSAGES,
  isListEntry,
  renderPhrase,
  toR4,
  versionKeyOf,
  withMetaOf,
  withOrigin,
  withReinstatedTag,
  type ImportItem,
  type Origin,
  type Resource,
} from '#client/clinical';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { importedIdKeywordOf } from '../../records/store/version-keywords.ts';
import { buildDisplayContext, findSuccessors, isReplaced } from '../../records/store/versions.ts';
import { resourceOf } from '../../writing/withholding/related-records.ts';

type RecordItem = Extract<ImportItem, { kind: 'record' }>;

export interface EarlierState {
  readonly warning: ImportItem;
  /** The version to store beside the current one. Absent if the chart has had this file. */
  readonly version?: RecordItem;
}

const isUndated = (resource: Resource): boolean =>
  (at(resource, 'meta', 'lastUpdated') ?? at(resource, 'meta', 'versionId')) === undefined;

const contentOf = ({ meta: _meta, text: _text, ...content }: Resource): string => JSON.stringify(content);

/** A file keeps its name when its folder is moved. */
const fileOf = ({ file = '', fileId }: Origin = {}): string =>
  `${fileId} ${file.slice(file.lastIndexOf('/') + 1)}`;

export const mayReturn = (item: ImportItem): item is RecordItem =>
  item.kind === 'record' &&
  item.origin !== undefined &&
  item.copyOf === undefined &&
  isUndated(item.resource) &&
  isListEntry(toR4(item.resource)) &&
  versionKeyOf(item.resource) !== undefined;

/**
 * @param stored items that pass `mayReturn`, each with the hex ids under which the chart already has it
 * @param isNewFile what the journal knows, if anything
 */
export async function findEarlierStates(
  chart: ChartRecords,
  stored: ReadonlyMap<RecordItem, ReadonlySet<string>>,
  isNewFile: boolean | undefined,
  given: CallOptions,
): Promise<EarlierState[]> {
  const options = unlogged(given);
  const anyOf = [...stored.keys()].flatMap(({ resource }) => importedIdKeywordOf(toR4(resource)) ?? []);
  if (anyOf.length === 0) return [];
  const { hits } = await chart.find({ anyOf, isByPeople: true }, options);
  if (hits.length < 2) return [];
  const { records } = await chart.openAvailable(hits, options);
  const successors = findSuccessors(records);
  const byKey = Map.groupBy(records, (one) => versionKeyOf(resourceOf(one)));
  const files = new Set(records.map(({ origin }) => fileOf(origin)));
  const isCurrent = (one: OpenedRecord): boolean => !isReplaced(one.hit) && !successors.has(one);
  return [...stored].flatMap(([item, ids]): EarlierState[] => {
    const versions = byKey.get(versionKeyOf(toR4(item.resource))) ?? [];
    const own = versions.find(({ hit }) => ids.has(toHex(hit.recordId)));
    const successor = own && successors.get(own);
    // A change that was made here, or a dated version, is known to be the later one.
    if (!own || !successor || successor.hit.previous !== null || !isUndated(resourceOf(successor))) return [];
    const content = contentOf(resourceOf(own));
    if (versions.some((one) => isCurrent(one) && contentOf(resourceOf(one)) === content)) return [];
    const { line, part, checkpoint, bytesRead } = item;
    const { statement } = displayResource(
      withOrigin(toR4(item.resource), item.origin),
      buildDisplayContext([], undefined),
    );
    const about = { qualifier: renderPhrase(statement, ENGLISH_DISPLAY_MESSAGES) };
    const warning: ImportItem = {
      kind: 'reject',
      code: 'earlier-state',
      line,
      ...(part && { part }),
      about,
      checkpoint,
      bytesRead,
    };
    if (!(isNewFile ?? !files.has(fileOf(item.origin)))) return [{ warning }];
    const resource = withReinstatedTag(item.resource, toHex(successor.hit.recordId).slice(0, 16));
    return [{ warning, version: { ...item, resource, bytes: withMetaOf(item.bytes, resource) } }];
  });
}
