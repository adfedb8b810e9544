import { toHex } from '#crypto';
import { ClientError, type ConsultThread } from '#client/sdk';
import { countUnreadConsults } from '../messaging/consult.ts';
import { unreadMessages } from '../messaging/unread.ts';
import { requireWriteAccess } from '../record/resolve-access.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { countOpenRequests } from '../sharing/incoming-requests.ts';
import { countRunningEmergencies } from './running-emergencies.ts';
import { countEndingDevices } from './ending-devices.ts';
import { unseenEnrolments } from './enrolments.ts';

/** A guardian's open tasks, grouped by the page that shows them. */
export async function countWardTasks(
  context: WorkerContext,
  consults: Promise<ConsultThread[]>,
): Promise<Record<string, number>> {
  const { client, options } = callerOf(context);
  const wards = await client.guardians.wards(client.keys.id, options);
  return Object.fromEntries(
    (await Promise.all(wards.map((ward) => tasksOf(context, toHex(ward), consults)))).flat(),
  );
}

async function tasksOf(
  context: WorkerContext,
  ward: string,
  consults: Promise<ConsultThread[]>,
): Promise<[path: string, count: number][]> {
  try {
    const { client, patient, options } = await requireWriteAccess(context, ward);
    const { hasKeys, acts } = await client.care.standing(patient, options);
    if (!hasKeys) return [];
    const [requests, assignments, unread, emergencies, studies, devices, threads] = await Promise.all([
      countOpenRequests(client, options, patient),
      client.care.assignments(patient, options),
      unreadMessages(context, patient),
      countRunningEmergencies({ client, patient, options }),
      unseenEnrolments({ client, patient, options }),
      acts.has('devices') ? countEndingDevices({ client, patient, options }) : 0,
      consults,
    ]);
    const base = `/patient/wards/${ward}`;
    return [
      [`${base}/emergency`, emergencies],
      [`${base}/requests`, requests],
      [`${base}/sharing/studies`, studies.length],
      [`${base}/doctors`, assignments.filter(({ status }) => status === 'proposed').length],
      [`${base}/messages`, unread],
      [`${base}/sharing`, countUnreadConsults(threads.filter((one) => toHex(one.patient) === ward))],
      [`${base}/devices`, devices],
    ];
  } catch (error) {
    // The list of wards also includes past and proposed guardianships, which give no access.
    if (error instanceof ClientError && error.code === 'no-access') return [];
    throw error;
  }
}
