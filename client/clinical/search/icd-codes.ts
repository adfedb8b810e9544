/** ICD-10 codes, in any national edition. They are compared without their dots and marks: `E11.9†` is `E119`. */
import { codingsOf } from '../resource.ts';

const ICD_10 =
  /icd.?10(?!.?pcs)|\bi10c?$|2\.16\.840\.1\.113883\.6\.(?:3|90)(?:\.|$)|2\.16\.578\.1\.12\.4\.1\.1\.7110$/i;
const TYPED = /^(?:\S*icd.?10[\w-]*[:|])?([a-z]\d\d(?:\.?[\da-z]{1,4})?)(?:\.?-)?$/i;

const plain = (code: string): string => code.toUpperCase().replaceAll(/[^A-Z\d]/g, '');

/** The code in `E11`, `e11.9` or `icd-10:E11`; undefined for any other text. */
export function parseIcdCode(text: string): string | undefined {
  const code = TYPED.exec(text.trim())?.[1];
  return code && plain(code);
}

export const icdCodesOf = (concept: unknown): string[] =>
  codingsOf(concept).flatMap(({ system, code }) => (ICD_10.test(system) && plain(code)) || []);

/** Whether one of `codes` is one of `categories`, or a subcode of one. */
export const isWithinIcd = (codes: readonly string[], categories: readonly string[]): boolean =>
  codes.some((code) => categories.some((category) => code.startsWith(category)));
