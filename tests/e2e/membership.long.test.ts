import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { derivePersonKeys, nobleBackend, toHex, type CID, type PersonKeys } from '#crypto';
import {
  readRecoverySharing,
  readSharing,
  stateKeys,
  type EmergencySharing,
  type Grant,
} from '#consensus/ledger';
import {
  ClientError,
  createClient,
  verifyAudit,
  verifyEmergencyReceipt,
  verifyReceipt,
  type PhrClient,
} from '#client/sdk';
import { addNode, voteUntilDecided } from '../../scripts/devnet/commands/add-node.ts';
import { nodeFiles } from '../../scripts/devnet/processes/spawn.ts';
import { signalNode, startDevnetNode, stopNodes } from '../../scripts/devnet/processes/lifecycle.ts';
import { planDevnet } from '../../scripts/devnet/plan.ts';
import { poll } from '../../scripts/devnet/poll.ts';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { inspectNodes } from '../../scripts/devnet/processes/readiness.ts';
import { seededPersonRoot } from '../../scripts/devnet/seeded-keys.ts';
import { readDevnetState } from '../../scripts/devnet/state-file.ts';
import { startDevnet } from '../../scripts/devnet/commands/up.ts';
import { heartRateRecords, openRaceFixture, type RaceFixture } from './support/revocation-race-fixture.ts';
import { holdsBlock } from '../support/packs.ts';

/**
 * With real processes, a fifth institution joins a running network and a founding one leaves, while work
 * continues.
 */
const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-members-'));
const dataDir = join(scratch, 'data');
const signal = new AbortController().signal;
const plan = planDevnet({ seed: 'members', nodes: 4, basePort: await findFreeBasePort(5, 28_000) });
const quiet = { out: () => undefined, signal };
let fixture: RaceFixture;
let passed = 0;
/** Tina, of west, makes deposits and then stays offline. Bob's emergency stays open throughout. */
const tina = derivePersonKeys(nobleBackend, seededPersonRoot(plan.seed, 'tina'));
const CARD = 'penicillin: anaphylaxis';
let emergency: Uint8Array = new Uint8Array();

beforeAll(async () => {
  await startDevnet(dataDir, plan, { fresh: true, io: quiet });
  fixture = await openRaceFixture(dataDir, plan);
  await depositOfTina();
});

afterAll(async () => {
  if (readDevnetState(dataDir) !== undefined) await stopNodes(dataDir);
  if (passed === 4) rmSync(scratch, { recursive: true, force: true });
});

const views = async () => (await inspectNodes(dataDir)).flatMap((view) => (view.answers ? [view] : []));
const wait = async (what: string, holds: () => Promise<boolean>): Promise<void> => {
  const held = await poll(async () => ((await holds()) ? true : undefined), { timeoutMs: 120_000, signal });
  if (held === undefined) throw new Error(`${what}: not within two minutes`);
};

/** The URLs that clients from `clientAt` have requested. */
const asked: string[] = [];

/** A client at any node of the network, the fifth included. */
async function clientAt(name: string, keys: PersonKeys, members?: string): Promise<PhrClient> {
  const view = (await views()).find(({ node }) => node.name === name);
  if (view === undefined) throw new Error(`${name} does not answer`);
  return createClient({
    baseUrl: view.node.apiUrl,
    genesis: fixture.genesis,
    nodeId: view.status.node,
    backend: fixture.backend,
    keys,
    fetch: (input, init) => {
      asked.push(input instanceof Request ? input.url : input.toString());
      return fetch(input, init);
    },
    ...(members === undefined ? {} : { members }),
  });
}

const administrator = (name: string): PersonKeys =>
  derivePersonKeys(fixture.backend, seededPersonRoot(plan.seed, name));

/** The grant with its current share holders, as proven by a node. */
async function held(name: string, id: Uint8Array): Promise<Grant> {
  const grants = await fixture.maria.at(name).sharing.grantsOf(fixture.maria.keys.id);
  const grant = grants.find((one) => toHex(one.id) === toHex(id));
  if (grant === undefined) throw new Error('no such grant');
  return grant;
}

async function depositOfTina(): Promise<void> {
  const west = (await views()).find(({ node }) => node.name === 'west');
  const client = await clientAt('west', tina);
  await client.people.register({ role: 'patient', home: Buffer.from(west?.status.node ?? '', 'hex') });
  for (const which of [1, 2]) {
    const approver = await clientAt('west', administrator(`west-admin-${which}`));
    if ((await approver.people.approve(tina.id)).remaining === 0) break;
  }
  await client.emergencies.optIn({ patient: tina.id });
  await client.recoveries.deposit({ passphrase: null });
  const card = {
    resource: new TextEncoder().encode(CARD),
    category: 'emergency',
    month: 'all',
    keywords: ['card'],
  };
  await client.records.upload({ patient: tina.id, records: [card] });
  const request = {
    patient: tina.id,
    reason: 'ETREAT',
    text: 'unconscious',
    lifetimeMs: 86_400_000,
  } as const;
  ({ emergency } = await fixture.bob.at('east').emergencies.request(request));
  await (await clientAt('east', administrator('east-admin-1'))).emergencies.countersign(emergency);
}

/** Returns both of Tina's deposits with their current share holders. */
async function deposits(): Promise<EmergencySharing[]> {
  const { get } = await fixture.bob
    .at('east')
    .read([stateKeys.sharing(tina.id), stateKeys.recoverySharing(tina.id)]);
  return [readSharing(get, tina.id), readRecoverySharing(get, tina.id)].flatMap((one) => one ?? []);
}

/**
 * Reads Tina's record through Bob's emergency access, and returns the texts and how many institutions
 * released shares.
 */
async function readInEmergency(): Promise<{ texts: string[]; nodes: number; liars: number }> {
  const { records, receipts, liars } = await fixture.bob.at('east').emergencies.open(emergency);
  const counts = receipts.map(
    (file) => verifyEmergencyReceipt(nobleBackend, fixture.genesis, file).nodes.length,
  );
  const texts = records.map(({ resource }) => new TextDecoder().decode(resource));
  return { texts, nodes: Math.min(...counts), liars: liars.length };
}

const boxesOf = ({ shares }: Pick<Grant, 'shares'>): CID[] => shares.flatMap(({ boxes }) => boxes);

const isOnDisk = (name: string, cid: CID): boolean =>
  holdsBlock(join(nodeFiles(dataDir, name).data, 'blocks'), cid);

async function opened(client: PhrClient, grant: Uint8Array): Promise<Uint8Array[]> {
  const { hits } = await client.sharing.search({ grant, keywords: '*' });
  const { receipts, records } = await client.sharing.openShared({ grant, hits });
  expect(records.length).toBe(hits.length);
  expect(hits.length).toBeGreaterThan(0);
  return [...receipts];
}

describe('institutions that join and leave a running network', () => {
  it('a fifth node joins, catches up, and votes in a set of five while a founding node is down', async () => {
    for (const name of ['north', 'east', 'south', 'west']) await fixture.maria.at(name).head();
    const before = await held('north', fixture.grant);
    expect(before.threshold).toBe(3);
    const depositsBefore = await deposits();
    expect(depositsBefore.map(({ threshold, epoch }) => [threshold, epoch])).toEqual([
      [3, 0],
      [3, 0],
    ]);
    expect(await readInEmergency()).toEqual({ texts: [CARD], nodes: 3, liars: 0 });
    for (const box of boxesOf(before)) expect(isOnDisk('west', box)).toBe(true);
    const { node, fromHeight } = await addNode(dataDir, { io: quiet });
    expect(node.name).toBe('n5');
    const all = await views();
    expect(all).toHaveLength(5);
    for (const { status } of all) {
      expect(status.validators).toHaveLength(5);
      expect(status.quorum).toBe(4);
    }
    // The old grant is reshared among five automatically, and its old shares are deleted from every disk.
    await wait(
      'five hold the old grant',
      async () => (await held('east', fixture.grant)).shares.length === 5,
    );
    expect(await held('east', fixture.grant)).toMatchObject({ threshold: 4, epoch: 1 });
    await wait('five hold the deposits', async () => (await deposits()).every(({ epoch }) => epoch === 1));
    for (const [i, deposit] of (await deposits()).entries()) {
      expect(deposit).toMatchObject({ threshold: 4, id: depositsBefore[i]!.id, endedHeight: null });
      expect(deposit.shares).toHaveLength(5);
    }
    const first = ['north', 'east', 'south', 'west'];
    const old = [before, ...depositsBefore].flatMap(boxesOf);
    await wait('the old shares are deleted', async () =>
      first.every((name) => old.every((box) => !isOnDisk(name, box))),
    );
    for (const { sealed } of depositsBefore)
      for (const name of first) expect(isOnDisk(name, sealed)).toBe(true);
    // The quorum is 4 of 5, so with south down nothing commits without the fifth node's vote.
    await signalNode(dataDir, 'south', 'SIGKILL');
    const { height } = await fixture.maria
      .at('east')
      .records.upload({ patient: fixture.maria.keys.id, records: heartRateRecords(4) })
      .then(() => fixture.maria.at('east').head());
    expect(height).toBeGreaterThanOrEqual(fromHeight);
    // The threshold is the same, so the delegate needs the fifth node's conversions for a grant that predates
    // it.
    for (const receipt of await opened(fixture.bob.at('east'), fixture.grant)) {
      const { proxies } = verifyReceipt(nobleBackend, fixture.genesis, receipt);
      expect(proxies.map(toHex)).toContain(all.find(({ node: { name } }) => name === 'n5')!.status.node);
    }
    // Emergency access also needs shares from four of the five nodes, including the new one.
    expect(await readInEmergency()).toEqual({ texts: [CARD], nodes: 4, liars: 0 });
    startDevnetNode(dataDir, 'south');
    await wait('south is back', async () => {
      const heights = (await views()).map(({ status }) => status.hash);
      return heights.length === 5 && new Set(heights).size === 1;
    });
    passed += 1;
  });

  it('new grants include the fifth node as a proxy, and people can register there', async () => {
    const { maria, bob } = fixture;
    const { grant } = await maria.at('west').sharing.grant({
      patient: maria.keys.id,
      delegate: bob.keys.id,
      categories: ['vital-signs'],
      months: ['2026-11'],
      purpose: 'TREAT',
      expiresAtMs: Date.now() + 86_400_000,
    });
    const receipts = await opened(bob.at('east'), grant);
    const { proxies } = verifyReceipt(nobleBackend, fixture.genesis, receipts[0]!);
    expect(proxies.length).toBe(4);
    const keys = derivePersonKeys(fixture.backend, seededPersonRoot(plan.seed, 'newcomer'));
    const fifth = (await views()).find(({ node }) => node.name === 'n5')!;
    const { fingerprint } = await maria.at('west').consortium.view();
    const newcomer = await clientAt('n5', keys, fingerprint);
    await newcomer.people.register({ role: 'patient', home: Buffer.from(fifth.status.node, 'hex') });
    const approver = await clientAt('n5', administrator('n5-admin-1'), fingerprint);
    const { remaining } = await approver.people.approve(keys.id);
    expect(remaining).toBe(0);
    // Old and new nodes agree on the order of registrations, and the client gets the list without reading
    // blocks.
    asked.length = 0;
    const homes = (await views()).map(({ status }) => Buffer.from(status.node, 'hex'));
    const { entries } = await approver.people.listed(homes, ['patient']);
    const ids = entries.map(({ person }) => toHex(person.id));
    expect([ids[0], ids.includes(toHex(tina.id))]).toEqual([toHex(keys.id), true]);
    expect(asked.filter((url) => url.includes('/chain/') || url.includes('/ledger/'))).toEqual([]);
    passed += 1;
  });

  it('the first institution leaves, and the remaining nodes serve existing grants and store new records', async () => {
    const { maria, bob, grant } = fixture;
    const { fingerprint, members } = await maria.at('west').consortium.view();
    const north = members.find(({ name }) => name === 'north')!;
    const voters = [];
    for (const home of ['east', 'south', 'west', 'n5'])
      for (const which of [1, 2])
        voters.push(await clientAt(home, administrator(`${home}-admin-${which}`), fingerprint));
    const [first] = voters;
    const { height } = await first!.head();
    const { hash } = await first!.consortium.remove({ institution: north.id, fromHeight: height + 10 });
    const fromHeight = await voteUntilDecided(voters, hash, signal);
    await wait('the change is in force', async () =>
      (await views())
        .filter(({ node }) => node.name !== 'north')
        .every(({ status }) => status.height >= fromHeight - 1 && status.validators.length === 4),
    );
    await wait('the others hang up on north', async () => {
      const left = (await views()).find(({ node }) => node.name === 'north');
      return left !== undefined && left.status.validators.every(({ connected, self }) => self || !connected);
    });
    await signalNode(dataDir, 'north', 'SIGKILL');
    await maria.at('east').records.upload({ patient: maria.keys.id, records: heartRateRecords(4) });
    // The old grant is reshared among the four remaining nodes, so it still tolerates one node being down.
    await wait('four hold the old grant', async () => (await held('east', grant)).epoch === 2);
    await wait('four hold the deposits', async () => (await deposits()).every(({ epoch }) => epoch === 2));
    await signalNode(dataDir, 'south', 'SIGKILL');
    const receipts = await opened(bob.at('east'), grant);
    for (const receipt of receipts)
      expect(verifyReceipt(nobleBackend, fixture.genesis, receipt).proxies).toHaveLength(3);
    expect(await readInEmergency()).toEqual({ texts: [CARD], nodes: 3, liars: 0 });
    startDevnetNode(dataDir, 'south');
    await wait('south is back', async () =>
      (await views()).some(({ node, status }) => node.name === 'south' && status.condition === 'working'),
    );
    const audit = await maria.at('south').audit.export(maria.keys.id);
    expect(verifyAudit(nobleBackend, fixture.genesis, audit).lines.length).toBeGreaterThan(3);
    passed += 1;
  });

  it('a client with only the genesis is asked to compare the fingerprint, and a node restarts from its own ledger', async () => {
    const { maria } = fixture;
    const { fingerprint } = await maria.at('east').consortium.view();
    const fresh = await clientAt('west', maria.keys);
    const refused: unknown = await fresh.head().catch((error: unknown) => error);
    expect(refused).toBeInstanceOf(ClientError);
    expect(refused).toMatchObject({ code: 'members-unconfirmed', facts: { fingerprint } });
    expect((await (await clientAt('west', maria.keys, fingerprint)).head()).height).toBeGreaterThan(0);
    for (const name of ['n5', 'east']) {
      await signalNode(dataDir, name, 'SIGKILL');
      startDevnetNode(dataDir, name);
    }
    await wait('both are back', async () =>
      (await views()).some(({ node, status }) => node.name === 'n5' && status.condition === 'working'),
    );
    await maria.at('south').records.upload({ patient: maria.keys.id, records: heartRateRecords(4) });
    const log = readFileSync(nodeFiles(dataDir, 'n5').log, 'utf8');
    expect(log).not.toContain('sync-refused');
    expect(toHex(maria.keys.id)).toHaveLength(64);
    passed += 1;
  });
});
