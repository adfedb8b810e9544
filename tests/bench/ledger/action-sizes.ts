/**
 * The bytes that everyday actions add to a node of four members: `node tests/bench/ledger/action-sizes.ts`.
 * Nobody else uses the network, so the actions share no block's header or certificate. The blocks go through a node's
 * own store, because its chain file also keeps the rows that each block changed.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { decodeBlock, decodeCertificate } from '#consensus';
import { findChainFile, openLedgerStore } from '#storage';
import { LedgerApplication } from '../../../node/ledger/ledger-application.ts';
import { ChainFile, sizeOf } from '../../../storage/ledger/chain-file.ts';
import { chartJobs } from '../../unit/sdk/scale/page-jobs.ts';
import { openReadWard } from '../../unit/sdk/scale/saved-worlds.ts';
import { clientOf } from '../../unit/sdk/scale/realistic-world.ts';
import { stayRecord } from '../../unit/sdk/scale/stay-records.ts';

/** How often each action happens in a patient's year, as docs/reference/DEPLOYMENT.md assumes. */
const YEAR = {
  'first screen on a new device': 70,
  'save a note in the open chart': 35,
  'write ten entries together': 10,
  'default share': 1,
  'the colleague opens the default share': 1,
};

const world = await openReadWard({ patients: 1, years: 1 });
const { network, ward } = world;
const sum = (numbers: number[]): number => numbers.reduce((total, one) => total + one, 0);
const bytesOf = (parts: Uint8Array[]): number => sum(parts.map(({ length }) => length));
const measure = (action: string) => ({
  action,
  height: network.height,
  state: bytesOf(network.save().rows.flat()),
  content: bytesOf([...network.blocks.values(), ...network.deletedBlocks.values()]),
});

/** The size of each block's entry in a node's chain file, from height 1. */
async function chainFileSizes(): Promise<number[]> {
  const { backend, genesis, chainId } = network;
  const directory = mkdtempSync(join(tmpdir(), 'phr-sizes-'));
  const store = openLedgerStore(directory);
  const application = new LedgerApplication({
    backend,
    genesis,
    chainId,
    store,
    now: Date.now,
    logger: { debug() {}, info() {}, warn() {}, error() {} },
    rulesKnownBy: () => undefined,
  });
  for (const { block, certificate } of network.chain)
    await application.commit(decodeBlock(block), decodeCertificate(certificate));
  store.close();
  const file = new ChainFile(findChainFile(directory)!, 'r');
  const sizes = [...file.positions()].map(([height, position]) => sizeOf(file.read(position, height)!));
  file.close();
  rmSync(directory, { recursive: true });
  return sizes;
}

const totals = [measure('start')];
network.commit([]);
totals.push(measure('an empty block'));
for await (const [job] of chartJobs(world)) totals.push(measure(job));
const { cards, records } = clientOf(network, 'consultant');
const patient = world.patients[0]!;
await records.upload({
  patient,
  records: Array.from({ length: 10 }, (_, i) => stayRecord(patient, i, network.timeMs)),
});
totals.push(measure('write ten entries together'));
const profile = { family: 'Berg', given: 'Erna', birthDate: '1941-03-02' };
await cards.enrol({ profile, team: ward, emergency: true });
totals.push(measure('enrol a patient'));

const entries = await chainFileSizes();
const costs = new Map(
  totals.slice(1).map(({ action, height, state, content }, i) => {
    const before = totals[i]!;
    const chain = sum(entries.slice(before.height, height));
    return [action, [height - before.height, chain, state - before.state, content - before.content]];
  }),
);
const inYear = (column: number): number =>
  sum(Object.entries(YEAR).map(([action, times]) => times * costs.get(action)![column]!));
costs.set('a patient’s year', [0, 1, 2, 3].map(inYear));

console.log('| action | blocks | chain file, kB | state, kB | sealed content, kB |');
console.log('| --- | --- | --- | --- | --- |');
for (const [action, [blocks, ...bytes]] of costs)
  console.log(`| ${[action, blocks, ...bytes.map((one) => (one / 1000).toFixed(1))].join(' | ')} |`);
