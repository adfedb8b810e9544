import { toHex } from '#crypto';
import { proofAtHeight, type ProofView } from '../record/proof.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { countOpenRequests } from '../sharing/incoming-requests.ts';
import { ownChartAccess, type ChartAccess } from '../record/chart-access.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { unreadMessages } from '../messaging/unread.ts';
import { countUnreadConsults, listConsultThreads } from '../messaging/consult.ts';
import { countRunningEmergencies } from './running-emergencies.ts';
import { countEndingDevices } from './ending-devices.ts';
import { unseenEnrolments } from './enrolments.ts';
import { countWardTasks } from './ward-tasks.ts';

export interface PatientHome {
  proof: ProofView;
  /** The patient's pending tasks: access requests and proposed doctors. */
  requests: number;
  assignments: number;
  /** The number of emergency accesses that are open or awaiting a second person. */
  emergencies: number;
}

export async function getPatientHome(context: WorkerContext, whose?: WriteTarget): Promise<PatientHome> {
  const chart = await requireWriteAccess(context, whose?.patient);
  const { client, options } = chart;
  const [found, head] = await Promise.all([waitingFor(chart), client.head(options)]);
  return { proof: await proofAtHeight(client, head.height, options), ...found };
}

/** The patient's pending tasks. */
async function waitingFor(
  chart: ChartAccess,
): Promise<Pick<PatientHome, 'requests' | 'assignments' | 'emergencies'>> {
  const { client, patient, options } = chart;
  const [requests, assignments, emergencies] = await Promise.all([
    countOpenRequests(client, options, patient),
    client.care.assignments(patient, options),
    countRunningEmergencies(chart),
  ]);
  return {
    requests,
    assignments: assignments.filter(({ status }) => status === 'proposed').length,
    emergencies,
  };
}

export async function countPatientTasks(context: WorkerContext): Promise<Record<string, number>> {
  const consults = listConsultThreads(context);
  const [{ emergencies, requests, assignments }, unread, threads, wards, ending, studies] = await Promise.all(
    [
      waitingFor(ownChartAccess(context)),
      unreadMessages(context),
      consults,
      countWardTasks(context, consults),
      countEndingDevices(ownChartAccess(context)),
      unseenEnrolments(ownChartAccess(context)),
    ],
  );
  const own = context.signedIn().person.id;
  return {
    '/patient/messages': unread,
    '/patient/sharing': countUnreadConsults(threads.filter(({ patient }) => toHex(patient) === own)),
    '/patient/emergency': emergencies,
    '/patient/requests': requests,
    '/patient/doctors': assignments,
    ...(ending > 0 && { '/patient/devices': ending }),
    ...(studies.length > 0 && { '/patient/sharing/studies': studies.length }),
    ...wards,
  };
}
