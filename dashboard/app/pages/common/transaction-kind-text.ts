import { hasTranslation, t } from '../../i18n/translate.ts';
import type { administratorEn } from '../../i18n/en/administrator.ts';

type KindKey = Extract<keyof typeof administratorEn, `administrator.kind.${string}`>;

/** What a transaction did, in words; a kind that came later stands for itself. */
export function transactionKindText(kind: string): string {
  const key = `administrator.kind.${kind}`;
  return hasTranslation(key) ? t(key as string as KindKey) : kind;
}
