import { alertsAr as alerts } from './ar/alerts.ts';
import { keyReplacementAr as keys } from './ar/key-replacement.ts';
import { movesAndGuardiansAr as ties } from './ar/moves-and-guardians.ts';
import { accountAr as account } from './ar/account.ts';
import { administratorAr as administrator } from './ar/administrator.ts';
import { auditorAr as auditor } from './ar/auditor.ts';
import { messagingAr as contact } from './ar/messaging.ts';
import { doctorAr as doctor } from './ar/doctor.ts';
import { networkAr as network } from './ar/network.ts';
import { patientAr as patient } from './ar/patient.ts';
import { entryAr as entry } from './ar/entry.ts';
import { patientUnsealAr as sealed } from './ar/patient-unseal.ts';
import { publicAr as publicWords } from './ar/public.ts';
import { recordAr as record } from './ar/record.ts';
import { sharingAr as sharing } from './ar/sharing.ts';
import { researcherAr as researcher } from './ar/researcher.ts';
import { clinicalAr as clinical } from './ar/clinical.ts';
import { commonAr as base } from './ar/common.ts';
import { errorsAr as errors } from './ar/errors.ts';
import type { Catalogue } from './types.ts';

export { manner } from './arabic-locale/locale.ts';
export { recordDisplayAr as wording } from './ar/record-display.ts';

/** All Arabic texts of the pages, by key. This module is loaded when Arabic is chosen. */
export const words: Catalogue = {
  ...base,
  ...ties,
  ...keys,
  ...alerts,
  ...account,
  ...administrator,
  ...auditor,
  ...contact,
  ...doctor,
  ...network,
  ...patient,
  ...entry,
  ...sealed,
  ...publicWords,
  ...record,
  ...sharing,
  ...researcher,
  ...clinical,
  ...errors,
};
