import { expect, it } from 'vitest';
import { encodeResource, parseResource } from '#client/clinical';
import { buildDisplayContext, emptyProfile } from '#client/sdk';
import { enrolledResource, ownerResource } from '../../../../client/sdk/records/patient/owner-resource.ts';
import { buildKeyInformationView } from '../../../../dashboard/app/worker/record/key-information.ts';

const patient = new Uint8Array(32).fill(7);
const profile = { ...emptyProfile, family: 'Vogel', given: 'Erna', contact: '+47 22 55 01 02' };

const contactIn = (resource: ReturnType<typeof ownerResource>): string | undefined =>
  buildKeyInformationView(buildDisplayContext([], parseResource(encodeResource(resource))), [], null).banner
    .contact;

it('the banner shows the contact details taken at enrolment, but not those of an application', () => {
  expect(contactIn(enrolledResource(patient, profile))).toBe(profile.contact);
  expect(contactIn(enrolledResource(patient, { ...profile, contact: '' }))).toBeUndefined();
  expect(contactIn(ownerResource(patient, profile))).toBeUndefined();
});

it('the banner prefers a current telephone number', () => {
  const telecom = [
    { system: 'email', value: 'erna@example.org' },
    { system: 'phone', value: '111', use: 'old' },
    { system: 'phone', value: '222' },
  ] as const;
  expect(contactIn({ ...ownerResource(patient, profile), telecom })).toBe('222');
});
