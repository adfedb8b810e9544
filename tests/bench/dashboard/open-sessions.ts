/**
 * One node of four serves a hospital's open pages from one address while results are written. Linux only.
 *
 *   node tests/bench/dashboard/open-sessions.ts [--sessions 500] [--seconds 60] [--profile folder]
 *
 * Each session is another clinician, in wards of 20. A laboratory writes a result every two seconds, for one ward after
 * another, and every third is critical. The wait runs from the start of that write until each of the ward's pages lists it.
 * All pages share this process, so the wait includes their queue for its one thread.
 */
import { readFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { derivePersonKeys, toHex } from '#crypto';
import { readNewestNetworkKey } from '#consensus/ledger';
import { createClient, emptyProfile, followState, mapConcurrently, type PhrClient } from '#client/sdk';
import { foundTeam } from '../../../scripts/devnet/found-team.ts';
import { seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';
import { pollUntilDefined } from '../../e2e/support/four-nodes.ts';
import { backend, plannedNodeId } from '../../e2e/support/transaction-sender.ts';
import { startMesh } from '../jobs/mesh-network.ts';
import { UnitSampler } from '../jobs/unit-sampler.ts';
import { cpuSeconds } from '../network/cpu-time.ts';
import { leanFetch } from '../network/lean-fetch.ts';
import { OpenPage, totals } from './open-page.ts';

const WARD_SESSIONS = 20;
const WRITE_PAUSE_MS = 2_000;
const URGENT_EVERY = 3;
const WAIT_MS_MAX = 30_000;
const { values } = parseArgs({
  options: {
    sessions: { type: 'string', default: '500' },
    seconds: { type: 'string', default: '60' },
    profile: { type: 'string' },
  },
});
const wardCount = Math.ceil(Number(values.sessions) / WARD_SESSIONS);
const writes = Math.ceil((Number(values.seconds) * 1000) / WRITE_PAUSE_MS);
const say = (text: string): void => console.log(`${process.uptime().toFixed(0).padStart(4)} s  ${text}`);

interface Ward {
  readonly pages: OpenPage[];
  readonly patients: Uint8Array[];
}

const cleanup = new AsyncDisposableStack();
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => void cleanup.disposeAsync().finally(() => process.exit(1)));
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

/**
 * Creates a ward. Every write is for a different patient, so that each urgent value is the first in its
 * chart.
 */
async function openWard(number: number, pages: OpenPage[], laboratory: PhrClient): Promise<Ward> {
  const [lead, ...others] = pages.map(({ client }) => client);
  if (lead === undefined) throw new Error('an empty ward');
  const team = await foundTeam(`Ward ${number}`, office, [lead, laboratory, ...others], {});
  const patients: Uint8Array[] = [];
  for (let i = 0; i < Math.ceil(writes / wardCount); i++) {
    const profile = { family: 'Vogel', given: `Erna ${number} ${i}`, birthDate: '1941-03-02' };
    patients.push((await lead.cards.enrol({ profile, team, emergency: false })).patient);
  }
  return { pages, patients };
}

/** Returns, for each urgent value and each page of its ward, how long it took to appear. */
async function writeResults(wards: readonly Ward[], laboratories: readonly PhrClient[]): Promise<number[]> {
  const write = async (i: number): Promise<number[]> => {
    await sleep(i * WRITE_PAUSE_MS);
    const ward = wards[i % wardCount];
    const patient = ward?.patients[Math.floor(i / wardCount)];
    if (ward === undefined || patient === undefined) throw new Error('no patient');
    const [startMs, isUrgent] = [performance.now(), i % URGENT_EVERY === 0];
    await laboratories[i % wardCount]?.createResource(potassium(isUrgent), { patient });
    if (!isUrgent) return [];
    const waits = () =>
      ward.pages.map((page) => (page.alertedAtMs.get(toHex(patient)) ?? Infinity) - startMs);
    while (waits().includes(Infinity) && performance.now() < startMs + WAIT_MS_MAX) await sleep(100);
    return waits();
  };
  return (await Promise.all(Array.from({ length: writes }, (_, i) => write(i)))).flat();
}

async function measure(wards: readonly Ward[], laboratories: readonly PhrClient[]): Promise<void> {
  const pid = mesh.pids.get('north') ?? 0;
  using sampler = new UnitSampler();
  const stopProfile = await mesh.profile?.('sessions');
  const read = () => ({ ...totals, atMs: Date.now(), node: cpuSeconds(pid), pages: cpuSeconds(process.pid) });
  const before = read();
  const waits = (await writeResults(wards, laboratories)).toSorted((a, b) => a - b);
  const after = read();
  await stopProfile?.();
  const perSecond = (name: 'node' | 'pages' | 'refreshes' | 'requests'): number =>
    ((after[name] - before[name]) * 1000) / (after.atMs - before.atMs);
  const unitMs = sampler.between(before.atMs, after.atMs);
  const peakKb = Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
  const wait = (share: number): string =>
    `${((waits[Math.ceil(share * waits.length) - 1] ?? NaN) / 1000).toFixed(1)} s`;
  say(
    `urgent value on a page: median ${wait(0.5)}, 95th percentile ${wait(0.95)}, slowest ${wait(1)} of ${waits.length}`,
  );
  say(
    `${perSecond('refreshes').toFixed(0)} refreshes and ${perSecond('requests').toFixed(0)} requests a second`,
  );
  say(`node: peak memory ${((peakKb * 1024) / 1e6).toFixed(0)} MB, ${perSecond('node').toFixed(2)} cores`);
  say(
    `pages: ${perSecond('pages').toFixed(2)} cores; unit ${unitMs.toFixed(2)} ms; load ${loadavg()[0]?.toFixed(1)}`,
  );
  for (const [what, count] of totals.failures) say(`failed ${count} times: ${what}`);
}

try {
  await pollUntilDefined(() => followState(office[0], readNewestNetworkKey, {}), 'network key');
  const roles = Array.from({ length: wardCount * WARD_SESSIONS }, (_, i) =>
    i % 2 === 0 ? 'doctor' : 'staff',
  );
  const pages = await mapConcurrently(roles, hire, 24);
  const laboratories = await mapConcurrently(
    roles.slice(0, wardCount),
    async () => (await hire('staff')).client,
    24,
  );
  say(`${pages.length} clinicians are registered`);
  const wards: Ward[] = [];
  for (const [i, laboratory] of laboratories.entries())
    wards.push(await openWard(i + 1, pages.slice(i * WARD_SESSIONS, (i + 1) * WARD_SESSIONS), laboratory));
  say(`${wards.length} wards have their patients`);
  await mapConcurrently(pages, (page) => page.refresh(), 24);
  await mapConcurrently(pages, (page) => page.follow(), 24);
  say(`${pages.length} pages are open`);
  await measure(wards, laboratories);
  for (const page of pages) page.close();
} finally {
  await cleanup.disposeAsync();
}
process.exit();
