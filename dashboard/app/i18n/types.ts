import type { Phrase } from '#client/clinical';

/** A text with `{facts}` in it, or one text for each plural form of the language; `count` chooses. */
export type TranslationText = string | ({ other: string } & Partial<Record<Intl.LDMLPluralRule, string>>);
export type Catalogue = Readonly<Record<string, TranslationText>>;

/** What a language does to texts that are not among its words. What it does not know stays as it was written. */
export interface Locale {
  /** Pieces in one line; `between` is as English has it, a comma unless told. */
  list: (pieces: readonly string[], between?: string) => string;
  unit: (written: string) => string;
  speciality: (written: string) => string;
  /** What a record says: its values, units, zones and names of tests. */
  phrase: (phrase: Phrase) => Phrase;
}

export const LANGUAGES = ['en', 'ar', 'pseudo'] as const;
export type Language = (typeof LANGUAGES)[number];
