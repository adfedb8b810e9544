/**
 * Measures a file's way from a member with a shaped upload, and the saves of another patient meanwhile:
 *
 * `node tests/bench/network/shaped-line.ts [members] [Mbit/s] [MB] [round trip in ms] [released]`
 *
 * With the last word, every node runs the last release.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { saveMeanwhile, ShapedNetwork } from '../../e2e/support/shaped-network.ts';

const [members = 4, mbitPerSecond = 100, megabytes = 60, roundTripMs = 0] = process.argv
  .slice(2, 6)
  .map(Number);
const isReleased = process.argv[6] === 'released';
const POLL_MS = 50;

await using network = await ShapedNetwork.start(members, isReleased ? [...Array(members).keys()] : []);
const [maria, omar] = [await network.enrol('maria', 'patient', 0), await network.enrol('omar', 'patient', 0)];
network.lines[0]!.mbitPerSecond = mbitPerSecond;
for (const line of network.lines) line.delayMs = roundTripMs / 2;

const total = (): number => network.sentBy(0).reduce((sum, bytes) => sum + bytes);
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
const file = new File([randomBytes(megabytes * 1e6)], 'scan.dcm');
const [sentBefore, startMs] = [total(), performance.now()];

async function send(): Promise<void> {
  await maria.chart().addDocument(file);
  console.log(`saved after ${seconds(performance.now() - startMs)}`);
  // A pilot's save does not wait for the second copy.
  while (total() - sentBefore < file.size) await delay(POLL_MS);
  console.log(`on a second disk after ${seconds(performance.now() - startMs)}`);
  await network.untilQuiet(0);
}

const saves = (await saveMeanwhile(omar, send())).toSorted((a, b) => a - b);
console.log(`sent ${((total() - sentBefore) / file.size).toFixed(2)} times the file's size`);
if (saves.length > 0)
  console.log(
    `${saves.length} other saves: median ${seconds(saves[saves.length >> 1]!)}, slowest ${seconds(saves.at(-1)!)}`,
  );
console.log(`connections lost: ${network.logged('peer-down')}`);
