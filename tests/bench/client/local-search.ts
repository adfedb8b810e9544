import { loadavg } from 'node:os';
import { utf8 } from '#crypto';
import type { PhrClient, UploadRecord } from '#client/sdk';
import { CATEGORIES } from '#client/clinical';
import { recordCalls } from '../../../dashboard/app/worker/record/calls.ts';
import { NOVEMBER, openClinic, registerAndApprove } from '../../unit/sdk/support/clinic.ts';
import type { FakeNetwork } from '../../unit/sdk/support/fake-network.ts';
import { benchWorkerContext, browserLikeClient } from '../dashboard/worker-context.ts';

/**
 * Benchmarks on-device search over a long record, in one process without a network:
 *
 * node tests/bench/client/local-search.ts [records, default 5000] [years, default 40] [patients, default 200]
 * [generations, default 200]
 *
 * The client uses a browser's cryptography (JavaScript and the platform's Ed25519). Times are the processor
 * times of node and client together.
 */
const RECORDS = Number(process.argv[2] ?? 5000);
const YEARS = Number(process.argv[3] ?? 40);
const PATIENTS = Number(process.argv[4] ?? 200);
const GENERATIONS = Number(process.argv[5] ?? 200);
const NEW_RECORDS = 8;
const WORDS = 400;
const WORDS_EACH = 18;
const RUNS = 50;
/** The number of rows that a page requests. */
const LISTED = 60;
const DAY_MS = 24 * 3_600_000;

const print = (text: string): void => void process.stdout.write(`${text}\n`);
const load = (): string => (loadavg()[0] ?? 0).toFixed(1);

/** A small seeded generator, uniform enough for choosing words and months. */
function chance(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fffffff;
    return Math.floor((state / 0x80000000) * below);
  };
}

/** Records spread over the given years, or in the current month. */
function records(count: number, years: number, seed: number): UploadRecord[] {
  const next = chance(seed);
  return Array.from({ length: count }, (_, i) => {
    const month = years === 0 ? NOVEMBER : `${2026 - next(years)}-${String(next(12) + 1).padStart(2, '0')}`;
    const words = Array.from({ length: WORDS_EACH }, () => `word${Math.min(next(WORDS), next(WORDS))}`);
    return {
      resource: utf8(`{"resourceType":"Observation","id":"${seed}-${i}"}`),
      category: CATEGORIES[next(10)] ?? 'other',
      month,
      keywords: [...new Set(words)],
    };
  });
}

/** Measures processor time, which other load on the machine does not affect, and wall-clock time. */
async function timed<T>(work: () => Promise<T>): Promise<{ ms: number; wallMs: number; value: T }> {
  const [startMs, start] = [performance.now(), process.cpuUsage()];
  const value = await work();
  const { user, system } = process.cpuUsage(start);
  return { ms: (user + system) / 1000, wallMs: performance.now() - startMs, value };
}

const figuresOf = (samples: readonly number[]): string => {
  const sorted = samples.toSorted((a, b) => a - b);
  const at = (part: number): string => (sorted[Math.floor(sorted.length * part)] ?? Number.NaN).toFixed(1);
  return `p50 ${at(0.5)} ms, p95 ${at(0.95)} ms`;
};

async function longLife(
  network: FakeNetwork,
  writers: readonly PhrClient[],
  patient: Uint8Array,
): Promise<void> {
  for (const [i, writer] of writers.entries())
    await writer.records.upload({ patient, records: records(RECORDS / writers.length, YEARS, i + 1) });
  const { client, spent } = browserLikeClient(network, 'maria');
  await client.signIn();
  const everything = { patient, categories: CATEGORIES };
  const first = await timed(() => client.records.search({ ...everything, keywords: '*' }));
  const { hits, complete, matched } = first.value;
  if (hits.length !== RECORDS || !complete || matched !== 'device')
    throw new Error('not everything was found');
  print(
    `${RECORDS} records of ${YEARS} years, ${writers.length} writers, nothing kept: all listed and proven in ${first.ms.toFixed(0)} ms (wall ${first.wallMs.toFixed(0)}), ${(spent.bytes / 1e6).toFixed(1)} MB in ${spent.requests} requests`,
  );
  const samples: number[] = [];
  let found = 0;
  for (let i = 0; i < RUNS; i += 1) {
    const { ms, value } = await timed(() =>
      client.records.search({ ...everything, keywords: `word${i * 7}` }),
    );
    samples.push(ms);
    found += value.hits.length;
  }
  print(`a word: ${figuresOf(samples)}, ${(found / RUNS).toFixed(0)} hits on average`);
}

async function morning(network: FakeNetwork, administrator: PhrClient, doctor: PhrClient): Promise<void> {
  const patients: Uint8Array[] = [];
  for (let i = 0; i < PATIENTS; i += 1) {
    const client = await registerAndApprove(network, `patient ${i}`, 'patient');
    const patient = client.keys.id;
    await client.records.upload({ patient, records: records(NEW_RECORDS, 0, 1000 + i) });
    await administrator.care.assign(patient, doctor.keys.id);
    await client.care.acceptAssignment(doctor.keys.id);
    patients.push(patient);
  }
  const { client, spent } = browserLikeClient(network, 'alice');
  await client.signIn();
  // Mirrors the doctor's worklist: fetches every patient's new records, then writes their audit entries.
  const init = { categories: CATEGORIES, sinceMs: network.timeMs - 62 * DAY_MS };
  const looked = await timed(async () => {
    const lists = await Promise.all(
      patients.map((patient) =>
        client.records.search({ ...init, patient, keywords: '*' }, { reports: 'later' }),
      ),
    );
    return lists.reduce((sum, { hits }) => sum + hits.length, 0);
  });
  if (looked.value !== PATIENTS * NEW_RECORDS) throw new Error('not everything was found');
  print(
    `${PATIENTS} patients, ${NEW_RECORDS} records each, nothing kept: ${looked.ms.toFixed(0)} ms (wall ${looked.wallMs.toFixed(0)}), ${(spent.bytes / 1e6).toFixed(1)} MB in ${spent.requests} requests`,
  );
}

/**
 * Simulates a patient's lifetime on the network: the clock advances, access is revoked repeatedly, and each
 * record is written on the date that it describes.
 */
async function ofAge(network: FakeNetwork): Promise<void> {
  const { keys, records: own, care } = await registerAndApprove(network, 'olga', 'patient');
  const patient = keys.id;
  for (let i = 0; i < GENERATIONS; i += 1) {
    network.timeMs += (YEARS * 365.25 * DAY_MS) / GENERATIONS;
    if (i > 0) await care.startGeneration(patient);
    const month = new Date(network.timeMs).toISOString().slice(0, 7);
    const fresh = records(RECORDS / GENERATIONS, 0, 5000 + i).map((record) => ({ ...record, month }));
    await own.upload({ patient, records: fresh });
  }
  const { client, spent } = browserLikeClient(network, 'olga');
  const init = { patient, categories: CATEGORIES };
  await client.signIn();
  // The pages read the date from the system clock.
  Date.now = () => network.timeMs;
  const first = await timed(() =>
    recordCalls['record.newestRecordRows'](benchWorkerContext(client, 'patient'), {
      patient: '',
      count: LISTED,
    }),
  );
  const bytes = spent.bytes;
  const all = await timed(() => client.records.search({ ...init, keywords: '*' }));
  const word = await timed(() => client.records.search({ ...init, keywords: 'word7' }));
  if (all.value.hits.length !== RECORDS || !all.value.complete) throw new Error('not everything was found');
  print(
    `${RECORDS} records of ${YEARS} years in ${GENERATIONS} generations of keys, on a new device: the newest ${first.value.length}, opened and read, in ${first.ms.toFixed(0)} ms (wall ${first.wallMs.toFixed(0)}, ${(bytes / 1e3).toFixed(0)} kB), all in ${all.ms.toFixed(0)} ms more, a word in ${word.ms.toFixed(0)} ms`,
  );
}

print(`Node ${process.version}, load ${load()}`);
const { network, maria, alice, administrators } = await openClinic();
await longLife(network, [maria, alice], maria.keys.id);
const [administrator] = administrators;
if (administrator) await morning(network, administrator, alice);
await ofAge(network);
print(`load at the end ${load()}, ${(process.memoryUsage().rss / 2 ** 20).toFixed(0)} MiB`);
