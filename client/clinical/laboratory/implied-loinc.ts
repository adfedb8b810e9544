/** Recognises a LOINC code that its sender gave without a system. */
import { analyteByName } from './analytes.ts';
import { signCodeByName, testOfCode } from './known-tests.ts';

/** The parts of LOINC's own names that say how a test is measured: `[Moles/volume]`, `by Automated count`, `SerPl-sCnc`. */
const MEASURE = /\[[^\]]{1,40}\]| by [^-]{1,80}$| (?:SerPl|Ser|Bld)-\w{1,8}$/g;

/**
 * Whether a code and a name mean the same test. The code must be in our tables, so its check digit is right too. The
 * check digit alone would accept one in ten local codes of that form.
 */
export function isImpliedLoinc(code: string, name: string): boolean {
  const { analyte, sign } = testOfCode(code);
  if ((analyte ?? sign) === undefined) return false;
  const plain = name.replaceAll(MEASURE, '');
  const named = signCodeByName(plain);
  return (
    (analyte !== undefined && analyteByName(plain) === analyte) ||
    (sign !== undefined && named !== undefined && testOfCode(named).sign === sign)
  );
}
