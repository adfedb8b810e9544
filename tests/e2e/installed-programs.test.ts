/**
 * The stored network of each installed release runs on the current nodes and votes for the newest rules. The SDK,
 * `phr` and gateway built by that release must keep working. tests/unit/sdk/released-sdk.slow.test.ts tests
 * the oldest of those SDKs against each newer action.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { toHex } from '#crypto';
import { RULES_KNOWN } from '#consensus/ledger';
import { LOINC, OBSERVATION_CATEGORY, UCUM } from '#client/clinical';
import { deviceAnswer, type PhrClient } from '#client/sdk';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { genesisFile } from '../../scripts/devnet/prepare.ts';
import { seededPassphrase, seededPersonKeys } from '../../scripts/devnet/seeded-keys.ts';
import { IS_LONG } from '../tier.ts';
import {
  INSTALLED_RELEASES,
  releasedSdk,
  unpackReleasedPhr,
  type InstalledRelease,
  type ReleasedSdk,
} from '../support/released-programs.ts';
import { until } from '../until.ts';
import { ReleasedNetwork, releasedStatusOutput, runNodeProgram } from './support/released-network.ts';

const PATIENT = 'mei-tanaka';
/** Registers with the old SDK, and then becomes the guardian of `PATIENT`. */
const NEWCOMER = 'ida-strand';
/** The stored card of a patient who has no account. */
const CARDS: Record<InstalledRelease, string> = {
  '0.3.0':
    'PHR10ZCGE9ZJ70S2NM4E2D84Z4N4FYW4ZBVRMQESSAEWMBRSZP0C2PXCYRWAS7XJ08H9Z3F72ABBCRE9RWRJSG475F7HK1GAA3D2W9D8VRWJ83GXJR5G',
  '0.4.0':
    'PHR1DSX1D4N6YG60H0VR12V7CR1XE9AB4M5HME8MJA0X9C9748G5D9WQW81AQ47W1MMF5XP3ZMSY9MR5CZRMDGK1F0M0TWSVMVK6CQX3B9S57S60KB81',
  '0.5.0':
    'PHR1P5D4NRF9B165APMBC0003YGFG5N4X3P92TTQ4DHEYDBSWDEFYWR2EVPSKVY4K8FVSKEEFJC49V1E8ZAG7PH6N1BN403HZ404M7537VCF0QM6FB6E',
  '0.6.0':
    'PHR1FTWD8Q1M01VETKXV9M1892A7VCQADGZPJET6281N98Y2FTV4EJJ3VWRV85VRT14M1QG4QK2QCK2WAVYBAQ0KNBC8MPGC402KKVB37J5BGXBS6HRA',
  '0.7.0':
    'PHR1RNBGRPZCA7WYNB0M1W4SZEWBCWG70YK99SCQTX26BPAXJFH47DH3BBGT49D8QT46TQB9KSWAFM46VWHB81T0CT1M66VXGQGGS4QQDK2NZDJHQM81',
  '0.8.0':
    'PHR1K9GGVNC9MK7Q03Y427QMTR8GJ2ZA6AFDQ7X5HCF9971540VH8ZS59GK0QQCV9ZWHC5AZHDA8XC91V151CXKJWH1ZY53VJXGTCRKNGWYBB7KDFG17',
  '0.9.0':
    'PHR1FQTDG61GDWS310Z38BZHF9NEBB7E90NCE9TBCFNRSX99BPTABWWA5SXTGEKERF48P04586Q0AE3ARYV44CTKE7JVFHP8JSTRC2MY2Z4X9FAPGAW2',
};
const NODE = { north: 0, east: 1, south: 2, west: 3 };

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

/**
 * Uses features that release 0.3.0 does not know: the current client enrols a patient for one stay, and a
 * wearable for the patient that the old programs will work with.
 */
async function useNewKinds(): Promise<void> {
  const consultant = await network.signIn('noor-jansen', NODE.south, 'keys');
  const own = await network.signIn(PATIENT, NODE.south, 'keys');
  const { backend, chainId } = consultant;
  const team = (await consultant.teams.mine())[0]!.id;
  const profile = { given: 'Nils', family: 'Holm', birthDate: '1960-01-01' };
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

// In CI, the oldest and the newest release stand for the one between them.
describe.each(INSTALLED_RELEASES.filter((_, i, all) => IS_LONG || i === 0 || i === all.length - 1))(
  'a network with the newest rules and the programs of release %s',
  (release) => {
    beforeAll(async () => {
      network = new ReleasedNetwork(release);
      genesis = new Uint8Array(readFileSync(genesisFile(network.dataDir)));
      old = { ...(await releasedSdk(release)), phr: unpackReleasedPhr(release, file('installed')) };
      await network.start();
      await network.adoptRules(RULES_KNOWN);
      await useNewKinds();
      patient = await signIn(PATIENT, NODE.south);
    });
    afterEach(() => expect(forbidden.splice(0)).toEqual([]));
    afterAll(() => network.stop());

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
      const admitted = await consultant.carePeriods.admit({ card: CARDS[release], team: team!.id });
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

    it('lets a patient enrol a device, read what it writes, and erase her account', async () => {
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

      // It looks for her duplicates among the administrators' acts, which a patient may not read.
      if (release === '0.4.0') return;
      await owner.erasure.erasePerson(id);
      const administrator = await network.signIn('south-admin-1', NODE.south, 'keys');
      expect(await administrator.people.find(id)).toMatchObject({ status: 'revoked' });
    });

    it('lets phr show the status and the members, export records, and save and verify an audit', async () => {
      // North reports that the devnet's OpenID provider is not running.
      expect(await releasedStatusOutput(old.phr, network, 'east')).toContain('working');
      expect(await phr('member', 'list', ...signedInAs('north-admin-1', NODE.north))).toContain(
        'No proposal',
      );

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

    it('lets a gateway enrol and store a reading', async () => {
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
      const gateway = spawn(process.execPath, [old.phr, 'gateway', 'run', ...home, ...options], {
        stdio: 'ignore',
      });
      const exited = once(gateway, 'exit');
      onTestFinished(async () => {
        gateway.kill();
        await exited;
      });
      const readings = [{ n: 1, timeMs: Date.now(), code: '8867-4', value: 192 }];
      await until(async () => {
        const response = await fetch(`http://127.0.0.1:${port}/v1/readings`, {
          method: 'POST',
          headers: { 'phr-source': 'watch', authorization: `Bearer ${secret}` },
          body: JSON.stringify({ readings }),
        });
        expect(await response.json()).toMatchObject({ next: 2 });
      }, 500);

      const query = { patient: patient.keys.id, categories: ['vital-signs'], keywords: 'source:watch' };
      await until(async () => expect((await patient.records.search(query)).hits).not.toEqual([]), 1000);
    });
  },
);
