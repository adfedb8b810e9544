/** Files cross a clinic's slow line with default options, while everything else goes on. North has the slow upload. */
import { randomBytes, randomUUID } from 'node:crypto';
import { expect, it } from 'vitest';
import type { PhrClient } from '#client';
import { findProblems } from '#node/monitoring/problems.ts';
import { uploadDocument } from '../../dashboard/app/worker/patient/uploads.ts';
import { benchWorkerContext } from '../bench/dashboard/worker-context.ts';
import { saveMeanwhile, ShapedNetwork, shareDocuments } from './support/shaped-network.ts';

const [NORTH, EAST] = [0, 1];
const LONG = { timeout: 1_500_000 };

const UPLOADERS = {
  SDK: (patient: PhrClient, file: File) => patient.chart().addDocument(file),
  pages: (patient: PhrClient, file: File) =>
    uploadDocument(benchWorkerContext(patient, 'patient'), {
      upload: randomUUID(),
      file,
      title: 'Scan',
      date: new Date().toISOString(),
    }),
};

/** Enrols two patients at north and a colleague at east, then slows north's line. */
async function prepare(network: ShapedNetwork, mbitPerSecond: number, megabytes: number) {
  const [maria, omar] = [
    await network.enrol('maria', 'patient', NORTH),
    await network.enrol('omar', 'patient', NORTH),
  ];
  const bob = await network.enrol('bob', 'doctor', EAST);
  network.lines[NORTH]!.mbitPerSecond = mbitPerSecond;
  const bytes = randomBytes(megabytes * 1e6);
  const [sentBefore, lostBefore] = [network.sentBy(NORTH), network.logged('peer-down')];
  return {
    maria,
    omar,
    bob,
    bytes,
    file: new File([bytes], 'scan.dcm'),
    /** What north has sent to each member, in sizes of the file. */
    copies: () => network.sentBy(NORTH).map((sent, to) => (sent - sentBefore[to]!) / bytes.length),
    lostConnections: () => network.logged('peer-down') - lostBefore,
  };
}

const lineWarning = async (network: ShapedNetwork, member: number) =>
  findProblems(await network.status(member)).find(({ part }) => part === 'line')?.text;

it.for([
  { members: 2, mbit: 1, megabytes: 8, through: 'SDK' },
  { members: 2, mbit: 1, megabytes: 8, through: 'pages' },
  { members: 4, mbit: 2, megabytes: 10, through: 'SDK' },
  { members: 4, mbit: 2, megabytes: 10, through: 'pages' },
] as const)(
  '$megabytes MB from the $through cross $mbit Mbit/s among $members, once for each copy',
  LONG,
  async ({ members, mbit, megabytes, through }) => {
    await using network = await ShapedNetwork.start(members);
    const { maria, omar, bob, bytes, file, copies, lostConnections } = await prepare(
      network,
      mbit,
      megabytes,
    );

    const copied = UPLOADERS[through](maria, file).then(() => network.untilQuiet(NORTH));
    expect((await saveMeanwhile(omar, copied)).length).toBeGreaterThan(2);
    expect(copies().filter((sent) => sent >= 1).length).toBeGreaterThanOrEqual(Math.min(2, members - 1));
    expect(await lineWarning(network, NORTH)).toMatch(/^This node's line is (probably )?slow: it sent/);
    const holder = copies().findIndex((sent) => sent >= 1);
    expect(await lineWarning(network, holder)).toMatch(/^The line of north is (probably )?slow/);
    await network.untilCopied(NORTH);
    expect(Math.max(...copies())).toBeLessThan(1.3);

    const read = await shareDocuments(maria, bob);
    expect(bytes.equals(await read())).toBe(true);
    expect(lostConnections()).toBe(0);
    expect((await network.status(NORTH)).validators.filter(({ refusal }) => refusal)).toEqual([]);
  },
);

it(
  'a colleague reads a file that only the slow member holds yet, and it still crosses once',
  LONG,
  async () => {
    // Only a member of the last release calls a file saved before a second member has it.
    await using network = await ShapedNetwork.start(2, [NORTH]);
    const { maria, omar, bob, bytes, file, copies, lostConnections } = await prepare(network, 1, 8);
    await UPLOADERS.SDK(maria, file);
    const read = await shareDocuments(maria, bob);
    expect(copies()[EAST]).toBeLessThan(0.5);

    const reading = read();
    await saveMeanwhile(omar, reading);
    expect(bytes.equals(await reading)).toBe(true);
    await network.untilCopied(NORTH);
    expect(copies()[EAST]).toBeLessThan(1.3);
    expect(lostConnections()).toBe(0);
  },
);

it.for([
  { name: 'to a member of the last release, on a slow line', released: [EAST], mbit: 1, megabytes: 4 },
  { name: 'from a member of the last release', released: [NORTH], mbit: 20, megabytes: 8 },
])('a file crosses $name', LONG, async ({ released, mbit, megabytes }) => {
  await using network = await ShapedNetwork.start(2, released);
  const { maria, omar, bob, bytes, file, copies, lostConnections } = await prepare(network, mbit, megabytes);
  await saveMeanwhile(
    omar,
    UPLOADERS.SDK(maria, file).then(() => network.untilCopied(NORTH)),
  );
  expect(copies()[EAST]).toBeGreaterThan(1);
  expect(copies()[EAST]).toBeLessThan(1.3);
  expect(bytes.equals(await (await shareDocuments(maria, bob))())).toBe(true);
  expect(lostConnections()).toBe(0);
});
