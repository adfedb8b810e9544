import { words as alerts } from './ar/alerts.ts';
import { words as keys } from './ar/key-replacement.ts';
import { words as ties } from './ar/moves-and-guardians.ts';
import { words as account } from './ar/account.ts';
import { words as administrator } from './ar/administrator.ts';
import { words as auditor } from './ar/auditor.ts';
import { words as contact } from './ar/messaging.ts';
import { words as doctor } from './ar/doctor.ts';
import { words as network } from './ar/network.ts';
import { words as patient } from './ar/patient.ts';
import { words as entry } from './ar/entry.ts';
import { words as sealed } from './ar/patient-unseal.ts';
import { words as publicWords } from './ar/public.ts';
import { words as record } from './ar/record.ts';
import { words as sharing } from './ar/sharing.ts';
import { words as researcher } from './ar/researcher.ts';
import { words as clinical } from './ar/clinical.ts';
import { words as base } from './ar/common.ts';
import { words as errors } from './ar/errors.ts';
import type { Words } from './types.ts';

export { manner } from './arabic-locale/locale.ts';
export { ARABIC as wording } from './ar/record-display.ts';

/** All Arabic texts of the pages, by key. This module is loaded when Arabic is chosen. */
export const words: Words = {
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
