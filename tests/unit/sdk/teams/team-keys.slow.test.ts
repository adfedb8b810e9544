import { beforeEach, describe, expect, it } from 'vitest';
import { equalBytes, toHex } from '#crypto';
import { readKitSerial, readLockedBoxes, readTeam, readTeamKey } from '#consensus/ledger';
import { teamCalls } from '../../../../dashboard/app/worker/team/calls.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { anchoredSince, openableWith, snapshotKeys } from '../support/key-snapshots.ts';
import { administratorsAt, approvePending, createTeam, keyHolders, openRegion } from '../support/region.ts';

const LACKS_KEY = { code: 'no-access', reason: 'team-key', facts: { what: 'team key' } };
const UNAVAILABLE = { api: { code: 'block-unavailable' } };

let region, network, administrators;
const get = (key) => network.state.get(key);
const keyNumber = (team = region.practice) => readTeam(get, team).keyNumber;

/** Makes blocks unavailable until the returned function is called. */
function withhold(boxes) {
  const blocks = boxes.map(({ box }) => [String(box), network.blocks.get(String(box))]);
  for (const [link] of blocks) network.blocks.delete(link);
  return () => {
    for (const [link, bytes] of blocks) network.blocks.set(link, bytes);
  };
}

async function readAsNewMember(lead) {
  const successor = await region.join('successor', 'doctor', 0);
  await lead.teams.addMembers(region.practice, [successor.keys.id]);
  return await region.read(successor);
}

beforeEach(async () => {
  region = await openRegion();
  network = region.network;
  administrators = administratorsAt(network, 0);
  await region.write(region.gp, 'biopsy');
  await region.gp.teams.addMembers(region.practice, [region.desk.keys.id], { job: 'clinician' });
});

describe('a lead who was suspended while the team key changed', () => {
  let locum;
  beforeEach(async () => {
    const { gp, partner, practice, join } = region;
    locum = await join('locum', 'doctor', 0);
    await gp.teams.addMembers(practice, [partner.keys.id], { isLead: true });
    await administrators[0].people.suspend(gp.keys.id);
    await partner.teams.addMembers(practice, [locum.keys.id]);
    for (const one of administrators) await one.people.reinstate(gp.keys.id);
  });

  it('can remove a member, but leaves the key renewal to somebody who has the current key', async () => {
    const { gp, partner, practice } = region;
    await gp.teams.removeMember(practice, partner.keys.id);
    expect(keyNumber()).toBe(2);
    await expect(region.read(partner)).rejects.toMatchObject({ code: 'no-access' });
    await expect(gp.teams.renewKey(practice)).rejects.toMatchObject(LACKS_KEY);
    await administrators[0].teams.propose({
      team: practice,
      name: 'Elm',
      leads: [gp.keys.id, locum.keys.id],
    });
    await approvePending(administrators[1]);
    await locum.teams.renewKey(practice);
    expect(await gp.teams.keyStatus(practice)).toMatchObject({ isDue: false });
    expect(await readAsNewMember(gp)).toEqual(['Berg', 'biopsy']);
  });

  it('the team page shows the lead who can renew the key, and she can still renew the keys of her other teams', async () => {
    const { gp, partner, desk, practice } = region;
    const context = fakeWorkerContext(gp, 'doctor');
    const renewal = async () =>
      (await teamCalls['team.getMembers'](context, { team: toHex(practice) })).renewal;
    expect(await renewal()).toMatchObject({ by: 'leads', people: [{ id: toHex(partner.keys.id) }] });
    await gp.teams.removeMember(practice, partner.keys.id);
    expect(await renewal()).toMatchObject({ by: 'holders', people: { length: 2 } });

    const other = await createTeam(network, 'Clinic', 0, [gp, locum, desk]);
    await administrators[0].teams.removeMember(other, desk.keys.id);
    await expect(teamCalls['team.renewKeys'](context)).rejects.toMatchObject(LACKS_KEY);
    expect(keyNumber(other)).toBe(2);
  });
});

it('a lead who has replaced her keys and lost the old ones cannot renew the team key, and is told which members hold it', async () => {
  const { gp, partner, desk, practice } = region;
  await gp.rotation.rotate(network.person('gp 2'));
  const lead = network.client({ ...network.person('gp 2'), id: gp.keys.id });
  await expect(lead.teams.renewKey(practice)).rejects.toMatchObject(LACKS_KEY);
  expect(await lead.teams.keyStatus(practice)).toEqual({
    isDue: true,
    holders: [partner.keys.id, desk.keys.id],
  });
});

describe('a team key box that no node can supply', () => {
  it('the team key is not renewed while its box is unavailable', async () => {
    const { gp, desk, practice } = region;
    const { boxes } = readTeamKey(get, practice, 1);
    const restore = withhold(boxes.filter(({ person }) => equalBytes(person, gp.keys.id)));
    const lead = network.client(gp.keys);
    await lead.teams.removeMember(practice, desk.keys.id);
    await expect(lead.teams.renewKey(practice)).rejects.toMatchObject(UNAVAILABLE);
    restore();
    expect(await readAsNewMember(lead)).toEqual(['Berg', 'biopsy']);
  });

  it('the unavailable box is abandoned only when the team key is explicitly reset', async () => {
    const { gp, practice, patient } = region;
    withhold(readTeamKey(get, practice, 1).boxes);
    const lead = network.client(gp.keys);
    await lead.teams.resetKey(practice);
    await gp.care.renewKeys(patient);
    expect(await readAsNewMember(lead)).toEqual(['Berg', 'biopsy']);
  });

  it('a reader is told of an outage, and retries do not each add an audit line', async () => {
    const { partner, patient } = region;
    const serials = Array.from({ length: readKitSerial(get, patient) + 1 }, (_, serial) => serial);
    const restore = withhold(serials.flatMap((serial) => readLockedBoxes(get, patient, serial).boxes));
    await expect(partner.searchResources({ patient })).rejects.toMatchObject(UNAVAILABLE);
    const lines = keyHolders(network, patient);
    await expect(partner.searchResources({ patient })).rejects.toMatchObject(UNAVAILABLE);
    expect(keyHolders(network, patient)).toEqual(lines);
    restore();
    expect(await partner.searchResources({ patient })).toMatchObject({ complete: true });
  });
});

describe('after a restart from a backup', () => {
  it.each(['an open', 'a new'])(
    'after an admission is rolled back, the nurse cannot open anything that %s client writes',
    async (kind) => {
      const { gp, dayNurse, ward, card, patient, write } = region;
      const restore = network.backUp();
      await dayNurse.carePeriods.admit({ card, team: ward });
      const kept = snapshotKeys(dayNurse, ['all']);
      expect(await openableWith(network, kept, anchoredSince(network, 0))).not.toEqual([]);
      restore();
      const [height, serial] = [network.height, readKitSerial(get, patient)];
      const writer = kind === 'a new' ? network.client(gp.keys) : gp;
      for (const text of ['scan', 'suture']) await write(writer, text);
      expect(await openableWith(network, kept, anchoredSince(network, height))).toHaveLength(0);
      expect(readKitSerial(get, patient)).toBe(serial + 1);
      expect(await region.read(region.partner)).toEqual(['Berg', 'biopsy', 'scan', 'suture']);
    },
  );

  it('a lead renews the team key once', async () => {
    network.backUp()();
    for (const _ of [1, 2]) await region.gp.teams.renewKey(region.practice);
    expect(keyNumber()).toBe(2);
  });

  it('a patient who registers after the restart needs no key renewal', async () => {
    network.backUp()();
    const maria = await region.join('maria', 'patient', 0);
    for (const text of ['scan', 'suture']) await region.write(maria, text, 'Procedure', maria.keys.id);
    expect(readKitSerial(get, maria.keys.id)).toBe(0);
  });
});
