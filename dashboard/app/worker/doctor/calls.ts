import { countProfessionalTasks } from '../task-counts.ts';
import { getDoctorHome } from './home.ts';
import { giveKeys, listPatients } from './patients.ts';
import { getPatientBanner } from './work-list.ts';
import { addNote } from './notes.ts';
import { listDoctorRequests, listRequestRecipients, requestAccess } from './requests.ts';
import { listShareRecipients } from '../sharing/recipients.ts';
import { createDelegation, listDelegations, revokeDelegation } from './delegations.ts';
import { findPatient, listKnownPatients } from './known-patients.ts';
import { getSharedGrant, listSharedWithMe, watchOpenings } from './shared-with-me.ts';
import {
  endEmergencyAsDoctor,
  getEmergencyAvailability,
  listDoctorEmergencies,
  openEmergencyAsDoctor,
  requestEmergency,
} from './emergency.ts';
import { refuseRequest } from '../sharing/incoming-requests.ts';

/** What a doctor does. */
export const doctorCalls = {
  /** How much waits for the person, by the page where it is. */
  'doctor.waiting': countProfessionalTasks,
  'doctor.home': getDoctorHome,
  'doctor.patients': listPatients,
  'doctor.whose': getPatientBanner,
  'doctor.give-keys': giveKeys,
  'doctor.add-note': addNote,
  'doctor.requests': listDoctorRequests,
  'doctor.who-to-ask': listRequestRecipients,
  'doctor.request-access': requestAccess,
  'doctor.refuse-request': refuseRequest,
  'doctor.recipients': listShareRecipients,
  'doctor.delegations': listDelegations,
  'doctor.delegate': createDelegation,
  'doctor.revoke': revokeDelegation,
  'doctor.known-patients': listKnownPatients,
  'doctor.find-patient': findPatient,
  'doctor.shared': listSharedWithMe,
  'doctor.shared-grant': getSharedGrant,
  'doctor.shared-opened': watchOpenings,
  'doctor.emergencies': listDoctorEmergencies,
  'doctor.emergency-place': getEmergencyAvailability,
  'doctor.request-emergency': requestEmergency,
  'doctor.open-emergency': openEmergencyAsDoctor,
  'doctor.end-emergency': endEmergencyAsDoctor,
};
