/**
 * Decides which of some opened records are current. A hit shows a correction, but a later import can only be found by
 * opening the records that may have the same id.
 */
import { toHex } from '#crypto';
import { isCurrentListEntry, isListEntry, PERIOD_ALL, rowKeywordOf, versionKeyOf } from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import { withView } from '../../network/ledger/proven-view.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { distinct } from '../../records/store/placement.ts';
import { entryIdOf } from '../../records/store/refiled.ts';
import {
  codeKeywordIn,
  hadOtherVersion,
  idKeywordOf,
  TAGGED_KEYWORD,
  VERSION_KEYWORD,
} from '../../records/store/version-keywords.ts';
import {
  currentRecords,
  findSuccessors,
  isReplaced,
  parseRecordResource,
} from '../../records/store/versions.ts';
import type { ChartRecords } from './chart-records.ts';
import type { RecordQuery } from './source.ts';

/**
 * Looking up an id costs two hashes for each month of the chart. For more records than this, it is done only among the
 * records whose writers knew of another version.
 */
const SEARCHED_ANYWHERE_MAX = 64;

interface VersionScope {
  /** Further records that the caller has opened. */
  readonly known?: readonly OpenedRecord[];
  /** For a page of a long chart: skips a table's readings, and the untagged records of other months for an ended entry. */
  readonly isListing?: boolean;
}

interface CurrentVersions {
  /** The records that are current, in their order. */
  readonly current: OpenedRecord[];
  /** The id of the version that supersedes a record without being linked to it, by that record's hex id. */
  readonly successors: ReadonlyMap<string, Uint8Array>;
  /** The possible versions that the node cannot fetch now. */
  readonly unavailable: readonly Hit[];
  readonly unreadable: readonly Hit[];
}

/** The versions that it opens stay in the chart's cache, so a display context that is built from there agrees with it. */
export async function findCurrent(
  chart: ChartRecords,
  records: readonly OpenedRecord[],
  options: CallOptions,
  scope: VersionScope = {},
): Promise<CurrentVersions> {
  const { known = [] } = scope;
  const opened = new Set([...records, ...known].map(({ hit }) => entryIdOf(hit)));
  const unreplaced = records.filter(({ hit }) => !isReplaced(hit));
  const possible = await findPossibleVersions(chart, unreplaced, options, scope);
  const { records: found, ...lacking } = await chart.openAvailable(
    possible.filter((hit) => !opened.has(entryIdOf(hit))),
    options,
  );
  const others = [...known, ...found];
  const successors = [...findSuccessors([...records, ...others])].map(
    ([{ hit }, next]) => [toHex(hit.recordId), next.hit.recordId] as const,
  );
  return { current: currentRecords(records, others), successors: new Map(successors), ...lacking };
}

/**
 * Finds the records that could be other imported versions of these. For example, a search for "daily" finds an old dose,
 * and only the newer version shows that it is outdated.
 */
export async function findPossibleVersions(
  chart: ChartRecords,
  records: readonly OpenedRecord[],
  given: CallOptions,
  { isListing = false }: VersionScope = {},
): Promise<Hit[]> {
  const identified = records.filter((record) => {
    const resource = parseRecordResource(record);
    if (resource === undefined || versionKeyOf(resource) === undefined) return false;
    return isListEntry(resource) || (hasSource(record) && !(isListing && rowKeywordOf(resource)));
  });
  if (identified.length === 0) return [];
  const options = withView(given);
  const find = async (query: RecordQuery): Promise<readonly Hit[]> =>
    (await chart.find({ ...query, isByPeople: true }, options)).hits;
  const findNamesakes = async (some: readonly OpenedRecord[], keyword: string): Promise<readonly Hit[]> => {
    const anyOf = distinct(some.flatMap((record) => idKeywordOf(parseRecordResource(record)) ?? []));
    return anyOf.length === 0 ? [] : await find({ keywords: [keyword], anyOf });
  };
  const { anywhere = [], amongVersions = [] } = Object.groupBy(identified, (record) =>
    identified.length <= SEARCHED_ANYWHERE_MAX ||
    hadOtherVersion(record) ||
    isListEntry(parseRecordResource(record))
      ? 'anywhere'
      : 'amongVersions',
  );
  const [namesakes, later, tagged, ...alike] = await Promise.all([
    findNamesakes(anywhere, '*'),
    findNamesakes(amongVersions, VERSION_KEYWORD),
    find({ anyOf: [TAGGED_KEYWORD] }),
    ...[...Map.groupBy(identified, typeKeywordOf)].map(([type, same]) =>
      find({ keywords: [type], ...untaggedScope(same, isListing) }),
    ),
  ]);
  const ruledOut = new Set(tagged.map(entryIdOf));
  const untagged = alike.flat().filter((hit) => !ruledOut.has(entryIdOf(hit)));
  return uniqueBy([...namesakes, ...later, ...untagged], ({ recordId }) => toHex(recordId)).filter(
    (hit) => !isReplaced(hit),
  );
}

/** Whether a record was imported, or is a version of an import. Any result can have an origin for its local codes. */
export const hasSource = ({ origin }: Pick<OpenedRecord, 'origin'>): boolean =>
  origin !== undefined && Object.keys(origin).join() !== 'local';

const typeKeywordOf = ({ keywords }: OpenedRecord): string =>
  keywords.find(({ keyword }) => keyword.startsWith('type:'))?.keyword ?? '*';

/**
 * Where to look for versions without an id keyword, such as those that release 0.5.0 stored. Lists are short, so all their
 * entries are candidates. Other records are compared within their month and code, so that one result does not open the
 * whole history.
 */
function untaggedScope(same: readonly OpenedRecord[], isListing: boolean): RecordQuery {
  const categories = distinct(same.map(({ hit }) => hit.compartment.category));
  const months = distinct(same.map(({ hit }) => hit.compartment.period));
  const resources = same.map(parseRecordResource);
  if (resources.some(isListEntry))
    return isListing && !resources.some((one) => isCurrentListEntry(one, Date.now()))
      ? { categories, months: distinct([PERIOD_ALL, ...months]) }
      : { categories };
  const codes = same.map(({ keywords }) => codeKeywordIn(keywords.map(({ keyword }) => keyword)));
  return { categories, months, ...(codes.every((code) => code !== undefined) && { anyOf: distinct(codes) }) };
}
