import { copyProfile, type PhrClient } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { PAGE_ENTRIES } from '../people/lists.ts';

/** The pages that the user is waiting for load first. */
const AFTER_MS = 10_000;

export function copyCorrectionLater({ account }: Pick<WorkerContext, 'account'>): void {
  const { client, person } = account.signedIn;
  if (person.role !== 'patient' || person.state !== 'active') return;
  setTimeout(() => {
    if (account.view.kind === 'signed-in' && account.signedIn.client === client)
      copyCorrection(client).catch(() => undefined);
  }, AFTER_MS);
}

/** Copies an administrator's correction of the patient's details into the record. */
export async function copyCorrection(client: PhrClient): Promise<void> {
  const { entries } = await client.people.acts(client.keys.id, { limit: PAGE_ENTRIES, withoutChain: true });
  // Ignore the profile update that follows a recovery. It only re-encrypts the same details, and must not
  // overwrite a newer name in the record.
  const correction = entries.find(
    ({ kind }, i) => kind === 'person.correct' && entries[i + 1]?.kind !== 'recovery.finish',
  );
  if (correction) await copyProfile(client, correction.height, {});
}
