/** A network of the last release keeps working while its nodes are updated one at a time. */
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
import { LAST_RELEASE, unpackReleasedPhr } from '../support/released-programs.ts';
import { until } from '../until.ts';
import {
  expectPatientCanWrite,
  expectProgramOutput,
  ReleasedNetwork,
  releasedStatusOutput,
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

describe(`a network of release ${LAST_RELEASE}`, () => {
  const release = LAST_RELEASE;
  const rules = 7;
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

  it('runs the newest rules once every node is updated, and keeps working', async () => {
    const other = await network.signIn('noor-jansen', 2, 'keys');
    await update(network, 'north', other, ['amal-haddad', 'luna-mccullough']);
    await update(network, 'west', other, ['grace-okafor', 'johnnie-hermiston']);
    expect(await releases()).toEqual([CURRENT, CURRENT, CURRENT, CURRENT]);
    await network.adoptRules(RULES_KNOWN);
    await expectPatientCanWrite(network);
    expect(await releasedStatusOutput(oldPhr, network, 'east')).toContain('working');
  });
});
