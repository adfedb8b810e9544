import { toHex } from '#crypto';
import { ALERT_AGE_MS_MAX, GLUCOSE, urgentMeasureOf } from '#client/clinical';
import { isReplaced } from '#client/sdk';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { loadOwnLimits } from '../record/display-context.ts';
import { requireReadAccess, requireWriteAccess, type ChartRef } from '../record/resolve-access.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { lazyCall } from '../rpc/lazy-call.ts';
import { alertView, type AlertView } from './alert-view.ts';

/** How long the patient can see who acknowledged a value. */
const SEEN_SHOWN_MS = 3 * 24 * 3_600_000;

/** A doctor, with the time of the e-mail or acknowledgement. */
export interface DoctorAt {
  id: string;
  name: string;
  timeMs: number;
}

export interface AlertEmails {
  isOn: boolean;
  /** Whether the patient has ever turned alert e-mails on or off. */
  isChosen: boolean;
  hasDoctor: boolean;
}

/** A patient's recent alerts and their outcomes. */
export interface PatientAlerts extends AlertEmails {
  alerts: (AlertView & { seenBy: DoctorAt | null; isSettled: boolean; isLowGlucose: boolean })[];
  mailed: DoctorAt[];
}

async function getAlertEmails(context: WorkerContext, input: { patient: string }): Promise<AlertEmails> {
  const { client, patient, options } = await requireWriteAccess(context, input.patient);
  const { isOn, isChosen, responders } = await client.alerts.notices(patient, options);
  return { isOn, isChosen, hasDoctor: responders.length > 0 };
}

async function getPatientAlerts(context: WorkerContext, input: { patient: string }): Promise<PatientAlerts> {
  const { client, patient, options } = await requireWriteAccess(context, input.patient);
  const query = {
    patient,
    sinceMs: Date.now() - ALERT_AGE_MS_MAX,
    acknowledgedSinceMs: Date.now() - SEEN_SHOWN_MS,
  };
  const [{ alerts }, notices] = await Promise.all([
    // As on a doctor's worklist, checking for alerts is not logged as a search in the patient's access
    // history.
    client.alerts.list(query, { ...options, reports: 'openings' }),
    client.alerts.notices(patient, options),
  ]);
  const doctors = [...alerts.flatMap(({ acknowledgement }) => acknowledgement ?? []), ...notices.mailed];
  const who = await lookUpPeople(
    client,
    doctors.map(({ doctor }) => doctor),
    options,
  );
  const named = ({ doctor, timeMs }: (typeof doctors)[number]): DoctorAt => ({
    id: toHex(doctor),
    name: who(doctor).name,
    timeMs,
  });
  return {
    alerts: alerts
      .filter(({ hit }) => !isReplaced(hit))
      .map((alert) => ({
        ...alertView(alert),
        seenBy: alert.acknowledgement && named(alert.acknowledgement),
        isSettled: alert.isSettled,
        isLowGlucose: alert.findings.some(
          ({ code, side }) => side === 'low' && urgentMeasureOf(code)?.code === GLUCOSE.code,
        ),
      })),
    isOn: notices.isOn,
    isChosen: notices.isChosen,
    hasDoctor: notices.responders.length > 0,
    mailed: notices.mailed.map(named),
  };
}

const limits = () => import('./limits.ts');
const emailChoice = () => import('./email-choice.ts');

/**
 * The worker calls for urgent values: the doctor's worklist, the patient's view of alerts, and the patient's
 * limits.
 */
export const alertCalls = {
  // Loaded on demand, because patients have no worklist.
  'alerts.getWorklist': async (context: WorkerContext) =>
    (await import('./worklist.ts')).getWorklist(context),
  'alerts.acknowledge': async (context: WorkerContext, input: { patient: string; records: string[] }) => {
    const { client, options } = callerOf(context);
    await client.alerts.acknowledge(parseHexId(input.patient), input.records.map(parseHexId), options);
    return true;
  },
  'alerts.forgetServer': async (context: WorkerContext, input: { server: string }) => {
    const { client, options } = callerOf(context);
    await client.heldMessages.forget(input.server, options);
    return true;
  },
  'chart.getPatientAlerts': getPatientAlerts,
  /** Whether a ward has open alerts. Used when a guardian gets an alert e-mail before receiving the keys. */
  'ward.hasOpenAlerts': async (context: WorkerContext, input: { patient: string }) => {
    const { client, patient, options } = await requireWriteAccess(context, input.patient);
    return (await client.alerts.notices(patient, options)).open.length > 0;
  },
  'alerts.getAlertEmails': getAlertEmails,
  'alerts.setEmails': async (context: WorkerContext, input: { patient: string; isOn: boolean }) => {
    const { client, patient, options } = await requireWriteAccess(context, input.patient);
    await client.alerts.setNotices(patient, input.isOn, options);
    return true;
  },
  'alerts.mayChooseEmails': lazyCall(emailChoice, (module) => module.mayChoose),
  'alerts.recordApplicantAnswer': lazyCall(emailChoice, (module) => module.recordApplicantAnswer),
  'alerts.getLimits': lazyCall(limits, (module) => module.getLimits),
  'alerts.areLimitsMissing': async (context: WorkerContext, chartRef: ChartRef) =>
    (await loadOwnLimits(await requireReadAccess(context, chartRef))) === undefined,
  'alerts.setLimits': lazyCall(limits, (module) => module.setLimits),
};
