import { expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { createNativeBackend } from '#crypto/native';
import { ERROR_TEXTS } from '#node/api/error-texts.ts';
import * as testing from '#testing/index.ts';

const backend = await createNativeBackend();
const { patient, doctor, colleague, administrators, clock, addPerson } = await testing.createTestNetwork({
  backend,
});
const chart = doctor.chart({ patient: patient.keys.id });

it('exports one function', () => {
  expect(Object.keys(testing)).toEqual(['createTestNetwork']);
});

it('gives the doctor the patient’s chart, and refuses others as a real network does', async () => {
  expect((await chart.search({ type: 'Patient' })).entries).toMatchObject([
    { resource: { birthDate: '1961-04-12' } },
  ]);
  await expect(colleague.chart({ patient: patient.keys.id }).search()).rejects.toMatchObject({
    code: 'no-access',
  });
  await expect(doctor.people.approve(patient.keys.id)).rejects.toMatchObject({
    code: 'refused',
    reason: 'role-not-allowed',
  });
});

it('explains a refusal in a real node’s words', async () => {
  const { message, safe, action } = ERROR_TEXTS['refused-by-ledger'];
  await expect(doctor.people.approve(patient.keys.id)).rejects.toMatchObject({
    api: { message, safe, action, facts: { role: 'doctor' } },
  });
});

it('refuses a malformed transaction, and does not seem unreachable', async () => {
  await expect(addPerson('nurse', { given: 'Nina', family: 'Holm' })).rejects.toMatchObject({
    reason: 'malformed',
  });
});

it('ends a share when the clock passes its expiry, and goes on working', async () => {
  await chart.create({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } });
  const expiresAtMs = clock.now() + 90 * DAY_MS;
  const { grant } = await chart.share({ delegate: colleague.keys.id, categories: ['allergy'], expiresAtMs });
  clock.advance(89 * DAY_MS);
  await chart.create({ resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } });
  expect((await colleague.chart({ grant }).search()).entries).toHaveLength(2);
  clock.advance(DAY_MS);
  await expect(colleague.chart({ grant }).search()).rejects.toMatchObject({ reason: 'share-over' });
  expect(await chart.shares()).toMatchObject([{ state: 'over' }]);
  expect(() => clock.advance(-1)).toThrow('input-invalid');
});

it('lets an added nurse read a card patient through a care team', async () => {
  const nurse = await addPerson('staff', { given: 'Nina', family: 'Holm' });
  const [first, second] = administrators;
  const { team } = await first.teams.propose({ name: 'Ward 4', leads: [doctor.keys.id] });
  await second.teams.approve((await second.teams.pending(second.nodeId))[0]);
  await doctor.teams.addMembers(team, [nurse.keys.id], { job: 'clinician' });
  const profile = { given: 'Erna', family: 'Berg', birthDate: '1941-03-02' };
  const enrolled = await doctor.cards.enrol({ profile, team, emergency: true });
  expect(
    (await nurse.searchResources({ patient: enrolled.patient, type: 'Patient' })).resources,
  ).toMatchObject([{ birthDate: '1941-03-02' }]);
});
