import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { withView, type OfflineStore, type PhrClient } from '#client/sdk';
import { COMMON_HANDLERS, loadStaffHandlers, type CallName } from '../../../../dashboard/app/worker/calls.ts';
import { endScreens, runCall } from '../../../../dashboard/app/worker/rpc/screen-views.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { openClinic, type Clinic } from '../../sdk/support/clinic.ts';
import { newestSerial } from '../../sdk/support/generations.ts';
import { createNetworkKey } from '../../sdk/support/network-key.ts';
import { administratorsAt } from '../../sdk/support/region.ts';

const handlers = new Map([...COMMON_HANDLERS, ...(await loadStaffHandlers())]);
const LATEX = { resourceType: 'AllergyIntolerance', code: { text: 'Latex' } } as const;
let clinic: Clinic;
let patient: Uint8Array;

beforeEach(async () => {
  clinic = await openClinic();
  patient = clinic.maria.keys.id;
  vi.useFakeTimers({ toFake: ['performance', 'Date'], now: clinic.network.timeMs });
});
afterEach(() => void vi.useRealTimers());

const call = (name: CallName, input = {}) =>
  runCall(name, handlers.get(name)!, benchWorkerContext(clinic.alice), { patient: toHex(patient), ...input });
const endCare = () =>
  clinic.administrators[0].submit('assignment.end', { patient, doctor: clinic.alice.keys.id });

it.each<[string, CallName, () => unknown]>([
  ['the watcher has announced it', 'record.getLatestMeasurements', () => endScreens(clinic.alice)],
  ['the last screen has been drawn', 'record.getLatestMeasurements', () => vi.advanceTimersByTime(201)],
  ['it is a reload', 'alerts.areLimitsMissing', () => undefined],
])('a call sees the end of care if %s', async (_, name, meanwhile) => {
  await call('alerts.areLimitsMissing');
  await endCare();
  meanwhile();
  await expect(call(name)).rejects.toMatchObject({ code: 'no-access' });
});

it('a write during a reading seals under fresh keys, and the reading then finds it', async () => {
  const [chart, options] = [clinic.maria.chart(), withView({})];
  const find = async () =>
    (await clinic.maria.records.search({ patient, categories: ['allergy'], keywords: '*' }, options)).hits;
  expect(await find()).toEqual([]);
  const serial = newestSerial(clinic.network, patient);
  await endCare();
  await chart.create(LATEX, options);
  expect(await find()).toMatchObject([{ compartment: { generation: serial + 1 } }]);
});

async function allowEmergencies(): Promise<void> {
  await createNetworkKey(clinic.network);
  await clinic.maria.emergencies.allow(patient);
}

it('a note is confirmed before the summary follows, and the page does not warn meanwhile', async () => {
  await allowEmergencies();
  const saved = await call('doctor.addNote', { title: 'Round', text: 'Eats well.' });
  expect(saved).toMatchObject({ height: clinic.network.height });
  expect(await call('entry.isSummaryOutdated')).toBe(false);
});

it('after a lock interrupts the summary, an emergency shows the new allergy and the next sign-in catches up', async () => {
  const { network, alice, bob } = clinic;
  await allowEmergencies();
  const rows = new Map<string, Uint8Array>();
  const offlineStore: OfflineStore = {
    list: async (prefix) => new Map([...rows].filter(([name]) => name.startsWith(prefix))),
    put: async (name, box) => void rows.set(name, box),
    delete: async (name) => void rows.delete(name),
  };
  const signIn = (): PhrClient => network.client(alice.keys, { offlineStore });
  const lock = new AbortController();
  await signIn()
    .chart({ patient })
    .create(LATEX, { signal: lock.signal, detach: () => lock.abort() });

  const { emergency } = await bob.emergencies.request({
    patient,
    reason: 'ETREAT',
    text: 'Found unconscious',
    lifetimeMs: 3_600_000,
  });
  await administratorsAt(network, 1)[0].emergencies.countersign(emergency);
  const opened = await bob.emergencies.open(emergency);
  expect(opened).toMatchObject({ summary: 'behind', complete: false, isLive: true });
  expect(opened.records.map(({ resource }) => new TextDecoder().decode(resource)).join()).toContain('Latex');

  await signIn().upkeep.resume();
  expect(await alice.emergencies.summaryStatus(patient)).toBe('current');
  network.requests.length = 0;
  await signIn().upkeep.resume();
  expect(network.requests).toEqual([]);
});
