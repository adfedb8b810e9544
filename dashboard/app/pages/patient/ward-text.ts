import type { TranslationKey } from '../../i18n/catalogue-en.ts';
import { hasTranslation, t, type TranslationParams } from '../../i18n/translate.ts';

/**
 * A text of the patient's pages. Where it says "your record", a guardian gets the text `ward.<key>` instead.
 * @param ward empty for the reader's own record
 */
export function textFor(ward: string, key: TranslationKey, facts?: TranslationParams): string {
  const variant = `ward.${key}`;
  return ward !== '' && hasTranslation(variant) ? t(variant, facts) : t(key, facts);
}
