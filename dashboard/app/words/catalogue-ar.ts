import { words as alerts } from '../pages/account/alert-words/ar.ts';
import { words as keys } from '../pages/account/keys-words/ar.ts';
import { words as ties } from '../pages/account/ties-words/ar.ts';
import { words as account } from '../pages/account/words/ar.ts';
import { words as administrator } from '../pages/administrator/words/ar.ts';
import { words as auditor } from '../pages/auditor/words/ar.ts';
import { words as contact } from '../pages/contact/words/ar.ts';
import { words as doctor } from '../pages/doctor/words/ar.ts';
import { words as network } from '../pages/network/words/ar.ts';
import { words as patient } from '../pages/patient/words/ar.ts';
import { words as entry } from '../pages/parts/entry-words/ar.ts';
import { words as sealed } from '../pages/patient/sealed-words/ar.ts';
import { words as publicWords } from '../pages/public/words/ar.ts';
import { words as record } from '../pages/record/words/ar.ts';
import { words as sharing } from '../pages/parts/sharing-words/ar.ts';
import { words as researcher } from '../pages/researcher/words/ar.ts';
import { words as clinical } from './clinical/ar.ts';
import { words as base } from './ar.ts';
import { words as errors } from './errors/ar.ts';
import type { Words } from './words.ts';

export { manner } from './arabic/manner.ts';
export { ARABIC as wording } from './reading/arabic.ts';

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
