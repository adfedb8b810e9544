import { beforeAll, expect, it } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { IDENTITY_SEARCHES_PER_DAY } from '#node/services';
import { finishCheck, listUntagged } from '../../../../dashboard/app/worker/administrator/untagged.ts';
import { findDuplicates } from '../../../../dashboard/app/worker/desk/enrolment.ts';
import { findPatient } from '../../../../dashboard/app/worker/doctor/known-patients.ts';
import { benchWorkerContext as contextOf } from '../../../bench/dashboard/worker-context.ts';
import { failureCode, registerAndApprove } from '../../sdk/support/clinic.ts';
import { administratorsAt, DAY_MS, ERNA, openRegion, wait } from '../../sdk/support/region.ts';

const NILS = { family: 'Holm', given: 'Nils', birthDate: '1950-01-02', sex: '', number: '', contact: '' };
const identityOf = ({ family, given, birthDate }: typeof ERNA) => ({
  familyName: family,
  givenNames: given,
  birthDate,
});
let region: Awaited<ReturnType<typeof openRegion>>;
let twin: string;

beforeAll(async () => {
  region = await openRegion();
  for (const node of [0, 1, 2, 3]) await administratorsAt(region.network, node)[0]!.identities.ensureKey();
  wait(region.network, DAY_MS - (region.network.timeMs % DAY_MS));
});

it('completes an identity check later, and refers a possible duplicate to the administrator', async () => {
  const { desk, dayNurse, network, patient, practice } = region;
  const office = contextOf(administratorsAt(network, 0)[0]!, 'administrator');
  network.identity.away = [1, 2, 3];
  twin = toHex((await desk.cards.enrol({ profile: ERNA, team: practice, emergency: false })).patient);
  network.identity.away = [];
  const listed = async () => (await listUntagged(office)).rows.map(({ id }) => id);
  expect(await listed()).toEqual([twin, toHex(patient)]);
  expect(await administratorsAt(network, 1)[0]!.identities.untagged()).toEqual([]);
  expect(await failureCode(desk.identities.untagged())).toBe('forbidden');
  expect((await findPatient(contextOf(dayNurse), ERNA)).found).toEqual([]);

  expect(await finishCheck(office, { id: toHex(patient) })).toEqual({ kind: 'done', institutions: [] });
  expect(await finishCheck(office, { id: twin })).toEqual({ kind: 'match', institutions: ['institution 0'] });
  expect(await listed()).toEqual([twin]);
  expect((await findPatient(contextOf(dayNurse), ERNA)).found).toMatchObject([
    { id: toHex(patient) },
    { id: twin },
  ]);
});

it('lets the desk enrol at another member, and leaves the check to its own administrators', async () => {
  const { desk, dayNurse, network, practice } = region;
  const profile = { ...NILS, family: 'Sand' };
  const guest = network.client(desk.keys, { node: 1 });
  expect(await findDuplicates(contextOf(guest), profile)).toMatchObject({
    failure: 'unavailable',
    identifiers: [],
  });
  expect(await failureCode(guest.identities.find(identityOf(profile)))).toBe('forbidden');
  const id = toHex((await guest.cards.enrol({ profile, team: practice, emergency: false })).patient);
  const office = contextOf(administratorsAt(network, 0)[0]!, 'administrator');
  expect((await listUntagged(office)).rows).toContainEqual(expect.objectContaining({ id }));
  await finishCheck(office, { id });
  expect((await findPatient(contextOf(dayNurse), profile)).found).toMatchObject([{ id }]);
});

it('enrols somebody by a year of birth, and says that full dates were not compared', async () => {
  const { desk, dayNurse, network, practice } = region;
  const byYear = { ...NILS, ...ERNA, birthDate: '1941' };
  const found = await findDuplicates(contextOf(desk), byYear);
  expect(found).toMatchObject({ matches: [], isYearOnly: true });
  const identifiers = found.identifiers.map(fromHex);
  const { patient } = await desk.cards.enrol({
    profile: byYear,
    team: practice,
    emergency: false,
    identifiers,
  });

  expect((await findDuplicates(contextOf(desk), byYear)).matches).toEqual(['institution 0']);
  expect((await findPatient(contextOf(dayNurse), byYear)).found).toMatchObject([{ id: toHex(patient) }]);
  const byDate = await dayNurse.identities.find(identityOf(ERNA));
  expect([byDate.isYearOnly, byDate.matches.map(({ person }) => person)]).toEqual([
    undefined,
    [region.patient, fromHex(twin)],
  ]);
  const office = administratorsAt(network, 0)[0]!;
  expect(await office.profiles.of((await office.people.find(patient))!)).toMatchObject({
    birthDate: '1941',
    speciality: '',
  });
  const { resources } = await region.gp.searchResources({ patient, type: 'Patient' });
  expect(resources).toMatchObject([{ birthDate: '1941' }]);
});

it('reports the daily search limit, does not count an enrolment’s check against it, and allows audited emergency searches beyond it', async () => {
  const { gp, network, patient, practice } = region;
  const doctor = contextOf(gp);
  for (let i = 1; i < IDENTITY_SEARCHES_PER_DAY; i++) await gp.identities.find(identityOf(ERNA));
  const { identifiers } = await gp.identities.check(gp.keys.id, identityOf(NILS));
  const untilMs = Math.ceil(network.timeMs / DAY_MS) * DAY_MS;
  const limit = { name: 'searches', max: IDENTITY_SEARCHES_PER_DAY, untilMs };
  expect(await findPatient(doctor, NILS)).toMatchObject({ found: [], limit });
  expect(await findDuplicates(doctor, NILS)).toMatchObject({ failure: 'limit', limit });

  await gp.cards.enrol({ profile: NILS, team: practice, emergency: false, identifiers });
  expect(await findPatient(doctor, NILS)).toMatchObject({ found: [{}], limit: null });
  // Nils is now the doctor's own patient, so he is found despite the limit.
  expect(await findPatient(doctor, NILS)).toMatchObject({ found: [{}], limit });
  expect(await findPatient(doctor, { ...NILS, given: 'Nil' })).toMatchObject({ found: [], limit });

  const found = { found: [{ id: toHex(patient) }, { id: twin }], unchecked: [], limit: null };
  expect(await findPatient(doctor, { ...ERNA, isEmergency: true })).toMatchObject(found);
  const auditor = await registerAndApprove(network, 'auditor', 'auditor', 2);
  expect(await auditor.identities.emergencySearches()).toMatchObject([
    { doctor: gp.keys.id, count: 1, emergencies: 0 },
  ]);
  expect(await failureCode(gp.identities.emergencySearches())).toBe('forbidden');
});
