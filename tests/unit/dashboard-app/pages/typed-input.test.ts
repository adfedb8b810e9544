import { afterEach, beforeAll, expect, it } from 'vitest';
import { parseTypedDate, possibleDates } from '../../../../dashboard/app/pages/common/typed-date.ts';
import {
  parseTypedNumber,
  parseTypedQuantity,
  typedText,
} from '../../../../dashboard/app/pages/common/typed-number.ts';
import { parseResultValue } from '../../../../dashboard/app/pages/entry/parse-result.ts';
import {
  dateText,
  dayText,
  minuteText,
  monthText,
  partialDateText,
} from '../../../../dashboard/app/i18n/format.ts';
import { language, loadDeferredTexts } from '../../../../dashboard/app/i18n/translate.ts';

const nowMs = new Date(2026, 10, 22, 12).getTime();

beforeAll(loadDeferredTexts);
afterEach(() => void (language.value = 'en'));

it.each([
  [36.6, ['36,6', ' 36.6 ', '٣٦٫٦', '۳۶٫۶', '\u206836.6\u2069']],
  [0.125, ['0,125', '.125']],
  [-2.5, ['-2.5', '−2,5']],
  [7.352, ['7.352', '٧٫٣٥٢']],
  [150_000, ['150000', '150 000', "150'000", '١٥٠٬٠٠٠', '150,000.0', '150.000,0']],
  [1_250_000, ['1,250,000', '1.250.000']],
  [undefined, ['', '1e3', '1,2,3', '0x10', 'NaN', '3-5', '12 5', '7:0', '120/80', '<5', '5 kg', '1O0', '5½']],
])('reads %s from %j', (value, spellings) => {
  for (const text of spellings) expect(parseTypedNumber(text).value, text).toBe(value);
});

it('asks about an ambiguous separator, and understands both of the answers that it offers', () => {
  for (const text of ['150,000', '150.000']) expect(parseTypedNumber(text).error).toContain('150000 or 150?');
  for (const value of [12.345, 12_345]) expect(parseTypedNumber(typedText(value))).toEqual({ value });
  expect(parseTypedQuantity('3,250 kg', ({ value }) => value < 640).value).toEqual({
    value: 3.25,
    unit: 'kg',
  });
});

it.each([
  ['4,2', { value: 4.2 }],
  ['≤ 5', { value: 5, comparator: '<=' }],
  ['No growth', { value: 'No growth' }],
  ['1:160', { value: '1:160' }],
  ['7.2 mmol', { value: 7.2, unit: 'mmol/L' }],
  ['150 ×10⁹/L', { value: 150, unit: '10*9/L' }],
  ['150 10^9/l', { value: 150, unit: '10*9/L' }],
  ['150000/µL', { value: 150_000, unit: '/µL' }],
  ['3 to 5', undefined],
  ['250,000', undefined],
  ['', undefined],
])('reads the result "%s" as %j', (typed, result) => {
  expect(parseResultValue(typed, ['mmol/L', '10*9/L']).value).toEqual(result);
});

it.each([
  ['1958-03-04', ['1958-03-04', '4 march 1958', 'March 4th, 1958', '4. März 1958', '4 Mar 58', '19580304']],
  ['1958-03-24', ['24.3.1958', '3/24/58', '24 03 1958', '24031958', '٢٤/٠٣/١٩٥٨']],
  ['2019-03', ['2019-03', '3/2019', 'Mar 2019']],
  ['2019', ['2019', '٢٠١٩']],
  [undefined, ['before 3 May 2020', 'After May 3, 2020', '< 3 May 2020', 'قبل 3 May 2020']],
  ['2026-11-21', ['yesterday', 'Yesterday, 19:08']],
  ['', [' ']],
  [
    undefined,
    ['2019-02-30', '13/2019', '19', 'Mar 19', 'before 2019', '2018-2019', '0019', '4 Mar 195', '26-03-13'],
  ],
])('reads the date %j from %j', (value, spellings) => {
  for (const text of spellings) expect(parseTypedDate(text, nowMs).value, text).toBe(value);
});

it('asks about the order of day and month', () => {
  expect(parseTypedDate('04/03/1958').error).toContain('04-Mar-1958 or 03-Apr-1958?');
});

it.each(['en', 'ar'] as const)('reads the dates that the pages display in %s', (chosen) => {
  language.value = chosen;
  for (let month = 1; month <= 12; month += 1) {
    const written = `2019-${String(month).padStart(2, '0')}`;
    for (const format of [monthText, partialDateText])
      expect(possibleDates(format(written))).toEqual([written]);
    for (const format of [dateText, dayText, minuteText])
      expect(possibleDates(format(Date.parse(`${written}-04`), 'UTC'))).toEqual([`${written}-04`]);
  }
});
