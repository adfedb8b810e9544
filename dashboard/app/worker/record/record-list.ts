import { DAY_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import {
  isNotesCompartment,
  NOTES_CATEGORY,
  originalOf,
  parseRecordResource,
  toSeriesRecord,
  withoutRepeatedReadings,
  type Hit,
  type KeyRecords,
  type OpenedRecord,
} from '#client/sdk';
import {
  noteExcerpt,
  isInRangesOf,
  at,
  objectsOf,
  PERIOD_ALL,
  type Phrase,
  type RecordContext,
} from '#client/clinical';
import { sortingMs } from '../../i18n/local-time.ts';
import { lookUpPeople } from '../directory.ts';
import { lazyCall } from '../rpc/lazy-call.ts';
import { writerFacts } from './authorship.ts';
import { withheldEntries } from './withheld.ts';
import { chartOf, type ChartAccess } from './chart-access.ts';
import {
  allowingGaps,
  findHits,
  openedRecordCache,
  openHits,
  openVersions,
  recentMonths,
} from './find-and-open.ts';
import { loadDisplayContext } from './display-context.ts';
import { openDocumentReports } from './document-reports.ts';
import { readListContext } from './key-information.ts';
import { searchProofView, withGaps, withUnavailable, type ChartWithGaps, type ProofView } from './proof.ts';
import { foldReports, openUnreadColumns, withUnchecked } from './report-parts.ts';
import { recordFacts, type RecordFacts } from './resource-view.ts';
import type { ChartMatches, SearchNotes } from './search.ts';
import type { TextCoverageView } from './text-matches.ts';
import { withBorrowedFlags } from './measurements/borrowed-flags.ts';
import type { SampledRow } from './measurements/sampled-rows.ts';
import { dropPartialDay, takeWholeDays } from './day-paging.ts';

/** One record as a list shows it. */
export interface RecordListRow extends RecordFacts {
  isByPatient: boolean;
  isWithheld: boolean;
  /** The beginning of a note's text; empty for other records. */
  excerpt: string;
  /** Set for sampled data that a plot shows: its readings on each of the reader's days. */
  series: SampledRow[] | null;
  /** The sentences in which a search found its words, each match between two `MATCH_MARK`s. */
  sentences?: Phrase[];
  /** Set if a search found the record only in its text. */
  isTextMatch?: true;
}

export interface RecordListView extends SearchNotes, TextCoverageView {
  /** Newest first. A search's matches in the text follow its other rows. */
  rows: RecordListRow[];
  /** The number of records in this list that are still being opened. */
  coming: number;
  /** Set while a search has only its matches by tags. */
  isReadingText?: true;
  /** Older records that were found but are not among these rows. */
  left: number;
  /** The `count` that these rows exhaust. A report's row stands for many records. */
  reached: number;
  proof: ProofView;
  /** Whether the search was complete. */
  isComplete: boolean;
  /** The keywords were searched at the institution, which saw which records match. */
  wasAsked: boolean;
  /** See `KeyInformationView.hasErasures`. */
  hasErasures?: boolean;
  /** The hex ids of the unreadable records that a clinician has set aside. */
  setAside?: string[];
}

/** Selects the records to list. */
export interface RecordListInput {
  categories?: readonly string[];
  keywords?: readonly string[];
  /** Limits a list without keywords to what people wrote about these months. */
  months?: readonly string[];
  /** The minimum number of records to open. Older ones are opened on request. */
  count: number;
  /** Searches the text of all records, however many must be opened. Later searches then need not ask again. */
  isWhole?: boolean;
}

const COUNT_MAX = 100_000;
/**
 * A month is opened in full, because its newest rows are unknown until then. A very large month is shown in
 * parts.
 */
const SHOWN_MIN = 200;

const MONTHS = 3;

/**
 * How far back the log is read for the first rows. It is at least two months, so it includes every record of
 * the current month.
 */
const SINCE_MS = 62 * DAY_MS;

/**
 * Finds all matching records with proofs, then opens and reads those of the newest months.
 *
 * @param onPart receives the list as it grows, so that the first rows appear before the last are opened
 */
export async function buildRecordList(
  access: ChartAccess,
  input: RecordListInput,
  onPart?: (list: RecordListView) => void,
): Promise<RecordListView> {
  const { categories = [], keywords = [], months, isWhole } = input;
  const chart = allowingGaps(access);
  const addsNotes = categories.includes('document') && !categories.includes(NOTES_CATEGORY);
  const init =
    categories.length === 0 ? {} : { categories: addsNotes ? [...categories, NOTES_CATEGORY] : categories };
  const isAsked = ({ compartment }: Hit): boolean =>
    !addsNotes || compartment.category !== NOTES_CATEGORY || isNotesCompartment(compartment);
  let reading: Promise<KeyRecords | undefined> | undefined;
  const readKey = (): Promise<KeyRecords | undefined> => (reading ??= readListContext(chart));
  const list = (found: ChartMatches, show = onPart): Promise<RecordListView> =>
    listMatches(chart, { ...found, hits: found.hits.filter(isAsked) }, input, { readKey, onPart: show });
  if (keywords.length === 0)
    return await list({
      ...(await findHits(chart, { ...init, ...(months && { months, isByPeople: true }) })),
      similar: null,
      alsoSearched: [],
      unmatched: {},
      ignored: [],
    });
  // The key information comes first, so that its records do not use up what a search may open for their text.
  const [{ searchChart }] = await Promise.all([loadSearch(), readKey()]);
  const showEarly = (part: RecordListView): void =>
    onPart?.({ ...part, isComplete: false, isReadingText: true });
  const onTagHits = async (found: ChartMatches): Promise<void> => {
    if (found.hits.length > 0) showEarly(await list(found, showEarly));
  };
  const found = await searchChart(chart, init, keywords, { isWhole, onTagHits: onPart && onTagHits });
  return await list(found, found.text ? showEarly : onPart);
}

async function listMatches(
  chart: ChartWithGaps,
  { similar, alsoSearched, unmatched, ignored, text, ...matches }: ChartMatches,
  { categories = [], keywords = [], count }: RecordListInput,
  {
    readKey,
    onPart,
  }: { readKey: () => Promise<KeyRecords | undefined>; onPart: ((list: RecordListView) => void) | undefined },
): Promise<RecordListView> {
  const { client, options } = chart;
  const { tagged = [], inText = [] } = Object.groupBy(matches.hits, ({ recordId }) =>
    text?.textOnly.has(toHex(recordId)) ? 'inText' : 'tagged',
  );
  const found = { ...matches, hits: tagged };
  const wanted = Math.min(COUNT_MAX, Math.max(1, Math.trunc(count)));
  // Limit device records only in an unfiltered list. A search, for example by day, must return all of them.
  const thinned =
    keywords.length === 0 ? await chart.share?.limitDeviceHits(found.hits, wanted, options) : undefined;
  const hits = newestMonths(thinned ?? found.hits, wanted);
  const textHits = newestMonths(inText, wanted);
  const taken = new Set(thinned ?? found.hits);
  const devices = new Set(found.hits.filter((hit) => !taken.has(hit)).map(({ writer }) => toHex(writer)));
  const frame = {
    hasErasures: client.records.hasErasures(chart.patient),
    similar,
    alsoSearched,
    unmatched,
    ignored,
    ...(text?.coverage ?? { unsearched: 0, unreadFiles: [] }),
    left: matches.hits.length - hits.length - textHits.length,
    proof: await searchProofView(client, found, options),
    wasAsked: keywords.length > 0 && found.matched === 'questions',
  };
  const listOf = async (
    sentences?: ReadonlyMap<OpenedRecord, Phrase[]>,
  ): Promise<Pick<RecordListView, 'rows' | 'left' | 'reached' | 'proof' | 'isComplete'>> => {
    const displayContext = await loadDisplayContext(chart, records);
    const entries = foldReports(withoutRepeatedReadings(records), displayContext);
    const plain = await recordRows(chart, records, displayContext, entries);
    const all = text && sentences ? text.markRows(plain, entries, sentences) : plain;
    const { first = [], last = [] } = Object.groupBy(all, ({ isTextMatch }) =>
      isTextMatch ? 'last' : 'first',
    );
    const rows = [dropPartialDay(first, devices), last].flatMap((some) =>
      takeWholeDays(some, Math.max(wanted, SHOWN_MIN)),
    );
    const proof = withGaps(withUnavailable(frame.proof, chart), text?.gaps ?? []);
    return {
      proof,
      isComplete: proof.gap === undefined,
      rows,
      left: frame.left + all.length - rows.length,
      reached: rows.length < all.length ? rows.length : hits.length + textHits.length,
    };
  };
  const records: OpenedRecord[] = [];
  const parts = partsOf(hits, openedRecordCache(chart));
  let coming = hits.length;
  for (const part of parts) {
    // Rows need the key information for context, so it is loaded after the first part and before the rest.
    if (part === parts[1]) await readKey();
    coming -= part.length;
    records.push(...(await openExactMatches(chart, part, keywords)));
    if (coming > 0 && onPart !== undefined) onPart({ ...frame, ...(await listOf()), coming });
  }
  records.push(...(await openExactMatches(chart, textHits, keywords)));
  await openUnreadColumns(chart, records);
  // Other lists open whole months.
  if (keywords.length > 0) await openRelatedResults(chart, records);
  else if (categories.length > 0) await openDocumentReports(chart, records);
  const key = await readKey();
  // The sources of the key information come with all their versions.
  const known = new Set(key?.records.map(({ hit }) => toHex(hit.recordId)));
  await openVersions(
    chart,
    records.filter(({ hit }) => !known.has(toHex(hit.recordId))),
  );
  if (key?.checkpoint && keywords.length === 0) {
    const { checkCheckpointIfDue } = await import('./checkpoint-check.ts');
    // A browser without storage never starts the check.
    void checkCheckpointIfDue(chart).catch(() => undefined);
  }
  const setAside = chartOf(chart)
    .records.unreadable.setAside(hits)
    .map(({ recordId }) => toHex(recordId));
  const list = await listOf(await text?.sentences(records));
  return { ...frame, ...list, ...(setAside.length > 0 && { setAside }), coming };
}

const openRelatedResults = lazyCall(
  () => import('./related-results.ts'),
  (module) => module.openRelatedResults,
);

const loadSearch = () => import('./search.ts');

/** Opens hits, and drops the near misses of a search for a range or a day. */
async function openExactMatches(
  chart: ChartAccess,
  hits: readonly Hit[],
  keywords: readonly string[],
): Promise<OpenedRecord[]> {
  const opened = await openHits(chart, hits);
  return keywords.length === 0
    ? opened
    : opened.filter((record) => isInRangesOf(keywords, parseRecordResource(record)));
}

/** Batch sizes: a few records that appear at once, then as many as one audit line can name. */
const FIRST_PART = 12;
const PART = 64;

/**
 * Splits hits into batches. Records that are already open cost nothing, so they do not count towards the
 * batch size.
 */
function partsOf(hits: readonly Hit[], opened: ReadonlyMap<string, unknown>): Hit[][] {
  const parts: Hit[][] = [[]];
  let fresh = 0;
  for (const hit of hits) {
    if (fresh === (parts.length === 1 ? FIRST_PART : PART)) {
      parts.push([]);
      fresh = 0;
    }
    parts.at(-1)?.push(hit);
    if (!opened.has(toHex(hit.recordId))) fresh += 1;
  }
  return parts;
}

/** Takes whole months, newest first, until there are enough hits. Undated records are always included. */
function newestMonths(hits: readonly Hit[], count: number): Hit[] {
  const newestFirst = hits.toSorted((a, b) => b.height - a.height || b.sequence - a.sequence);
  const byMonth = Map.groupBy(newestFirst, ({ compartment }) => compartment.period);
  const months = [...byMonth.keys()]
    .filter((month) => month !== PERIOD_ALL)
    .toSorted()
    .toReversed();
  const dated: Hit[] = [];
  for (const month of months) if (dated.length < count) dated.push(...(byMonth.get(month) ?? []));
  return [...dated, ...(byMonth.get(PERIOD_ALL) ?? [])];
}

/**
 * Records as rows, newest first; those without a time come last.
 *
 * @param entries the records that get a row, each with the records that are grouped under it
 * @param isFirstLook leaves out borrowed marks, which need the whole log
 */
export async function recordRows(
  chart: ChartAccess,
  records: readonly OpenedRecord[],
  displayContext: RecordContext,
  entries: ReadonlyMap<OpenedRecord, readonly OpenedRecord[]> = foldReports(
    withoutRepeatedReadings(records),
    displayContext,
  ),
  isFirstLook = false,
): Promise<RecordListRow[]> {
  const { client, options } = chart;
  const writers = records.map(({ hit }) => originalOf(hit).writer);
  const [who, withheld] = await Promise.all([lookUpPeople(client, writers, options), withheldEntries(chart)]);
  const marked = isFirstLook ? displayContext : await withBorrowedFlags(chart, records, displayContext);
  const sampled = records.filter(hasSamples);
  const series =
    sampled.length === 0
      ? undefined
      : (await import('./measurements/sampled-rows.ts')).sampledRows(
          sampled.map(toSeriesRecord),
          displayContext,
        );
  const rows = [...entries].map(([record, behind]) => ({
    ...withUnchecked(recordFacts(client, record, marked), behind, displayContext),
    ...writerFacts(chart, who(originalOf(record.hit).writer)),
    isWithheld: withheld.has(toHex(record.hit.recordId)),
    isByPatient: equalBytes(originalOf(record.hit).writer, record.hit.patient),
    excerpt: noteExcerpt(parseRecordResource(record), displayContext),
    series: series?.get(toHex(record.hit.recordId)) ?? null,
  }));
  return rows.toSorted(
    (a, b) => sortingMs(b.read?.written) - sortingMs(a.read?.written) || b.height - a.height,
  );
}

/**
 * Rows from the newest part of the log, shown until `buildRecordList` has read all of it. The result is always
 * partial.
 */
export async function newestRecordRows(
  chart: ChartAccess,
  { categories = [], keywords = [], count }: RecordListInput,
): Promise<RecordListRow[]> {
  if (keywords.length > 0 && !(await loadSearch()).isLiteralQuery(keywords)) return [];
  const nowMs = Date.now();
  const init = {
    ...(categories.length === 0 ? {} : { categories }),
    ...(keywords.length === 0 ? {} : { keywords }),
    sinceMs: nowMs - SINCE_MS,
    isFirstLook: true,
    isByPeople: true,
  };
  const found = await findHits(chart, init);
  const months = recentMonths(MONTHS, nowMs);
  const hits = found.hits.filter(({ compartment }) => months.includes(compartment.period)).slice(0, count);
  const records = await openExactMatches(chart, hits, keywords);
  return recordRows(
    chart,
    records,
    await loadDisplayContext(chart, records, { isFirstLook: true }),
    undefined,
    true,
  );
}

function hasSamples(record: OpenedRecord): boolean {
  const resource = parseRecordResource(record);
  return [resource, ...objectsOf(resource?.['component'])].some((part) => at(part, 'valueSampledData'));
}

/** The rows of the records with these hex ids; an erased or unavailable record has none. */
export async function listRecordsById(
  chart: ChartAccess,
  input: { ids: string[] },
): Promise<RecordListRow[]> {
  const { hits } = await findHits(chart, {});
  const wanted = new Set(input.ids);
  const records = await openHits(
    allowingGaps(chart),
    hits.filter(({ recordId }) => wanted.has(toHex(recordId))),
  );
  await openVersions(
    chart,
    records.filter(({ origin }) => origin),
  );
  await openRelatedResults(allowingGaps(chart), records);
  // The access history must name every record that was read, so do not group any of them under their report.
  const entries = new Map(records.map((record) => [record, []]));
  return recordRows(chart, records, await loadDisplayContext(chart, records), entries);
}
