import { fromHex } from '#crypto';
import type { WorkerContext } from '../context.ts';
import type { EmergencyLines } from '../emergencies.ts';
import type { Recipient } from '../record/recipients.ts';
import type { Written } from '../record/writing.ts';
import type { BannerView } from '../record/holding.ts';
import type { PatientView } from './chart.ts';
import type { DelegateInput, Delegation } from './delegations.ts';
import type { EmergencyInput, EmergencyOpened, EmergencyPlace } from './emergency.ts';
import type { DoctorHome } from './home.ts';
import type { NoteInput } from './notes.ts';
import type { FoundPatients, KnownPatient } from './known.ts';
import type { PatientLine } from './patients.ts';
import type { AskedPerson, DoctorRequest } from './requests.ts';
import type { SharedContents, SharedFound, SharedGrant, SharedHolds, SharedSearch } from './shared.ts';

type Done = { height: number };

/** What a doctor does. Each part is loaded when it is first asked for. */
export const doctorCalls = {
  /** How much waits for the person, by the page where it is. */
  'doctor.waiting': async (context: WorkerContext, _input: void): Promise<Record<string, number>> =>
    (await import('../waiting.ts')).countForProfessional(context),

  'doctor.home': async (context: WorkerContext, _input: void): Promise<DoctorHome> =>
    (await import('./home.ts')).home(context),

  'doctor.patients': async (context: WorkerContext, _input: void): Promise<PatientLine[]> =>
    (await import('./patients.ts')).patients(context),

  'doctor.patient': async (context: WorkerContext, input: { patient: string }): Promise<PatientView> =>
    (await import('./chart.ts')).patient(context, input),

  'doctor.whose': async (context: WorkerContext, input: { patient: string }): Promise<BannerView> =>
    (await import('./chart.ts')).whose(context, input),

  /** Says on the ledger that something of this patient's record was printed. */
  'doctor.printed': async (
    { signedIn, signal }: WorkerContext,
    { patient, records }: { patient: string; records: string[] },
  ): Promise<void> => signedIn().client.records.printed(fromHex(patient), records.map(fromHex), { signal }),

  'doctor.seal-again': async (
    context: WorkerContext,
    input: { patient: string },
  ): Promise<{ height: number }> => (await import('./patients.ts')).sealAgain(context, input),

  'doctor.add-note': async (context: WorkerContext, input: NoteInput): Promise<Written> =>
    (await import('./notes.ts')).addNote(context, input),

  'doctor.requests': async (
    context: WorkerContext,
    input: { limit: number },
  ): Promise<{ lines: DoctorRequest[]; older: number }> =>
    (await import('./requests.ts')).requests(context, input),

  'doctor.who-to-ask': async (context: WorkerContext, input: { patient: string }): Promise<AskedPerson[]> =>
    (await import('./requests.ts')).whoToAsk(context, input),

  'doctor.request-access': async (
    context: WorkerContext,
    input: { patient: string; to: string; message: string },
  ): Promise<Done & { id: string }> => (await import('./requests.ts')).requestAccess(context, input),

  'doctor.refuse-request': async (
    context: WorkerContext,
    input: { id: string; reason: string },
  ): Promise<Done> => (await import('./requests.ts')).refuseRequest(context, input),

  /** Openings of this window that are not on the ledger yet, in number of records. */
  'doctor.waiting-lines': async ({ signedIn }: WorkerContext, _input: void): Promise<number> =>
    signedIn().client.records.pendingReports(),

  /** Sends them. */
  'doctor.send-lines': async ({ signedIn, signal }: WorkerContext, _input: void): Promise<number> => {
    const { records } = signedIn().client;
    await records.flushReports({ signal });
    return await records.pendingReports();
  },

  'doctor.recipients': async (context: WorkerContext, _input: void): Promise<Recipient[]> =>
    (await import('../record/recipients.ts')).recipients(context),

  'doctor.delegations': async (context: WorkerContext, _input: void): Promise<Delegation[]> =>
    (await import('./delegations.ts')).delegations(context),

  'doctor.delegate': async (
    context: WorkerContext,
    input: DelegateInput,
  ): Promise<Done & { grant: string; isOnRecord: boolean }> =>
    (await import('./delegations.ts')).delegate(context, input),

  'doctor.revoke': async (context: WorkerContext, input: { patient: string; grant: string }): Promise<Done> =>
    (await import('./delegations.ts')).revoke(context, input),

  'doctor.known-patients': async (context: WorkerContext, _input: void): Promise<KnownPatient[]> =>
    (await import('./known.ts')).knownPatients(context),

  'doctor.find-patient': async (
    context: WorkerContext,
    input: { family: string; given: string; birthDate: string },
  ): Promise<FoundPatients> => (await import('./known.ts')).findPatient(context, input),

  'doctor.shared': async (context: WorkerContext, _input: void): Promise<SharedGrant[]> =>
    (await import('./shared.ts')).shared(context),

  'doctor.shared-grant': async (context: WorkerContext, input: { grant: string }): Promise<SharedGrant> =>
    (await import('./shared.ts')).sharedGrant(context, input),

  'doctor.shared-search': async (context: WorkerContext, input: SharedSearch): Promise<SharedFound> =>
    (await import('./shared.ts')).searchShared(context, input),

  'doctor.shared-open': async (
    context: WorkerContext,
    input: { grant: string; records: string[] },
  ): Promise<SharedContents> => (await import('./shared.ts')).openShared(context, input),

  'doctor.shared-holds': async (
    context: WorkerContext,
    input: { grant: string; isFirstLook?: boolean },
  ): Promise<SharedHolds> => (await import('./shared.ts')).sharedHolds(context, input),

  'doctor.emergencies': async (context: WorkerContext, input: { limit: number }): Promise<EmergencyLines> =>
    (await import('./emergency.ts')).emergencies(context, input),

  'doctor.emergency-place': async (
    context: WorkerContext,
    input: { patient: string },
  ): Promise<EmergencyPlace> => (await import('./emergency.ts')).emergencyPlace(context, input),

  'doctor.request-emergency': async (
    context: WorkerContext,
    input: EmergencyInput,
  ): Promise<Done & { id: string }> => (await import('./emergency.ts')).requestEmergency(context, input),

  'doctor.open-emergency': async (context: WorkerContext, input: { id: string }): Promise<EmergencyOpened> =>
    (await import('./emergency.ts')).openEmergency(context, input),

  'doctor.end-emergency': async (context: WorkerContext, input: { id: string }): Promise<Done> =>
    (await import('./emergency.ts')).endEmergency(context, input),
};
