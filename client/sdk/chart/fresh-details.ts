import type { CallOptions } from '../network/transport/call-options.ts';
import type { ChartContext } from '../reading/entries/context.ts';
import type { ChartQuery } from '../reading/entries/read-current.ts';
import type { ChartClient } from './chart-client.ts';

/** How long a reading waits for a desk's change to be stored. After that it shows the chart as it is. */
const SYNC_WAIT_MS = 5000;

export const asksForDetails = ({ type, categories }: ChartQuery): boolean =>
  type === 'Patient' || (type === undefined && categories?.includes('demographics') === true);

/**
 * Runs a reading that includes the patient's details, and repeats it if a desk's change was waiting. Both start together, so
 * that they share their requests, and no failure of the change fails the reading.
 */
export async function withFreshDetails<T>(
  { client, records }: Pick<ChartContext<ChartClient>, 'client' | 'records'>,
  read: () => Promise<T>,
  options: CallOptions,
): Promise<T> {
  if (records.share) return await read();
  return await readAfterSync(
    records.source.patient(options).then((patient) => client.details.sync(patient, options)),
    read,
  );
}

/** @param syncing resolves to whether a chart was changed */
export async function readAfterSync<T>(syncing: Promise<boolean>, read: () => Promise<T>): Promise<T> {
  const outcome = syncing.catch(() => false);
  const result = await read();
  const late = Promise.withResolvers<boolean>();
  const timer = setTimeout(late.resolve, SYNC_WAIT_MS, false);
  const isChanged = await Promise.race([outcome, late.promise]).finally(() => clearTimeout(timer));
  return isChanged ? await read() : result;
}
