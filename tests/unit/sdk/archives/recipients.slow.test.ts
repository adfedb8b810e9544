/** Which of a doctor's archives gets an entry, when she writes it and by a later fill. */
import { beforeAll, describe, expect, it } from 'vitest';
import { everyNth } from '../../../tier.ts';
import { finding, nameArchive, openHospital, type Hospital } from '../support/archive.ts';
import { createTeam } from '../support/region.ts';

let hospital: Hospital;
let offices;
let leads;
beforeAll(async () => {
  hospital = await openHospital();
  offices = { ours: await hospital.openOffice(), theirs: await hospital.openOffice() };
  leads = { ours: await hospital.join('doctor'), theirs: await hospital.join('doctor') };
  leads.none = await hospital.join('doctor');
});

/** @param teams the doctor's teams, oldest first, each as its archive and its scope of care for the patient */
async function openScene(teams: string[]) {
  const { network, administrators } = hospital;
  const doctor = await hospital.join('doctor');
  const { self, patient } = await hospital.register();
  await administrators[0][0].care.assign(patient, doctor.keys.id);
  await self.care.acceptAssignment(doctor.keys.id);
  const ids = [];
  for (const [archive, scope] of teams.map((one) => one.split(' '))) {
    const team = await createTeam(network, `Team ${network.height}`, 1, [leads[archive], doctor]);
    await doctor.teams.accept(team);
    if (archive !== 'none') await nameArchive(network, team, offices[archive].archive.id, leads[archive]);
    if (scope) await self.carePeriods.open({ patient, team, scope });
    ids.push(team);
  }
  async function keepers(): Promise<string[]> {
    for (const office of Object.values(offices)) await office.archive.collect(office.clerk);
    return Object.keys(offices).filter((name) => offices[name].archive.textOf(patient).includes('zqown'));
  }
  const write = (client = doctor) => client.chart({ patient }).create(finding('zqown'));
  return { doctor, self, patient, ids, write, keepers };
}

it.each(
  everyNth(2, [
    ['her only team’s archive', ['ours'], ['ours']],
    ['no team that has added her since', ['ours', 'theirs'], ['ours']],
    ['her oldest archive, if an older team has none', ['none', 'ours', 'theirs'], ['ours']],
    ['the team that cares, although it is newer', ['theirs', 'ours full'], ['ours']],
    ['both teams that have the full record', ['ours full', 'theirs full'], ['ours', 'theirs']],
    ['no team with the summary beside one with the full record', ['theirs summary', 'ours full'], ['ours']],
    ['the team with the summary, if the other has no archive', ['none full', 'ours summary'], ['ours']],
  ]),
)('an entry reaches %s, and a fill sends it nowhere else', async (_name, teams, expected) => {
  const { doctor, patient, write, keepers } = await openScene(teams);
  await write();
  expect(await keepers()).toEqual(expected);
  for (const name of Object.keys(offices)) {
    const { archive } = offices[name];
    expect(archive.missing.filter((one) => String(one.patient) === String(patient))).toEqual([]);
    if (teams.some((one) => one.startsWith(name))) await doctor.archives.fill(patient, archive.id);
  }
  expect(await keepers()).toEqual(expected);
});

describe('a fill by account number', () => {
  it('gives a team with the summary nothing of a ward that has discharged her since', async () => {
    const { doctor, patient, ids, write, keepers } = await openScene(['ours full', 'theirs summary']);
    await write();
    await leads.ours.carePeriods.end(patient, ids[0]);
    expect(await doctor.archives.fill(patient, offices.theirs.archive.id)).toMatchObject({ sent: 0 });
    expect(await keepers()).toEqual(['ours']);
  });

  it('leaves what a locum wrote before she joined', async () => {
    const { doctor, self, patient, write, keepers } = await openScene([]);
    const ward = await hospital.openWard(offices.ours.archive);
    await write();
    await self.carePeriods.open({ patient, team: ward.team });
    await ward.lead.teams.addMembers(ward.team, [doctor.keys.id]);
    await ward.lead.teams.removeMember(ward.team, doctor.keys.id);
    expect(await ward.lead.archives.fill(patient, offices.ours.archive.id)).toEqual({ sent: 0, left: 1 });
    expect(await keepers()).toEqual([]);
  });
});
