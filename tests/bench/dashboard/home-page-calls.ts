import { administratorCalls } from '../../../dashboard/app/worker/administrator/calls.ts';
import { auditorCalls } from '../../../dashboard/app/worker/auditor/calls.ts';
import type { WorkerContext } from '../../../dashboard/app/worker/rpc/context.ts';
import { doctorCalls } from '../../../dashboard/app/worker/doctor/calls.ts';
import { patientCalls } from '../../../dashboard/app/worker/patient/calls.ts';

const everything = { groups: [], concerning: '', institution: '', fromMs: null, toMs: null };

/** The worker calls of the home pages: title, signed-in user and call. */
export const HOME_PAGE_CALLS: [string, string, (context: WorkerContext) => Promise<unknown>][] = [
  ['doctor: home', 'alice', (context) => doctorCalls['doctor.home'](context)],
  ['patient: share', 'maria', (context) => patientCalls['patient.recipients'](context)],
  [
    'administrator: home',
    'administrator 0 0',
    (context) => administratorCalls['administrator.home'](context),
  ],
  [
    'administrator: people',
    'administrator 0 0',
    (context) => administratorCalls['administrator.people'](context, { role: '', limit: 50 }),
  ],
  [
    'auditor: events',
    'ada',
    (context) => auditorCalls['auditor.events'](context, { filter: everything, shown: 50 }),
  ],
];
