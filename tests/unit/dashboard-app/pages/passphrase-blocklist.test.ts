import { dictionary } from '@zxcvbn-ts/language-common';
import { describe, expect, it } from 'vitest';
import { isKnownPassphrase } from '../../../../dashboard/app/pages/public/passphrase-blocklist.ts';
import {
  PASSPHRASE_LENGTH_MIN,
  passphraseProblem,
} from '../../../../dashboard/app/pages/public/passphrase-quality.ts';

const PLACE = ['maria.keller', 'Lakeside Hospital'];

describe('a commonly used passphrase', () => {
  it.each([
    'manchesterunited',
    '1q2w3e4r5t6y',
    'detinuretsehcnam',
    'L1verp00l!1892',
    'butterfly19870412',
    'sunshine sunshine',
    'Lakeside2026!',
    'Keller1987keller',
  ])('%j is refused', (passphrase) => {
    expect(isKnownPassphrase(passphrase, PLACE)).toBe(true);
  });

  it.each([
    'seven storks over the mill',
    'maria.keller and her three dogs',
    'مفتاح البيت تحت الشجرة',
    '我的猫喜欢在窗边睡觉看下雨',
    '7319 82 goldfinch 55',
    // Passphrases from a password manager, one of them longer than the part that is checked.
    'k9#Vb2!qLz7Pw',
    Array.from({ length: 64 }, (_, i) => ((i * 7919 + 104_729) ** 2).toString(36)).join(' '),
  ])('%j is accepted', (passphrase) => {
    expect(isKnownPassphrase(passphrase, PLACE)).toBe(false);
  });

  it('recognises every blocklist entry that meets the minimum length', () => {
    const long = Object.values(dictionary['passwords-common']).filter(
      ({ length }) => length >= PASSPHRASE_LENGTH_MIN,
    );
    expect(long.length).toBeGreaterThan(300);
    expect(long.filter((one) => !isKnownPassphrase(one))).toEqual([]);
  });

  it('the blocklist catches common passphrases that the other rules miss', () => {
    expect(passphraseProblem('manchesterunited', 'maria')).toBeUndefined();
    expect(isKnownPassphrase('manchesterunited')).toBe(true);
  });
});
