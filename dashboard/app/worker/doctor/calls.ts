import { countForProfessional } from '../task-counts.ts';
import { home } from './home.ts';
import { giveKeys, patients } from './patients.ts';
import { whose } from './patient-banner.ts';
import { addNote } from './notes.ts';
import { refuseRequest, requestAccess, requests, whoToAsk } from './requests.ts';
import { recipients } from '../sharing/recipients.ts';
import { delegate, delegations, revoke } from './delegations.ts';
import { findPatient, knownPatients } from './known-patients.ts';
import { followOpened, shared, sharedGrant } from './shared-with-me.ts';
import { emergencies, emergencyPlace, endEmergency, openEmergency, requestEmergency } from './emergency.ts';

/** What a doctor does. */
export const doctorCalls = {
  /** How much waits for the person, by the page where it is. */
  'doctor.waiting': countForProfessional,
  'doctor.home': home,
  'doctor.patients': patients,
  'doctor.whose': whose,
  'doctor.give-keys': giveKeys,
  'doctor.add-note': addNote,
  'doctor.requests': requests,
  'doctor.who-to-ask': whoToAsk,
  'doctor.request-access': requestAccess,
  'doctor.refuse-request': refuseRequest,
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
