/** Recognises texts that may hold a table, so that nothing shifts or removes their spaces. */
import { joinPhrases, type Phrase } from './phrase.ts';

/** Whether a text has several lines, and spaces that may align them. */
export const hasColumns = (text: string): boolean => text.includes('\n') && /[^.] {2}|\t/.test(text);

export const hasTable = (phrase: Phrase): boolean =>
  typeof phrase === 'string' ? hasColumns(phrase) : 'length' in phrase && phrase.some(hasTable);

/** Like `joinPhrases`, but a table starts on a line of its own. */
export const joinTexts = (texts: readonly Phrase[], between?: string): Phrase =>
  joinPhrases(texts, texts.some(hasTable) ? '\n' : between);
