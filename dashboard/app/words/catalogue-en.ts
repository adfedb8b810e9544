import { words as alerts } from '../pages/account/alert-words/en.ts';
import { words as keys } from '../pages/account/keys-words/en.ts';
import { words as ties } from '../pages/account/ties-words/en.ts';
import { words as account } from '../pages/account/words/en.ts';
import { words as administrator } from '../pages/administrator/words/en.ts';
import { words as auditor } from '../pages/auditor/words/en.ts';
import { words as contact } from '../pages/contact/words/en.ts';
import { words as doctor } from '../pages/doctor/words/en.ts';
import { words as network } from '../pages/network/words/en.ts';
import { words as patient } from '../pages/patient/words/en.ts';
import { words as entry } from '../pages/parts/entry-words/en.ts';
import { words as sealed } from '../pages/patient/sealed-words/en.ts';
import { words as publicWords } from '../pages/public/words/en.ts';
import { words as record } from '../pages/record/words/en.ts';
import { words as sharing } from '../pages/parts/sharing-words/en.ts';
import { words as researcher } from '../pages/researcher/words/en.ts';
import { words as clinical } from './clinical/en.ts';
import { words as base } from './en.ts';
import { words as errors } from './errors/en.ts';

/** All English texts of the pages, by key. */
export const words = {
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
export type WordKey = keyof typeof words;
