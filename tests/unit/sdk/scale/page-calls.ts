/** The worker calls that each page makes until it is shown. */
import assert from 'node:assert/strict';
import {
  presetScope,
  toShareInput,
  type PresetName,
} from '../../../../dashboard/app/pages/sharing/share-values.ts';
import type { WorkerCall } from './metered-browser.ts';
import { ALLERGEN } from './realistic-world.ts';

export const countIn = (view: unknown, text: string): number => JSON.stringify(view).split(text).length - 1;
export const assertAllergy = (view: unknown): void =>
  assert.ok(countIn(view, ALLERGEN) > 0, 'the allergy is missing');

/** The calls that pages/doctor/patients.tsx makes until a ward's rows are shown. */
export async function showPatients(call: WorkerCall): Promise<{ id: string }[]> {
  const [rows] = await Promise.all([
    call('doctor.listPatients'),
    call('doctor.listSharedWithMe'),
    call('doctor.listEndedShares', { limit: 0 }),
    call('doctor.listRunningEmergencies'),
    call('team.listOwnTeams'),
  ]);
  await call('team.listReferrals');
  return rows;
}

/** The calls that pages/doctor/patient-record.tsx makes. */
export async function showChart(call: WorkerCall, patient: string, { isReload = false } = {}): Promise<void> {
  await Promise.all([
    call('doctor.getPatientBanner', { patient }),
    call('team.getCare', { patient }),
    showOverview(call, { patient }, { isReload }),
  ]);
}

/** The calls that pages/record/patient-chart.tsx makes until its first tab is shown. */
async function showOverview(
  call: WorkerCall,
  chart: { patient: string; grant?: string },
  { onAllergy, isReload }: { onAllergy?: (() => void) | undefined; isReload?: boolean },
): Promise<void> {
  const show = (view: unknown): void => void (countIn(view, ALLERGEN) > 0 && onAllergy?.());
  const showKeyInformation = async (): Promise<void> => {
    const view = await call('record.getKeyInformation', chart, show);
    assertAllergy(view);
    show(view);
    await Promise.all([
      call('alerts.areLimitsMissing', chart),
      view.lastNote && call('record.recordView', { ...chart, record: view.lastNote, isExcerpt: true }),
      (chart.grant ?? view.checkpoint) === undefined ? call('entry.getSmoking', chart) : undefined,
    ]);
  };
  await Promise.all([
    showKeyInformation(),
    // A reload repeats only the widest reading.
    call('record.getLatestMeasurements', { ...chart, isRecent: !isReload }),
    chart.grant === undefined ? call('contact.listUpcomingAppointments', chart) : undefined,
    chart.grant === undefined ? call('share.listLateEntries', { ...chart, limit: 5 }) : undefined,
  ]);
  if (!isReload) addOlderValues(call, chart);
}

/**
 * The call of pages/record/measurements/use-latest.ts once a screen is shown. Nobody waits for it, so it counts as
 * background work. Its failure ends the process.
 */
function addOlderValues(call: WorkerCall, chart: { patient: string; grant?: string }): void {
  void call('record.getLatestMeasurements', chart);
}

/** The calls that pages/doctor/home.tsx makes alongside the first refresh. */
export const showHome = (call: WorkerCall): Promise<unknown> =>
  Promise.all([
    call('team.listOwnTeams'),
    call('doctor.getDoctorHome'),
    call('news.list', {}),
    call('team.listPendingActs'),
    refreshTasks(call),
    call('doctor.listUnasked'),
  ]);

/** The calls that state/watch-tasks.ts makes after a sign-in and after each change. */
export const refreshTasks = (call: WorkerCall): Promise<unknown> =>
  Promise.all([
    call('alerts.getWorklist'),
    call('doctor.countProfessionalTasks'),
    call('account.pendingAlertKinds'),
  ]);

/** The calls that pages/doctor/shared-record.tsx makes. */
export async function showShare(
  call: WorkerCall,
  chart: { patient: string; grant: string },
  onAllergy?: () => void,
): Promise<void> {
  await call('doctor.getSharedGrant', { grant: chart.grant });
  await showOverview(call, chart, { onAllergy });
}

export interface ShareChoice {
  readonly patient: string;
  readonly delegate: string;
  readonly preset: PresetName;
}

const shareInputOf = ({ preset, delegate }: ShareChoice) =>
  toShareInput({ ...presetScope(preset, Date.now()), delegate, message: '' }, undefined, Date.now());

/** The calls that pages/doctor/delegate.tsx and its form make, in the frame of an open chart. */
export async function showShareForm(call: WorkerCall, choice: ShareChoice): Promise<void> {
  const {
    categories,
    months,
    includeEarlier = false,
    includeCurrent = false,
    purpose,
  } = shareInputOf(choice);
  const { patient } = choice;
  const scope = { patient, categories, ...(months && { months }), includeEarlier, includeCurrent };
  const rights = Promise.withResolvers<unknown>();
  const banner = call('doctor.getPatientBanner', { patient, rightsFirst: true }, rights.resolve);
  await Promise.race([rights.promise, banner]);
  await Promise.all([
    banner,
    call('share.listWithheldCategories', { patient }),
    call('share.previewShare', scope),
    call('share.listLeftOut', { ...scope, purpose }),
  ]);
}

/** The call behind the button of pages/doctor/delegate.tsx. Returns the grant's id. */
export async function giveShare(call: WorkerCall, choice: ShareChoice): Promise<string> {
  const { patient, preset } = choice;
  return (await call('doctor.share', { patient, ...shareInputOf(choice), submission: preset })).grant;
}

/** The calls that pages/patient/home.tsx and its cards make. */
export async function showPatientHome(call: WorkerCall): Promise<void> {
  const own = { patient: '' };
  const showCards = (): Promise<unknown> =>
    Promise.all([
      call('news.list', own),
      call('record.getKeyInformation', own).then(assertAllergy),
      call('record.getLatestMeasurements', { ...own, isRecent: true }),
      call('patient.getEmergencySettings'),
      call('patient.getClosure', own),
    ]);
  await Promise.all([
    call('desk.getClaimStep'),
    call('patient.listGuardians'),
    call('chart.getPatientAlerts', own),
    call('patient.getPatientHome', own).then(showCards),
  ]);
  addOlderValues(call, own);
}

/** The calls that state/watch-tasks.ts makes for a patient's menu. */
export const countPatientTasks = (call: WorkerCall): Promise<unknown> =>
  Promise.all([call('patient.countPatientTasks'), call('account.pendingAlertKinds')]);
