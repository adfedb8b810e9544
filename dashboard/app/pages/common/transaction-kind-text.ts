import { hasTranslation, t } from '../../i18n/translate.ts';
import type { TranslationKey } from '../../i18n/catalogue-en.ts';

type KindKey = Extract<TranslationKey, `administrator.kind.${string}`>;

/** Describes a transaction in words. A kind that was added later is shown by its name. */
export function transactionKindText(kind: string): string {
  const key = `administrator.kind.${kind}`;
  return hasTranslation(key) ? t(key as string as KindKey) : kind;
}
