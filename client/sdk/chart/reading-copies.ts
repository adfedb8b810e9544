/** Takes the copies of a device's readings along when an entry is marked as entered in error. Loaded on demand. */
import { enteredInErrorCopy, isEnteredInError } from '#client/clinical';
import type { CallOptions } from '../network/transport/call-options.ts';
import type { ChartContext } from '../reading/entries/context.ts';
import { CopyFinder } from '../reading/entries/copy-finder.ts';
import { entriesOf, type ChartEntry } from '../reading/entries/entry.ts';
import { completenessOf, type Completeness } from '../reading/entries/gaps.ts';
import { currentCopies, findReadingCopies } from '../reading/entries/reading-copies.ts';
import type { Hit } from '../records/search/search.ts';
import { prepareResource } from '../records/store/resources.ts';
import type { UploadRecord } from '../records/store/seal-and-upload.ts';
import { parseRecordResource } from '../records/store/versions.ts';
import type { ChartClient } from './chart-client.ts';

/** The result of `chart.readingCopies`. */
export interface ReadingCopies extends Completeness {
  /** The other entries that hold one of the readings, apart from those that are marked as entered in error. */
  readonly entries: readonly ChartEntry[];
  /** The number of further readings that only those entries hold, and that would go with them. */
  readonly otherReadings: number;
}

/** See `Chart.readingCopies`. */
export async function readReadingCopies(
  context: ChartContext,
  id: Uint8Array,
  options: CallOptions,
): Promise<ReadingCopies> {
  const finder = new CopyFinder(context.records, options);
  const found = await findReadingCopies(finder, [await context.records.get(id, options)]);
  const counted = currentCopies(found).filter((one) => !isEnteredInError(parseRecordResource(one) ?? {}));
  return {
    entries: [...(await entriesOf(context, counted, options)).values()],
    otherReadings: counted.length === 0 ? 0 : found.otherReadings,
    ...completenessOf(finder.gaps),
  };
}

/** The versions that mark the copies of an entry's readings as entered in error. */
export async function retractionsOfCopies(
  context: ChartContext<ChartClient>,
  id: Uint8Array,
  options: CallOptions,
): Promise<(UploadRecord & { readonly amends: Hit })[]> {
  const { entries } = await readReadingCopies(context, id, options);
  const versions = entries.map(async ({ hit, resource }) => {
    const struck = enteredInErrorCopy(resource, { resourceType: resource.resourceType });
    const { records } = await prepareResource(context.client, struck, { ...options, patient: hit.patient });
    return records.map((record) => ({ ...record, amends: hit }));
  });
  return (await Promise.all(versions)).flat();
}
