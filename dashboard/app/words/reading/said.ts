import { phraseText } from '#node/records';
import type { Phrase, Wording } from '#node/records';
import { manner } from '../manner.ts';
import { language, loaded } from '../translate.ts';
import type { Words } from '../words.ts';

const NAME = 'reading.';
const wordings = new Map<string, Wording>();

/** What a record says, in the language of the page. */
export function said(phrase: Phrase): string {
  const tag = language.value === 'ar' ? 'ar' : 'en';
  const wording = wordings.get(tag) ?? wordingOf(tag);
  wordings.set(tag, wording);
  const text = phraseText(manner().phrase(phrase), wording);
  // Ours around the record's own: tests look for texts that no translator was ever given.
  return language.value === 'pseudo' && text !== '' ? `⟦${text}⟧` : text;
}

/** The words of the section, without its name before them. */
function wordingOf(tag: 'en' | 'ar'): Wording {
  const own = [...loaded[tag]].filter(([key]) => key.startsWith(NAME));
  const words: Words = Object.fromEntries(own.map(([key, message]) => [key.slice(NAME.length), message]));
  return words as Wording;
}
