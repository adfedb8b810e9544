import type { PhrClient } from '#client/sdk';
import { toHex } from '#crypto';
import { addStaff, foundTeam } from '../found-team.ts';
import type { ScenarioContext } from './play-clinic.ts';

/**
 * A practice enrols a patient who has no account, and refers the patient to a ward of another institution.
 * @returns the patient's card
 */
export async function playTeams({ cast, signal }: ScenarioContext): Promise<string> {
  const options = { signal };
  const office = (home: string): [PhrClient, PhrClient] => [
    cast.client(`${home}-admin-1`),
    cast.client(`${home}-admin-2`),
  ];
  const [doctor, desk] = [cast.client('elena-petrova'), cast.client('rosa-marin')];
  const consultant = cast.client('noor-jansen');
  const [practice, ward] = await Promise.all([
    foundTeam('Harbour Road Practice', office('west'), [doctor], options),
    foundTeam('Respiratory Ward', office('south'), [consultant], options),
  ]);
  await Promise.all([
    addStaff(doctor, practice, cast.client('hanna-roos'), 'clinician', options),
    addStaff(consultant, ward, cast.client('nils-ekberg'), 'clinician', options),
  ]);
  await addStaff(doctor, practice, desk, 'receptionist', options);
  const profile = { family: 'Vogel', given: 'Erna', birthDate: '1941-03-02', sex: 'female' } as const;
  const { patient, card } = await desk.cards.enrol({ profile, team: practice, emergency: true }, options);
  await doctor.createResource(
    {
      resourceType: 'AllergyIntolerance',
      clinicalStatus: {
        coding: [
          { system: 'http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical', code: 'active' },
        ],
      },
      code: { text: 'Penicillin' },
      patient: { reference: `Patient/${toHex(patient)}` },
    },
    { patient, signal },
  );
  await cast.waitForHeight('elena-petrova', (await consultant.head(options)).height, signal);
  await doctor.carePeriods.open({ patient, team: ward }, options);
  return card;
}
