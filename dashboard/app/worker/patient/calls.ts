import { lazy } from '../lazy.ts';
import type { WorkerContext } from '../context.ts';

/** What a patient does with her own record. Each part is loaded when it is first asked for. */
export const patientCalls = {
  'patient.home': lazy(async () => (await import('./home.ts')).home),
  /** How much waits for her, by the page where it is. */
  'patient.waiting': lazy(async () => (await import('./home.ts')).countWaiting),
  /** The key information of her, and who the record is about. */
  'patient.holds': lazy(async () => (await import('../record/reading.ts')).ownHolds),
  /** The newest value of every sign of the last two months. */
  'patient.vitals': lazy(async () => (await import('../record/reading.ts')).ownVitals),
  'patient.add-reading': lazy(async () => (await import('../record/writing.ts')).addReading),
  'patient.add-document': lazy(async () => (await import('./uploads.ts')).uploadDocument),
  'patient.pause-upload': async (
    _context: WorkerContext,
    input: { upload: string; isPaused: boolean },
  ): Promise<void> => (await import('./uploads.ts')).pauseUpload(input),

  'patient.discard-upload': lazy(async () => (await import('./uploads.ts')).discardUpload),
  'patient.look-at-file': lazy(async () => (await import('./import.ts')).lookAtFile),
  'patient.undo-import': lazy(async () => (await import('./import.ts')).undoImport),
  'patient.import': lazy(async () => (await import('./import.ts')).importFile),
  'patient.download': lazy(async () => (await import('./download.ts')).downloadAll),
  'patient.audit': lazy(async () => (await import('./audit.ts')).audit),
  'patient.audit-file': lazy(async () => (await import('./audit-file.ts')).auditFile),
  'patient.line': lazy(async () => (await import('./audit.ts')).lineProof),
  'patient.grants': lazy(async () => (await import('./sharing.ts')).grants),
  'patient.recipients': lazy(async () => (await import('../record/recipients.ts')).recipients),
  'patient.share': lazy(async () => (await import('./sharing.ts')).share),
  'patient.revoke': lazy(async () => (await import('./sharing.ts')).revoke),
  'patient.requests': lazy(async () => (await import('./sharing.ts')).requests),
  'patient.request': lazy(async () => (await import('./sharing.ts')).request),
  'patient.refuse': lazy(async () => (await import('./sharing.ts')).refuse),
  'patient.doctors': lazy(async () => (await import('./care.ts')).doctors),
  'patient.accept-doctor': lazy(async () => (await import('./care.ts')).acceptDoctor),
  'patient.end-doctor': lazy(async () => (await import('./care.ts')).endDoctor),
  'patient.guardians': lazy(async () => (await import('./guardians.ts')).guardians),
  'patient.decline-guardian': lazy(async () => (await import('./guardians.ts')).declineGuardian),
  'patient.seal-guardians': lazy(async () => (await import('./guardians.ts')).sealForGuardians),
  'patient.end-ward': lazy(async () => (await import('./guardians.ts')).endWard),
  'patient.institution': lazy(async () => (await import('./institution.ts')).institution),
  'patient.move': lazy(async () => (await import('./institution.ts')).askToMove),
  'patient.stay': lazy(async () => (await import('./institution.ts')).stay),
  /** Whether her record is sealed to keys that the account had before, and who can help. */
  'patient.sealed': lazy(async () => (await import('./sealed.ts')).sealed),
  'patient.unseal-code': lazy(async () => (await import('./sealed.ts')).unsealWithCode),
  'patient.unseal-deposit': lazy(async () => (await import('./sealed.ts')).unsealWithDeposit),
  'patient.start-anew': lazy(async () => (await import('./sealed.ts')).startAnew),
  'patient.emergency-summary': lazy(async () => (await import('./care.ts')).summary),
  'patient.emergency': lazy(async () => (await import('./care.ts')).emergency),
  'patient.emergency-in': lazy(async () => (await import('./care.ts')).optIn),
  'patient.emergency-out': lazy(async () => (await import('./care.ts')).optOut),
  'patient.emergency-review': lazy(async () => (await import('./care.ts')).reviewEmergency),
  'patient.emergency-end': lazy(async () => (await import('./care.ts')).endEmergency),
  'patient.devices': lazy(async () => (await import('./devices.ts')).devices),
  'patient.invite': lazy(async () => (await import('./devices.ts')).invite),
  'patient.enrol': lazy(async () => (await import('./devices.ts')).enrol),
  'patient.revoke-device': lazy(async () => (await import('./devices.ts')).revokeDevice),
};
