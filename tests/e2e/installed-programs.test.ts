/**
 * The last release's stored network runs on the current nodes and votes for the newest rules. The SDK, `phr`, gateway
 * and FHIR server built by that release must keep working.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { toHex } from '#crypto';
import { RULES_KNOWN } from '#consensus/ledger';
import { LOINC, OBSERVATION_CATEGORY, UCUM } from '#client/clinical';
import { DESK_SYSTEM, deviceAnswer, type PhrClient } from '#client/sdk';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { genesisFile } from '../../scripts/devnet/prepare.ts';
import { seededPassphrase, seededPersonKeys } from '../../scripts/devnet/seeded-keys.ts';
import {
  LAST_RELEASE,
  releasedSdk,
  unpackReleasedPhr,
  type ReleasedSdk,
} from '../support/released-programs.ts';
import { WAIT_MS } from '../tier.ts';
import { hl7Time, pid, potassium } from '../unit/servers/hl7/messages.ts';
import { until } from '../until.ts';
import { ReleasedNetwork, releasedStatusOutput, runNodeProgram } from './support/released-network.ts';

const PATIENT = 'mei-tanaka';
/** Registers with the old SDK, and then becomes the guardian of `PATIENT`. */
const NEWCOMER = 'ida-strand';
/** The stored card of a patient who has no account. */
const CARD =
  'PHR1981QWC2XW6G3PP6HVCKC8BFP5W1TSZ6ATQPPXR2PD01JAWYH4B6C12Z8AG4S326QNGEBEXF7V0HNQ07F6DGSK83D611C59M2X69XSD096ZB1NYCV';
const NODE = { north: 0, east: 1, south: 2, west: 3 };
const TOKEN = 'a-token-for-the-installed-server-0123456789';

let network: ReleasedNetwork;
let genesis: Uint8Array;
const file = (name: string): string => join(network.scratch, name);
const urlOf = (node: number): string => network.plan.nodes[node]!.apiUrl;
let old: ReleasedSdk & { phr: string };
let patient: PhrClient;
let stay: Uint8Array;
/** The routes on which a node has refused the old SDK. The SDK tolerates some failures, so a test may not notice them. */
const forbidden: string[] = [];

const recordingFetch: typeof fetch = async (input, init) => {
  const response = await fetch(input, init);
  if (response.status === 403) forbidden.push(new URL(response.url).pathname);
  return response;
};

/** The options that connect the old SDK to a node. */
const connectionTo = (node: number) => ({
  node: urlOf(node),
  genesis,
  backend: old.backend,
  fetch: recordingFetch,
});

function signIn(name: string, node: number): Promise<PhrClient> {
  const unlock = { kind: 'passphrase', name, passphrase: seededPassphrase(network.plan.seed, name) } as const;
  return old.sdk.connect({ ...connectionTo(node), unlock });
}

/** The sign-in options of `phr`. */
function signedInAs(name: string, node: number): string[] {
  writeFileSync(file(name), seededPassphrase(network.plan.seed, name));
  const account = ['--account', name, '--passphrase-file', file(name)];
  return ['--node', urlOf(node), '--genesis', genesisFile(network.dataDir), ...account];
}

const phr = (...words: string[]): Promise<string> => runNodeProgram(old.phr, ...words);
const allergy = (text: string) => ({ resourceType: 'AllergyIntolerance', code: { text } }) as const;
const pulse = (value: number) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [{ coding: [{ system: OBSERVATION_CATEGORY, code: 'vital-signs' }] }],
  code: { coding: [{ system: LOINC, code: '8867-4' }] },
  effectiveDateTime: new Date().toISOString(),
  valueQuantity: { value, system: UCUM, code: '/min' },
});
const thisMonth = (): string => new Date().toISOString().slice(0, 7);
const reaches = (client: PhrClient, height: number) =>
  until(async () => expect((await client.head()).height).toBeGreaterThanOrEqual(height));

/** The current client enrols a patient for one stay, and a wearable for the patient that the old programs will work with. */
async function enrolWithCurrentClient(): Promise<void> {
  const consultant = await network.signIn('noor-jansen', NODE.south, 'keys');
  const own = await network.signIn(PATIENT, NODE.south, 'keys');
  const { backend, chainId } = consultant;
  const team = (await consultant.teams.mine())[0]!.id;
  const profile = { given: 'Nils', family: 'Holm', birthDate: '1960-01-01', number: 'Nils' };
  stay = (await consultant.cards.enrol({ profile, team, emergency: false, stay: true })).patient;
  await own.carePeriods.open({ patient: own.keys.id, team });
  const watch = seededPersonKeys(backend, network.plan.seed, 'watch');
  await consultant.care.enrolDevice({
    ...deviceAnswer(backend, { chainId, patient: own.keys.id }, watch),
    patient: own.keys.id,
    categories: ['vital-signs'],
    months: [thisMonth()],
  });
}

/** Runs a command of the old `phr` until the test ends. */
function runInBackground(...words: string[]) {
  const child = spawn(process.execPath, [old.phr, ...words], { stdio: ['ignore', 'pipe', 'ignore'] });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill();
    await exited;
  });
  return child.stdout;
}

/** Enrols and starts the old gateway. Returns a function that posts the next pulse. */
async function startGateway(): Promise<(value: number) => Promise<void>> {
  const account = signedInAs(PATIENT, NODE.south);
  const [code, answer] = [
    ['--code', file('code')],
    ['--answer', file('answer')],
  ];
  const home = ['--data', file('gateway'), '--passphrase-file', file(PATIENT)];
  await phr('gateway', 'invite', ...account, ...code);
  await phr('gateway', 'enrol', ...home, ...code, ...answer);
  await phr('gateway', 'admit', ...account, ...code, ...answer, '--months', '2');
  const { secret } = JSON.parse(await phr('gateway', 'source', ...home, '--name', 'watch')) as {
    secret: string;
  };
  const port = await findFreeBasePort(1, 27_000);
  const options = ['--port', String(port), '--segment-seconds', '1', '--quiet-minutes', '1'];
  runInBackground('gateway', 'run', ...home, ...options).resume();
  let count = 0;
  return async (value) => {
    const readings = [{ n: ++count, timeMs: Date.now(), code: '8867-4', value }];
    await until(async () => {
      const response = await fetch(`http://127.0.0.1:${port}/v1/readings`, {
        method: 'POST',
        headers: { 'phr-source': 'watch', authorization: `Bearer ${secret}` },
        body: JSON.stringify({ readings }),
      });
      expect(await response.json()).toMatchObject({ next: count + 1 });
    }, 500);
  };
}

/** Starts the old FHIR server. `hl7` is the address of its listener, if `more` asks for one. */
async function startServer(...more: string[]): Promise<{ url: string; hl7: string }> {
  writeFileSync(file('token'), TOKEN, { mode: 0o600 });
  const options = ['--token-file', file('token'), '--port', '0', '--index', file('index'), ...more];
  const output = runInBackground('fhir', ...options, ...signedInAs('noor-jansen', NODE.south));
  for await (const line of createInterface(output)) {
    if (!line.includes('"url"')) continue;
    output.resume();
    return JSON.parse(line);
  }
  throw new Error('the server did not start');
}

/** Starts the old HL7 listener. Returns a function that sends a potassium of the patient who stays. */
async function startFeed(): Promise<(value: string) => Promise<void>> {
  const numbers = [`--number-system=${DESK_SYSTEM}`, `--hl7-authority=EAST=${DESK_SYSTEM}`];
  const { hl7 } = await startServer(
    ...numbers,
    '--hl7-port=0',
    '--hl7-zone=UTC',
    '--hl7-inbox',
    file('inbox'),
  );
  let count = 0;
  return async (value) => {
    const socket = connect(Number(hl7.split(':')[1]), '127.0.0.1');
    const order = { 3: `L${++count}`, 7: hl7Time(Date.now()) };
    socket.write(
      `\v${potassium(9 + count, 'F', value, order, pid('Nils', { 5: 'Holm^Nils', 7: '19600101', 8: '' }))}\u001C\r`,
    );
    expect(String(await once(socket, 'data'))).toMatch(/MSA\|[AC]A/);
    socket.destroy();
  };
}

describe(`the programs of release ${LAST_RELEASE} beside current nodes`, () => {
  beforeAll(async () => {
    network = new ReleasedNetwork(LAST_RELEASE);
    genesis = new Uint8Array(readFileSync(genesisFile(network.dataDir)));
    old = { ...(await releasedSdk(LAST_RELEASE)), phr: unpackReleasedPhr(LAST_RELEASE, file('installed')) };
    await network.start();
    await enrolWithCurrentClient();
    patient = await signIn(PATIENT, NODE.south);
  });
  afterEach(() => expect(forbidden.splice(0)).toEqual([]));
  afterAll(() => network.stop());

  it(
    'votes with work pending, while the gateway and the HL7 feed go on delivering urgent values',
    async () => {
      const [postPulse, sendPotassium] = [await startGateway(), await startFeed()];
      const doctor = await network.signIn('noor-jansen', NODE.south, 'keys');
      const [{ id: team }] = await doctor.teams.mine();
      const deliver = async (pulseValue: number, potassiumValue: string): Promise<void> => {
        await Promise.all([postPulse(pulseValue), sendPotassium(potassiumValue)]);
        for (const [about, value] of [
          [patient.keys.id, pulseValue],
          [stay, potassiumValue],
        ] as const)
          await until(async () => {
            const { items } = await doctor.worklist.list({ patient: about, kinds: ['urgent-value'] });
            expect(items.map(({ text }) => text).join()).toContain(String(value));
          }, 1000);
      };
      const { id } = patient.keys;
      await patient.erasure.request(id, 'person');
      await doctor.carePeriods.extend(stay, team);
      await deliver(192, '7.1');

      await Promise.all([network.adoptRules(RULES_KNOWN), sendPotassium('6.9')]);
      await deliver(25, '7.3');
      // The three results make one alert.
      const { alerts } = await doctor.alerts.list({ patient: stay });
      expect(alerts.flatMap(({ hits }) => hits)).toHaveLength(3);
      const administrator = await signIn('south-admin-1', NODE.south);
      const [extension] = await administrator.teams.pending(administrator.nodeId);
      expect([extension?.kind, await patient.erasure.requests(id)]).toMatchObject([
        'care.extend',
        [{ by: id }],
      ]);
      await administrator.teams.approve(extension!);
      await patient.erasure.cancel(id);
    },
    4 * WAIT_MS,
  );

  it('lets the SDK write, search, share, open and prove who has read a record', async () => {
    const { id } = patient.keys;
    const delegate = await signIn('elena-petrova', NODE.west);
    await patient.createResource(allergy('Penicillin'), { patient: id });
    const own = await patient.searchResources({ patient: id });
    expect(own.complete).toBe(true);
    expect(own.resources.length).toBeGreaterThan(5);

    const { grant, height } = await patient.sharing.grant({
      patient: id,
      delegate: delegate.keys.id,
      categories: ['allergy'],
      includeNew: true,
      expiresAtMs: Date.now() + HOUR_MS,
    });
    await reaches(delegate, height);
    const { hits, complete } = await delegate.sharing.search({ grant, keywords: '*' });
    const { records, receipts } = await delegate.sharing.openShared({ grant, hits });
    expect(complete).toBe(true);
    expect(records.map(({ resource }) => Buffer.from(resource).toString()).join()).toContain('Penicillin');
    expect(receipts).not.toEqual([]);
    for (const receipt of receipts) old.sdk.verifyReceipt(old.backend, genesis, receipt);

    await reaches(patient, (await delegate.head()).height);
    const { lines } = old.sdk.verifyAudit(old.backend, genesis, await patient.audit.export(id));
    expect(lines.findLast(({ kind }) => kind === 'access.request')?.actor).toEqual(delegate.keys.id);
  });

  it("lets a team member admit a patient, and write and read the patient's records", async () => {
    const consultant = await signIn('noor-jansen', NODE.south);
    const [team] = await consultant.teams.mine();
    const admitted = await consultant.carePeriods.admit({ card: CARD, team: team!.id });
    await consultant.createResource(allergy('Latex'), { patient: admitted.patient });

    const doctor = await signIn('elena-petrova', NODE.west);
    await reaches(doctor, (await consultant.head()).height);
    const found = await doctor.searchResources({ patient: admitted.patient, categories: ['allergy'] });
    expect(found.complete).toBe(true);
    expect(JSON.stringify(found.resources)).toContain('Latex');
  });

  it("lists a patient who was enrolled for one stay, and lets a team member write to that patient's record", async () => {
    const consultant = await signIn('noor-jansen', NODE.south);
    const { entries } = await until(() => consultant.people.listed([consultant.nodeId], ['patient']));
    expect(entries[0]).toMatchObject({ person: { id: stay }, act: { kind: 'person.enrol' } });
    await consultant.createResource(allergy('Iodine'), { patient: stay });
    expect(await consultant.searchResources({ patient: stay, categories: ['allergy'] })).toMatchObject({
      resources: [allergy('Iodine')],
      complete: true,
    });
  });

  it('lets a person register, sign in while she waits, and start her record once she is approved', async () => {
    const keys = seededPersonKeys(old.backend, network.plan.seed, NEWCOMER);
    const applicant = await old.sdk.connect({ ...connectionTo(NODE.south), keys });
    const profile = { ...old.sdk.emptyProfile, given: 'Ida', family: 'Strand', birthDate: '1970-01-01' };
    const passphrase = seededPassphrase(network.plan.seed, NEWCOMER);
    await applicant.people.register({ role: 'patient', home: applicant.nodeId, profile });
    await applicant.account.addPassphrase({ name: NEWCOMER, passphrase });
    const newcomer = await signIn(NEWCOMER, NODE.south);
    expect(await newcomer.people.myself()).toMatchObject({ status: 'pending' });

    const administrator = await network.signIn('south-admin-1', NODE.south, 'keys');
    const doctor = seededPersonKeys(old.backend, network.plan.seed, 'noor-jansen').id;
    await administrator.people.approve(keys.id);
    await administrator.care.assign(keys.id, doctor);
    const { entries } = await until(() => newcomer.people.listed([newcomer.nodeId], ['doctor']));
    expect(entries.map(({ person }) => person.id)).toContainEqual(doctor);
    await newcomer.care.acceptAssignment(doctor);
    await newcomer.createResource(allergy('Nickel'), { patient: keys.id });

    const onNewDevice = await signIn(NEWCOMER, NODE.south);
    expect(await onNewDevice.searchResources({ patient: keys.id, categories: ['allergy'] })).toMatchObject({
      resources: [allergy('Nickel')],
      complete: true,
    });
  });

  it("lets a guardian read, write, share and audit her ward's record", async () => {
    const guardian = await signIn(NEWCOMER, NODE.south);
    const ward = patient.keys.id;
    const proposer = await network.signIn('south-admin-1', NODE.south, 'keys');
    const confirmer = await network.signIn('south-admin-2', NODE.south, 'keys');
    const untilMs = Date.now() + DAY_MS;
    await proposer.guardians.propose({ patient: ward, guardian: guardian.keys.id, untilMs });
    await confirmer.guardians.confirm(ward, guardian.keys.id);
    await patient.guardians.accept(guardian.keys.id);

    await guardian.createResource(allergy('Peanuts'), { patient: ward });
    const { resources, complete } = await guardian.searchResources({
      patient: ward,
      categories: ['allergy'],
    });
    expect(complete).toBe(true);
    expect(JSON.stringify(resources)).toContain('Penicillin');
    expect(JSON.stringify(resources)).toContain('Peanuts');

    const { grant } = await guardian.sharing.grant({
      patient: ward,
      delegate: seededPersonKeys(old.backend, network.plan.seed, 'elena-petrova').id,
      categories: ['allergy'],
      includeNew: true,
      expiresAtMs: Date.now() + HOUR_MS,
    });
    await guardian.sharing.revoke(grant);
    const { lines } = old.sdk.verifyAudit(old.backend, genesis, await guardian.audit.export(ward));
    expect(lines.findLast(({ kind }) => kind === 'grant.revoke')?.actor).toEqual(guardian.keys.id);

    const account = ['--patient', toHex(ward), ...signedInAs(NEWCOMER, NODE.south)];
    await phr('export', '--format', 'everything', '--out', file('ward.json'), ...account);
    expect(readFileSync(file('ward.json'), 'utf8')).toContain('Peanuts');
  });

  it('lets a patient enrol a device, read what it writes, and ask to erase her account', async () => {
    const owner = await signIn(NEWCOMER, NODE.south);
    const { id } = owner.keys;
    const keys = seededPersonKeys(old.backend, network.plan.seed, 'pulse-meter');
    await owner.care.enrolDevice({
      ...deviceAnswer(old.backend, { chainId: owner.chainId, patient: id }, keys),
      categories: ['vital-signs'],
      months: [thisMonth()],
    });
    const device = await old.sdk.connect({ ...connectionTo(NODE.south), keys });
    await device.createResource(pulse(71), { patient: id });
    expect(await owner.searchResources({ patient: id, categories: ['vital-signs'] })).toMatchObject({
      resources: [{ valueQuantity: { value: 71 } }],
      complete: true,
    });

    await expect(owner.erasure.erasePerson(id)).rejects.toMatchObject({ reason: 'erasure-not-requested' });
    await owner.erasure.request(id, 'person');
    await expect(owner.erasure.erasePerson(id)).rejects.toMatchObject({ reason: 'window-open' });
  });

  it('lets phr show the status and the members, export records, and save and verify an audit', async () => {
    // North reports that the devnet's OpenID provider is not running.
    expect(await releasedStatusOutput(old.phr, network, 'east')).toContain('working');
    expect(await phr('member', 'list', ...signedInAs('north-admin-1', NODE.north))).toContain('No proposal');

    const account = signedInAs(PATIENT, NODE.south);
    await phr('export', '--format', 'everything', '--out', file('export.json'), ...account);
    expect(readFileSync(file('export.json'), 'utf8')).toContain('AuditEvent');
    await phr('audit', 'save', '--out', file('audit'), ...account);
    const verified = await phr('audit', 'verify', '--genesis', genesisFile(network.dataDir), file('audit'));
    expect(verified).toContain(toHex(patient.keys.id));
  });

  it('lets phr upload a file, and lets a delegate list and open it through a share', async () => {
    writeFileSync(file('letter.txt'), 'Dear colleague');
    await phr('upload', file('letter.txt'), ...signedInAs(PATIENT, NODE.south));
    const delegate = await network.signIn('elena-petrova', NODE.west, 'keys');
    const { grant, height } = await patient.sharing.grant({
      patient: patient.keys.id,
      delegate: delegate.keys.id,
      categories: ['document'],
      includeNew: true,
      expiresAtMs: Date.now() + HOUR_MS,
    });
    await reaches(delegate, height);

    const shared = ['--grant', toHex(grant), ...signedInAs('elena-petrova', NODE.west)];
    const listed = (await phr('open', ...shared)).split('\n').find((line) => line.includes('letter.txt'));
    const [id] = /[0-9a-f]{32,}/.exec(listed!)!;
    await phr('open', id, '--out', file('opened.txt'), ...shared);
    expect(readFileSync(file('opened.txt'), 'utf8')).toBe('Dear colleague');
  });

  it('lets the FHIR server store an urgent result, which a current client lists for her doctors', async () => {
    const { url } = await startServer();
    const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/fhir+json' };
    const body = JSON.stringify({ ...pulse(201), subject: { reference: `Patient/${toHex(stay)}` } });
    await until(async () => {
      const created = await fetch(`${url}/Observation`, { method: 'POST', headers, body });
      expect(created.status, await created.text()).toBe(201);
    }, 1000);
    const found = await fetch(`${url}/Observation?patient=${toHex(stay)}&code=8867-4`, { headers });
    expect(await found.json()).toMatchObject({ entry: [{ resource: { valueQuantity: { value: 201 } } }] });

    const doctor = await network.signIn('noor-jansen', NODE.south, 'keys');
    const { items } = await doctor.worklist.list({ patient: stay, kinds: ['urgent-value'] });
    expect(items.map(({ text }) => text).join()).toContain('201');
  });
});
