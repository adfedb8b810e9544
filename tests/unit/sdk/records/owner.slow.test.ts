import { beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { DESK_SYSTEM, emptyProfile, updateOwner, writeOwnerOnce } from '#client/sdk';
import { openClinic, type Clinic } from '../support/clinic.ts';

const profile = { ...emptyProfile, given: 'Ove', family: 'Lind', birthDate: '1948-02-03', number: '1' };
const RELATIVE = 'ab'.repeat(32);

const allergy = (text: string, id: string) => ({
  resourceType: 'AllergyIntolerance' as const,
  code: { text },
  patient: { reference: `Patient/${id}` },
});

/** The export of another account. */
const exportOf = (birthDate: string, substance: string) => ({
  resourceType: 'Bundle',
  type: 'collection',
  entry: [
    {
      resourceType: 'Patient',
      id: RELATIVE,
      identifier: [{ system: DESK_SYSTEM, value: '77' }],
      name: [{ family: 'Lind', given: ['Kim'] }],
      birthDate,
    },
    allergy(substance, RELATIVE),
  ].map((resource) => ({ resource })),
});

let clinic: Clinic;
beforeAll(async () => {
  clinic = await openClinic();
});

async function register(name: string) {
  const { network, alice, administrators } = clinic;
  const ove = network.client(network.person(name));
  const patient = ove.keys.id;
  await ove.people.register({ role: 'patient', home: network.nodes[0]!.id, profile });
  await administrators[0]!.people.approve(patient);
  await administrators[0]!.care.assign(patient, alice.keys.id);
  await ove.care.acceptAssignment(alice.keys.id);
  await writeOwnerOnce(ove, patient);
  return { ove, patient, doctors: alice.chart({ patient }) };
}

it.each([
  ['child', '2015-01-01'],
  ['twin', profile.birthDate],
])('the imported export of a %s does not change whose chart it is', async (name, born) => {
  const { ove, patient, doctors } = await register(name);
  await ove.chart().create(allergy('Penicillin', toHex(patient)));
  await ove.chart().import(exportOf(born, 'Latex'), { people: [RELATIVE] });
  const { lines } = (await doctors.keyInformation()).sections[0]!;
  expect(lines).toContain('Penicillin [stated by the patient]');
  expect(lines).not.toContain('Latex [imported by the patient]');
  await expect(doctors.import(exportOf(born, 'Nuts'))).rejects.toMatchObject({ code: 'somebody-else' });
});

it('a corrected profile keeps the prefix and suffix of the name, and the name in another script', async () => {
  const { ove, patient } = await register('junior');
  const own = async () => (await ove.chart().search({ type: 'Patient' })).entries[0]!;
  const { id, resource } = await own();
  const name = [
    { use: 'official' as const, family: 'Lind', given: ['Ove'], prefix: ['Dr'], suffix: ['Jr'] },
    { use: 'official' as const, family: 'ليند', given: ['أوفه'] },
  ];
  await ove.chart().update(id, { ...resource, name });
  await clinic.administrators[0]!.people.correct(patient, { ...profile, birthDate: '1948-03-02' });
  expect([await updateOwner(ove), await updateOwner(ove)]).toEqual([true, false]);
  expect((await own()).resource).toMatchObject({ name, birthDate: '1948-03-02' });
});
