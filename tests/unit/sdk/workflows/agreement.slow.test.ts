/** Starts each workflow through every front end, and reads it through the others. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { toHex, wrapRoot } from '#crypto';
import { CATEGORIES } from '#client/clinical';
import { FhirRouter, PersonAccount } from '#servers/fhir';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import { messagingCalls } from '../../../../dashboard/app/worker/messaging/calls.ts';
import { teamCalls } from '../../../../dashboard/app/worker/team/calls.ts';
import { LAST_RELEASE, INSTALLED_RELEASES, releasedClientOf } from '../../../support/released-programs.ts';
import { phr } from '../../cli/run-phr.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { serveNode } from '../../servers/fhir/serve-node.ts';
import { createFhirClient } from '../../servers/fhir/ward.ts';
import { administratorsAt, ERNA, openRegion } from '../support/region.ts';
import { communication, reply, serviceRequest } from './resources.ts';

const CALLS = { ...doctorCalls, ...messagingCalls, ...teamCalls };
const cwd = mkdtempSync(join(tmpdir(), 'phr-workflows-'));
let region, network, node, olga, gp, auditor, patient, team;

const page = (client, name, input) =>
  CALLS[name](fakeWorkerContext(client, client === olga ? 'patient' : 'doctor'), input);
const itemsOf = async (client, kind) => (await client.worklist.list({ kinds: [kind] })).items;

async function command(client, words) {
  const line = `${words} --node ${node.url} --genesis genesis --keystore ${toHex(client.keys.id)} --passphrase-file passphrase`;
  const result = await phr(line.split(' '), { cwd, stateDir: mkdtempSync(join(cwd, 'state-')) });
  expect(result.code, result.err).toBe(0);
  return result.out;
}

async function overFhir(client, method, path, body) {
  const router = new FhirRouter({
    version: '1',
    account: new PersonAccount(client, () => {}),
    onFailure: () => {},
  });
  const { status, text, body: answer } = await createFhirClient(router).call(method, path, { body });
  await router.close();
  expect(status, text).toBeLessThan(300);
  return answer;
}

/** A front end that stores plain resources. */
const program = (store) => ({
  store,
  ask: (text) => store(olga, communication(patient, gp.keys.id, text)),
  answer: (text) => store(gp, reply(patient, gp.keys.id, text)),
  async refer(letter) {
    await store(gp, serviceRequest(patient, team, letter));
    await gp.carePeriods.open({ patient, team });
  },
});

const WRITERS = {
  pages: {
    ask: (text) => page(olga, 'contact.sendChatMessage', { text, answers: '' }),
    answer: (text) => page(gp, 'contact.sendChatMessage', { person: toHex(patient), text, answers: '' }),
    refer: (letter) =>
      page(gp, 'team.writeReferral', {
        patient: toHex(patient),
        team: toHex(team),
        kind: 'full',
        isUrgent: true,
        letter,
        submission: 'a',
        nowMs: Date.now(),
      }),
  },
  chart: program((client, resource) => client.chart({ patient }).create(resource)),
  fhir: {
    ...program((client, resource) => overFhir(client, 'POST', resource.resourceType, resource)),
    // A portal names the question, because the server cannot tell its reply from a copied one.
    async answer(text) {
      const [{ resource: question }] = (await overFhir(gp, 'GET', 'Communication?_sort=-_lastUpdated')).entry;
      const inResponseTo = [{ reference: `Communication/${question.id}` }];
      await overFhir(gp, 'POST', 'Communication', reply(patient, gp.keys.id, text, { inResponseTo }));
    },
  },
  phr: program((client, resource) => {
    writeFileSync(join(cwd, 'entry.json'), JSON.stringify(resource));
    return command(client, `outbox add entry.json --offline-dir offline --patient ${toHex(patient)}`);
  }),
  ...Object.fromEntries(
    INSTALLED_RELEASES.map((release) => [
      release,
      program(async ({ keys }, resource) =>
        (await releasedClientOf(release, network, keys)).createResource(resource, { patient }),
      ),
    ]),
  ),
};

async function releasedTexts(keyword) {
  const { records } = await releasedClientOf(LAST_RELEASE, network, gp.keys);
  const { hits } = await records.search({ patient, categories: CATEGORIES, keywords: '*', anyOf: [keyword] });
  return (await records.openAll(hits)).map(({ resource }) => new TextDecoder().decode(resource));
}

beforeAll(async () => {
  region = await openRegion();
  ({ network, gp, ward: team } = region);
  vi.setSystemTime(network.timeMs);
  [olga, auditor] = [await region.join('olga', 'patient', 0), await region.join('auditor', 'auditor', 1)];
  patient = olga.keys.id;
  await administratorsAt(network, 0)[0].care.assign(patient, gp.keys.id);
  await olga.care.acceptAssignment(gp.keys.id);
  await olga.carePeriods.setHomeTeam({ patient, team: region.practice });
  node = await serveNode(network);
  const passphrase = 'an invented passphrase';
  const files = { genesis: network.genesisBytes, passphrase };
  for (const { keys } of [olga, gp, region.consultant])
    files[toHex(keys.id)] = await wrapRoot({ root: keys.root, passphrase });
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(cwd, name), content, { mode: 0o600 });
});
afterAll(() => {
  vi.useRealTimers();
  node.server.close().closeAllConnections();
  rmSync(cwd, { recursive: true });
});

describe.each(Object.entries(WRITERS))('written through %s', (name, { ask, answer, refer }) => {
  const word = `swollen${name.replaceAll('.', '')}`;

  it('a message waits for every doctor of the practice until one answers', async () => {
    await ask(`Ankles ${word}`);
    expect(await itemsOf(region.partner, 'message')).toMatchObject([
      { patient, text: '1 message to answer' },
    ]);
    expect(await page(gp, 'contact.listContacts')).toMatchObject([{ unread: 1 }]);
    expect(await page(gp, 'contact.getConversation', { person: toHex(patient), count: 1 })).toMatchObject({
      messages: [{ text: `Ankles ${word}`, author: 'patient', isWaiting: true }],
    });
    expect((await gp.chart({ patient }).search({ text: word })).entries).toHaveLength(1);
    await answer(`Come in, says ${name}`);
    expect(await itemsOf(region.partner, 'message')).toEqual([]);
    expect((await olga.messages.conversation({}, { limit: 1 })).messages).toMatchObject([
      { text: `Come in, says ${name}`, author: { id: gp.keys.id } },
    ]);
  });

  it('an urgent referral is urgent on the ward', async () => {
    const letter = `Palpitations, says ${name}`;
    await refer(letter);
    const referral = { status: 'waiting', isUrgent: true, letter, isIncomplete: false };
    expect(await page(region.consultant, 'team.listReferrals')).toMatchObject([referral]);
    expect(await itemsOf(region.nightNurse, 'referral')).toMatchObject([{ isUrgent: true, referral }]);
    await region.dayNurse.referrals.accept({ patient, team });
    expect(await itemsOf(region.nightNurse, 'referral')).toEqual([]);
  });
});

it('the last release, the FHIR server and phr read what the current front ends wrote', async () => {
  const all = Object.keys(WRITERS).length;
  // Releases before 0.5.0 do not add the keywords of messages and referrals.
  const current = Object.keys(WRITERS).filter((name) => !['0.3.0', '0.4.0'].includes(name)).length;
  expect(await releasedTexts(`message:${toHex(gp.keys.id)}`)).toHaveLength(2 * current);
  const referrals = await releasedTexts(`referral:${toHex(team)}`);
  expect(referrals.filter((text) => text.includes('"priority":"urgent"'))).toHaveLength(current);
  expect((await overFhir(olga, 'GET', 'Communication')).total).toBe(2 * all);
  await WRITERS.fhir.ask('Thank you');
  expect(await command(gp, 'worklist')).toContain('1 message to answer');
});

it.each(['chart', 'fhir', 'phr'])('a note written through %s is found by its words', async (name) => {
  const filler = Array.from({ length: 80 }, (_, i) => `unremarkable${i}`).join(' ');
  const words = [`rib${name}`, `costochondritis${name}`];
  await WRITERS[name].store(gp, {
    resourceType: 'DocumentReference',
    status: 'current',
    subject: { reference: `Patient/${toHex(patient)}` },
    date: new Date().toISOString(),
    content: [{ attachment: { contentType: 'text/plain', data: btoa([filler, ...words].join(' ')) } }],
  });
  for (const text of words) expect((await olga.chart().search({ text })).entries).toHaveLength(1);
});

const request = { reason: 'ETREAT', text: 'Unresponsive' };
it.each(
  Object.entries({
    pages: (doctor, id) =>
      page(doctor, 'doctor.requestEmergency', { ...request, patient: toHex(id), hours: 1 }),
    sdk: (doctor, id) => doctor.emergencies.request({ ...request, patient: id, lifetimeMs: 3_600_000 }),
    phr: (doctor, id) =>
      command(doctor, `emergency ask --patient ${toHex(id)} --reason ETREAT --text Unresponsive`),
  }),
)('an auditor reads the reason of an emergency from %s', async (given, ask) => {
  const { consultant, desk, practice } = region;
  const enrolled = await desk.cards.enrol({ profile: { ...ERNA, given }, team: practice, emergency: true });
  await ask(consultant, enrolled.patient);
  const [emergency] = await consultant.emergencies.of(enrolled.patient);
  const released = await releasedClientOf(LAST_RELEASE, network, auditor.keys, { node: 1 });
  for (const reader of [auditor, released])
    expect(await reader.emergencies.reason(emergency)).toEqual({ kind: 'text', text: request.text });
  expect(await region.dayNurse.emergencies.reason(emergency)).toEqual({ kind: 'sealed' });
});
