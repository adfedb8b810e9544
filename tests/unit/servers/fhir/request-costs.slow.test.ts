/** What the requests of an institution's server cost, and that a listing which it reuses is never outdated. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { MINUTE_MS } from '#base';
import { stateKeys } from '#consensus/ledger';
import { toHex } from '#crypto';
import { syntheaChart, weighing, WEIGHT_CODE, type WardPatient } from '../../../bench/servers/workload.ts';
import { SequenceMeter, type JobCost } from '../../sdk/scale/sequence-meter.ts';
import { eraseEntry } from '../../sdk/support/erasure.ts';
import { openHospital, type Hospital } from './hospital.ts';
import { responseResources } from './router-fixture.ts';
import type { SentResource } from './ward.ts';

const scratch = mkdtempSync(join(tmpdir(), 'phr-request-costs-'));
let hospital: Hospital, server: Awaited<ReturnType<Hospital['start']>>;
let meter: SequenceMeter, patient: Uint8Array, person: WardPatient;

const start = async (): Promise<void> => {
  server = await hospital.start(join(scratch, 'index'), {}, meter.fetch);
};
const searchWeights = () => server.get(`Observation?patient=${person.id}&code=${WEIGHT_CODE}&_count=10`);
const weight = (id = person.id): SentResource => ({
  ...(weighing({ ...person, id }) as SentResource),
  effectiveDateTime: new Date(hospital.network.timeMs).toISOString(),
});

/** Also counts how often the job lists the chart, which is the work that grows with its length. */
async function measure(job: () => Promise<unknown>): Promise<JobCost & { listings: number }> {
  const search = vi.spyOn(server.client.records, 'search');
  const cost = await meter.measure(job);
  const listings = search.mock.calls.length;
  search.mockRestore();
  return { ...cost, listings };
}

beforeAll(async () => {
  hospital = await openHospital();
  meter = new SequenceMeter(hospital.network.fetchOf(1));
  ({ id: patient } = await hospital.admit('Ann'));
  person = { id: toHex(patient), given: 'Ann', family: 'Lind', birthDate: '1970-02-02', number: 'Ann' };
  await hospital.consultant.chart({ patient }).import(new File([syntheaChart(person, 1)], 'chart.json'));
  // The server's polls would otherwise fall into some of the measurements.
  const schedule = setTimeout;
  vi.stubGlobal('setTimeout', (run: () => void, ms = 0) =>
    ms < 1000 ? schedule(run, ms) : schedule(() => undefined),
  );
  await start();
  await searchWeights();
  await server.router.close();
  await start();
  await server.get('Patient');
}, 180_000);
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  await server.router.close();
  vi.unstubAllGlobals();
  vi.useRealTimers();
  rmSync(scratch, { recursive: true });
});

it('fetches no more for a first search than the SDK on a new device', async () => {
  const own = await measure(searchWeights);
  const device = hospital.network.clientOver(hospital.consultant.keys, meter.fetch, 1);
  const query = { type: 'Observation', text: `loinc:${WEIGHT_CODE}` };
  const sdk = await meter.measure(() => device.chart({ patient }).search(query));
  expect(own.bytes).toBeLessThanOrEqual(sdk.bytes);
});

it('lists a chart once for a create and its indexing, and probes no other month', async () => {
  await server.post(weight());
  await searchWeights();
  const cost = await measure(async () => {
    expect(await server.post(weight())).toMatchObject({ status: 201 });
    await server.get(`Patient/${person.id}`);
  });
  expect(cost.listings).toBe(1);
  expect(cost.hmacs).toBeLessThan(100);
});

it('proves little after a quiet minute, even for a search that needs an audit line', async () => {
  const afterQuietMinute = (): ReturnType<typeof measure> => {
    vi.setSystemTime(Date.now() + 2 * MINUTE_MS);
    return measure(searchWeights);
  };
  const [audited, repeated] = [await afterQuietMinute(), await afterQuietMinute()];
  expect([audited, repeated]).toMatchObject([
    { listings: 0, transactions: 1 },
    { listings: 0, transactions: 0 },
  ]);
  expect(audited.bytes).toBeLessThan(35_000);
  expect(repeated.bytes).toBeLessThan(16_000);
});

it('prompts the patient’s devices although it reuses a listing', async () => {
  const read = vi.spyOn(server.client, 'read');
  await searchWeights();
  expect(read.mock.calls.flatMap(([keys]) => keys)).toContainEqual(stateKeys.look(patient));
});

it('shows a late entry, its correction, its restriction and its erasure at once', async () => {
  const maria = await hospital.join('maria', 'patient', 0);
  const id = toHex(maria.keys.id);
  await maria.carePeriods.open({ patient: maria.keys.id, team: hospital.ward });
  const chart = maria.chart();
  const shown = async (): Promise<unknown[]> => {
    const search = () => server.get(`Observation?patient=${id}&code=${WEIGHT_CODE}`);
    const found = responseResources(await search());
    expect(responseResources(await search())).toEqual(found);
    return found.map(({ effectiveDateTime, meta }) => [effectiveDateTime, 'security' in meta]);
  };
  await chart.create({ ...weight(id), code: { text: 'Other' } });
  expect(await shown()).toEqual([]);
  const late = await chart.create({ ...weight(id), effectiveDateTime: '2011-03-04' });
  expect(await shown()).toEqual([['2011-03-04', false]]);
  const moved = await chart.update(late.recordId, { ...weight(id), effectiveDateTime: '2014-05-06' });
  expect(await shown()).toEqual([['2014-05-06', false]]);
  await chart.withhold(moved.recordId);
  expect(await shown()).toEqual([['2014-05-06', true]]);
  await eraseEntry(hospital.network, chart, moved.recordId);
  expect(await shown()).toEqual([]);
});
