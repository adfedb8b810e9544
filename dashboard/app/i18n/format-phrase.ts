import { ENGLISH, phraseText } from '#client/clinical';
import type { Phrase } from '#client/clinical';
import { manner } from './locale.ts';
import { language, translation } from './translate.ts';

/** What a record says, in the language of the page. */
export function said(phrase: Phrase): string {
  const text = phraseText(manner().phrase(phrase), translation()?.wording ?? ENGLISH);
  // Ours around the record's own: tests look for texts that no translator was ever given.
  return language.value === 'pseudo' && text !== '' ? `⟦${text}⟧` : text;
}
