import * as home from './home.ts';
import { addObservations } from '../record/measurements/add-observations.ts';
import { eraseEntry } from './erase.ts';
import * as uploads from './uploads.ts';
import * as imports from './import.ts';
import * as download from './download.ts';
import * as auditLog from './audit-log.ts';
import * as sharing from './sharing.ts';
import { listShareRecipients } from '../sharing/recipients.ts';
import * as emergency from './emergency.ts';
import * as access from './access.ts';
import * as guardians from './guardians.ts';
import * as institution from './institution.ts';
import * as unseal from './unseal.ts';
import * as devices from './devices.ts';
import { refuseRequest } from '../sharing/incoming-requests.ts';
import { transaction, type WorkerContext } from '../rpc/context.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { giveShare, previewShare, revokeShare, type ShareInput } from '../sharing/share-calls.ts';
import { getClaimStep, requestClaim } from '../desk/claim.ts';
import { acknowledgeCardUses, getKeyHistory, getNewCardUses } from '../team/history.ts';
import { barTeam, blockCard, getCardStatus, issueOwnCard } from '../team/patient-teams.ts';
import { listAllTeams } from '../team/teams.ts';

/** What a patient does with her own record, her teams and her card. */
export const patientCalls = {
  'patient.home': home.getPatientHome,
  /** The number of pending tasks, by page. */
  'patient.waiting': home.countPatientTasks,
  'patient.add-reading': addObservations,
  'patient.add-document': uploads.uploadDocument,
  'patient.erase': eraseEntry,
  'patient.pause-upload': uploads.setUploadPaused,
  'patient.discard-upload': uploads.eraseUnfinishedUpload,
  'patient.look-at-file': imports.previewImport,
  'patient.undo-import': imports.undoBrowserImport,
  'patient.last-import': imports.lastImport,
  'patient.import': imports.importFile,
  'patient.download': download.downloadAll,
  'patient.audit': auditLog.getAuditLog,
  'patient.audit-file': auditLog.exportAuditLog,
  'patient.line': auditLog.getAuditEntryProof,
  'patient.grants': sharing.listGrants,
  'share.preview': previewShare,
  'patient.recipients': listShareRecipients,
  'patient.share': async (context: WorkerContext, { patient, ...input }: ShareInput & WriteTarget) =>
    giveShare(await requireWriteAccess(context, patient), input),
  'patient.revoke': async (context: WorkerContext, { grant, patient }: WriteTarget & { grant: string }) =>
    revokeShare(await requireWriteAccess(context, patient), grant),
  'patient.requests': sharing.listPatientRequests,
  'patient.request': sharing.getPatientRequest,
  'patient.refuse': refuseRequest,
  'patient.access-list': access.getAccessList,
  'patient.accept-doctor': access.acceptDoctor,
  'patient.end-access': access.endAccess,
  'patient.guardians': guardians.listGuardians,
  'patient.renew-keys': guardians.renewKeys,
  'patient.end-ward': guardians.resignAsGuardian,
  'patient.institution': institution.getInstitution,
  'patient.move': institution.requestMove,
  'patient.stay': institution.cancelMove,
  /** Whether her record is sealed to keys that the account had before, and who can help. */
  'patient.sealed': unseal.getSealedStatus,
  'patient.start-anew': unseal.startNewRecord,
  'patient.emergency-summary': emergency.getEmergencySummary,
  'patient.emergency': emergency.getEmergencySettings,
  'patient.emergency-in': emergency.enableEmergencyAccess,
  'patient.emergency-out': emergency.disableEmergencyAccess,
  'patient.emergency-review': emergency.reviewEmergency,
  'patient.emergency-end': emergency.endEmergencyAsPatient,
  'patient.devices': devices.listDevices,
  'patient.invite': devices.createDeviceInvitation,
  'patient.enrol': devices.completeDeviceEnrolment,
  'patient.revoke-device': devices.revokeDevice,
  'team.all': listAllTeams,
  'team.of-patient': getCardStatus,
  'team.bar': barTeam,
  'team.block-card': blockCard,
  'team.new-card': issueOwnCard,
  'team.key-history': getKeyHistory,
  'team.card-audit': getNewCardUses,
  'team.acknowledge-card': acknowledgeCardUses,
  'desk.request-claim': requestClaim,
  'desk.claim-step': getClaimStep,
  'desk.claim-keys': transaction(({ client, options }, { card }: { card: string }) =>
    client.cards.claimKeys(card, options),
  ),
};
