import type { Phrase } from '#client/clinical';

/** A text with `{placeholders}`, or one text for each plural form of the language, selected by `count`. */
export type TranslationText = string | ({ other: string } & Partial<Record<Intl.LDMLPluralRule, string>>);
export type Catalogue = Readonly<Record<string, TranslationText>>;

/**
 * How a language formats text that is not in its catalogue. Anything that it does not recognise is unchanged.
 */
export interface Locale {
  /** Joins pieces into one line. `between` is the English separator, a comma by default. */
  list: (pieces: readonly string[], between?: string) => string;
  unit: (written: string) => string;
  speciality: (written: string) => string;
  /** Localises a record's values, units, time zones and test names. */
  phrase: (phrase: Phrase) => Phrase;
}

export const LANGUAGES = ['en', 'ar', 'pseudo'] as const;
export type Language = (typeof LANGUAGES)[number];
