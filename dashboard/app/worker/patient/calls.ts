import { getClaimStep } from '../desk/claim-step.ts';
import * as home from './home.ts';
import { addObservations } from '../record/measurements/add-observations.ts';
import { markEnrolmentsSeen } from './enrolments.ts';
import * as guardians from './guardians.ts';
import { refuseRequest } from '../sharing/incoming-requests.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { lazyCall } from '../rpc/lazy-call.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import type { LengthenInput, RevokeInput, ShareInput } from '../sharing/share-calls.ts';

const cardUses = () => import('../team/history.ts');
const claim = () => import('../desk/claim.ts');
const closure = () => import('./closure.ts');
const emergency = () => import('./emergency.ts');
const sharing = () => import('./sharing.ts');
const imports = () => import('./import.ts');
const access = () => import('./access.ts');
const download = () => import('./download.ts');
const auditLog = () => import('./audit-log.ts');
const institution = () => import('./institution.ts');
const invitations = () => import('../sharing/invitations.ts');
const withholding = () => import('../sharing/withholding.ts');
const otherShares = () => import('../sharing/other-shares.ts');
const lateEntries = () => import('../sharing/late-entries.ts');
const uploads = () => import('./uploads.ts');
const unseal = () => import('./unseal.ts');
const teams = () => import('../team/patient-teams.ts');
const devices = () => import('./devices.ts');
const shares = () => import('../sharing/share-calls.ts');
const giveShare = lazyCall(shares, (module) => module.giveShare);
const lengthenShare = lazyCall(shares, (module) => module.lengthenShare);
const revokeShares = lazyCall(shares, (module) => module.revokeShares);

/** The worker calls for a patient's own record, teams and card. */
export const patientCalls = {
  'patient.getPatientHome': home.getPatientHome,
  /** The number of pending tasks, by page. */
  'patient.countPatientTasks': home.countPatientTasks,
  'patient.addObservations': addObservations,
  'patient.uploadDocument': lazyCall(uploads, (module) => module.uploadDocument),
  'patient.eraseEntry': lazyCall(
    () => import('./erase.ts'),
    (module) => module.eraseEntry,
  ),
  'patient.setUploadPaused': lazyCall(uploads, (module) => module.setUploadPaused),
  'patient.eraseUnfinishedUpload': lazyCall(uploads, (module) => module.eraseUnfinishedUpload),
  'patient.previewImport': lazyCall(imports, (module) => module.previewImport),
  'patient.undoBrowserImport': lazyCall(imports, (module) => module.undoBrowserImport),
  'patient.lastImport': lazyCall(imports, (module) => module.lastImport),
  'patient.importFile': lazyCall(imports, (module) => module.importFile),
  'patient.downloadAll': lazyCall(download, (module) => module.downloadAll),
  'patient.getAuditLog': lazyCall(auditLog, (module) => module.getAuditLog),
  'patient.listReaders': lazyCall(auditLog, (module) => module.listReaders),
  'patient.exportAuditLog': lazyCall(auditLog, (module) => module.exportAuditLog),
  'patient.getAuditEntryProof': lazyCall(auditLog, (module) => module.getAuditEntryProof),
  'patient.listGrants': lazyCall(sharing, (module) => module.listGrants),
  'share.previewShare': lazyCall(withholding, (module) => module.previewShare),
  'share.listLeftOut': lazyCall(
    () => import('../sharing/left-out.ts'),
    (module) => module.listLeftOut,
  ),
  'share.getKeyParts': lazyCall(
    () => import('../sharing/key-parts.ts'),
    (module) => module.getKeyParts,
  ),
  'share.listOtherShares': lazyCall(otherShares, (module) => module.listOtherShares),
  'share.lengthenShare': async (context: WorkerContext, { patient, ...input }: WriteTarget & LengthenInput) =>
    lengthenShare(await requireWriteAccess(context, patient), input),
  'share.listLateEntries': lazyCall(lateEntries, (module) => module.listLateEntries),
  'share.shareLateEntries': lazyCall(lateEntries, (module) => module.shareLateEntries),
  'share.listWithheldCategories': lazyCall(withholding, (module) => module.listWithheldCategories),
  'share.planWithholding': lazyCall(withholding, (module) => module.planWithholding),
  'share.setWithheld': lazyCall(withholding, (module) => module.setWithheld),
  'patient.listShareRecipients': lazyCall(
    () => import('../sharing/recipients.ts'),
    (module) => module.listShareRecipients,
  ),
  'people.findPeople': lazyCall(
    () => import('../people/choices.ts'),
    (module) => module.findPeople,
  ),
  'patient.share': async (context: WorkerContext, { patient, ...input }: ShareInput & WriteTarget) =>
    giveShare(await requireWriteAccess(context, patient), input),
  'patient.revokeShare': async (context: WorkerContext, { patient, ...shares }: WriteTarget & RevokeInput) =>
    revokeShares(await requireWriteAccess(context, patient), shares),
  'patient.listPatientRequests': lazyCall(sharing, (module) => module.listPatientRequests),
  'patient.getPatientRequest': lazyCall(sharing, (module) => module.getPatientRequest),
  'patient.refuseRequest': refuseRequest,
  'study.getInvitation': lazyCall(invitations, (module) => module.getInvitation),
  'study.acceptInvitation': lazyCall(invitations, (module) => module.acceptInvitation),
  'study.declineInvitation': lazyCall(invitations, (module) => module.declineInvitation),
  'study.markEnrolmentsSeen': async (context: WorkerContext, { patient }: WriteTarget) =>
    markEnrolmentsSeen(await requireWriteAccess(context, patient)),
  'patient.getAccessList': lazyCall(access, (module) => module.getAccessList),
  'patient.acceptDoctor': lazyCall(access, (module) => module.acceptDoctor),
  'patient.endAccess': lazyCall(access, (module) => module.endAccess),
  'patient.listGuardians': guardians.listGuardians,
  'patient.renewKeys': guardians.renewKeys,
  'patient.resignAsGuardian': guardians.resignAsGuardian,
  'patient.getClosure': lazyCall(closure, (module) => module.getClosure),
  'patient.requestReopening': lazyCall(closure, (module) => module.requestReopening),
  'patient.dismissReopening': lazyCall(closure, (module) => module.dismissReopening),
  'patient.getInstitution': lazyCall(institution, (module) => module.getInstitution),
  'patient.requestMove': lazyCall(institution, (module) => module.requestMove),
  'patient.cancelMove': lazyCall(institution, (module) => module.cancelMove),
  /** Whether the patient's record is still encrypted to the account's previous keys, and who can help. */
  'patient.getSealedStatus': lazyCall(unseal, (module) => module.getSealedStatus),
  'patient.startNewRecord': lazyCall(unseal, (module) => module.startNewRecord),
  'patient.getEmergencySummary': lazyCall(emergency, (module) => module.getEmergencySummary),
  'patient.getEmergencySettings': lazyCall(emergency, (module) => module.getEmergencySettings),
  'patient.enableEmergencyAccess': lazyCall(emergency, (module) => module.enableEmergencyAccess),
  'patient.disableEmergencyAccess': lazyCall(emergency, (module) => module.disableEmergencyAccess),
  'patient.reviewEmergency': lazyCall(emergency, (module) => module.reviewEmergency),
  'patient.endEmergencyAsPatient': lazyCall(emergency, (module) => module.endEmergencyAsPatient),
  'patient.listDevices': lazyCall(devices, (module) => module.listDevices),
  'patient.createDeviceInvitation': lazyCall(devices, (module) => module.createDeviceInvitation),
  'patient.listDeviceReadings': lazyCall(devices, (module) => module.listDeviceReadings),
  'patient.completeDeviceEnrolment': lazyCall(devices, (module) => module.completeDeviceEnrolment),
  'patient.getAppStatus': lazyCall(devices, (module) => module.getAppStatus),
  'patient.connectApp': lazyCall(devices, (module) => module.connectApp),
  'patient.extendDevice': lazyCall(devices, (module) => module.extendDevice),
  'patient.revokeDevice': lazyCall(devices, (module) => module.revokeDevice),
  'team.listAllTeams': lazyCall(
    () => import('../team/team-choices.ts'),
    (module) => module.listAllTeams,
  ),
  'team.getCardStatus': lazyCall(teams, (module) => module.getCardStatus),
  'team.barTeam': lazyCall(teams, (module) => module.barTeam),
  'team.blockCard': lazyCall(teams, (module) => module.blockCard),
  'team.issueOwnCard': lazyCall(teams, (module) => module.issueOwnCard),
  'team.getKeyHistory': lazyCall(auditLog, (module) => module.getKeyHistory),
  'team.getNewCardUses': lazyCall(cardUses, (module) => module.getNewCardUses),
  'team.acknowledgeCardUses': lazyCall(cardUses, (module) => module.acknowledgeCardUses),
  'desk.requestClaim': lazyCall(claim, (module) => module.requestClaim),
  'desk.getClaimStep': getClaimStep,
  'desk.claimKeys': lazyCall(claim, (module) => module.claimKeys),
};
