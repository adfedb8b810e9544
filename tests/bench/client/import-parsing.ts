/**
 * Measures how fast files are parsed into records: MB/s, records/s and peak memory, with each format in its
 * own process, plus keyword extraction. The baseline in the same run is `JSON.parse` of the bundle.
 *
 * Run: `node tests/bench/client/import-parsing.ts [megabytes of Apple Health [format]]`. The defaults are 64
 * and all formats, and the other files scale with the size. The memory limit of 350 MiB is stated for 1024.
 * Exits with 1 if the limit is exceeded.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import process from 'node:process';
import {
  categoryOf,
  clinicalMonthOf,
  encodeObservation,
  importAppleHealth,
  importBundle,
  importCsv,
  importNdjson,
  keywordsOf,
  parseBundle,
  simulateWearable,
  type ImportItem,
} from '#client/clinical';
import { peakMemoryBytes } from '../../../cli/terminal/peak-memory.ts';
import { generateAppleHealthExport } from '../../unit/clinical/import/apple-health-generator.ts';

const RSS_BYTES_MAX = 350 * 1024 * 1024;
const megabytes = Number(process.argv[2] ?? 64);
const encoder = new TextEncoder();
const luna = readFileSync(
  new URL(
    '../../fixtures/fhir/Luna60_McCullough561_6662f0ca-b617-4e02-8f55-7275e9f49aa0.json',
    import.meta.url,
  ),
);

interface Measured {
  readonly bytes: number;
  readonly records: number;
  readonly others: number;
  readonly seconds: number;
}

async function measured(items: AsyncIterable<ImportItem>): Promise<Measured> {
  const begun = performance.now();
  let [bytes, records, others] = [0, 0, 0];
  for await (const item of items) {
    bytes = item.bytesRead;
    if (item.kind === 'record') records += 1;
    else others += 1;
  }
  return { bytes, records, others, seconds: (performance.now() - begun) / 1000 };
}

const show = (name: string, { bytes, records, others, seconds }: Measured): void => {
  const rate = (bytes / 1e6 / seconds).toFixed(1);
  process.stdout.write(
    `${name.padEnd(22)} ${(bytes / 1e6).toFixed(0).padStart(5)} MB ${rate.padStart(7)} MB/s ${(records / seconds).toFixed(0).padStart(8)} records/s  ${records} records, ${others} others, memory at most ${(peakMemoryBytes() / 1048576).toFixed(0)} MiB\n`,
  );
};

/** Streams an export of about this size, without holding it in memory. */
function* apple(bytesWanted: number): Generator<Uint8Array> {
  yield encoder.encode('<?xml version="1.0" encoding="UTF-8"?>\n<HealthData locale="en_GB">\n');
  let made = 0;
  for (let seed = 0; made < bytesWanted; seed += 1) {
    const piece = encoder.encode(generateAppleHealthExport(100, { seed, isFragment: true }));
    made += piece.length;
    yield piece;
  }
  yield encoder.encode('</HealthData>\n');
}

function* wearableLines(count: number): Generator<Uint8Array> {
  const init = { seed: 1, subject: 'Patient/1', startMs: 0, endMs: count * 5_000, intervalMs: 5_000 };
  for (const reading of simulateWearable(init)) {
    yield encodeObservation(reading);
    yield encoder.encode('\n');
  }
}

function* table(count: number): Generator<Uint8Array> {
  yield encoder.encode('time,heart rate,systolic,diastolic,temperature [degF],spo2\n');
  for (let i = 0; i < count; i += 1) {
    const time = new Date(Date.UTC(2026, 0, 1) + i * 60_000).toISOString();
    yield encoder.encode(
      `${time},${60 + (i % 50)},${110 + (i % 40)},${65 + (i % 20)},98.${i % 10},${94 + (i % 6)}\n`,
    );
  }
}

/** Returns the fastest of five runs, in milliseconds. */
function best(work: () => void): number {
  const times = Array.from({ length: 5 }, () => {
    const begun = performance.now();
    work();
    return performance.now() - begun;
  });
  return Math.min(...times);
}

const size = Math.max(1, Math.round(megabytes / 64));
const FORMATS: Readonly<Record<string, () => AsyncIterable<ImportItem>>> = {
  'apple-health': () => importAppleHealth(apple(megabytes * 1e6), { subject: 'Patient/1' }),
  csv: () => importCsv(table(20_000 * size), { subject: 'Patient/1' }),
  ndjson: () => importNdjson(wearableLines(50_000 * size)),
  bundle: () => importBundle([luna]),
};

const [, , , format = ''] = process.argv;
const items = FORMATS[format];
if (items) {
  show(format, await measured(items()));
  process.exit(peakMemoryBytes() > RSS_BYTES_MAX ? 1 : 0);
}
process.stdout.write(
  `Node ${process.version}, ${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)} at the start\n`,
);
const broken = Object.keys(FORMATS).filter((name) => {
  const args = [import.meta.filename, String(megabytes), name];
  return spawnSync(process.execPath, args, { stdio: 'inherit' }).status !== 0;
});
// Generate the data again without importing it, to subtract that time.
const begun = performance.now();
let generated = 0;
for (const piece of apple(megabytes * 1e6)) generated += piece.length;
const generation = (performance.now() - begun) / 1000;
process.stdout.write(
  `${generation.toFixed(1)} s of apple-health are the making of the file of ${(generated / 1e6).toFixed(0)} MB\n`,
);
const parsing = best(() => void JSON.parse(luna.toString()));
const importing = best(() => void parseBundle(luna));
process.stdout.write(
  `bundle of 223 entries with their bytes ${importing.toFixed(1)} ms, JSON.parse alone ${parsing.toFixed(1)} ms: ${(importing / parsing).toFixed(1)} times\n`,
);
const { entries } = parseBundle(luna);
let keywords = 0;
const extracting = best(() => {
  keywords = 0;
  for (const { resource } of entries) {
    const context = { category: categoryOf(resource), month: clinicalMonthOf(resource) };
    keywords += keywordsOf(resource, context).length;
  }
});
process.stdout.write(
  `keywords               ${((entries.length / extracting) * 1000).toFixed(0)} records/s, ${((keywords / extracting) * 1000).toFixed(0)} keywords/s (${(keywords / entries.length).toFixed(1)} a record)\n`,
);
if (broken.length > 0) {
  process.stderr.write(`memory: over the bound of ${RSS_BYTES_MAX} bytes, or failed: ${broken.join(', ')}\n`);
  process.exitCode = 1;
}
