import {
  englishCatalogue as english,
  type TranslationKey,
} from '../../../../dashboard/app/i18n/catalogue-en.ts';
import type { TranslationText } from '../../../../dashboard/app/i18n/types.ts';

const all = new Map<string, TranslationText>(Object.entries(english));

/** Returns the English text for a key, so that tests survive a rewording. */
export function uiText(key: TranslationKey, facts: Readonly<Record<string, string | number>> = {}): string {
  const message = all.get(key);
  const words = typeof message === 'object' ? message[facts['count'] === 1 ? 'one' : 'other'] : message;
  if (words === undefined) throw new Error(`${key} is no text`);
  return words.replaceAll(/\{(\w+)\}/g, (place, name: string) => String(facts[name] ?? place));
}
