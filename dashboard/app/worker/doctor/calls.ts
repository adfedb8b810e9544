import { countProfessionalTasks } from '../task-counts.ts';
import { openResultsToReview } from '../alerts/results-to-review.ts';
import { listUnreadConversations } from '../messaging/doctor-unread.ts';
import * as home from './home.ts';
import * as patients from './patients.ts';
import * as notes from './notes.ts';
import * as requests from './requests.ts';
import { listShareRecipients } from '../sharing/recipients.ts';
import * as delegations from './delegations.ts';
import * as knownPatients from './known-patients.ts';
import * as sharedWithMe from './shared-with-me.ts';
import * as emergency from './emergency.ts';
import { refuseRequest } from '../sharing/incoming-requests.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { patientChartAccess, requireInCharge } from '../record/chart-access.ts';
import { giveShare, revokeShare, type ShareInput } from '../sharing/share-calls.ts';

/** The worker calls for a doctor's pages. */
export const doctorCalls = {
  /** The number of pending tasks, by page. */
  'doctor.waiting': countProfessionalTasks,
  'doctor.home': home.getDoctorHome,
  'doctor.open-results-to-review': openResultsToReview,
  'doctor.list-unread-conversations': listUnreadConversations,
  'doctor.list-open-requests': requests.listOpenRequests,
  'doctor.patients': patients.listPatients,
  'doctor.whose': patients.getPatientBanner,
  'doctor.give-keys': patients.giveKeys,
  'doctor.add-note': notes.addNote,
  'doctor.requests': requests.listDoctorRequests,
  'doctor.who-to-ask': requests.listRequestRecipients,
  'doctor.request-access': requests.requestAccess,
  'doctor.refuse-request': refuseRequest,
  'doctor.recipients': listShareRecipients,
  'doctor.delegations': delegations.listDelegations,
  'doctor.delegate': async (
    context: WorkerContext,
    { patient, ...input }: ShareInput & { patient: string },
  ) => giveShare(await requireInCharge(context, patient, 'share'), input),
  'doctor.revoke': async (context: WorkerContext, input: { patient: string; grant: string }) =>
    revokeShare(patientChartAccess(context, input.patient), input.grant),
  'doctor.find-patient': knownPatients.findPatient,
  'doctor.shared': sharedWithMe.listSharedWithMe,
  'doctor.shared-grant': sharedWithMe.getSharedGrant,
  'doctor.shared-opened': sharedWithMe.watchOpenings,
  'doctor.emergencies': emergency.listDoctorEmergencies,
  'doctor.running-emergencies': emergency.listRunningEmergencies,
  'doctor.emergency-place': emergency.getEmergencyAvailability,
  'doctor.request-emergency': emergency.requestEmergency,
  'doctor.open-emergency': emergency.openEmergencyAsDoctor,
  'doctor.end-emergency': emergency.endEmergencyAsDoctor,
};
