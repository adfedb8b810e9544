import { administratorCalls } from '../../../dashboard/app/worker/administrator/calls.ts';
import { auditorCalls } from '../../../dashboard/app/worker/auditor/calls.ts';
import type { WorkerContext } from '../../../dashboard/app/worker/rpc/context.ts';
import { doctorCalls } from '../../../dashboard/app/worker/doctor/calls.ts';
import { patientCalls } from '../../../dashboard/app/worker/patient/calls.ts';

const everything = { groups: [], concerning: '', institution: '', fromMs: null, toMs: null };

/** The worker calls of the home pages: title, signed-in user and call. */
export const HOME_PAGE_CALLS: [string, string, (context: WorkerContext) => Promise<unknown>][] = [
  ['doctor: home', 'alice', (context) => doctorCalls['doctor.getDoctorHome'](context)],
  ['patient: share', 'maria', (context) => patientCalls['patient.listShareRecipients'](context)],
  [
    'administrator: home',
    'administrator 0 0',
    (context) => administratorCalls['administrator.getAdministratorHome'](context),
  ],
  [
    'administrator: people',
    'administrator 0 0',
    (context) => administratorCalls['administrator.listPeople'](context, { role: '', limit: 50 }),
  ],
  [
    'auditor: events',
    'ada',
    (context) => auditorCalls['auditor.getEventPage'](context, { filter: everything, shown: 50 }),
  ],
];
