/** Networks of the first release, and of each since 0.4.0, keep working while their nodes are updated one at a time. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RULES_KNOWN } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import { ROOT } from '../../scripts/devnet/entry-points.ts';
import { startDevnetNode, STOP_GRACE_MS } from '../../scripts/devnet/processes/lifecycle.ts';
import { terminateProcesses } from '../../scripts/devnet/processes/process-table.ts';
import { inspectNodes, waitReady } from '../../scripts/devnet/processes/readiness.ts';
import { seededPersonKeys } from '../../scripts/devnet/seeded-keys.ts';
import { readDevnetState } from '../../scripts/devnet/state-file.ts';
import { unpackReleasedPhr } from '../support/released-programs.ts';
import { until } from '../until.ts';
import {
  expectFirstProgramOutput,
  expectPatientCanWrite,
  expectProgramOutput,
  ReleasedNetwork,
  releasedStatusOutput,
  unpackFirstPhr,
} from './support/released-network.ts';

const { version: CURRENT } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
  version: string;
};

/**
 * Updates one node. A doctor sends one request while the node is down and another when it is back; all four nodes must
 * then agree on the latest block.
 */
async function update(
  { dataDir, plan }: ReleasedNetwork,
  name: string,
  doctor: PhrClient,
  [first, second]: readonly [string, string],
): Promise<void> {
  const ask = async (account: string): Promise<void> => {
    const { id } = seededPersonKeys(doctor.backend, plan.seed, account);
    await doctor.sharing.requestAccess({ patient: id, to: id });
  };
  const running = readDevnetState(dataDir)!.processes.get(name)!;
  expect(await terminateProcesses([running], STOP_GRACE_MS)).toEqual([]);
  await ask(first);
  startDevnetNode(dataDir, name);
  await waitReady(dataDir, [name], { timeoutMs: 300_000 });
  await ask(second);
  await until(async () => {
    const views = await inspectNodes(dataDir);
    const blocks = views.map((view) =>
      view.answers ? `${view.status.height} ${view.status.hash}` : view.reason,
    );
    expect(new Set(blocks).size, blocks.join(', ')).toBe(1);
  });
}

describe('a network of release 0.1.0', () => {
  const network = new ReleasedNetwork('0.1.0');
  const { dataDir } = network;
  const firstPhr = unpackFirstPhr(network);

  beforeAll(() => network.start(firstPhr));
  afterAll(() => network.stop());

  /** Returns the names of the nodes that run the current version. Nodes of 0.1.0 report no rules version. */
  const updated = async (): Promise<string[]> =>
    (await inspectNodes(dataDir)).flatMap((view) =>
      view.answers && view.status.rules !== undefined ? [view.node.name] : [],
    );

  it('two institutions update in turn, and the network commits blocks that need votes from both releases', async () => {
    expect(await updated()).toEqual([]);
    // The current client refuses to sign in by passphrase at a 0.1.0 node, because that node could then run an
    // offline guessing attack.
    await expect(network.signIn('elena-petrova', 3)).rejects.toMatchObject({ code: 'unreachable' });
    const doctor = await network.signIn('elena-petrova', 3, 'keys');
    await update(network, 'north', doctor, ['mei-tanaka', 'tomasz-nowak']);
    await update(network, 'south', doctor, ['grace-okafor', 'johnnie-hermiston']);
    expect(await updated()).toEqual(['north', 'south']);
  });

  it("the old release's CLI reads every record byte for byte", async () => {
    await expectFirstProgramOutput(network);
  });

  it('a patient signs in with her old passphrase, finds her records and adds one', async () => {
    await expectPatientCanWrite(network);
  });

  it('an updated node is ready, and does not report older members as refusing records', async () => {
    const north = async () => {
      const view = (await inspectNodes(dataDir)).find(({ node }) => node.name === 'north');
      return view?.answers ? view.status : undefined;
    };
    // After 15 seconds, north has probed the older members twice.
    await until(async () => expect(Date.now() - (await north())!.startedAtMs).toBeGreaterThan(15_000));
    const { isReady, validators } = (await north())!;
    expect([isReady, validators.filter(({ refusal }) => refusal !== undefined)]).toEqual([true, []]);
  });

  it.each([
    ['west', 'has not been updated (control)'],
    ['north', 'has been updated'],
  ])("the old release's phr status reports a working network at node %s, which %s", async (node) => {
    expect(await releasedStatusOutput(firstPhr, network, node)).toContain('working');
  });
});

describe.each([
  { release: '0.4.0', rules: 5 },
  { release: '0.5.0', rules: 6 },
  { release: '0.6.0', rules: 6 },
  { release: '0.7.0', rules: 6 },
  { release: '0.8.0', rules: 7 },
  { release: '0.9.0', rules: 7 },
] as const)('a network of release $release', ({ release, rules }) => {
  const network = new ReleasedNetwork(release);
  const oldPhr = unpackReleasedPhr(release, join(network.scratch, 'installed'));
  const knownRules = async () =>
    (await inspectNodes(network.dataDir)).map((view) => view.answers && view.status.rules?.known);
  /** The rules cannot tell two releases apart that know the same version. */
  const releases = async () =>
    (await inspectNodes(network.dataDir)).map(
      (view) => view.answers && view.status.validators.find(({ self }) => self)?.release,
    );

  beforeAll(() => network.start(oldPhr));
  afterAll(() => network.stop());

  it('commits blocks that need votes from both releases, and the old program reads everything', async () => {
    expect(await knownRules()).toEqual([rules, rules, rules, rules]);
    const doctor = await network.signIn('elena-petrova', 3, 'keys');
    await update(network, 'east', doctor, ['mei-tanaka', 'tomasz-nowak']);
    await update(network, 'south', doctor, ['grace-okafor', 'johnnie-hermiston']);
    expect(await knownRules()).toEqual([rules, RULES_KNOWN, RULES_KNOWN, rules]);
    expect(await releases()).toEqual([release, CURRENT, CURRENT, release]);
    await expectProgramOutput(network);
  });

  /** A patient who has no doctor, her administrator, and a doctor of each of two teams. */
  async function signInAroundClosure() {
    const [ward, practice] = [
      await network.signIn('noor-jansen', 2, 'keys'),
      await network.signIn('elena-petrova', 2, 'keys'),
    ];
    const admin = await network.signIn(network.plan.nodes[2]!.administrators[0]!, 2, 'keys');
    const patient = await network.signIn('wrongly-closed', 2, 'keys');
    return { ward, practice, admin, patient, id: patient.keys.id };
  }

  it.runIf(release === '0.7.0')('cannot reopen a wrongly closed record whose care has ended', async () => {
    const { ward, admin, patient, id } = await signInAroundClosure();
    const team = (await ward.teams.mine())[0]!.id;
    await patient.people.register({ role: 'patient', home: admin.nodeId });
    await admin.people.approve(id);
    await patient.chart().create({ resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } });
    await patient.carePeriods.open({ patient: id, team });
    for (const one of [ward, admin]) await one.cards.close(id, { reason: 'death', survivor: null });
    await ward.carePeriods.end(id, team);
    const reopening = patient.submit('person.close', { patient: id, closure: null });
    await expect(reopening).rejects.toMatchObject({ reason: 'role-not-allowed' });
  });

  it('runs the newest rules once every node is updated, and keeps working', async () => {
    const other = await network.signIn('noor-jansen', 2, 'keys');
    await update(network, 'north', other, ['amal-haddad', 'luna-mccullough']);
    await update(network, 'west', other, ['grace-okafor', 'johnnie-hermiston']);
    expect(await releases()).toEqual([CURRENT, CURRENT, CURRENT, CURRENT]);
    await network.adoptRules(RULES_KNOWN);
    await expectPatientCanWrite(network);
    expect(await releasedStatusOutput(oldPhr, network, 'east')).toContain('working');
  });

  it.runIf(release === '0.7.0')('reopens that record after the vote, and a new team reads it', async () => {
    const { practice, admin, patient, id } = await signInAroundClosure();
    for (const one of [patient, admin]) await one.cards.close(id, null);
    await patient.carePeriods.open({ patient: id, team: (await practice.teams.mine())[0]!.id });
    const { entries } = await practice.chart({ patient: id }).search({ type: 'AllergyIntolerance' });
    expect(entries).toMatchObject([{ resource: { code: { text: 'Penicillin' } } }]);
  });
});
