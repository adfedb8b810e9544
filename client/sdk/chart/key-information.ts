/** Reads a chart's key information: allergies, medicines, conditions and whatever else a doctor needs first. */
import { scopeOfCategory } from '#crypto';
import {
  buildKeyInformation,
  ENGLISH_DISPLAY_MESSAGES,
  KEY_INFORMATION_CATEGORIES,
  KEY_INFORMATION_KEYWORDS,
  renderPhraseInline,
  sectionLines,
  type KeyInformationSectionId,
} from '#client/clinical';
import { findDocumentOriginals } from '../records/document-originals.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { ChartRecords } from './chart-records.ts';
import { entriesOf, type ChartEntry } from './entry.ts';
import { completenessOf, recordGaps, searchGaps, type Completeness } from './gaps.ts';
import type { Reading } from './read-current.ts';
import type { FoundRecords, RecordQuery } from './source.ts';
import { buildDisplayContext, isReplaced } from './versions.ts';
import type { ChartContext } from './context.ts';
import { readEmergency, readQuotesOutsideScope, type EmergencyReading } from './emergency-reading.ts';
import { isOwner } from '../people/owner-resource.ts';

/** One section of the key information, such as `allergies`, `drugs` or `conditions`. */
export interface KeyInformationSection {
  readonly id: KeyInformationSectionId;
  /** The section in English as the pages show it, with quotes from documents and warnings. */
  readonly lines: readonly string[];
  /** The entries behind the lines. Quotes from documents have none. */
  readonly entries: readonly ChartEntry[];
}

/** The result of `chart.keyInformation`. */
export interface KeyInformation extends Completeness {
  /** The allergies, conditions and drugs, and every other section that has something to say, the most urgent first. */
  readonly sections: readonly KeyInformationSection[];
}

export const KEY_INFORMATION_QUERY = {
  categories: KEY_INFORMATION_CATEGORIES,
  anyOf: KEY_INFORMATION_KEYWORDS,
  isByPeople: true,
} as const satisfies RecordQuery;

/** Opens the results of a search for key information, with the XML originals from which summaries quote. */
export async function openKeyInformation(
  chart: ChartRecords,
  found: FoundRecords,
  options: CallOptions,
): Promise<Reading & Partial<EmergencyReading>> {
  const entries = await chart.openAvailable(
    found.hits.filter((hit) => !isReplaced(hit)),
    options,
  );
  const hits = await findDocumentOriginals(
    entries.records,
    async (query) => (await chart.find({ ...query, isByPeople: true }, options)).hits,
  );
  const originals = await chart.openAvailable(hits, options);
  const isSummaryOnly =
    found.gap === 'keys-missing' &&
    chart.share === undefined &&
    found.hits.every(({ compartment }) => scopeOfCategory(compartment.category) === 'summary');
  const quotes = isSummaryOnly ? await readQuotesOutsideScope(chart, options) : { records: [] };
  return {
    ...quotes,
    records: [...entries.records, ...originals.records, ...quotes.records],
    ...completenessOf(
      searchGaps(found),
      recordGaps('unavailable', [...entries.unavailable, ...originals.unavailable]),
      await chart.replacedOutOfReach(found.hits, options),
    ),
  };
}

/** See `Chart.keyInformation`. */
export async function readKeyInformation(
  context: ChartContext,
  options: CallOptions,
): Promise<KeyInformation> {
  const { client, records: chart, emergency, now } = context;
  const reading: Reading & Partial<EmergencyReading> = emergency
    ? await readEmergency(client, emergency, options)
    : await openKeyInformation(chart, await chart.source.search(KEY_INFORMATION_QUERY, options), options);
  const { records, missing, urls } = reading;
  const patient = await chart.source.patient(options);
  const entries = await entriesOf(client, records, options);
  const owner = [...entries.keys()].find((resource) => isOwner(resource, patient));
  const groups = buildKeyInformation(
    buildDisplayContext(records, owner, { nowMs: now(), ...(urls && { urls }) }),
  );
  const sections = groups.map((group) => ({
    id: group.section,
    lines: sectionLines(group).map(({ text }) => renderPhraseInline(text, ENGLISH_DISPLAY_MESSAGES)),
    entries: group.items.flatMap((item) =>
      item.entries.flatMap(({ resource }) => entries.get(resource) ?? []),
    ),
  }));
  const unshared = (await chart.share?.gapsFor({ categories: KEY_INFORMATION_CATEGORIES }, options)) ?? [];
  return { sections, ...completenessOf(missing, unshared) };
}
