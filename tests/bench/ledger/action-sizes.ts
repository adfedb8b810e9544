/**
 * The bytes that everyday actions add to the ledger of four members: `node tests/bench/ledger/action-sizes.ts`.
 * Nobody else uses the network, so the actions share no block's header or certificate.
 */
import { chartJobs } from '../../unit/sdk/scale/page-jobs.ts';
import { openReadWard } from '../../unit/sdk/scale/saved-worlds.ts';
import { clientOf } from '../../unit/sdk/scale/realistic-world.ts';
import { stayRecord } from '../../unit/sdk/scale/stay-records.ts';

const world = await openReadWard({ patients: 1, years: 1 });
const { network, ward } = world;
const sum = (parts: Uint8Array[]): number => parts.reduce((bytes, { length }) => bytes + length, 0);
const sizes = (): number[] => [
  sum(network.chain.flatMap(({ block, certificate }) => [block, certificate])),
  sum(network.save().rows.flat()),
  sum([...network.blocks.values(), ...network.deletedBlocks.values()]),
];

let [before, height] = [sizes(), network.height];
function report(action: string): void {
  const after = sizes();
  const kilobytes = after.map((bytes, i) => ((bytes - before[i]!) / 1000).toFixed(1));
  console.log(`| ${[action, network.height - height, ...kilobytes].join(' | ')} |`);
  [before, height] = [after, network.height];
}

console.log('| action | blocks | chain, kB | state, kB | sealed content, kB |');
console.log('| --- | --- | --- | --- | --- |');
network.commit([]);
report('an empty block');
for await (const [job] of chartJobs(world)) report(job);
const { cards, records } = clientOf(network, 'consultant');
const profile = { family: 'Berg', given: 'Erna', birthDate: '1941-03-02' };
const { patient } = await cards.enrol({ profile, team: ward, emergency: true });
report('enrol a patient');
await records.upload({
  patient,
  records: Array.from({ length: 10 }, (_, i) => stayRecord(patient, i, network.timeMs)),
});
report('write ten entries together');
