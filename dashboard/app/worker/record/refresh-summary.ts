import { toHex } from '#crypto';
import { ClientError } from '#client/sdk';
import { RecordsError } from '#client/clinical';
import { mapPerClient } from '../cache/per-client.ts';
import { chartOf, type ChartAccess } from './chart-access.ts';

/** The last background task of each patient. Two that overlapped would both write a checkpoint. */
const running = mapPerClient<Promise<void>>();

/**
 * Brings the emergency summary up to date in the background, for what a program wrote that does not do so itself, and then
 * the chart's checkpoint if that is due.
 */
export function refreshSummaryInBackground({ client, patient }: ChartAccess, isCheckpointDue = false): void {
  const chart = {
    client,
    patient,
    options: { signal: new AbortController().signal, onProgress: () => undefined },
  };
  const refresh = async (): Promise<void> => {
    await tryRefreshSummary(chart);
    if (isCheckpointDue) await chartOf(chart).updateCheckpoint(chart.options).catch(ignoreFailure);
  };
  const tasks = running(client);
  tasks.set(toHex(patient), (tasks.get(toHex(patient)) ?? Promise.resolve()).then(refresh, refresh));
}

/** If this fails, the summary is marked as behind, and the next person who writes or looks tries again. */
export async function tryRefreshSummary({ client, patient, options }: ChartAccess): Promise<void> {
  await client.emergencies.refresh(patient, options).catch(ignoreFailure);
}

function ignoreFailure(error: unknown): void {
  if (!(error instanceof ClientError || error instanceof RecordsError)) throw error;
}
