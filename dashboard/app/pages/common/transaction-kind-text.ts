import { hasWord, t } from '../../i18n/translate.ts';
import type { words } from '../../i18n/en/administrator.ts';

type KindKey = Extract<keyof typeof words, `administrator.kind.${string}`>;

/** What a transaction did, in words; a kind that came later stands for itself. */
export function kindText(kind: string): string {
  const key = `administrator.kind.${kind}`;
  return hasWord(key) ? t(key as string as KindKey) : kind;
}
