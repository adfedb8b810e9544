import type { Profile } from '#node/client';
import type { ImportOverview } from '#node/records';
import type { WorkerContext } from '../context.ts';
import type { AccessLine, AuditView } from './audit.ts';
import type { SummaryView } from '../record/summary.ts';
import type { DoctorLine, EmergencyView } from './care.ts';
import type { DeviceLine } from './devices.ts';
import type { Downloaded } from './download.ts';
import type { GuardiansView } from './guardians.ts';
import type { HomeView } from './home.ts';
import type { ImportInput, ImportReport, LookInput } from './import.ts';
import type { InstitutionView } from './institution.ts';
import type { VitalsView } from '../record/reading.ts';
import type { Opened, SealedView } from './sealed.ts';
import type { GrantLine, RequestLine } from './sharing.ts';
import type { Recipient } from '../record/recipients.ts';
import type { DiscardInput, DocumentInput } from './uploads.ts';
import type { ReadingInput, Written } from '../record/writing.ts';
import type { HoldsView } from '../record/holding.ts';
import type { ShareInput } from '../record/consent.ts';

type Done = { height: number };

/** What a patient does with her own record. Each part is loaded when it is first asked for. */
export const patientCalls = {
  'patient.home': async (context: WorkerContext, _input: void): Promise<HomeView> =>
    (await import('./home.ts')).home(context),

  /** How much waits for her, by the page where it is. */
  'patient.waiting': async (context: WorkerContext, _input: void): Promise<Record<string, number>> =>
    (await import('./home.ts')).countWaiting(context),

  /** The key information of her, and who the record is about. */
  'patient.holds': async (context: WorkerContext, _input: void): Promise<HoldsView> => {
    const [{ ownHolds }, { selfOf }] = await Promise.all([
      import('../record/reading.ts'),
      import('../self.ts'),
    ]);
    return ownHolds(selfOf(context), context.part);
  },

  /** The newest value of every sign of the last two months. */
  'patient.vitals': async (context: WorkerContext, _input: void): Promise<VitalsView> => {
    const [{ ownVitals }, { selfOf }] = await Promise.all([
      import('../record/reading.ts'),
      import('../self.ts'),
    ]);
    return ownVitals(selfOf(context), context.part);
  },

  'patient.add-reading': async (context: WorkerContext, input: ReadingInput): Promise<Written> =>
    (await import('../record/writing.ts')).addReading(context, input),

  'patient.add-document': async (context: WorkerContext, input: DocumentInput): Promise<Written> =>
    (await import('./uploads.ts')).uploadDocument(context, input),

  'patient.pause-upload': async (
    _context: WorkerContext,
    input: { upload: string; isPaused: boolean },
  ): Promise<void> => (await import('./uploads.ts')).pauseUpload(input),

  'patient.discard-upload': async (
    context: WorkerContext,
    input: DiscardInput,
  ): Promise<{ parts: number; height: number | null }> =>
    (await import('./uploads.ts')).discardUpload(context, input),

  'patient.look-at-file': async (context: WorkerContext, input: LookInput): Promise<ImportOverview> =>
    (await import('./import.ts')).lookAtFile(context, input),

  'patient.undo-import': async (
    context: WorkerContext,
    input: Pick<ImportReport, 'ids' | 'withdrawn'>,
  ): Promise<{ left: string[]; height: number }> => (await import('./import.ts')).undoImport(context, input),

  'patient.import': async (context: WorkerContext, input: ImportInput): Promise<ImportReport> =>
    (await import('./import.ts')).importFile(context, input),

  'patient.download': async (context: WorkerContext, _input: void): Promise<Downloaded> =>
    (await import('./download.ts')).downloadAll(context),

  'patient.audit': async (context: WorkerContext, _input: void): Promise<AuditView> =>
    (await import('./audit.ts')).audit(context),

  'patient.audit-file': async (
    context: WorkerContext,
    input: { format: 'proof' | 'csv' | 'fhir' },
  ): Promise<{ name: string; mediaType: string; bytes: Uint8Array }> =>
    (await import('./audit-file.ts')).auditFile(context, input),

  'patient.line': async (
    context: WorkerContext,
    input: { position: number },
  ): Promise<{ line: AccessLine; signers: string[]; blockHash: string }> =>
    (await import('./audit.ts')).lineProof(context, input),

  'patient.grants': async (context: WorkerContext, _input: void): Promise<GrantLine[]> =>
    (await import('./sharing.ts')).grants(context),

  'patient.recipients': async (context: WorkerContext, _input: void): Promise<Recipient[]> =>
    (await import('../record/recipients.ts')).recipients(context),

  'patient.share': async (
    context: WorkerContext,
    input: ShareInput,
  ): Promise<{ grant: string; height: number; isOnRecord: boolean }> =>
    (await import('./sharing.ts')).share(context, input),

  'patient.revoke': async (context: WorkerContext, input: { grant: string }): Promise<Done> =>
    (await import('./sharing.ts')).revoke(context, input),

  'patient.requests': async (
    context: WorkerContext,
    input: { limit: number },
  ): Promise<{ lines: RequestLine[]; older: number }> =>
    (await import('./sharing.ts')).requests(context, input),

  'patient.request': async (
    context: WorkerContext,
    input: { id: string },
  ): Promise<RequestLine & { message: string; speciality: string }> =>
    (await import('./sharing.ts')).request(context, input),

  'patient.refuse': async (context: WorkerContext, input: { id: string; reason: string }): Promise<Done> =>
    (await import('./sharing.ts')).refuse(context, input),

  'patient.doctors': async (context: WorkerContext, _input: void): Promise<DoctorLine[]> =>
    (await import('./care.ts')).doctors(context),

  'patient.accept-doctor': async (context: WorkerContext, input: { doctor: string }): Promise<Done> =>
    (await import('./care.ts')).acceptDoctor(context, input),

  'patient.end-doctor': async (context: WorkerContext, input: { doctor: string }): Promise<Done> =>
    (await import('./care.ts')).endDoctor(context, input),

  'patient.guardians': async (context: WorkerContext, _input: void): Promise<GuardiansView> =>
    (await import('./guardians.ts')).guardians(context),

  'patient.decline-guardian': async (context: WorkerContext, input: { guardian: string }): Promise<Done> =>
    (await import('./guardians.ts')).declineGuardian(context, input),

  'patient.seal-guardians': async (context: WorkerContext, _input: void): Promise<Done> =>
    (await import('./guardians.ts')).sealForGuardians(context),

  'patient.end-ward': async (context: WorkerContext, input: { patient: string }): Promise<Done> =>
    (await import('./guardians.ts')).endWard(context, input),

  'patient.institution': async (context: WorkerContext, _input: void): Promise<InstitutionView> =>
    (await import('./institution.ts')).institution(context),

  'patient.move': async (context: WorkerContext, input: { home: string; profile: Profile }): Promise<Done> =>
    (await import('./institution.ts')).askToMove(context, input),

  'patient.stay': async (context: WorkerContext, _input: void): Promise<Done> =>
    (await import('./institution.ts')).stay(context),

  /** Whether her record is sealed to keys that the account had before, and who can help. */
  'patient.sealed': async (context: WorkerContext, _input: void): Promise<SealedView> =>
    (await import('./sealed.ts')).sealed(context),

  'patient.unseal-code': async (context: WorkerContext, input: { code: string }): Promise<Opened> =>
    (await import('./sealed.ts')).unsealWithCode(context, input),

  'patient.unseal-deposit': async (context: WorkerContext, input: { passphrase: string }): Promise<Opened> =>
    (await import('./sealed.ts')).unsealWithDeposit(context, input),

  'patient.start-anew': async (context: WorkerContext, _input: void): Promise<Done> =>
    (await import('./sealed.ts')).startAnew(context),

  'patient.emergency-summary': async (context: WorkerContext, _input: void): Promise<SummaryView | null> =>
    (await import('./care.ts')).summary(context),

  'patient.emergency': async (context: WorkerContext, _input: void): Promise<EmergencyView> =>
    (await import('./care.ts')).emergency(context),

  'patient.emergency-in': async (context: WorkerContext, _input: void): Promise<Done> =>
    (await import('./care.ts')).optIn(context),

  'patient.emergency-out': async (context: WorkerContext, _input: void): Promise<Done> =>
    (await import('./care.ts')).optOut(context),

  'patient.emergency-review': async (
    context: WorkerContext,
    input: { id: string; verdict: 'justified' | 'not-justified' },
  ): Promise<Done> => (await import('./care.ts')).reviewEmergency(context, input),
  'patient.emergency-end': async (context: WorkerContext, input: { id: string }): Promise<Done> =>
    (await import('./care.ts')).endEmergency(context, input),

  'patient.devices': async (context: WorkerContext, _input: void): Promise<DeviceLine[]> =>
    (await import('./devices.ts')).devices(context),

  'patient.invite': async (
    context: WorkerContext,
    _input: void,
  ): Promise<{ code: string; expiresAtMs: number }> => (await import('./devices.ts')).invite(context),

  'patient.enrol': async (
    context: WorkerContext,
    input: { answer: string; categories: string[]; monthsAhead: number },
  ): Promise<{ device: string; height: number }> => (await import('./devices.ts')).enrol(context, input),

  'patient.revoke-device': async (context: WorkerContext, input: { device: string }): Promise<Done> =>
    (await import('./devices.ts')).revokeDevice(context, input),
};
