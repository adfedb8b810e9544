/**
 * Imports the given number of megabytes of Apple Health data as `phr import` does, and prints the growth of
 * the retained heap and of the process, in MiB. The retained heap is read after a full collection, since
 * automatic collection depends on the machine's load.
 */
import process from 'node:process';
import { importAppleHealth } from './parsers.ts';
import { generateAppleHealthExport } from './apple-health-generator.ts';

const encoder = new TextEncoder();
const bytesWanted = Number(process.argv[2]) * 1e6;

function* exportFile(): Generator<Uint8Array> {
  yield encoder.encode('<?xml version="1.0" encoding="UTF-8"?>\n<HealthData locale="en_GB">\n');
  let made = 0;
  for (let seed = 0; made < bytesWanted; seed += 1) {
    const piece = encoder.encode(generateAppleHealthExport(100, { seed, isFragment: true }));
    made += piece.length;
    yield piece;
  }
  yield encoder.encode('</HealthData>\n');
}

const heldBytes = (): number => {
  global.gc?.();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
};

const before = { held: heldBytes(), resident: process.memoryUsage.rss() };
let records = 0;
let most = before;
for await (const item of importAppleHealth(exportFile(), { subject: 'Patient/1' })) {
  if (item.kind === 'record') records += 1;
  if (records % 5_000 !== 0) continue;
  const resident = Math.max(most.resident, process.memoryUsage.rss());
  most = { held: Math.max(most.held, heldBytes()), resident };
}
const mebibytes = (bytes: number): number => bytes / 1048576;
process.stdout.write(
  JSON.stringify({
    records,
    heldMiB: mebibytes(most.held - before.held),
    grownMiB: mebibytes(most.resident - before.resident),
  }),
);
