/** Answers a query with the current versions of the matching FHIR resources. */
import {
  formerTypeNames,
  isInRangesOf,
  isListEntry,
  isR4Type,
  rangeFaultOf,
  searchTermsOf,
  versionKeyOf,
  type Category,
} from '#client/clinical';
import { ClientError, errorFor } from '#node/api';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { withoutRepeatedReadings } from '../../records/store/repeated-readings.ts';
import { checkCategories, MONTH, RESOURCE_TYPE } from '../../records/store/resources.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { ChartRecords } from './chart-records.ts';
import { completenessOf, recordGaps, searchGaps, type ChartGap, type Completeness } from './gaps.ts';
import type { RecordQuery } from './source.ts';
import { currentRecords, isReplaced, parseRecordResource } from '../../records/store/versions.ts';

/** A search of a chart. A resource must match every field that is given. */
export interface ChartQuery {
  /** A FHIR resource type, such as `Observation`. */
  readonly type?: string;
  /** Search text, as in the pages' search box: words, a code (`loinc:4548-4`), a date or a range (`8867-4>=100`). */
  readonly text?: string;
  readonly categories?: readonly Category[];
  /** The months under which resources are filed, as `YYYY-MM`, and `all` for resources without a date. */
  readonly months?: readonly string[];
  /** The maximum number of results. An answer that is cut off by the limit is not `complete`. */
  readonly limit?: number;
}

/** Opened records, and any reasons why they may be incomplete. */
export interface Reading extends Completeness {
  readonly records: readonly OpenedRecord[];
}

const CODE_KEYWORD = /^(?:loinc|snomed|rxnorm|cvx):[\w.-]+$/;

const invalid = (what: string): ClientError => new ClientError('input-invalid', { what });

/**
 * Rejects a malformed query, whose empty result would look like proof that no records exist. @throws
 * ClientError
 */
export function checkQuery({ type, text, categories, months, limit, ...unknown }: ChartQuery): void {
  if (Object.keys(unknown).length > 0)
    throw invalid('a query has only type, text, categories, months and limit');
  if (type !== undefined && !RESOURCE_TYPE.test(type)) throw invalid('type must be a FHIR resource type');
  const rangeFault = text === undefined ? undefined : rangeFaultOf(text);
  if (rangeFault !== undefined) throw errorFor(rangeFault);
  if (text !== undefined && text !== '' && searchTermsOf(text).length === 0)
    throw invalid('text has nothing to search for');
  if (categories !== undefined) checkCategories(categories);
  if (
    months !== undefined &&
    !(Array.isArray(months) && months.length > 0 && months.every((month) => MONTH.test(month)))
  )
    throw invalid('months must be a list of YYYY-MM or all');
  if (limit !== undefined && !(Number.isInteger(limit) && limit > 0))
    throw invalid('limit must be a positive integer');
}

/** @throws ClientError `no-access` without the patient's keys or outside the share */
export async function readCurrent(
  chart: ChartRecords,
  query: ChartQuery,
  options: CallOptions,
): Promise<Reading> {
  const { type, text = '', limit, ...scope } = query;
  const tags = { ...scope, keywords: [type === undefined ? '*' : `type:${type}`, text] };
  const names = type === undefined ? [] : [type, ...formerTypeNames(type)];
  const anyName = names.length > 1 && { keywords: ['*', text], anyOf: names.map((name) => `type:${name}`) };
  const found = await chart.addTextMatches(
    await chart.source.search({ ...tags, ...anyName }, options),
    tags,
    options,
  );
  const newest = found.hits.filter((hit) => !isReplaced(hit));
  const hits = newest.slice(0, limit);
  const { records, unavailable } = await chart.openAvailable(hits, options);
  const fhir = records.filter(({ mediaType }) => mediaType === 'application/fhir+json');
  const { readable = [], unreadable = [] } = Object.groupBy(fhir, (record) =>
    parseRecordResource(record) ? 'readable' : 'unreadable',
  );
  const matches = readable.filter((record) => isInRangesOf(text, parseRecordResource(record)));
  const isNarrowed = text !== '' || scope.months !== undefined || hits.length < newest.length;
  const others = await chart.openAvailable(
    isNarrowed ? await findPossibleVersions(chart, matches, options) : [],
    options,
  );
  return {
    records: withoutRepeatedReadings(currentRecords(matches, [...readable, ...others.records])),
    ...completenessOf(
      searchGaps(found),
      (await chart.share?.gapsFor(query, options)) ?? [],
      searchGaps({ complete: hits.length === newest.length }),
      recordGaps('unavailable', [...unavailable, ...others.unavailable]),
      recordGaps(
        'unreadable',
        unreadable.map(({ hit }) => hit),
      ),
      await chart.replacedOutOfReach(found.hits, options),
      matches.length === 0 && type !== undefined ? await unknownTypeGaps(type) : [],
    ),
  };
}

/** Any type can be stored, so an unknown one is not refused. But a misspelling must not prove that no records exist. */
const unknownTypeGaps = async (type: string): Promise<ChartGap[]> =>
  (await isR4Type(type).catch(throwUnreachable)) ? [] : [{ reason: 'unknown-type', records: [] }];

/**
 * Finds the records that could be other imported versions of these. For example, a search for "daily" finds
 * an old dose, and only the newer version shows that it is outdated. Lists are short, so all entries of the
 * type are candidates. Other imports are compared only within the same month and code, so that one result
 * does not open the whole history.
 */
export async function findPossibleVersions(
  chart: ChartRecords,
  records: readonly OpenedRecord[],
  options: CallOptions,
): Promise<Hit[]> {
  const identified = records.filter((record) => {
    const resource = parseRecordResource(record);
    return (
      resource !== undefined &&
      versionKeyOf(resource) !== undefined &&
      (isListEntry(resource) || record.origin !== undefined)
    );
  });
  const typeOf = ({ keywords }: OpenedRecord): string =>
    keywords.find(({ keyword }) => keyword.startsWith('type:'))?.keyword ?? '*';
  const queries = [...Map.groupBy(identified, typeOf)].map(([type, same]): RecordQuery => {
    const categories = [...new Set(same.map(({ hit }) => hit.compartment.category))];
    const query = { categories, keywords: [type], isByPeople: true };
    if (same.some((record) => isListEntry(parseRecordResource(record)))) return query;
    const codes = same.map(
      ({ keywords }) => keywords.find(({ keyword }) => CODE_KEYWORD.test(keyword))?.keyword,
    );
    return {
      ...query,
      months: [...new Set(same.map(({ hit }) => hit.compartment.period))],
      ...(codes.every((code) => code !== undefined) && { anyOf: [...new Set(codes)] }),
    };
  });
  const found = await Promise.all(queries.map((query) => chart.find(query, options)));
  return found.flatMap(({ hits }) => hits).filter((hit) => !isReplaced(hit));
}
