import { ENGLISH, phraseText } from '#node/records';
import type { Phrase } from '#node/records';
import { manner } from '../manner.ts';
import { language, translation } from '../translate.ts';

/** What a record says, in the language of the page. */
export function said(phrase: Phrase): string {
  const text = phraseText(manner().phrase(phrase), translation()?.wording ?? ENGLISH);
  // Ours around the record's own: tests look for texts that no translator was ever given.
  return language.value === 'pseudo' && text !== '' ? `⟦${text}⟧` : text;
}
