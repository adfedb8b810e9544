import { words as alerts } from './en/alerts.ts';
import { words as keys } from './en/key-replacement.ts';
import { words as ties } from './en/moves-and-guardians.ts';
import { words as account } from './en/account.ts';
import { words as administrator } from './en/administrator.ts';
import { words as auditor } from './en/auditor.ts';
import { words as contact } from './en/messaging.ts';
import { words as doctor } from './en/doctor.ts';
import { words as network } from './en/network.ts';
import { words as patient } from './en/patient.ts';
import { words as entry } from './en/entry.ts';
import { words as sealed } from './en/patient-unseal.ts';
import { words as publicWords } from './en/public.ts';
import { words as record } from './en/record.ts';
import { words as sharing } from './en/sharing.ts';
import { words as researcher } from './en/researcher.ts';
import { words as clinical } from './en/clinical.ts';
import { words as base } from './en/common.ts';
import { words as errors } from './en/errors.ts';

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
