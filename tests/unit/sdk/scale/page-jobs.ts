/**
 * Everyday tasks on the realistic test data, expressed as the worker calls that their pages make. Each task
 * also checks its result, because a page that shows too little would look cheap.
 */
import assert from 'node:assert/strict';
import { HOUR_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { checkPatientKeys } from '#client/sdk';
import type { PresetName } from '../../../../dashboard/app/pages/sharing/share-values.ts';
import type { NewsView } from '../../../../dashboard/app/worker/news.ts';
import { administratorsAt, DAY_MS, wait } from '../support/region.ts';
import { MeteredBrowser } from './metered-browser.ts';
import { useNetworkDate } from './network-date.ts';
import {
  assertAllergy,
  countIn,
  giveShare,
  refreshTasks,
  showChart,
  showHome,
  showPatients,
  showShare,
} from './page-calls.ts';
import { ALLERGEN, clientOf, CLINICIANS, FAMILY_NAME, type RealisticWorld } from './realistic-world.ts';
import { stayRecord } from './stay-records.ts';
import type { JobCost } from './sequence-meter.ts';

/** The fraction of a practice's patients who get a new record in a day. */
const ACTIVE_SHARE = 0.01;

export type MeasuredJobs<Cost = JobCost> = AsyncGenerator<[job: string, cost: Cost]>;

/** Jobs on the chart of a ward's first patient. */
export async function* chartJobs({ network, patients }: RealisticWorld): MeasuredJobs {
  using _ = useNetworkDate(network);
  const patient = toHex(patients[0]!);
  const consultant = new MeteredBrowser(network, 'consultant');
  const openChart = (): Promise<JobCost> => consultant.measure((call) => showChart(call, patient));
  yield ['first screen on a new device', await openChart()];
  consultant.lock();
  yield ['first screen after a lock', await openChart()];
  const note = { patient, title: 'Round', text: 'Eats well.' };
  yield ['save a note in the open chart', await consultant.measure((call) => call('doctor.addNote', note))];

  const rescuer = new MeteredBrowser(network, 'rescuer');
  const request = { patient, reason: 'ETREAT', text: 'Found unconscious', hours: 4 };
  let id = '';
  await rescuer.measure(async (call) => ({ id } = await call('doctor.requestEmergency', request)));
  await administratorsAt(network, CLINICIANS.rescuer.node)[0].emergencies.countersign(fromHex(id));
  yield [
    'emergency summary',
    await rescuer.measure(async (call) => assertAllergy(await call('doctor.openEmergencyAsDoctor', { id }))),
  ];

  yield* shareJobs(network, patient);
}

/** Jobs on a chart of grown-charts.ts, each on a new device. */
export async function* grownChartJobs({ network, patients }: RealisticWorld, word: string): MeasuredJobs {
  using _ = useNetworkDate(network);
  const patient = toHex(patients[0]!);
  yield ['first screen', await new MeteredBrowser(network, 'gp').measure((call) => showChart(call, patient))];
  const owner = new MeteredBrowser(network, { name: 'patient 0', role: 'patient', node: 0 });
  yield [
    'the owner’s search',
    await owner.measure(async (call) => {
      const found = await call('record.buildRecordList', { patient: '', keywords: [word], count: 60 });
      assert.ok(found.rows.length > 0, 'the search found nothing');
      assert.ok(found.isComplete || found.unsearched > 0, 'the search has a gap');
    }),
  ];
  for await (const job of shareJobs(network, patient)) if (job[0].includes('colleague')) yield job;
}

async function* shareJobs(network: RealisticWorld['network'], patient: string): MeasuredJobs {
  let grant = '';
  const share = (preset: PresetName): Promise<JobCost> =>
    new MeteredBrowser(network, 'gp').measure(async (call) => {
      grant = await giveShare(call, { patient, delegate: toHex(network.person('colleague').id), preset });
    });
  const openShare = (): Promise<JobCost> =>
    new MeteredBrowser(network, 'colleague').measure((call, _client, mark) =>
      showShare(call, { patient, grant }, () => mark('first allergy')),
    );
  yield ['default share', await share('opinion')];
  yield ['the colleague opens the default share', await openShare()];
  yield ['share everything', await share('everything')];
  yield ['the colleague opens everything', await openShare()];
}

export async function* wardJobs({ network, patients }: RealisticWorld): MeasuredJobs {
  using _ = useNetworkDate(network);
  const nurse = new MeteredBrowser(network, 'nurse');
  const openList = (): Promise<JobCost> =>
    nurse.measure(async (call) => {
      const ids = (await showPatients(call)).map(({ id }) => id);
      assert.equal(countIn(await call('team.getWardList', { patients: ids }), ALLERGEN), patients.length);
    });
  yield ['ward list on a new device', await openList()];
  yield [
    'latest observations of the ward',
    await nurse.measure(async (call) => {
      const latest = await call('team.getLatestObservations', { patients: patients.map((id) => toHex(id)) });
      assert.equal(countIn(latest, 'moments'), patients.length);
    }),
  ];
  nurse.lock();
  yield ['ward list after a lock', await openList()];
  const openWorklist = (): Promise<JobCost> =>
    new MeteredBrowser(network, 'nurse').measure((call) =>
      Promise.all([call('team.listOwnTeams'), call('alerts.getWorklist'), call('account.pendingAlertKinds')]),
    );
  yield ['worklist, the team’s first', await openWorklist()];
  yield ['worklist on another new device', await openWorklist()];
  yield* nurseHomeJobs(network, patients);
}

/** A nurse's Home has her team's worklist, and what has changed since she last looked. */
async function* nurseHomeJobs(
  network: RealisticWorld['network'],
  patients: readonly Uint8Array[],
): MeasuredJobs {
  const nurse = new MeteredBrowser(network, 'nurse');
  const openHome = (check: (news: NewsView) => void): Promise<JobCost> =>
    nurse.measure(async (call) => {
      const [news] = await Promise.all([
        call('news.list', {}),
        call('team.listOwnTeams'),
        refreshTasks(call),
      ]);
      check(news);
    });
  yield [
    'nurse’s Home, every chart changed',
    await openHome(({ charts, remaining }) => assert.equal(charts.length + remaining, patients.length)),
  ];
  await nurse.measure(async (call) =>
    call('news.markSeen', await call('news.list', { limit: patients.length })),
  );
  wait(network, HOUR_MS);
  await clientOf(network, 'consultant').createResource(
    {
      resourceType: 'MedicationStatement',
      status: 'active',
      medicationCodeableConcept: { text: 'Furosemide' },
    },
    { patient: patients[0]! },
  );
  nurse.lock();
  yield [
    'nurse’s Home after a new medicine',
    await openHome(({ charts, remaining }) => {
      assert.deepEqual([charts.map(({ items }) => items.length), remaining], [[1], 0]);
      assert.match(JSON.stringify(charts), /Furosemide/);
    }),
  ];
}

export async function* practiceJobs({ network, patients }: RealisticWorld): MeasuredJobs {
  using _ = useNetworkDate(network);
  const gp = new MeteredBrowser(network, 'gp');
  yield ['home page, first ever', await gp.measure(showHome)];
  wait(network, DAY_MS);
  const active = Math.ceil(patients.length * ACTIVE_SHARE);
  for (const [i, patient] of patients.slice(0, active).entries()) {
    const client = network.client(network.person(`patient ${i}`));
    // The last patient gets a note, and the others a pulse.
    await client.records.upload({
      patient,
      records: [stayRecord(patient, i === active - 1 ? 2 : 1, Date.now())],
    });
  }
  gp.lock();
  yield [
    'home page the next day',
    await gp.measure(async (call) => {
      const shown = JSON.stringify(await showHome(call)).toLowerCase();
      assert.ok(shown.includes(`${FAMILY_NAME.toLowerCase()}${active - 1},`), 'a new record is not shown');
    }),
  ];
  gp.lock();
  yield ['home page with a change still unseen', await gp.measure(showHome)];
  await gp.measure(async (call) => call('news.markSeen', await call('news.list', {})));
  gp.lock();
  yield ['home page after a lock', await gp.measure(showHome)];
  const openList = (): Promise<JobCost> =>
    gp.measure(async (call) => {
      assert.equal(countIn(await showPatients(call), FAMILY_NAME.toUpperCase()), patients.length);
    });
  yield ['list of patients, first ever', await openList()];
  gp.lock();
  yield ['list of patients after a lock', await openList()];
  yield ['cover sheet', await gp.measure((call) => call('team.getCoverOverview'))];
  yield [
    'key check after a sign-in',
    await gp.measure((_call, client) => checkPatientKeys(client, () => true)),
  ];
  // Refresh once first, so that the key check's own writes do not count towards the next job.
  await gp.measure(refreshTasks);
  wait(network, 1000);
  yield ['an open page after an unrelated block', await gp.measure(refreshTasks)];
}
