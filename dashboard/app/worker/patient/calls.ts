import { countPatientTasks, getPatientHome } from './home.ts';
import { addMeasurement } from '../record/write-records.ts';
import { eraseUnfinishedUpload, setUploadPaused, uploadDocument } from './uploads.ts';
import { importFile, lastImport, previewImport, undoBrowserImport } from './import.ts';
import { downloadAll } from './download.ts';
import { exportAuditLog, getAuditEntryProof, getAuditLog } from './audit-log.ts';
import {
  createShare,
  getPatientRequest,
  listGrants,
  listPatientRequests,
  revokePatientShare,
} from './sharing.ts';
import { listShareRecipients } from '../sharing/recipients.ts';
import {
  disableEmergencyAccess,
  enableEmergencyAccess,
  endEmergencyAsPatient,
  getEmergencySettings,
  getEmergencySummary,
  reviewEmergency,
} from './emergency.ts';
import { acceptDoctor, endDoctor, listDoctors } from './doctors.ts';
import { listGuardians, renewKeys, resignAsGuardian } from './guardians.ts';
import { cancelMove, getInstitution, requestMove } from './institution.ts';
import { getSealedStatus, startNewRecord, unsealWithCode, unsealWithDeposit } from './unseal.ts';
import { completeDeviceEnrolment, createDeviceInvitation, listDevices, revokeDevice } from './devices.ts';
import { refuseRequest } from '../sharing/incoming-requests.ts';

/** What a patient does with her own record. */
export const patientCalls = {
  'patient.home': getPatientHome,
  /** How much waits for her, by the page where it is. */
  'patient.waiting': countPatientTasks,
  'patient.add-reading': addMeasurement,
  'patient.add-document': uploadDocument,
  'patient.pause-upload': setUploadPaused,
  'patient.discard-upload': eraseUnfinishedUpload,
  'patient.look-at-file': previewImport,
  'patient.undo-import': undoBrowserImport,
  'patient.last-import': lastImport,
  'patient.import': importFile,
  'patient.download': downloadAll,
  'patient.audit': getAuditLog,
  'patient.audit-file': exportAuditLog,
  'patient.line': getAuditEntryProof,
  'patient.grants': listGrants,
  'patient.recipients': listShareRecipients,
  'patient.share': createShare,
  'patient.revoke': revokePatientShare,
  'patient.requests': listPatientRequests,
  'patient.request': getPatientRequest,
  'patient.refuse': refuseRequest,
  'patient.doctors': listDoctors,
  'patient.accept-doctor': acceptDoctor,
  'patient.end-doctor': endDoctor,
  'patient.guardians': listGuardians,
  'patient.renew-keys': renewKeys,
  'patient.end-ward': resignAsGuardian,
  'patient.institution': getInstitution,
  'patient.move': requestMove,
  'patient.stay': cancelMove,
  /** Whether her record is sealed to keys that the account had before, and who can help. */
  'patient.sealed': getSealedStatus,
  'patient.unseal-code': unsealWithCode,
  'patient.unseal-deposit': unsealWithDeposit,
  'patient.start-anew': startNewRecord,
  'patient.emergency-summary': getEmergencySummary,
  'patient.emergency': getEmergencySettings,
  'patient.emergency-in': enableEmergencyAccess,
  'patient.emergency-out': disableEmergencyAccess,
  'patient.emergency-review': reviewEmergency,
  'patient.emergency-end': endEmergencyAsPatient,
  'patient.devices': listDevices,
  'patient.invite': createDeviceInvitation,
  'patient.enrol': completeDeviceEnrolment,
  'patient.revoke-device': revokeDevice,
};
