import { ledgerRefusalOf } from '#node/client';
import type { PhrClient } from '#node/client';
import type { Self } from '../self.ts';

/** For what does not wait for the line that says who looked. */
export const reportingLater = (self: Self): Self => ({
  ...self,
  options: { ...self.options, reports: 'later' },
});

/** Says on the ledger what was looked at, while the person reads. What is not taken now goes with the next report. */
export async function reportAll(client: PhrClient): Promise<void> {
  try {
    await client.records.flushReports();
  } catch (error) {
    // One that the ledger never takes, as of a patient who has just ended it, is gone, and holds up no other.
    if (ledgerRefusalOf(error) !== undefined) await reportAll(client);
  }
}
