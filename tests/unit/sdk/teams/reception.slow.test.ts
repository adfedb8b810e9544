import { describe, expect, it, vi } from 'vitest';
import { equalBytes, fromHex, toHex } from '#crypto';
import { readTeamKey, STATE } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import { isReceptionistLogin } from '#servers/fhir';
import { loginOf } from '#node/api/openid.ts';
import { Records } from '../../../../client/sdk/records/store/records.ts';
import { TeamJobs } from '../../../../client/sdk/keys/team-keys/jobs.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { administratorsAt, createTeam, ERNA, keyHolders, openRegion } from '../support/region.ts';

const GRETA = { family: 'Sandvik', given: 'Gréta', birthDate: '1950-06-07', number: 'P-2041' };
const AS_RECEPTIONIST = { code: 'no-access', reason: 'receptionist' };

/** Opens the region with `desk` as the practice's receptionist and `clerk` as the ward's. */
async function withReceptionists() {
  const region = await openRegion();
  const { join, gp, desk, consultant, practice, ward } = region;
  const clerk = await join('clerk', 'staff', 1);
  await gp.teams.addMembers(practice, [desk.keys.id], { job: 'receptionist' });
  await consultant.teams.addMembers(ward, [clerk.keys.id], { job: 'receptionist' });
  return { ...region, clerk };
}

/** Family names, followed by the reason for each missing entry. */
async function namesIn(client: PhrClient, team: Uint8Array, query = ''): Promise<string[]> {
  const { entries, missing } = await client.roster.list(team, { query });
  return [...entries.map(({ family }) => family), ...missing.map(({ gap }) => gap)];
}

const heldSecrets = ({ vault }: PhrClient): unknown[] =>
  vault.keyrings.flatMap(({ seeds, kits, committed }) => [...seeds, ...kits, ...(committed?.secrets ?? [])]);

describe('a receptionist', () => {
  it('enrols a patient, finds her by part of a name or number, and keeps none of her keys', async () => {
    const { network, desk, gp, practice, read } = await withReceptionists();
    const rosa = network.client(desk.keys);
    const { patient } = await rosa.cards.enrol({ profile: GRETA, team: practice, emergency: true });
    expect(heldSecrets(rosa)).toEqual([]);

    const { height } = await rosa.head();
    for (const query of ['sandv', 'GRETA vik', '2041', 'p2041', '1950-06'])
      expect(await namesIn(rosa, practice, query)).toEqual(['Sandvik', 'no-entry']);
    expect(await namesIn(rosa, practice, 'greta berg')).toEqual(['no-entry']);
    expect((await rosa.head()).height).toBe(height);

    await expect(rosa.searchResources({ patient })).rejects.toMatchObject(AS_RECEPTIONIST);
    const note = { resourceType: 'Procedure', code: { text: 'by the desk' } };
    await expect(rosa.createResource(note, { patient })).rejects.toMatchObject(AS_RECEPTIONIST);
    expect(await read(gp, { patient })).toEqual(['Sandvik']);
  });

  it('keeps no keys of a patient whom she enrols for another team, and can be removed by a team lead', async () => {
    const { network, gp, partner, desk, practice } = await withReceptionists();
    const team = await createTeam(network, 'Oak Lane', 0, [partner, gp]);
    const rosa = network.client(desk.keys);
    const { patient } = await rosa.cards.enrol({ profile: GRETA, team, emergency: true });
    await expect(rosa.searchResources({ patient })).rejects.toMatchObject({ code: 'no-access' });
    expect(heldSecrets(rosa)).toEqual([]);

    await gp.teams.removeMember(practice, desk.keys.id);
    expect(await rosa.teams.mine()).toEqual([]);
    expect(await gp.teams.find([practice])).toMatchObject([{ keyNumber: 2, receptionists: [] }]);
  });

  it('admits a patient by card, and keeps no key that opens the record', async () => {
    const { network, clerk, desk, gp, dayNurse, ward, patient, card, write, read } =
      await withReceptionists();
    await write(gp, 'alcohol dependence');
    const { hits } = await gp.records.search({ patient, categories: ['procedure'], keywords: '*' });
    const kept = new Map<string, Uint8Array>();
    const keptKeyrings = async () => ({
      get: async (name: string) => kept.get(name),
      keep: async (name: string, bytes: Uint8Array) => void kept.set(name, bytes),
    });
    const rosa = network.client(clerk.keys, { node: 1, keptKeyrings });

    await rosa.carePeriods.admit({ card, team: ward });
    await rosa.carePeriods.admit({ card, team: ward });
    expect(keyHolders(network, patient).map(toHex)).toContain(toHex(clerk.keys.id));
    expect(await namesIn(rosa, ward)).toEqual(['Berg']);
    expect([heldSecrets(rosa), [...kept]]).toEqual([[], []]);
    expect(hits).toHaveLength(1);
    await expect(rosa.records.openAll(hits)).rejects.toMatchObject({ code: 'no-access' });
    await expect(rosa.searchResources({ patient })).rejects.toMatchObject(AS_RECEPTIONIST);
    await expect(write(rosa, 'by the desk')).rejects.toMatchObject(AS_RECEPTIONIST);
    const ids = hits.map(({ recordId }) => recordId);
    await expect(rosa.alerts.acknowledge(patient, ids)).rejects.toMatchObject(AS_RECEPTIONIST);
    expect(await read(dayNurse)).toEqual(['Berg', 'alcohol dependence']);
    const nurse = network.client(dayNurse.keys, { keptKeyrings });
    await nurse.searchResources({ patient });
    expect(Math.min(heldSecrets(nurse).length, kept.size)).toBeGreaterThan(0);

    await desk.cards.block(patient);
    await rosa.carePeriods.end(patient, ward);
    expect(await namesIn(rosa, ward)).toEqual([]);
  });

  it('loses the team key and the keys on her device if she was a full member before', async () => {
    const { network, consultant, dayNurse, ward, patient, card } = await openRegion();
    await dayNurse.carePeriods.admit({ card, team: ward });
    expect(heldSecrets(dayNurse)).not.toEqual([]);
    await consultant.teams.addMembers(ward, [dayNurse.keys.id], { job: 'receptionist' });

    const [team] = await dayNurse.teams.mine();
    expect(team).toMatchObject({ job: 'receptionist', keyNumber: 2, isKeyOutdated: false });
    const { boxes } = readTeamKey((key) => network.state.get(key), ward, 2)!;
    expect(boxes.filter(({ person }) => equalBytes(person, dayNurse.keys.id))).toEqual([]);
    await expect(dayNurse.searchResources({ patient })).rejects.toMatchObject(AS_RECEPTIONIST);
    expect(heldSecrets(dayNurse)).toEqual([]);
    expect(await namesIn(network.client(dayNurse.keys), ward)).toEqual(['Berg']);

    await consultant.teams.addMembers(ward, [dayNurse.keys.id], { job: 'clinician' });
    expect((await dayNurse.searchResources({ patient })).resources).not.toEqual([]);
  });
});

describe('team jobs', () => {
  it('staff keep their rights until a lead assigns them a job, and a member with the program job cannot close an alert', async () => {
    const { consultant, dayNurse, nightNurse, ward, patient, card, write } = await openRegion();
    await dayNurse.carePeriods.admit({ card, team: ward });
    await consultant.teams.addMembers(ward, [nightNurse.keys.id], { job: 'program' });
    const [team] = await consultant.teams.mine();
    expect(team.members.map(({ job }) => job)).toEqual(['clinician', null, 'program']);

    await write(nightNurse, 'by the feed');
    const { hits } = await dayNurse.records.search({ patient, categories: ['procedure'], keywords: '*' });
    const ids = hits.map(({ recordId }) => recordId);
    await expect(nightNurse.alerts.acknowledge(patient, ids)).rejects.toMatchObject({
      reason: 'not-a-clinician',
    });
    await dayNurse.alerts.acknowledge(patient, ids);
  });

  it('jobs require rules version 5, and under earlier rules members join without a job', async () => {
    using world = await World.open(4);
    const [lead, nurse, ward] = [await world.as('chief'), await world.as('nurse'), await world.team('ward')];
    await expect(lead.teams.addMembers(ward, [nurse.keys.id], { job: 'receptionist' })).rejects.toMatchObject(
      { reason: 'jobs-need-vote' },
    );
    await expect(lead.roster.list(ward)).rejects.toMatchObject({ reason: 'jobs-need-vote' });
    await lead.teams.addMembers(ward, [nurse.keys.id]);
  });

  it('new staff need a job, but doctors and members do not', async () => {
    using world = await World.open();
    const [{ teams }, ward] = [await world.as('chief'), await world.team('ward')];
    const trainee = await world.id('trainee');
    await expect(teams.addMembers(ward, [trainee])).rejects.toMatchObject({ reason: 'job-missing' });
    await teams.addMembers(ward, [trainee], { job: 'clinician' });
    await teams.addMembers(ward, [trainee], { isLead: true });
  });

  it('a job is refused without any change if it conflicts with being a doctor or a lead, or if the caller is not a lead', async () => {
    const { consultant, dayNurse, nightNurse, ward } = await openRegion();
    const choose = (by: PhrClient, { keys }: PhrClient, more: object) =>
      by.teams.addMembers(ward, [keys.id], more);
    const { height } = await consultant.head();
    await expect(choose(consultant, consultant, { job: 'program' })).rejects.toMatchObject({
      reason: 'doctor-is-clinician',
    });
    await expect(choose(consultant, dayNurse, { job: 'receptionist', isLead: true })).rejects.toMatchObject({
      reason: 'lead-is-member',
    });
    await expect(choose(consultant, dayNurse, { job: 'porter' })).rejects.toMatchObject({
      code: 'input-invalid',
    });
    await expect(choose(dayNurse, nightNurse, { job: 'program' })).rejects.toMatchObject({
      code: 'no-access',
    });
    expect((await consultant.head()).height).toBe(height);
  });
});

describe('after a restart from a backup', () => {
  const jobsIn = async (client: PhrClient) => (await client.teams.mine()).map(({ job }) => job);

  it.each(['receptionist', 'program'] as const)('a member’s %s job is reapplied', async (job) => {
    const { network, consultant, dayNurse, ward, card } = await openRegion();
    await dayNurse.carePeriods.admit({ card, team: ward });
    const restore = network.backUp();
    await consultant.teams.addMembers(ward, [dayNurse.keys.id], { job });
    restore();
    expect(await jobsIn(dayNurse)).toEqual([null]);
    const { repeated, toRedo } = (await consultant.restarts.check())!;
    expect(await jobsIn(dayNurse)).toEqual([job]);
    expect([repeated, toRedo].map((list) => list.some(({ kind }) => kind === 'team.assign'))).toEqual([
      true,
      false,
    ]);
    expect(await consultant.teams.keyStatus(ward)).toMatchObject({ isDue: false });
    expect(await namesIn(network.client(dayNurse.keys), ward)).toEqual(['Berg']);
  });

  it('a job change that grants rights, or that the lead reverted, is not reapplied', async () => {
    const { network, join, consultant, dayNurse, nightNurse, ward } = await openRegion();
    const clerk = await join('clerk', 'staff', 1);
    const restore = network.backUp();
    await consultant.teams.addMembers(ward, [nightNurse.keys.id], { job: 'program' });
    await consultant.teams.addMembers(ward, [nightNurse.keys.id], { job: 'clinician' });
    await consultant.teams.addMembers(ward, [clerk.keys.id, dayNurse.keys.id], { job: 'receptionist' });
    restore();
    const { repeated } = (await consultant.restarts.check())!;
    expect(await Promise.all([nightNurse, clerk, dayNurse].map(jobsIn))).toEqual([
      [null],
      [],
      ['receptionist'],
    ]);
    expect(repeated).toEqual([]);
  });
});

it('an admission takes the patient’s name from the front desk’s enrolment without running a search', async () => {
  const { dayNurse, ward, card } = await openRegion();
  const search = vi.spyOn(Records.prototype, 'search');
  await dayNurse.carePeriods.admit({ card, team: ward });
  const searches = search.mock.calls.length;
  search.mockRestore();
  expect([searches, await namesIn(dayNurse, ward)]).toEqual([0, ['Berg']]);
});

it('a FHIR server recognises the linked login of a receptionist in one of its teams', async () => {
  const { network, clerk, desk, dayNurse, nightNurse: server } = await withReceptionists();
  const issuer = 'https://id.hospital.example';
  const users = Object.entries({ clerk, desk, dayNurse });
  for (const [subject, client] of users)
    await client.submit('login.link', { login: fromHex(loginOf(network.chainId, issuer, subject)) });
  const found = await Promise.all(users.map(([subject]) => isReceptionistLogin(server, issuer, subject)));
  expect(found).toEqual([true, false, false]);
});

describe('the team roster', () => {
  it('is filled and corrected whenever a member reads or writes a patient’s details', async () => {
    const { network, gp, desk, clerk, dayNurse, practice, ward, patient, read } = await withReceptionists();
    await gp.carePeriods.open({ patient, team: ward });
    expect(await namesIn(clerk, ward)).toEqual(['no-entry']);
    await read(dayNurse);
    expect(await namesIn(clerk, ward)).toEqual(['Berg']);

    const { hits } = await gp.records.search({ patient, categories: ['demographics'], keywords: '*' });
    const married = {
      resourceType: 'Patient',
      id: toHex(patient),
      name: [{ family: 'Lund', given: [ERNA.given] }],
    };
    await gp.createResource(married, { patient, amends: hits[0] });
    expect(await namesIn(desk, practice)).toEqual(['Lund']);
    await read(dayNurse);
    expect(await namesIn(clerk, ward)).toEqual(['Lund']);

    const before = STATE.rosterEntry.read((key) => network.state.get(key), ward, patient);
    await read(dayNurse);
    expect(STATE.rosterEntry.read((key) => network.state.get(key), ward, patient)).toEqual(before);
  });

  it('can be filled in bulk by a member, but not by anyone else', async () => {
    const { gp, desk, consultant, practice } = await withReceptionists();
    await expect(desk.roster.fill(practice)).rejects.toMatchObject(AS_RECEPTIONIST);
    await expect(consultant.roster.list(practice)).rejects.toMatchObject({ code: 'no-access' });
    expect(await gp.roster.fill(practice)).toEqual({ filled: 1, remaining: 0 });
    expect(await namesIn(desk, practice)).toEqual(['Berg']);
  });

  it('shows an entry that cannot be decrypted as missing', async () => {
    const { gp, desk, practice, patient } = await withReceptionists();
    const [entry] = await desk.put([{ codec: 'raw', bytes: new Uint8Array(376) }]);
    await desk.submit('roster.set', { team: practice, patient, keyNumber: 1, entry });
    expect(await namesIn(gp, practice)).toEqual(['no-entry']);
    expect(await gp.roster.fill(practice)).toEqual({ filled: 1, remaining: 0 });
  });

  it('accepts no entry under a key that a former member holds, and stays readable under the next key', async () => {
    const { network, join, gp, desk, practice } = await withReceptionists();
    await gp.roster.fill(practice);
    const leaver = await join('leaver', 'staff', 0);
    await gp.teams.addMembers(practice, [leaver.keys.id], { job: 'receptionist' });
    await administratorsAt(network, 0)[0].teams.removeMember(practice, leaver.keys.id);

    await desk.cards.enrol({ profile: GRETA, team: practice, emergency: false });
    expect(await namesIn(desk, practice)).toEqual(['Berg', 'no-entry']);
    await expect(gp.roster.fill(practice)).rejects.toMatchObject({ reason: 'roster-key' });
    await gp.teams.renewKey(practice);
    await gp.roster.fill(practice);
    expect(await namesIn(network.client(desk.keys), practice)).toEqual(['Berg', 'Sandvik']);
    await expect(leaver.roster.list(practice)).rejects.toMatchObject({ code: 'no-access' });
  });

  it('a receptionist regains access to the roster after a key renewal skipped her, as renewals by release 0.3.0 do', async () => {
    const { network, gp, partner, desk, practice } = await withReceptionists();
    await gp.roster.fill(practice);
    const give = vi.spyOn(TeamJobs.prototype, 'giveRosterKeys').mockResolvedValue();
    await gp.teams.resetKey(practice).finally(() => give.mockRestore());
    await partner.cards.enrol({ profile: GRETA, team: practice, emergency: false });
    expect(await namesIn(desk, practice)).toEqual(['Berg', 'no-key']);
    await gp.teams.renewKey(practice);
    expect(await namesIn(network.client(desk.keys), practice)).toEqual(['Berg', 'Sandvik']);
  });

  it('suspending a receptionist gives the roster a new key, which she receives only after she is reinstated', async () => {
    const { network, gp, desk, practice } = await withReceptionists();
    const [administrator] = administratorsAt(network, 0);
    await administrator.people.suspend(desk.keys.id, 'lost laptop');
    await gp.teams.renewKey(practice);
    await gp.teams.renewKey(practice);
    expect(await gp.teams.mine()).toMatchObject([{ keyNumber: 2 }]);
    await gp.roster.fill(practice);

    for (const one of administratorsAt(network, 0)) await one.people.reinstate(desk.keys.id);
    expect(await namesIn(desk, practice)).toEqual(['no-key']);
    await gp.teams.renewKey(practice);
    expect(await namesIn(desk, practice)).toEqual(['Berg']);
  });
});
