/** Opens a file of a chart, in whichever month or part of a share it is stored. */
import { fromHex } from '#crypto';
import { ClientError } from '#node/api';
import type { FileLocation, StoredFile } from '../../records/files/files.ts';
import { manifestKeyword } from '../../records/files/manifest.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartContext } from './context.ts';
import type { RecordQuery } from './source.ts';

/** See `Chart.openFile`. */
export async function openChartFile(
  { client, records }: ChartContext,
  { file, category, month }: FileLocation,
  options: CallOptions,
): Promise<StoredFile> {
  const findManifest = async (scope: RecordQuery): Promise<Hit | undefined> =>
    (await records.find({ ...scope, keywords: [manifestKeyword(fromHex(file))] }, options)).hits[0];
  // Correcting a document's date moves its entry, and leaves the file where it was.
  const manifest =
    (await findManifest({ categories: [category], months: [month] })) ?? (await findManifest({}));
  if (manifest === undefined) throw new ClientError('not-found', { what: 'file' });
  const { compartment, patient } = manifest;
  const location = { file, category: compartment.category, month: compartment.period };
  return records.share
    ? await records.share.openFile(manifest, location, options)
    : await client.files.open({ ...location, patient }, options);
}
