/**
 * One node of four serves a hospital's open pages from one address while results are written. Linux only.
 *
 *   node tests/bench/dashboard/open-sessions.ts [--sessions 1500] [--seconds 60] [--profile folder]
 *
 * Clinicians work in wards of 20, and half of the pages are on a chart. A laboratory writes a result every two seconds, and
 * every page refreshes its tasks every five minutes. Two wards get all of this work, and run the worker's real handlers. The
 * other pages share accounts, and only check and wait. If the machine cannot keep the pace, the run takes longer, and the
 * node's work beyond its idle cost is still divided by the planned time.
 */
import { readFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { derivePersonKeys, toHex } from '#crypto';
import { readNewestNetworkKey } from '#consensus/ledger';
import { createClient, emptyProfile, followState, mapConcurrently, type PhrClient } from '#client/sdk';
import { foundTeam } from '../../support/jobless-staff.ts';
import { seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';
import { pollUntilDefined } from '../../e2e/support/four-nodes.ts';
import { backend, plannedNodeId } from '../../e2e/support/transaction-sender.ts';
import { startMesh } from '../jobs/mesh-network.ts';
import { UnitSampler } from '../jobs/unit-sampler.ts';
import { cpuSeconds } from '../network/cpu-time.ts';
import { leanFetch } from '../network/lean-fetch.ts';
import { OpenPage, totals } from './open-page.ts';
import { WATCH_WAIT_MS } from '#node/api';
import { useBrowserStorage } from '../../unit/sdk/scale/browser-storage.ts';

const WARD_SESSIONS = 20;
const BUSY_WARDS = 2;
/** An account may have 16 sessions, and its registration takes one. */
const IDLE_SESSIONS_AN_ACCOUNT = 15;
/** The interval of the watcher's `time` event. */
const REFRESH_MS = 300_000;
const WRITE_PAUSE_MS = 2_000;
const URGENT_EVERY = 3;
const WAIT_MS_MAX = 30_000;
const { values } = parseArgs({
  options: {
    sessions: { type: 'string', default: '1500' },
    seconds: { type: 'string', default: '60' },
    profile: { type: 'string' },
  },
});
const sessions = Number(values.sessions);
const idleSessions = sessions - BUSY_WARDS * WARD_SESSIONS;
const wardCount = BUSY_WARDS + Math.ceil(idleSessions / IDLE_SESSIONS_AN_ACCOUNT / WARD_SESSIONS);
const writes = Math.ceil((Number(values.seconds) * 1000) / WRITE_PAUSE_MS);
const say = (text: string): void => console.log(`${process.uptime().toFixed(0).padStart(4)} s  ${text}`);

interface Ward {
  readonly pages: OpenPage[];
  readonly patients: Uint8Array[];
}

const cleanup = new AsyncDisposableStack();
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => void cleanup.disposeAsync().finally(() => process.exit(1)));
cleanup.use(useBrowserStorage(new Map()));
const mesh = await startMesh(cleanup, 0, values.profile && resolve(values.profile), {
  trustedNetworks: ['127.0.0.1'],
});
const { plan, genesis } = mesh;
const home = plannedNodeId(plan, 0);
const node = { backend, genesis, baseUrl: plan.nodes[0]?.apiUrl ?? '', nodeId: toHex(home) };
const administrator = (which: number): PhrClient =>
  createClient({
    ...node,
    fetch: leanFetch,
    keys: seededPersonKeys(backend, plan.seed, `north-admin-${which}`),
  });
const office = [administrator(1), administrator(2)] as const;

async function hire(role: 'doctor' | 'staff'): Promise<OpenPage> {
  const page = new OpenPage(node, derivePersonKeys(backend, backend.random(32)), role);
  await page.client.people.register({
    role,
    home,
    profile: { ...emptyProfile, family: 'Lind', given: 'Noor' },
  });
  for (const { people } of office) await people.approve(page.client.keys.id);
  return page;
}

function potassium(isUrgent: boolean) {
  const flags = 'http://terminology.hl7.org/CodeSystem/v3-ObservationInterpretation';
  return {
    resourceType: 'Observation',
    status: 'final',
    effectiveDateTime: new Date().toISOString(),
    category: [
      {
        coding: [
          { system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' },
        ],
      },
    ],
    code: { coding: [{ system: 'http://loinc.org', code: '2823-3', display: 'Potassium' }] },
    valueQuantity: {
      value: isUrgent ? 7.8 : 4.2,
      unit: 'mmol/L',
      system: 'http://unitsofmeasure.org',
      code: 'mmol/L',
    },
    interpretation: [{ coding: [{ system: flags, code: isUrgent ? 'HH' : 'N' }] }],
  };
}

/** In a busy ward, each page that is on a chart has a patient of its own. */
async function openWard(number: number, pages: OpenPage[], laboratory: PhrClient): Promise<Ward> {
  const [lead, ...others] = pages.map(({ client }) => client);
  if (lead === undefined) throw new Error('an empty ward');
  const team = await foundTeam(`Ward ${number}`, office, [lead, laboratory, ...others], {});
  const patients: Uint8Array[] = [];
  for (let i = 0; i < (number <= BUSY_WARDS ? WARD_SESSIONS / 2 : 1); i++) {
    const profile = { family: 'Vogel', given: `Erna ${number} ${i}`, birthDate: '1941-03-02' };
    patients.push((await lead.cards.enrol({ profile, team, emergency: false })).patient);
  }
  return { pages, patients };
}

async function settled(pages: readonly OpenPage[]): Promise<void> {
  while (pages.some(({ isBusy }) => isBusy)) await sleep(50);
}

/** Writes one ward's share of the results. Returns how long each urgent value took to appear on each page. */
async function work({ pages, patients }: Ward, laboratory: PhrClient): Promise<number[]> {
  const waits: number[] = [];
  const refreshes = Math.round((sessions * WRITE_PAUSE_MS) / REFRESH_MS);
  for (let i = 0; i < writes / BUSY_WARDS; i++) {
    const pause = sleep(BUSY_WARDS * WRITE_PAUSE_MS);
    const [patient, startMs] = [patients[i % patients.length]!, performance.now()];
    const isUrgent = i % URGENT_EVERY === 0 && i < patients.length;
    const counts = pages.map((page) => page.refreshes);
    await laboratory.createResource(potassium(isUrgent), { patient });
    while (pages.some((page, n) => page.refreshes === counts[n]) && performance.now() < startMs + WAIT_MS_MAX)
      await sleep(50);
    await settled(pages);
    if (isUrgent)
      waits.push(...pages.map((page) => (page.alertedAtMs.get(toHex(patient)) ?? Infinity) - startMs));
    await Promise.all(Array.from({ length: refreshes }, (_, n) => pages[(i + n) % pages.length]!.refresh()));
    await pause;
  }
  return waits;
}

/** Runs a job, and returns its seconds and the processor seconds of the pages' node. */
async function measure(name: string, job: () => Promise<unknown>): Promise<{ seconds: number; own: number }> {
  using sampler = new UnitSampler();
  const [own, other] = [...mesh.pids.values()];
  const read = () => ({ ...totals, atMs: Date.now(), own: cpuSeconds(own!), other: cpuSeconds(other!) });
  const before = read();
  await job();
  const after = read();
  const spent = (what: Exclude<keyof typeof before, 'failures'>): number => after[what] - before[what];
  const seconds = spent('atMs') / 1000;
  const peakKb = Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${own}/status`, 'utf8'))?.[1]);
  const figures = [
    `${seconds.toFixed(0)} s`,
    `node ${spent('own').toFixed(1)} processor s, another node ${spent('other').toFixed(1)}`,
    `peak ${((peakKb * 1024) / 1e6).toFixed(0)} MB`,
    `${spent('requests')} requests, ${spent('checks')} idle checks, ${spent('refreshes')} refreshes`,
    `unit ${sampler.between(before.atMs, after.atMs).toFixed(2)} ms, load ${loadavg()[0]?.toFixed(1)}`,
  ];
  say(`${name}: ${figures.join('; ')}`);
  for (const [what, count] of totals.failures) say(`failed ${count} times so far: ${what}`);
  if (totals.failures.size > 0) process.exitCode = 1;
  return { seconds, own: spent('own') };
}

/** The pages open over one period of the watcher, so that their checks are spread as on a real day. */
async function openIdlePages(wards: readonly Ward[]): Promise<OpenPage[]> {
  const accounts = await mapConcurrently(
    wards.flatMap(({ pages, patients }) =>
      pages.map((page, i) => ({ page, watched: i % 4 < 2 ? patients : [] })),
    ),
    async ({ page, watched }) => ({ keys: page.client.keys, request: await page.watchRequest(watched) }),
  );
  const startMs = performance.now();
  const open = async (_: unknown, i: number): Promise<OpenPage> => {
    await sleep(Math.max(0, startMs + (i * WATCH_WAIT_MS) / idleSessions - performance.now()));
    const { keys, request } = accounts[i % accounts.length]!;
    const page = new OpenPage(node, keys, 'staff');
    await page.idle(request);
    return page;
  };
  return await mapConcurrently(Array.from({ length: idleSessions }), open, 24);
}

try {
  await pollUntilDefined(() => followState(office[0], readNewestNetworkKey, {}), 'network key');
  const roles = Array.from({ length: wardCount * WARD_SESSIONS }, (_, i) =>
    i % 2 === 0 ? 'doctor' : 'staff',
  );
  const staff = await mapConcurrently(roles, hire, 24);
  const { client: laboratory } = await hire('staff');
  say(`${staff.length} clinicians are registered`);
  const wards: Ward[] = [];
  for (let i = 0; i < wardCount; i++)
    wards.push(await openWard(i + 1, staff.slice(i * WARD_SESSIONS, (i + 1) * WARD_SESSIONS), laboratory));
  const busy = wards.slice(0, BUSY_WARDS);
  const busyPages = busy.flatMap(({ pages }) => pages);
  await measure(`${busyPages.length / 2} charts are opened`, async () => {
    for (const { pages, patients } of busy)
      await mapConcurrently(patients, (id, i) => pages[i]!.openChart(id));
  });
  await mapConcurrently(busyPages, (page) => page.follow());
  const all = [...busyPages, ...(await openIdlePages(wards.slice(BUSY_WARDS)))];
  await settled(busyPages);

  const idle = await measure(`${all.length} idle pages`, () => sleep(WATCH_WAIT_MS));
  const stopProfile = await mesh.profile?.('sessions');
  const waits: number[] = [];
  const loaded = await measure(`${writes} results`, async () => {
    waits.push(...(await Promise.all(busy.map((ward) => work(ward, laboratory)))).flat());
  });
  await stopProfile?.();
  const idleCores = idle.own / idle.seconds;
  const cores = idleCores + (loaded.own - idleCores * loaded.seconds) / Number(values.seconds);
  say(`node: ${idleCores.toFixed(2)} cores when idle, ${cores.toFixed(2)} at the planned pace`);
  waits.sort((a, b) => a - b);
  const wait = (share: number): string =>
    `${(waits[Math.ceil(share * waits.length) - 1]! / 1000).toFixed(1)} s`;
  say(`urgent value on a page: median ${wait(0.5)}, slowest ${wait(1)} of ${waits.length}`);
  for (const page of all) page.close();
} finally {
  await cleanup.disposeAsync();
}
process.exit();
