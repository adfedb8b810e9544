/** In a network of five real nodes, a practice hands its patients over with `phr`, and its institution leaves. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { recoveryCodeOf, toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { voteUntilDecided } from '../../scripts/devnet/commands/add-node.ts';
import { foundTeam } from '../../scripts/devnet/found-team.ts';
import { genesisFile } from '../../scripts/devnet/prepare.ts';
import { phr } from '../unit/cli/run-phr.ts';
import { FourNodes, pollUntilDefined, type NodeName } from './support/four-nodes.ts';

let nodes: FourNodes;
let hasFailed = true;

beforeAll(async () => {
  nodes = await FourNodes.open('hand-over', 25_400, undefined, { size: 5 });
});
afterAll(async () => {
  vi.useRealTimers();
  await nodes?.close(hasFailed);
});

async function settle(): Promise<void> {
  const heights = () => nodes.plan.nodes.flatMap(({ name }) => nodes.status(name)?.height ?? []);
  const height = Math.max(...heights());
  await pollUntilDefined(() => Math.min(...heights()) >= height || undefined, `block ${height}`);
}

async function openPlace(name: NodeName) {
  const doctor = await nodes.admit(`doctor of ${name}`, 'doctor', name);
  const partner = await nodes.admit(`partner of ${name}`, 'doctor', name);
  const [admin, second] = nodes.administrators(name);
  await admin.identities.ensureKey();
  for (const { account } of [doctor, admin]) await account.addRecoveryCode();
  return { name, doctor, admin, second, team: await foundTeam(name, [admin, second], [doctor, partner], {}) };
}

async function run(command: string, { keys }: PhrClient, at: NodeName) {
  await settle();
  const cwd = join(nodes.dataDir, '..');
  writeFileSync(join(cwd, 'code'), recoveryCodeOf(keys.root), { mode: 0o600 });
  const { apiUrl } = nodes.plan.nodes.find(({ name }) => name === at)!;
  const signIn = `--node ${apiUrl} --genesis ${genesisFile(nodes.dataDir)} --recovery-code-file code`;
  const { code, out, err } = await phr(`${command} ${signIn}`.split(' '), { cwd });
  return `exit ${code} ${out}${err}`;
}

it('a practice hands over its patients and leaves, and they get new cards', async () => {
  const [north, east, south] = [await openPlace('north'), await openPlace('east'), await openPlace('south')];
  const patients = [];
  for (const given of ['Rut', 'Ulf', 'Liv']) {
    const profile = { given, family: 'Sandvik', birthDate: '1941-03-02' };
    const { patient } = await north.doctor.cards.enrol({ profile, team: north.team, emergency: true });
    await north.doctor
      .chart({ patient })
      .create({ resourceType: 'AllergyIntolerance', code: { text: given } });
    patients.push({ patient, given });
  }
  await north.admin.teams.propose({
    team: north.team,
    name: 'north',
    leads: [north.doctor.keys.id],
    successor: east.team,
  });
  await north.second.teams.approve((await north.second.teams.pending(north.admin.nodeId))[0]!);

  expect(await run('team hand-over', north.doctor, 'north')).toMatch(/^exit 0 .*Handed over 3 patients/s);
  expect(await run('team hand-over', north.admin, 'north')).toMatch(/^exit 0 .*Asked to move 3 patients/s);
  expect(await run('team hand-over', east.admin, 'east')).toMatch(/^exit 3 .*three days: 3 patients/s);
  // This moves the clock of `phr` too.
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 3 * DAY_MS + 60_000, shouldAdvanceTime: true });
  expect(await run('team hand-over', east.admin, 'east')).toMatch(/^exit 0 .*Received 3 patients/s);
  expect(await run('team hand-over', east.doctor, 'east')).toMatch(/^exit 0 .*names of 3 patients/s);

  const removal = `member remove --institution ${toHex(north.admin.nodeId)} --json --from-height ${nodes.status('east')!.height + 12}`;
  const proposed = await run(removal, east.admin, 'east');
  expect(proposed).toContain('"leftBehind":{"patients":0,');
  const proposal = Buffer.from(/"proposal":"(\w+)"/.exec(proposed)![1]!, 'hex');
  const voters = ['east', 'south', 'west', 'n5'].flatMap((name) => nodes.administrators(name));
  await voteUntilDecided(
    voters.map(({ keys }) => nodes.client(keys, 'east')),
    proposal,
    new AbortController().signal,
  );
  await pollUntilDefined(() => nodes.status('east')?.validators.length === 4 || undefined, 'four members');
  await nodes.stop('north');
  await pollUntilDefined(() => nodes.status('east')?.networkKey?.pending === 0 || undefined, 'network key');

  for (const { patient, given } of patients) {
    const { card } = await east.doctor.cards.issue(patient);
    await east.admin.teams.approve((await east.admin.teams.pending(east.admin.nodeId))[0]!);
    await east.doctor.cards.activate(patient);
    await settle();
    const { matches } = await south.doctor.identities.find({
      familyName: 'Sandvik',
      givenNames: given,
      birthDate: '1941-03-02',
    });
    expect(matches).toMatchObject([{ person: patient, institution: east.admin.nodeId }]);
    await south.doctor.carePeriods.admit({ card, team: south.team });
    const { entries } = await south.doctor.chart({ patient }).search({ type: 'AllergyIntolerance' });
    expect(entries.map(({ resource }) => resource.code.text)).toEqual([given]);
  }
  hasFailed = false;
});
