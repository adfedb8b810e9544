import { accountEn } from './en/account.ts';
import { administratorEn } from './en/administrator.ts';
import { alertsEn } from './en/alerts.ts';
import { auditorEn } from './en/auditor.ts';
import { clinicalEn } from './en/clinical.ts';
import { commonEn } from './en/common.ts';
import { doctorEn } from './en/doctor.ts';
import { entryEn } from './en/entry.ts';
import { errorsEn } from './en/errors.ts';
import { messagingEn } from './en/messaging.ts';
import { movesAndGuardiansEn } from './en/moves-and-guardians.ts';
import { networkEn } from './en/network.ts';
import { patientAddEn } from './en/patient-add.ts';
import { patientHomeEn } from './en/patient-home.ts';
import { patientImportEn } from './en/patient-import.ts';
import { patientSharingEn } from './en/patient-sharing.ts';
import { publicEn } from './en/public.ts';
import { recordEn } from './en/record.ts';
import { researcherEn } from './en/researcher.ts';
import { sharingEn } from './en/sharing.ts';

/** All English texts of the pages, by key. */
export const englishCatalogue = {
  ...accountEn,
  ...administratorEn,
  ...alertsEn,
  ...auditorEn,
  ...clinicalEn,
  ...commonEn,
  ...doctorEn,
  ...entryEn,
  ...errorsEn,
  ...messagingEn,
  ...movesAndGuardiansEn,
  ...networkEn,
  ...patientAddEn,
  ...patientHomeEn,
  ...patientImportEn,
  ...patientSharingEn,
  ...publicEn,
  ...recordEn,
  ...researcherEn,
  ...sharingEn,
};

/** A key that has no text does not compile. */
export type TranslationKey = keyof typeof englishCatalogue;
