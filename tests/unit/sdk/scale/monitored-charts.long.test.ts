/** Everyday jobs stay cheap after years of monitoring. Each runs with a started watcher, and checks its result. */
import { expect, test } from 'vitest';
import { HOUR_MS, MINUTE_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { GLUCOSE } from '#client/clinical';
import { byTier } from '../../../tier.ts';
import { administratorsAt, wait } from '../support/region.ts';
import { Sensor } from '../support/sensor.ts';
import { MeteredBrowser, type User, type WorkerCall } from './metered-browser.ts';
import { useNetworkDate } from './network-date.ts';
import {
  assertAllergy,
  countIn,
  giveShare,
  showChart,
  showHome,
  showPatientHome,
  showShare,
  showShareForm,
} from './page-calls.ts';
import { clientOf, CLINICIANS, type Clinician } from './realistic-world.ts';
import { openMonitoredChart } from './saved-worlds.ts';
import { surround } from './surroundings.ts';

/** The round trips that the user waits for, and the kB with all background work. */
// prettier-ignore
const BUDGETS = {
  'first screen on a new device': [14, 1_000],
  'Home after a reading':         [16, 150],
  'ward row after a reading':     [14, 120],
  'emergency summary':            [14, 270],
  'patient’s Home':               [20, 1_250],
  'first share':                  [13, 400],
  'colleague’s first screen':     [15, 2_900],
} as const;

async function openChart(size: Parameters<typeof openMonitoredChart>[0]) {
  const { network, patients } = await surround(await openMonitoredChart(size));
  const browser = (user: Clinician | User): MeteredBrowser =>
    new MeteredBrowser(network, user, { isWatching: true });
  return { network, patient: toHex(patients[0]!), browser };
}

async function check(
  job: keyof typeof BUDGETS,
  browser: MeteredBrowser,
  run: (call: WorkerCall) => Promise<unknown>,
) {
  const [{ roundTrips, bytes }, [roundTripsMax, kilobytesMax]] = [await browser.measure(run), BUDGETS[job]];
  process.stdout.write(`${job}: ${roundTrips} round trips, ${Math.round(bytes / 1000)} kB\n`);
  expect.soft(roundTrips, job).toBeLessThanOrEqual(roundTripsMax);
  expect.soft(bytes / 1000, job).toBeLessThanOrEqual(kilobytesMax);
}

test('five years of a sensor', { timeout: 1_800_000 }, async () => {
  const { network, patient, browser } = await openChart({ days: byTier(365, 1825), devices: 1 });
  using _ = useNetworkDate(network);
  const sensor = new Sensor(network, network.client(network.person('patient 0')));
  const send = async (value: number): Promise<void> => {
    wait(network, 5 * MINUTE_MS);
    await sensor.write([sensor.segment(GLUCOSE.code, Date.now(), [value])], { isProvisional: true });
  };
  const home = async (call: WorkerCall) => expect(countIn(await showHome(call), '"isWhole":true')).toBe(1);
  const row = async (call: WorkerCall) =>
    JSON.stringify(await call('team.getLatestObservations', { patients: [patient] }));
  await browser('gp').measure(home);

  const gp = browser('gp');
  await check('first screen on a new device', gp, (call) => showChart(call, patient));
  await gp.measure((call) => Promise.all([home(call), row(call)]));
  await send(6.3);
  await check('Home after a reading', gp, home);
  await send(6.7);
  await check('ward row after a reading', gp, async (call) => expect(await row(call)).toContain('6.7'));
  await send(2.1);
  await gp.measure(async (call) =>
    expect((await call('alerts.getWorklist')).charts).toMatchObject([{ alerts: [{}] }]),
  );

  const request = {
    patient: fromHex(patient),
    reason: 'ETREAT',
    text: 'Unconscious',
    lifetimeMs: HOUR_MS,
  } as const;
  const { emergency } = await clientOf(network, 'rescuer').emergencies.request(request);
  await administratorsAt(network, CLINICIANS.rescuer.node)[0].emergencies.countersign(emergency);
  await check('emergency summary', browser('rescuer'), async (call) =>
    assertAllergy(await call('doctor.openEmergencyAsDoctor', { id: toHex(emergency) })),
  );
  await check('patient’s Home', browser({ name: 'patient 0', role: 'patient', node: 0 }), showPatientHome);
});

test('a year of a sensor and a watch', { timeout: 1_800_000 }, async () => {
  const { network, patient, browser } = await openChart({ days: 365, devices: 2 });
  using _ = useNetworkDate(network);
  const choice = { patient, delegate: toHex(network.person('colleague').id), preset: 'opinion' } as const;
  const gp = browser('gp');
  await gp.measure((call) => showChart(call, patient));
  await gp.measure((call) => showShareForm(call, choice));
  let grant = '';
  await check('first share', gp, async (call) => (grant = await giveShare(call, choice)));
  await check('colleague’s first screen', browser('colleague'), (call) =>
    showShare(call, { patient, grant }),
  );
});
