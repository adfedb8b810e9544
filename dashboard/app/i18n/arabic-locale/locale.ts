import type { Locale } from '../types.ts';
import { arabicList } from './bidi.ts';
import { arabicPhrase } from './phrase.ts';
import { arabicSpeciality } from './specialities.ts';
import { arabicUnit } from './units.ts';

export const arabicLocale: Locale = {
  list: arabicList,
  unit: (written) => arabicUnit(written) ?? written,
  speciality: (written) => arabicSpeciality(written) ?? written,
  phrase: arabicPhrase,
};
