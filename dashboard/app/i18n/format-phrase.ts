import { ENGLISH_DISPLAY_MESSAGES, renderPhrase, type Phrase } from '#client/clinical';
import { localPhrase } from './local-time.ts';
import { currentLocale } from './locale.ts';
import { language, translation } from './translate.ts';

/** What a record says, in the language of the page and the browser's time zone. */
export function formatPhrase(phrase: Phrase): string {
  const text = renderPhrase(
    currentLocale().phrase(localPhrase(phrase)),
    translation()?.recordDisplayAr ?? ENGLISH_DISPLAY_MESSAGES,
  );
  // Ours around the record's own: tests look for texts that no translator was ever given.
  return language.value === 'pseudo' && text !== '' ? `⟦${text}⟧` : text;
}
