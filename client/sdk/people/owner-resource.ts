import { toHex } from '#crypto';
import { objectsOf, type Authored, type Resource } from '#client/clinical';
import type { Profile } from './profile.ts';

const GENDERS = ['female', 'male', 'other', 'unknown'] as const;
/** What the office gave the patient as her number: it means something there and nowhere else. */
const NUMBER_SYSTEM = 'urn:phr-mesh:office-number';

/** Who somebody is by her approved application. The id is that of her account, so that what is written for her names it. */
export function ownerResource(patient: Uint8Array, profile: Profile): Authored<'Patient'> {
  const { family, given, number, birthDate, sex } = profile;
  const gender = GENDERS.find((each) => each === sex);
  return {
    resourceType: 'Patient',
    id: toHex(patient),
    ...(number === '' ? {} : { identifier: [{ system: NUMBER_SYSTEM, value: number }] }),
    name: [{ use: 'official', family, given: [given] }],
    ...(gender === undefined ? {} : { gender }),
    ...(birthDate === '' ? {} : { birthDate }),
  };
}

/** Whether a Patient in the record was made of the account's application. */
export const isOwner = (resource: Resource, patient: Uint8Array): boolean =>
  resource.resourceType === 'Patient' &&
  (resource['id'] === toHex(patient) ||
    objectsOf(resource['identifier']).some(({ system }) => system === NUMBER_SYSTEM));

/** Under which her doctors find it at once, out of whatever long life. */
export const OWNER_RECORD = { category: 'demographics', name: 'who the patient is by her account' } as const;
