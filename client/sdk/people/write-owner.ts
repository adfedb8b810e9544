import { toHex } from '#crypto';
import { encodeResource, parseResource } from '#client/clinical';
import type { PhrClient } from '../client.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { openPatientResources, parsePatientResource } from './patient-lookup.ts';
import { isOwner, OWNER_RECORD, ownerResource } from './owner-resource.ts';
import { resourceRecord } from '../records/resource-record.ts';

type OwnerWriterClient = Pick<PhrClient, 'keys' | 'people' | 'profiles' | 'records'>;

/**
 * Writes a patient's profile into her record as a Patient resource, unless it is already there. Only she and her
 * institution's administrators can read the profile itself. `care.acceptAssignment` calls this; call it yourself
 * before `guardians.accept` and `emergencies.optIn`. It writes nothing for a caller who cannot read the profile.
 * @throws ClientError
 */
export async function writeOwnerOnce(
  client: OwnerWriterClient,
  patient: Uint8Array,
  options: CallOptions = {},
): Promise<void> {
  const { hit, nonce } = await client.records.named({ patient, ...OWNER_RECORD }, options);
  if (hit !== undefined) return;
  // One from before it had a name gets it with a new version.
  const before = (await openPatientResources(client, { patient }, options)).find(
    (record) =>
      record.hit.amendedBy === null &&
      parsePatientResource(record.resource).some((one) => isOwner(one, patient)),
  );
  const resource = before?.resource ?? (await ownerFromApplication(client, patient, options));
  if (resource === undefined) return;
  const derived = resourceRecord(parseResource(resource), { bytes: resource, author: toHex(client.keys.id) });
  const record = { ...derived, nonce, ...(before && { amends: before.hit }) };
  await client.records.upload({ patient, records: [record] }, options);
}

async function ownerFromApplication(
  client: OwnerWriterClient,
  patient: Uint8Array,
  options: CallOptions,
): Promise<Uint8Array | undefined> {
  const person = await client.people.find(patient, options);
  const profile = person && (await client.profiles.of(person, options));
  return profile && encodeResource(ownerResource(patient, profile));
}
