import { loadChartScripts } from '#client/sdk';
import { countProfessionalTasks } from '../task-counts.ts';
import { openLetterToReview } from '../alerts/letter-to-review.ts';
import { openResultsToReview } from '../alerts/results-to-review.ts';
import { listCorrections, listUnreadConversations } from '../messaging/contacts.ts';
import * as home from './home.ts';
import * as patients from './patients.ts';
import * as notes from './notes.ts';
import * as requests from './requests.ts';
import { listShareRecipients } from '../sharing/recipients.ts';
import * as delegations from './delegations.ts';
import * as knownPatients from './known-patients.ts';
import * as sharedWithMe from './shared-with-me.ts';
import { listEndedShares } from './ended-shares.ts';
import { listUnasked } from './unasked-patients.ts';
import * as emergency from './emergency.ts';
import { refuseRequest } from '../sharing/incoming-requests.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { lazyCall } from '../rpc/lazy-call.ts';
import { patientChartAccess, readingContext, requireInCharge } from '../record/chart-access.ts';
import { giveShare, revokeShares, type RevokeInput, type ShareInput } from '../sharing/share-calls.ts';

/** The worker calls for a doctor's pages. */
export const doctorCalls = {
  /** The number of pending tasks, by page. */
  'doctor.countProfessionalTasks': countProfessionalTasks,
  'doctor.getDoctorHome': home.getDoctorHome,
  'doctor.loadChartScripts': async (): Promise<void> => {
    await Promise.allSettled([
      loadChartScripts(),
      import('../record/measurements/set-scores.ts'),
      import('../sharing/late-entries.ts'),
      import('../sharing/left-out.ts'),
      import('../sharing/withholding.ts'),
    ]);
  },
  'doctor.openLetterToReview': openLetterToReview,
  'doctor.openResultsToReview': openResultsToReview,
  'doctor.listUnreadConversations': listUnreadConversations,
  'doctor.listUnasked': listUnasked,
  'doctor.listCorrections': listCorrections,
  'doctor.listOpenRequests': requests.listOpenRequests,
  'doctor.listPatients': patients.listPatients,
  'doctor.listRecall': lazyCall(
    () => import('./recall.ts'),
    (module) => module.listRecall,
  ),
  'doctor.getPatientBanner': patients.getPatientBanner,
  'doctor.giveKeys': patients.giveKeys,
  'doctor.addNote': notes.addNote,
  'doctor.listDoctorRequests': requests.listDoctorRequests,
  'doctor.listRequestRecipients': requests.listRequestRecipients,
  'doctor.requestAccess': requests.requestAccess,
  'doctor.refuseRequest': refuseRequest,
  'doctor.listShareRecipients': listShareRecipients,
  'doctor.listDelegations': delegations.listDelegations,
  'doctor.share': async (context: WorkerContext, { patient, ...input }: ShareInput & { patient: string }) =>
    giveShare(await requireInCharge(readingContext(context), patient, 'share'), input),
  'doctor.revokeShare': async (context: WorkerContext, input: RevokeInput & { patient: string }) =>
    revokeShares(patientChartAccess(context, input.patient), input),
  'doctor.findPatient': knownPatients.findPatient,
  'doctor.listSharedWithMe': sharedWithMe.listSharedWithMe,
  'doctor.listEndedShares': listEndedShares,
  'doctor.getSharedGrant': sharedWithMe.getSharedGrant,
  'doctor.watchOpenings': sharedWithMe.watchOpenings,
  'doctor.listDoctorEmergencies': emergency.listDoctorEmergencies,
  'doctor.listRunningEmergencies': emergency.listRunningEmergencies,
  'doctor.getEmergencyAvailability': emergency.getEmergencyAvailability,
  'doctor.requestEmergency': emergency.requestEmergency,
  'doctor.openEmergencyAsDoctor': emergency.openEmergencyAsDoctor,
  'doctor.endEmergencyAsDoctor': emergency.endEmergencyAsDoctor,
};
