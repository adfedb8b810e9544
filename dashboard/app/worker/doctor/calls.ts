import { fromHex } from '#crypto';
import { lazy } from '../lazy.ts';
import type { WorkerContext } from '../context.ts';

/** What a doctor does. Each part is loaded when it is first asked for. */
export const doctorCalls = {
  /** How much waits for the person, by the page where it is. */
  'doctor.waiting': lazy(async () => (await import('../waiting.ts')).countForProfessional),
  'doctor.home': lazy(async () => (await import('./home.ts')).home),
  'doctor.patients': lazy(async () => (await import('./patients.ts')).patients),
  'doctor.whose': lazy(async () => (await import('./chart.ts')).whose),
  /** Says on the ledger that something of this patient's record was printed. */
  'doctor.printed': async (
    { signedIn, signal }: WorkerContext,
    { patient, records }: { patient: string; records: string[] },
  ): Promise<void> => signedIn().client.records.printed(fromHex(patient), records.map(fromHex), { signal }),

  'doctor.seal-again': lazy(async () => (await import('./patients.ts')).sealAgain),
  'doctor.add-note': lazy(async () => (await import('./notes.ts')).addNote),
  'doctor.requests': lazy(async () => (await import('./requests.ts')).requests),
  'doctor.who-to-ask': lazy(async () => (await import('./requests.ts')).whoToAsk),
  'doctor.request-access': lazy(async () => (await import('./requests.ts')).requestAccess),
  'doctor.refuse-request': lazy(async () => (await import('./requests.ts')).refuseRequest),
  /** Openings of this window that are not on the ledger yet, in number of records. */
  'doctor.waiting-lines': async ({ signedIn }: WorkerContext, _input: void): Promise<number> =>
    signedIn().client.records.pendingReports(),

  /** Sends them. */
  'doctor.send-lines': async ({ signedIn, signal }: WorkerContext, _input: void): Promise<number> => {
    const { records } = signedIn().client;
    await records.flushReports({ signal });
    return await records.pendingReports();
  },

  'doctor.recipients': lazy(async () => (await import('../record/recipients.ts')).recipients),
  'doctor.delegations': lazy(async () => (await import('./delegations.ts')).delegations),
  'doctor.delegate': lazy(async () => (await import('./delegations.ts')).delegate),
  'doctor.revoke': lazy(async () => (await import('./delegations.ts')).revoke),
  'doctor.known-patients': lazy(async () => (await import('./known.ts')).knownPatients),
  'doctor.find-patient': lazy(async () => (await import('./known.ts')).findPatient),
  'doctor.shared': lazy(async () => (await import('./shared.ts')).shared),
  'doctor.shared-grant': lazy(async () => (await import('./shared.ts')).sharedGrant),
  'doctor.shared-opened': lazy(async () => (await import('./shared.ts')).followOpened),
  'doctor.emergencies': lazy(async () => (await import('./emergency.ts')).emergencies),
  'doctor.emergency-place': lazy(async () => (await import('./emergency.ts')).emergencyPlace),
  'doctor.request-emergency': lazy(async () => (await import('./emergency.ts')).requestEmergency),
  'doctor.open-emergency': lazy(async () => (await import('./emergency.ts')).openEmergency),
  'doctor.end-emergency': lazy(async () => (await import('./emergency.ts')).endEmergency),
};
