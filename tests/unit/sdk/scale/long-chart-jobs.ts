/**
 * The jobs whose cost depends most on a chart's length: those of a running share, a treating colleague, a practice
 * with long charts and the patient herself. They run in any `Browser`, so that the same jobs count operations and
 * compare releases. Each checks its result, because a page that shows too little would look cheap.
 */
import assert from 'node:assert/strict';
import { toHex } from '#crypto';
import { DAY_MS, wait } from '../support/region.ts';
import type { Browser, User, WorkerCall } from './metered-browser.ts';
import { useNetworkDate } from './network-date.ts';
import {
  countIn,
  countPatientTasks,
  giveShare,
  showChart,
  showHome,
  showPatientHome,
  showShare,
  showShareForm,
  type ShareChoice,
} from './page-calls.ts';
import type { MeasuredJobs } from './page-jobs.ts';
import type { Clinician, RealisticWorld } from './realistic-world.ts';
import { stayRecord } from './stay-records.ts';

/** Opens a browser on a new device. */
export type OpenBrowser<Cost> = (user: Clinician | User) => Browser<Cost>;

/** Each group expects a ward that no other job has used. */
export const LONG_CHART_JOBS = {
  share: runningShareJobs,
  search: colleagueSearchJobs('default', 'opinion'),
  cover: colleagueSearchJobs('cover', 'cover'),
  morning: morningJobs,
  patient: patientJobs,
};

const PATIENT: User = { name: 'patient 0', role: 'patient', node: 0 };

const choiceOf = ({ network, patients }: RealisticWorld, preset: ShareChoice['preset']): ShareChoice => ({
  patient: toHex(patients[0]!),
  delegate: toHex(network.person('colleague').id),
  preset,
});

/** A doctor shares a chart for a second opinion, and goes on working in it. */
async function* runningShareJobs<Cost>(world: RealisticWorld, open: OpenBrowser<Cost>): MeasuredJobs<Cost> {
  using _ = useNetworkDate(world.network);
  const [gp, choice] = [open('gp'), choiceOf(world, 'opinion')];
  const { patient } = choice;
  let grant = '';
  yield ['share form', await gp.measure((call) => showShareForm(call, choice))];
  yield ['default share', await gp.measure(async (call) => (grant = await giveShare(call, choice)))];
  yield [
    'colleague’s first screen',
    await open('colleague').measure((call) => showShare(call, { patient, grant })),
  ];
  yield ['first screen while a share runs', await gp.measure((call) => showChart(call, patient))];
  yield [
    'note and reload while a share runs',
    await gp.measure(async (call) => {
      await call('doctor.addNote', { patient, title: 'Review', text: 'Eats well.', submission: 'review' });
      await showChart(call, patient, { isReload: true });
    }),
  ];
  yield ['the same chart on a new device', await open('gp').measure((call) => showChart(call, patient))];
}

/** A colleague searches a share on a new device. The second word has no hits. */
function colleagueSearchJobs(name: string, preset: ShareChoice['preset']) {
  return async function* <Cost>(world: RealisticWorld, open: OpenBrowser<Cost>): MeasuredJobs<Cost> {
    using _ = useNetworkDate(world.network);
    const [colleague, choice] = [open('colleague'), choiceOf(world, preset)];
    let grant = '';
    await open('gp').measure(async (call) => (grant = await giveShare(call, choice)));
    const search = (word: string, isFound: boolean): Promise<Cost> =>
      colleague.measure(async (call) => {
        const input = { patient: choice.patient, grant, keywords: [word], count: 60 };
        assert.equal((await call('record.buildRecordList', input)).rows.length > 0, isFound, word);
      });
    yield [`first search word under a ${name} share`, await search('penicillin', true)];
    yield [`next search word under a ${name} share`, await search('warfarin', false)];
  };
}

/** The ward's patients have been at home for weeks, and one of them records her pulse on two mornings. */
async function* morningJobs<Cost>(world: RealisticWorld, open: OpenBrowser<Cost>): MeasuredJobs<Cost> {
  const { network, patients } = world;
  using _ = useNetworkDate(network);
  const [gp, patient] = [open('gp'), patients[0]!];
  wait(network, 20 * DAY_MS);
  yield ['doctor’s first Home', await gp.measure(showWholeHome)];
  for (const [device, browser] of [
    ['the same device', gp],
    ['another device', open('gp')],
  ] as const) {
    wait(network, DAY_MS);
    const writer = network.client(network.person(PATIENT.name));
    await writer.records.upload({ patient, records: [stayRecord(patient, 0, Date.now())] });
    browser.lock();
    yield [`doctor’s Home on ${device}`, await browser.measure(showWholeHome)];
  }
}

async function showWholeHome(call: WorkerCall): Promise<void> {
  assert.equal(countIn(await showHome(call), '"isWhole":true'), 1, 'the worklist is incomplete');
}

async function* patientJobs<Cost>({ network }: RealisticWorld, open: OpenBrowser<Cost>): MeasuredJobs<Cost> {
  using _ = useNetworkDate(network);
  const phone = open(PATIENT);
  yield ['patient’s sign-in', await phone.signIn()];
  yield ['patient’s Home', await phone.measure(showPatientHome)];
  yield ['patient’s menu counts', await phone.measure(countPatientTasks)];
  const laptop = open(PATIENT);
  yield [
    'her Home and counts on another device',
    await laptop.measure((call) => Promise.all([showPatientHome(call), countPatientTasks(call)])),
  ];
}
