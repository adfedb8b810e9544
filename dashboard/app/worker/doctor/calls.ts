import { fromHex } from '#crypto';
import type { WorkerContext } from '../context.ts';
import { countForProfessional } from '../waiting.ts';
import { home } from './home.ts';
import { patients, sealAgain } from './patients.ts';
import { whose } from './chart.ts';
import { addNote } from './notes.ts';
import { refuseRequest, requestAccess, requests, whoToAsk } from './requests.ts';
import { recipients } from '../record/recipients.ts';
import { delegate, delegations, revoke } from './delegations.ts';
import { findPatient, knownPatients } from './known.ts';
import { followOpened, shared, sharedGrant } from './shared.ts';
import { emergencies, emergencyPlace, endEmergency, openEmergency, requestEmergency } from './emergency.ts';

/** What a doctor does. */
export const doctorCalls = {
  /** How much waits for the person, by the page where it is. */
  'doctor.waiting': countForProfessional,
  'doctor.home': home,
  'doctor.patients': patients,
  'doctor.whose': whose,
  /** Says on the ledger that something of this patient's record was printed. */
  'doctor.printed': async (
    { signedIn, signal }: WorkerContext,
    { patient, records }: { patient: string; records: string[] },
  ): Promise<void> => signedIn().client.records.printed(fromHex(patient), records.map(fromHex), { signal }),

  'doctor.seal-again': sealAgain,
  'doctor.add-note': addNote,
  'doctor.requests': requests,
  'doctor.who-to-ask': whoToAsk,
  'doctor.request-access': requestAccess,
  'doctor.refuse-request': refuseRequest,
  /** Openings of this window that are not on the ledger yet, in number of records. */
  'doctor.waiting-lines': async ({ signedIn }: WorkerContext, _input: void): Promise<number> =>
    signedIn().client.records.pendingReports(),

  /** Sends them. */
  'doctor.send-lines': async ({ signedIn, signal }: WorkerContext, _input: void): Promise<number> => {
    const { records } = signedIn().client;
    await records.flushReports({ signal });
    return await records.pendingReports();
  },

  'doctor.recipients': recipients,
  'doctor.delegations': delegations,
  'doctor.delegate': delegate,
  'doctor.revoke': revoke,
  'doctor.known-patients': knownPatients,
  'doctor.find-patient': findPatient,
  'doctor.shared': shared,
  'doctor.shared-grant': sharedGrant,
  'doctor.shared-opened': followOpened,
  'doctor.emergencies': emergencies,
  'doctor.emergency-place': emergencyPlace,
  'doctor.request-emergency': requestEmergency,
  'doctor.open-emergency': openEmergency,
  'doctor.end-emergency': endEmergency,
};
