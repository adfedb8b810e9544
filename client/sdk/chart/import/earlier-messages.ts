/**
 * Loads the resources stored from earlier HL7 files, so that a later file can add to their reports or cancel
 * them.
 */
import { toHex } from '#crypto';
import { HL7_ID_PREFIX, originOf, parseResource, textOf, type Resource } from '#client/clinical';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import { currentRecords, findCorrections, parseRecordResource } from '../../records/store/versions.ts';

/**
 * @param resumed a file whose import is being resumed, and which must be read as it was the first time. `earlierIds` are
 * the records of earlier files with its name.
 */
export async function loadEarlierMessages(
  records: ChartRecords,
  resumed: { readonly name: string; readonly earlierIds: ReadonlySet<string> } | undefined,
  options: CallOptions,
): Promise<Resource[]> {
  // Every HL7 original has this keyword in its type, and a message's results are filed in the same
  // compartment.
  const originals = (await records.find({ keywords: ['hl7'], isByPeople: true }, options)).hits;
  if (originals.length === 0) return [];
  const places = new Set(originals.map(({ compartment }) => `${compartment.category} ${compartment.period}`));
  const categories = [...new Set(['allergy', ...originals.map(({ compartment }) => compartment.category)])];
  const hits = (await records.find({ categories, isByPeople: true }, options)).hits.filter(
    ({ compartment: { category, period } }) =>
      category !== 'vital-signs' || places.has(`${category} ${period}`),
  );
  const isEarlier = (record: OpenedRecord): boolean => {
    const resource = parseRecordResource(record);
    const { file } = originOf(resource);
    const isResumed =
      resumed !== undefined &&
      (file === resumed.name || file?.startsWith(`${resumed.name}/`) === true) &&
      !resumed.earlierIds.has(toHex(record.hit.recordId));
    return textOf(resource?.['id'])?.startsWith(HL7_ID_PREFIX) === true && !isResumed;
  };
  const earlier = (await records.open(hits, options)).filter(isEarlier);
  const corrections = findCorrections(earlier);
  return currentRecords(earlier)
    .filter((record) => !corrections.has(record))
    .map(({ resource }) => parseResource(resource));
}
