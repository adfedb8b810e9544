import type { WorkerContext } from '../rpc/context.ts';
import { countWaiting, home } from './home.ts';
import { addReading } from '../record/write-records.ts';
import { discardUpload, pauseUpload, uploadDocument } from './uploads.ts';
import { importFile, lastImport, lookAtFile, undoImport } from './import.ts';
import { downloadAll } from './download.ts';
import { audit, lineProof } from './audit-log.ts';
import { auditFile } from './audit-export.ts';
import { grants, refuse, request, requests, revoke, share } from './sharing.ts';
import { recipients } from '../sharing/recipients.ts';
import {
  acceptDoctor,
  doctors,
  emergency,
  endDoctor,
  endEmergency,
  optIn,
  optOut,
  reviewEmergency,
  summary,
} from './doctors-and-emergency.ts';
import { endWard, guardians, renewKeys } from './guardians.ts';
import { askToMove, institution, stay } from './institution.ts';
import { sealed, startAnew, unsealWithCode, unsealWithDeposit } from './unseal.ts';
import { devices, enrol, invite, revokeDevice } from './devices.ts';

/** What a patient does with her own record. */
export const patientCalls = {
  'patient.home': home,
  /** How much waits for her, by the page where it is. */
  'patient.waiting': countWaiting,
  'patient.add-reading': addReading,
  'patient.add-document': uploadDocument,
  'patient.pause-upload': async (
    _context: WorkerContext,
    input: { upload: string; isPaused: boolean },
  ): Promise<void> => pauseUpload(input),

  'patient.discard-upload': discardUpload,
  'patient.look-at-file': lookAtFile,
  'patient.undo-import': undoImport,
  'patient.last-import': lastImport,
  'patient.import': importFile,
  'patient.download': downloadAll,
  'patient.audit': audit,
  'patient.audit-file': auditFile,
  'patient.line': lineProof,
  'patient.grants': grants,
  'patient.recipients': recipients,
  'patient.share': share,
  'patient.revoke': revoke,
  'patient.requests': requests,
  'patient.request': request,
  'patient.refuse': refuse,
  'patient.doctors': doctors,
  'patient.accept-doctor': acceptDoctor,
  'patient.end-doctor': endDoctor,
  'patient.guardians': guardians,
  'patient.renew-keys': renewKeys,
  'patient.end-ward': endWard,
  'patient.institution': institution,
  'patient.move': askToMove,
  'patient.stay': stay,
  /** Whether her record is sealed to keys that the account had before, and who can help. */
  'patient.sealed': sealed,
  'patient.unseal-code': unsealWithCode,
  'patient.unseal-deposit': unsealWithDeposit,
  'patient.start-anew': startAnew,
  'patient.emergency-summary': summary,
  'patient.emergency': emergency,
  'patient.emergency-in': optIn,
  'patient.emergency-out': optOut,
  'patient.emergency-review': reviewEmergency,
  'patient.emergency-end': endEmergency,
  'patient.devices': devices,
  'patient.invite': invite,
  'patient.enrol': enrol,
  'patient.revoke-device': revokeDevice,
};
