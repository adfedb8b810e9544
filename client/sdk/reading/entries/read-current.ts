/** Answers a query with the current versions of the matching FHIR resources. */
import {
  formerTypeNames,
  isInRangesOf,
  isR4Type,
  rangeFaultOf,
  searchTermsOf,
  type Category,
} from '#client/clinical';
import { ClientError, errorFor } from '#node/api';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { withoutRepeatedReadings } from '../../records/store/repeated-readings.ts';
import { checkCategories, MONTH, RESOURCE_TYPE } from '../../records/store/resources.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { ChartRecords } from './chart-records.ts';
import type { MatchedSentence } from './entry.ts';
import type { FoundRecords, RecordQuery } from './source.ts';
import { findCurrent } from './find-current.ts';
import {
  completenessOf,
  openingGaps,
  searchGaps,
  type ChartGap,
  type Completeness,
  type UnreadFile,
} from './gaps.ts';
import { currentRecords, isReplaced, parseRecordResource } from '../../records/store/versions.ts';

/** A search of a chart. A resource must match every field that is given. */
export interface ChartQuery {
  /** A FHIR resource type, such as `Observation`. */
  readonly type?: string;
  /** Search text, as in the pages' search box: words, a code (`loinc:4548-4`), a date or a range (`8867-4>=100`). `icd-10:E11` also finds the Conditions with its subcodes. */
  readonly text?: string;
  readonly categories?: readonly Category[];
  /** The months under which resources are filed, as `YYYY-MM`, and `all` for resources without a date. */
  readonly months?: readonly string[];
  /**
   * The maximum number of results, in the order of `chart.search`: 1 does not give the latest value. An answer that is
   * cut off by the limit is not `complete`.
   */
  readonly limit?: number;
  /**
   * Also looks for the words of `text` in everything that an entry displays, such as notes, letters and PDFs. These matches
   * come last. `true` opens at most 64 further records, and reports the rest as `unsearched`. `all` opens the rest too.
   */
  readonly fullText?: boolean | 'all';
  /** With `fullText`: also finds a word's regular plural, other endings and compounds, such as "falls" for "fall". */
  readonly wordForms?: boolean;
}

/** Opened records, and any reasons why they may be incomplete. */
export interface Reading extends Completeness {
  readonly records: readonly OpenedRecord[];
  readonly sentences?: ReadonlyMap<OpenedRecord, readonly MatchedSentence[]>;
  readonly unreadFiles?: readonly UnreadFile[];
}

const invalid = (what: string): ClientError => new ClientError('input-invalid', { what });

/**
 * Rejects a malformed query, whose empty result would look like proof that no records exist.
 * @throws ClientError
 */
export function checkQuery({
  type,
  text,
  categories,
  months,
  limit,
  fullText,
  wordForms = false,
  ...unknown
}: ChartQuery): void {
  if (Object.keys(unknown).length > 0)
    throw invalid('a query has only type, text, categories, months, limit, fullText and wordForms');
  if (typeof wordForms !== 'boolean' || (wordForms && !fullText))
    throw invalid('wordForms must be true or false, and needs fullText');
  if (fullText !== undefined && typeof fullText !== 'boolean' && fullText !== 'all')
    throw invalid("fullText must be true, false or 'all'");
  if (type !== undefined && !RESOURCE_TYPE.test(type)) throw invalid('type must be a FHIR resource type');
  const rangeFault = text === undefined ? undefined : rangeFaultOf(text);
  if (rangeFault !== undefined) throw errorFor(rangeFault);
  // A search of the text also takes a number, and checks its words itself.
  if (!fullText && text !== undefined && text !== '' && searchTermsOf(text).length === 0)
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

/** The search of the tags for a query, and the keywords of its type under all of that type's names. */
export function tagQueryOf({ type, text = '', categories, months }: ChartQuery): {
  tags: RecordQuery;
  types: string[] | undefined;
} {
  const types =
    type === undefined ? undefined : [type, ...formerTypeNames(type)].map((name) => `type:${name}`);
  const words =
    types && types.length > 1
      ? { keywords: ['*', text], anyOf: types }
      : { keywords: [types?.[0] ?? '*', text] };
  return { tags: { ...(categories && { categories }), ...(months && { months }), ...words }, types };
}

/** @throws ClientError `no-access` without the patient's keys or outside the share */
export async function readCurrent(
  chart: ChartRecords,
  query: ChartQuery,
  options: CallOptions,
): Promise<Reading> {
  const { tags, types } = tagQueryOf(query);
  const ofType = { ...tags, keywords: [types?.[0] ?? '*', query.text ?? ''], anyOf: [] };
  const found = await chart.addTextMatches(await chart.source.search(tags, options), ofType, options);
  return await openCurrent(chart, query, found, options);
}

/** Opens the hits of a query, and keeps the current versions that match it exactly. */
export async function openCurrent(
  chart: ChartRecords,
  query: ChartQuery,
  found: FoundRecords,
  options: CallOptions,
): Promise<Reading> {
  const { type, text = '', categories, months, limit } = query;
  const newest = found.hits.filter((hit) => !isReplaced(hit));
  const hits = newest.slice(0, limit);
  const opened = await chart.openAvailable(hits, options);
  const readable = opened.records.filter(
    (record) => record.mediaType === 'application/fhir+json' && parseRecordResource(record),
  );
  const matches = readable.filter((record) => isInRangesOf(text, parseRecordResource(record)));
  const isNarrowed = text !== '' || (categories ?? months) !== undefined || hits.length < newest.length;
  const versions = isNarrowed
    ? await findCurrent(chart, matches, options, { known: readable })
    : { current: currentRecords(matches, readable), unavailable: [], unreadable: [] };
  return {
    records: withoutRepeatedReadings(versions.current),
    ...completenessOf(
      searchGaps(found),
      (await chart.share?.gapsFor(query, options)) ?? [],
      searchGaps({ complete: hits.length === newest.length }),
      openingGaps(opened, versions),
      await chart.replacedOutOfReach(found.hits, options),
      matches.length === 0 && type !== undefined ? await unknownTypeGaps(type) : [],
    ),
  };
}

/** Any type can be stored, so an unknown one is not refused. But a misspelling must not prove that no records exist. */
const unknownTypeGaps = async (type: string): Promise<ChartGap[]> =>
  (await isR4Type(type).catch(throwUnreachable)) ? [] : [{ reason: 'unknown-type', records: [] }];
