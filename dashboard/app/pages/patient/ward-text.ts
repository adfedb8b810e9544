import type { TranslationKey } from '../../i18n/catalogue-en.ts';
import { hasTranslation, t, type TranslationParams } from '../../i18n/translate.ts';

/**
 * Translates a text on the patient's pages. A guardian gets the variant `ward.<key>` of texts that say "your
 * record".
 * @param ward empty for the reader's own record
 */
export function textFor(ward: string, key: TranslationKey, facts?: TranslationParams): string {
  const variant = `ward.${key}`;
  return ward !== '' && hasTranslation(variant) ? t(variant, facts) : t(key, facts);
}
