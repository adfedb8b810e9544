/**
 * Finds the resources stored from earlier HL7 files, so that a later file can add to their reports or cancel
 * them.
 */
import { toHex } from '#crypto';
import {
  HL7_ID_PREFIX,
  parseResource,
  textOf,
  withOrigin,
  type Checkpoint,
  type EarlierMessages,
} from '#client/clinical';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import {
  currentRecords,
  findCorrections,
  oldestFirst,
  parseRecordResource,
} from '../../records/store/versions.ts';

/** A message can have allergies and orders of any kind, but its original is filed under only one category. */
const MESSAGE_CATEGORIES = ['allergy', 'laboratory', 'imaging', 'procedure', 'vital-signs'];

/** Every HL7 original has this keyword in its type, and is filed in the month of its first order. */
const findOriginals = async (records: ChartRecords, options: CallOptions): Promise<readonly Hit[]> =>
  (await records.find({ keywords: ['hl7'], isByPeople: true }, options)).hits;

/** Whether stored messages may affect how the file is read. Only its journal tells them from the file's own. */
export const needsJournalToResume = async (
  records: ChartRecords,
  { format }: Checkpoint,
  options: CallOptions,
): Promise<boolean> =>
  ['hl7', 'zip', 'folder'].includes(format) && (await findOriginals(records, options)).length > 0;

/** @param resumed the hex ids that a resumed import has stored. Its file must be read as it was before they existed. */
export async function loadEarlierMessages(
  records: ChartRecords,
  resumed: ReadonlySet<string> | undefined,
  options: CallOptions,
): Promise<EarlierMessages | undefined> {
  const originals = await findOriginals(records, options);
  if (originals.length === 0) return undefined;
  const months = new Set(originals.map(({ compartment }) => compartment.period));
  const categories = [
    ...new Set([...MESSAGE_CATEGORIES, ...originals.map(({ compartment }) => compartment.category)]),
  ];
  const hits = (await records.find({ categories, isByPeople: true }, options)).hits.filter(
    ({ compartment: { category, period } }) => category !== 'vital-signs' || months.has(period),
  );
  const own = new Set(resumed);
  for (const { recordId, previous } of hits.toSorted(oldestFirst))
    if (previous && own.has(toHex(previous))) own.add(toHex(recordId));
  const isEarlier = (record: OpenedRecord): boolean =>
    textOf(parseRecordResource(record)?.['id'])?.startsWith(HL7_ID_PREFIX) === true &&
    !own.has(toHex(record.hit.recordId));
  const openEarlier = async (isWanted: (hit: Hit) => boolean): Promise<OpenedRecord[]> =>
    (await records.openReadable(hits.filter(isWanted), options)).filter(isEarlier);
  const ofTypes = async (...types: string[]): Promise<(hit: Hit) => boolean> => {
    const anyOf = types.map((type) => `type:${type}`);
    return among((await records.find({ categories, anyOf, isByPeople: true }, options)).hits);
  };
  const isResult = await ofTypes('observation');
  // A converted original has no tag for its type, and any other entry may mention HL7.
  const hasType = await ofTypes('allergyintolerance', 'diagnosticreport', 'documentreference', 'encounter');
  const isOriginal = among(originals.filter((hit) => !hasType(hit)));
  const isInExtent = {
    reports: (hit: Hit) => !isResult(hit) && !isOriginal(hit),
    originals: (hit: Hit) => !isResult(hit),
    results: () => true,
  };
  return {
    async open(extent) {
      const earlier = await openEarlier(isInExtent[extent]);
      const corrections = findCorrections(earlier);
      return currentRecords(earlier)
        .filter((record) => !corrections.has(record))
        .map(({ resource, origin }) =>
          withOrigin(parseResource(resource), origin?.restricted && { restricted: 'true' }),
        );
    },
    async openMonths(periods) {
      const filed = await openEarlier(
        (hit) => periods.has(hit.compartment.period) && !isInExtent.reports(hit),
      );
      return filed.flatMap((record) => parseRecordResource(record) ?? []);
    },
  };
}

function among(hits: readonly Hit[]): (hit: Hit) => boolean {
  const ids = new Set(hits.map(({ recordId }) => toHex(recordId)));
  return ({ recordId }) => ids.has(toHex(recordId));
}
