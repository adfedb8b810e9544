import { ENGLISH_DISPLAY_MESSAGES, renderPhrase, type Phrase } from '#client/clinical';
import { localPhrase } from './local-time.ts';
import { currentLocale } from './locale.ts';
import { language, translation } from './translate.ts';

/** Stored summaries and `phr` keep these wordings, which call an entry a record. */
const PAGE_MESSAGES = {
  ...ENGLISH_DISPLAY_MESSAGES,
  'no-information': 'no information in this record',
  'omitted.dispensed': { one: '1 dispensing entry', other: '{count} dispensing entries' },
};

/** Formats a record's phrase in the page's language and the browser's time zone. */
export function formatPhrase(phrase: Phrase): string {
  const text = renderPhrase(
    currentLocale().phrase(localPhrase(phrase)),
    translation()?.recordDisplayAr ?? PAGE_MESSAGES,
  );
  // Bracket the text in the pseudo-locale, because tests treat unbracketed text as untranslated.
  return language.value === 'pseudo' && text !== '' ? `⟦${text}⟧` : text;
}
