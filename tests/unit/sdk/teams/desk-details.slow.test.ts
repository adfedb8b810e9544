/** What `person.details` is for, built from the SDK's parts: a desk without keys renames a patient, and both names find her. */
import { beforeAll, expect, it } from 'vitest';
import { decode, encodeUserData, toHex } from '#crypto';
import { readIdentifiers, readPerson, readTeam, readTeamKey, STATE } from '#consensus/ledger';
import { Keyrings } from '../../../../client/sdk/keys/keyring/keyring.ts';
import {
  findBox,
  findNoteSender,
  messageContext,
  openNote,
  sealToEach,
} from '../../../../client/sdk/keys/sealed-note.ts';
import { Connection } from '../../../../client/sdk/network/connection.ts';
import { identityOf, refused, Scene } from '../moves/scene.ts';
import { registerAndApprove } from '../support/clinic.ts';
import { eraseAccount } from '../support/erasure.ts';

let s: Scene;
let desk;
beforeAll(async () => {
  s = await Scene.open();
  desk = await registerAndApprove(s.network, 'desk', 'staff', 1);
  await s.east.doctor.teams.addMembers(s.east.team, [desk.keys.id], { job: 'receptionist' });
});

const get = (key) => s.network.state.get(key);

function connectionOf({ keys }, node) {
  const { genesisBytes: genesis, backend, nodes } = s.network;
  const where = {
    baseUrl: 'http://node.test',
    nodeId: toHex(nodes[node].id),
    fetch: s.network.fetchOf(node),
  };
  return new Connection({ ...where, genesis, backend, keys, clock: { now: () => s.network.timeMs } });
}

const tagsOf = async (client, profile) =>
  (await client.identities.check(client.keys.id, identityOf(profile))).identifiers;

/** Seals a change to the patient and her practice, and adds the new name's tags to her present ones. */
async function rename(patient, profile, family) {
  const { keyNumber } = readTeam(get, s.north.team);
  const practice = { id: s.north.team, keys: readTeamKey(get, s.north.team, keyNumber) };
  const connection = connectionOf(desk, 1);
  const block = sealToEach(connection, [readPerson(get, patient), practice], encodeUserData({ family }));
  const note = await connection.blocks.putRaw(block, {});
  const add = [...readIdentifiers(get, patient), ...(await tagsOf(desk, { ...profile, family }))];
  await desk.submit('person.details', { patient, note, add, drop: [] });
  return note;
}

/** A doctor of her practice opens the newest note with the team's key. */
async function openNewestNote(patient) {
  const connection = connectionOf(s.north.partner, 0);
  const { by, note } = (await connection.state.entry(STATE.details, patient, {})).notes.at(-1);
  const { team: id } = s.north;
  const key = await new Keyrings(connection).unlocker.teamKeys.open(id, readTeam(get, id).keyNumber, {});
  const keys = { id, seal: key.keys, publicKeys: connection.keys.publicKeys };
  const sealed = {
    from: await findNoteSender(connection, by, {}, {}),
    box: findBox(await connection.blocks.get(note, {}), id),
    context: messageContext(connection, by, id),
  };
  return openNote({ backend: connection.backend, keys }, sealed, (bytes) => decode(bytes, 4096)).value;
}

/** The patients whom a doctor of a third institution proves under a further name. A search computes the tags of both places. */
async function foundAs(profile) {
  const tags = [...(await tagsOf(s.north.doctor, profile)), ...(await tagsOf(s.east.doctor, profile))];
  const proven = await s.west.doctor.read(tags.map((tag) => STATE.alias.key(tag)));
  return [...new Set(tags.flatMap((tag) => STATE.alias.read(proven.get, tag)?.ids.map(toHex) ?? []))];
}

it('takes a change from another hospital’s desk to her chart, and keeps both names after a correction', async () => {
  const { north, east } = s;
  const { patient, card, profile } = await s.enrol('Eva', { profile: { family: 'Holm' } });
  await desk.carePeriods.admit({ card, team: east.team });
  await rename(patient, profile, 'Lind');
  await expect(s.read(desk, patient)).rejects.toMatchObject({ code: 'no-access' });
  await desk.carePeriods.end(patient, east.team);
  await refused('not-permitted', rename(patient, profile, 'Nord'));

  await north.partner.chart({ patient }).setDetails(await openNewestNote(patient));
  const { entries } = await north.doctor.roster.list(north.team, { query: 'Lind' });
  expect(entries.map((one) => one.patient)).toEqual([patient]);

  const corrected = { ...profile, family: 'Lind' };
  const { identifiers } = await north.admin.identities.check(patient, identityOf(corrected));
  await north.admin.people.correct(patient, corrected, { identifiers });
  const found = [];
  for (const family of ['Holm', 'Lind', 'Nord']) found.push(await foundAs({ ...profile, family }));
  expect(found).toEqual([[toHex(patient)], [toHex(patient)], []]);
});

it('lets a false name lock nobody out, names its sender, and erases names and notes with the account', async () => {
  const profile = { given: 'Anna', family: 'Falk', birthDate: '1975-07-15' };
  const bo = await s.register('bo', 0, profile);
  const patient = bo.keys.id;
  await s.write(bo, patient, 'Latex');
  await bo.carePeriods.open({ patient, team: s.east.team });
  const note = await rename(patient, profile, 'Sand');
  const { lines } = await bo.audit.whoHasSeen(patient);
  expect(lines.find(({ kind }) => kind === 'person.details')?.actor).toEqual(desk.keys.id);

  const anna = await s.enrol('Anna', { profile: { ...profile, family: 'Sand' } }, s.east);
  expect(await s.findByName(anna)).toEqual([anna.patient, patient]);
  expect([await foundAs(anna.profile), s.network.blocks.has(String(note))]).toEqual([[toHex(patient)], true]);
  await eraseAccount(s.network, bo);
  expect([await foundAs(anna.profile), s.network.blocks.has(String(note))]).toEqual([[], false]);
});
