import { equalBytes, fromHex, toHex } from '#crypto';
import { readRecovery, stateKeys } from '#consensus/ledger';
import type { GuardianshipAt } from '#consensus/ledger';
import type { CallOptions, PhrClient } from '#node/client';
import type { Self } from './self.ts';

/** Of these people those (hex) whose account is getting new keys. */
export async function beingRecovered(
  client: PhrClient,
  people: readonly Uint8Array[],
  options: CallOptions,
): Promise<Set<string>> {
  if (people.length === 0) return new Set();
  const { get } = await client.read(people.map(stateKeys.recovery), options);
  return new Set(people.filter((id) => readRecovery(get, id)?.status === 'open').map(toHex));
}

/** How many of those for whom this patient acts. */
export async function recoveredWards({ client, patient, options }: Self): Promise<number> {
  const recovered = await beingRecovered(client, await client.guardians.wards(patient, options), options);
  const guardians = await Promise.all([...recovered].map((id) => client.guardians.of(fromHex(id), options)));
  const isActing = ({ guardian, status, untilMs }: GuardianshipAt): boolean =>
    equalBytes(guardian, patient) && status === 'active' && Date.now() < untilMs;
  return guardians.filter((all) => all.some(isActing)).length;
}
