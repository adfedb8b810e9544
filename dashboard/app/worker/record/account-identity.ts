import { toHex } from '#crypto';
import { ownerResource, type PhrClient } from '#client/sdk';
import type { Resource } from '#client/clinical';
import type { ChartAccess } from './chart-access.ts';

const owners = new WeakMap<PhrClient, Map<string, Resource>>();

/** Who she is, for whoever may open the application: the patient, and her institution's office. Undefined for others. */
export async function identityFromAccount({
  client,
  patient,
  options,
}: ChartAccess): Promise<Resource | undefined> {
  const mine = owners.get(client) ?? new Map<string, Resource>();
  owners.set(client, mine);
  const known = mine.get(toHex(patient));
  if (known !== undefined) return known;
  try {
    const person = await client.people.find(patient, options);
    const profile = person === undefined ? undefined : await client.profiles.of(person, options);
    if (profile === undefined) return undefined;
    const owner = ownerResource(patient, profile);
    mine.set(toHex(patient), owner);
    return owner;
  } catch {
    // Sealed to others: then the record says who she is.
    return undefined;
  }
}
