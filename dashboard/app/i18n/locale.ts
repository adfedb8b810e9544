import { translation } from './translate.ts';
import type { Locale } from './types.ts';

const same = <T>(written: T): T => written;

const DEFAULT_LOCALE: Locale = {
  list: (pieces, between = ', ') => pieces.join(between),
  unit: same,
  speciality: same,
  phrase: same,
};

/** That of the language of the page. */
export const currentLocale = (): Locale => translation()?.arabicLocale ?? DEFAULT_LOCALE;

/** Whatever is joined for a person to read is joined here: else Latin pieces of an Arabic line change places. */
export const listText: Locale['list'] = (pieces, between) => currentLocale().list(pieces, between);
