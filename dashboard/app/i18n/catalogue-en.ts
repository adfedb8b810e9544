import { alertsEn as alerts } from './en/alerts.ts';
import { keyReplacementEn as keys } from './en/key-replacement.ts';
import { movesAndGuardiansEn as ties } from './en/moves-and-guardians.ts';
import { accountEn as account } from './en/account.ts';
import { administratorEn as administrator } from './en/administrator.ts';
import { auditorEn as auditor } from './en/auditor.ts';
import { messagingEn as contact } from './en/messaging.ts';
import { doctorEn as doctor } from './en/doctor.ts';
import { networkEn as network } from './en/network.ts';
import { patientEn as patient } from './en/patient.ts';
import { entryEn as entry } from './en/entry.ts';
import { patientUnsealEn as sealed } from './en/patient-unseal.ts';
import { publicEn as publicWords } from './en/public.ts';
import { recordEn as record } from './en/record.ts';
import { sharingEn as sharing } from './en/sharing.ts';
import { researcherEn as researcher } from './en/researcher.ts';
import { clinicalEn as clinical } from './en/clinical.ts';
import { commonEn as base } from './en/common.ts';
import { errorsEn as errors } from './en/errors.ts';

/** All English texts of the pages, by key. */
export const englishCatalogue = {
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

/** A key that has no text does not compile. */
export type TranslationKey = keyof typeof englishCatalogue;
