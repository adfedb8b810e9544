/**
 * Searches trust the tags of a result that has `JUDGED_KEYWORD`, and open the others. If this gate fails, the same result
 * now gets other tags. Raise the keyword's number, unless no release has used it yet, and then record the new digest.
 */
import { expect, it } from 'vitest';
import { sha256, toHex, utf8 } from '#crypto';
import { JUDGED_KEYWORD, keywordsOf, LOINC, MEASURED, URGENT_MEASURES } from '#client/clinical';
import { ANALYTE_VARIANTS, ANALYTES } from '../../client/clinical/laboratory/analyte-table.ts';
import { coded, flag, northCode, range, result } from '../unit/clinical/results.ts';

const TESTS = [
  '2823-3',
  'Lithium (Eskalith)',
  coded(LOINC, '22760-3', 'Potassium'),
  northCode('K', 'Potassium'),
  northCode('HR'),
];
const VALUES = [
  [4.2, 'mmol/L'],
  ['5.60', 'mEq/L'],
  [7.2, 'mM'],
  [180],
  [2, 'mmol/L', '<'],
  '7,5 mmol/l H',
] as const;
const DETAILS = [
  {},
  ...['3.5-5.0', '<5.1', '3.500-5.100', '3.5-999'].map(range),
  ...['N', 'CH'].map((code) => flag(code)),
  { ...range('3.5-5.0'), ...flag('C') },
  { specimen: { display: 'Urine' } },
];

const tagsOf = (resource: object): string[] =>
  keywordsOf(resource, { category: 'laboratory', month: '2026-11' }).filter((keyword) =>
    /^(?:flag|loinc|contained|judged):/.test(keyword),
  );

it('raises the number of the keyword whenever a result is interpreted differently', () => {
  const results = TESTS.flatMap((test) =>
    VALUES.flatMap((value) => DETAILS.map((details) => result(test, value, details))),
  );
  const reports = results
    .filter((_, i) => i % 10 === 0)
    .map((one) => ({
      resourceType: 'DiagnosticReport',
      result: [{ reference: '#a' }],
      contained: [{ ...one, id: 'a' }],
    }));
  const tags = [...results, ...reports].map(tagsOf);
  expect(tags.every((some) => some.includes(JUDGED_KEYWORD))).toBe(true);
  const tables = [ANALYTES, ANALYTE_VARIANTS, MEASURED, URGENT_MEASURES];
  const digest = toHex(sha256(utf8(JSON.stringify([tags, tables])))).slice(0, 8);
  expect([JUDGED_KEYWORD, digest]).toEqual(['judged:1', '2b20e120']);
});
