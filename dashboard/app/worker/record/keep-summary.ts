import { readSharing, stateKeys } from '#consensus/ledger';
import { ClientError } from '#node/client';
import type { Self } from '../self.ts';
import { renewEmergencySummary } from '../patient/emergency-summary.ts';

/**
 * Writes the emergency summary anew when something in it changed, whoever wrote that and with whatever program. It runs
 * behind what the person asked for; what fails now is made up for by the next one who looks at the record.
 */
export function keepSummary({ client, patient }: Self): void {
  const options = { signal: new AbortController().signal, onProgress: () => undefined };
  void keep({ client, patient, options });
}

export async function keep(self: Self): Promise<void> {
  const { client, patient, options } = self;
  try {
    const { get } = await client.read([stateKeys.sharing(patient)], options);
    const sharing = readSharing(get, patient);
    if (sharing === undefined || sharing.endedHeight !== null) return;
    await renewEmergencySummary(self);
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
  }
}
