/** Which changes make `useCall` repeat a read. A read of a patient's data follows her changes unless it is listed here. */
import type { CallName } from '../worker/calls.ts';
import type { Interest } from './follow-changes.ts';

/** Reads that name a patient, but are never repeated by themselves. */
const ONCE = new Set<CallName>([
  // A form's initial values and choices.
  'doctor.listRequestRecipients',
  'doctor.listShareRecipients',
  'entry.readAppointment',
  'entry.readDetails',
  'entry.readEntry',
  'entry.readHistoryEntry',
  'patient.listShareRecipients',
  'record.getLastRange',
  // What the user is about to confirm, which must not change unseen.
  'doctor.openLetterToReview',
  'doctor.openResultsToReview',
  'patient.lastImport',
  'share.listOtherShares',
  'team.getDischarge',
  // Verdicts on one save.
  'entry.isSummaryOutdated',
  'record.assessObservations',
  // Evidence and placeholders.
  'outbox.getPatient',
  'patient.getAuditEntryProof',
  'record.encryptedView',
  'record.newestRecordRows',
  // Their changes are not on the ledger.
  'doctor.watchOpenings',
  'patient.getAppStatus',
]);

/** Lists of tasks, and consult notes, which are not on the ledger. They are repeated when the task counts change. */
export const TASK_LISTS = new Set<CallName>([
  'administrator.countPeopleTasks',
  'administrator.getAdministratorHome',
  'administrator.listApplications',
  'administrator.listEmergencies',
  'administrator.listGuardianships',
  'auditor.listEmergencies',
  'auditor.listEmergencySearches',
  'contact.getConsult',
  'contact.listContacts',
  'contact.unreadByShare',
  'desk.listHomeNotices',
  'doctor.getDoctorHome',
  'doctor.listCorrections',
  'doctor.listDoctorEmergencies',
  'doctor.listEndedShares',
  'doctor.listOpenRequests',
  'doctor.listRunningEmergencies',
  'doctor.listSharedWithMe',
  'doctor.listUnreadConversations',
  'researcher.listSentRequests',
  'team.listPendingActs',
  'team.listReferrals',
]);

/** Lists whose parts have all that is known so far, and replace the last result. The rest can take minutes. */
export const GROWING_LISTS = new Set<CallName>([
  'doctor.listCorrections',
  'doctor.listRecall',
  'doctor.listUnreadConversations',
  'team.listReferrals',
]);

/** Reads that follow further events, or all of the user's patients if their input names none. */
const WIDER: Partial<Record<CallName, Interest['also']>> = {
  'account.listAlerts': ['account', 'time'],
  'desk.getClaimStep': ['account'],
  'desk.getMerge': [],
  'doctor.listDoctorRequests': ['account', 'time'],
  'doctor.listPatients': ['account', 'time'],
  'news.list': [],
  'patient.getAuditLog': ['audit'],
  'patient.getClosure': ['account'],
  'patient.getPatientRequest': [],
  'patient.listGuardians': ['account'],
};

/** Undefined for a read that is not live. */
export function interestOf(name: CallName, input: unknown): Interest | undefined {
  if (ONCE.has(name) || TASK_LISTS.has(name)) return undefined;
  const { patient, patients, grant } = (input ?? {}) as Interest & { patient?: string };
  const also = WIDER[name];
  if (grant !== undefined) return { grant, also };
  if (patient !== undefined || patients !== undefined) return { patients: patients ?? [patient ?? ''], also };
  if (also !== undefined) return { also };
  return name.startsWith('patient.') ? { patients: [''] } : undefined;
}
