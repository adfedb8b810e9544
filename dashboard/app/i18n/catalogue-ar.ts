import { accountAr } from './ar/account.ts';
import { administratorAr } from './ar/administrator.ts';
import { alertsAr } from './ar/alerts.ts';
import { auditorAr } from './ar/auditor.ts';
import { clinicalAr } from './ar/clinical.ts';
import { commonAr } from './ar/common.ts';
import { doctorAr } from './ar/doctor.ts';
import { entryAr } from './ar/entry.ts';
import { errorsAr } from './ar/errors.ts';
import { messagingAr } from './ar/messaging.ts';
import { movesAndGuardiansAr } from './ar/moves-and-guardians.ts';
import { networkAr } from './ar/network.ts';
import { patientAddAr } from './ar/patient-add.ts';
import { patientHomeAr } from './ar/patient-home.ts';
import { patientImportAr } from './ar/patient-import.ts';
import { patientSharingAr } from './ar/patient-sharing.ts';
import { publicAr } from './ar/public.ts';
import { recordAr } from './ar/record.ts';
import { researcherAr } from './ar/researcher.ts';
import { sharingAr } from './ar/sharing.ts';
import type { Catalogue } from './types.ts';

export { arabicLocale } from './arabic-locale/locale.ts';
export { recordDisplayAr } from './ar/record-display.ts';

/** All Arabic texts of the pages, by key. This module is loaded when Arabic is chosen. */
export const arabicCatalogue: Catalogue = {
  ...accountAr,
  ...administratorAr,
  ...alertsAr,
  ...auditorAr,
  ...clinicalAr,
  ...commonAr,
  ...doctorAr,
  ...entryAr,
  ...errorsAr,
  ...messagingAr,
  ...movesAndGuardiansAr,
  ...networkAr,
  ...patientAddAr,
  ...patientHomeAr,
  ...patientImportAr,
  ...patientSharingAr,
  ...publicAr,
  ...recordAr,
  ...researcherAr,
  ...sharingAr,
};
