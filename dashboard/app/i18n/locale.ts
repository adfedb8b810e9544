import { translation } from './translate.ts';
import type { Locale } from './types.ts';

const same = <T>(written: T): T => written;

const DEFAULT_LOCALE: Locale = {
  list: (pieces, between = ', ') => pieces.join(between),
  unit: same,
  speciality: same,
  phrase: same,
};

/** The locale of the page's language. */
export const currentLocale = (): Locale => translation()?.arabicLocale ?? DEFAULT_LOCALE;

/** Use this to join any displayed text; otherwise the Latin pieces of an Arabic line are reordered. */
export const listText: Locale['list'] = (pieces, between) => currentLocale().list(pieces, between);
