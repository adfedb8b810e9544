import { isCommonPassphrase } from './passphrase-patterns.ts';

export const PASSPHRASE_LENGTH_MIN = 12;

/**
 * Reasons for rejecting a passphrase. Length is what matters (NIST SP 800-63B, 3.1.1.2), so there are no
 * composition rules.
 */
export type PassphraseProblem = 'short' | 'name' | 'repeats' | 'common';

/** @param context words that an attacker would try first, such as the institution's name */
export function passphraseProblem(
  passphrase: string,
  name: string,
  context: readonly string[] = [],
): PassphraseProblem | undefined {
  const text = passphrase.normalize('NFKC');
  if (Array.from(text).length < PASSPHRASE_LENGTH_MIN) return 'short';
  const plain = name.trim().toLowerCase();
  if (plain.length >= 3 && text.toLowerCase().replaceAll(plain, '').length < 8) return 'name';
  if (new Set(text.toLowerCase()).size < 5) return 'repeats';
  if (isCommonPassphrase(text, context)) return 'common';
  return undefined;
}
