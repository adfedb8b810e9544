import { encodeResource, PERIOD_ALL } from '#node/records';
import { recordsOf } from '../record/chart.ts';
import { parseJson } from '../record/json.ts';
import { isOwner, OWNER_RECORD, ownerResource } from '../record/owner.ts';
import { resourceIn } from '../record/read.ts';
import type { Self } from '../self.ts';
import { prepared, upload } from '../record/writing.ts';

/**
 * Puts into the record who she is, by her own application, when it has no word of it: the application is sealed to the
 * office, and a doctor must never read a record without a name above it. A file about somebody else is no such word.
 */
export async function writeDemographicsOnce(self: Self): Promise<void> {
  const { client, patient, options } = self;
  const { hit, nonce } = await client.records.named({ patient, ...OWNER_RECORD }, options);
  if (hit !== undefined) return;
  const init = { categories: ['demographics'], keywords: ['type:Patient'] };
  const { records } = await recordsOf(self, init);
  // One from before it had a name gets it with a new version.
  const before = records.find((record) => {
    const resource = resourceIn(record);
    return record.hit.amendedBy === null && resource !== undefined && isOwner(resource, patient);
  });
  const bytes = before?.resource ?? (await byApplication(self));
  if (bytes === undefined) return;
  const record = { ...prepared(self, { bytes, resource: parseJson(bytes) }), month: PERIOD_ALL, nonce };
  await upload(self, [before === undefined ? record : { ...record, amends: before.hit }]);
}

async function byApplication({ client, patient, options }: Self): Promise<Uint8Array | undefined> {
  const person = await client.people.find(patient, options);
  const profile = person === undefined ? undefined : await client.profiles.of(person, options);
  return profile === undefined ? undefined : encodeResource(ownerResource(patient, profile));
}
