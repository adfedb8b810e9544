import { whenOf, type When } from '#base';
import { parseRecordResource, saysUnreadable, SUMMARY_KEYWORD, type OpenedRecord } from '#client/sdk';
import {
  at,
  createRecordContext,
  isObject,
  objectsOf,
  readEntryOrigin,
  textOf,
  toR4,
  readEntryAuthorship,
  withAuthorship,
  withOrigin,
  type Resource,
} from '#client/clinical';
import { buildKeyInformationView, type KeyInformationView } from './key-information.ts';
import { resourceDisplayView, type ResourceDisplayView } from './resource-view.ts';

/**
 * A patient summary as a page shows it: the key information at its date, and anything else that its author
 * included.
 */
export interface SummaryView extends Omit<KeyInformationView, 'proof'> {
  /** When it was written; null if unknown. */
  asOf: When | null;
  others: ResourceDisplayView[];
}

/** Types that frame the document or that its entries only refer to. */
const FRAME = ['Composition', 'Patient', 'Medication', 'Organization', 'Practitioner', 'PractitionerRole'];

/**
 * The summary in a FHIR document; undefined for any other record.
 * @param live entries from the chart, to list together with the document's
 * @param hasUnreadable whether the chart has an entry that cannot be read, so that no list may say "none"
 */
export function patientSummaryView(
  record: OpenedRecord,
  live: readonly Resource[] = [],
  hasUnreadable = saysUnreadable([record]),
): SummaryView | undefined {
  const document = parseRecordResource(record);
  if (document?.resourceType !== 'Bundle') return undefined;
  // Identify our own summaries by their keyword, because an uploaded document can claim any author.
  const isOwnSummary = record.keywords.some(({ keyword }) => keyword === SUMMARY_KEYWORD);
  const entries = objectsOf(document['entry']).flatMap((entry) => {
    const { fullUrl, resource } = entry;
    if (!isObject(resource) || typeof resource['resourceType'] !== 'string') return [];
    const { origin } = readEntryOrigin(entry);
    const author = isOwnSummary ? readEntryAuthorship(entry) : undefined;
    return [
      {
        url: textOf(fullUrl) ?? '',
        resource: withAuthorship(withOrigin(toR4(resource as Resource), origin), author),
      },
    ];
  });
  const composition = entries.find(({ resource }) => resource.resourceType === 'Composition')?.resource;
  if (composition === undefined) return undefined;
  const urls = new Map(entries.map(({ url, resource }) => [url, resource]));
  const known = urls.get(textOf(at(composition, 'subject', 'reference')) ?? '');
  const displayContext = createRecordContext([...entries.map(({ resource }) => resource), ...live], {
    nowMs: Date.now(),
    calendar: 'reader',
    urls,
    ...(known === undefined ? {} : { known }),
  });
  const written = textOf(composition['date']) ?? '';
  const asOfMs = Date.parse(written);
  const { held, ...keyInformation } = buildKeyInformationView(
    displayContext,
    [],
    hasUnreadable ? 'unreadable' : null,
  );
  return {
    ...keyInformation,
    asOf: Number.isNaN(asOfMs) ? null : whenOf(written, asOfMs),
    others: entries
      .filter(({ resource }) => !held.has(resource) && !FRAME.includes(resource.resourceType))
      .map(({ resource }) => resourceDisplayView(resource, displayContext))
      .filter(({ struck }) => struck === null),
  };
}

/** The same view for a chart that has no stored summary. */
export function liveSummaryView(live: readonly Resource[], hasUnreadable: boolean): SummaryView {
  const nowMs = Date.now();
  const { held: _held, ...keyInformation } = buildKeyInformationView(
    createRecordContext(live, { nowMs, calendar: 'reader' }),
    [],
    hasUnreadable ? 'unreadable' : null,
  );
  return { ...keyInformation, asOf: nowMs, others: [] };
}
