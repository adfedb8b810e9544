import { ClientError } from '#client/sdk';
import { RecordsError } from '#client/clinical';
import type { ChartAccess } from './chart-access.ts';

/** Brings the emergency summary up to date in the background, for what a program wrote that does not do so itself. */
export function refreshSummaryInBackground({ client, patient }: ChartAccess): void {
  const options = { signal: new AbortController().signal, onProgress: () => undefined };
  void tryRefreshSummary({ client, patient, options });
}

/** If this fails, the summary is marked as behind, and the next person who writes or looks tries again. */
export async function tryRefreshSummary({ client, patient, options }: ChartAccess): Promise<void> {
  try {
    await client.emergencies.refresh(patient, options);
  } catch (error) {
    if (!(error instanceof ClientError || error instanceof RecordsError)) throw error;
  }
}
