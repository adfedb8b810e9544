import { expect, it } from 'vitest';
import {
  createRecordContext,
  ENGLISH_DISPLAY_MESSAGES,
  latestValueLines,
  patientSummaryLines,
  resourceListLines,
  screenRecord,
  trendLines,
} from '#client/clinical';
import {
  flag,
  observation,
  part,
  pressure,
  range,
  result,
  RESULT_TIME,
  SENSED,
  snomed,
  VITAL,
} from './results.ts';

const contextOf = (...resources) => createRecordContext(resources, { nowMs: Date.parse(RESULT_TIME) });
const linesOf = (view, ...resources) => view(contextOf(...resources), ENGLISH_DISPLAY_MESSAGES).join('\n');
const VIEWS = [resourceListLines, latestValueLines, trendLines, patientSummaryLines];
const potassium = (value, ...more) => result('2823-3', [value, 'mmol/L'], ...more);
const between = (low, high, more?) => ({ low: { value: low }, high: { value: high }, ...more });
const withRanges = (code, value, ...referenceRange) => result(code, value, { referenceRange });
const hba1c = (text, comparator?) => result('4548-4', [5.7, '%', comparator], range(text));
const filedAs = (code) => ({ category: [{ coding: [{ code }] }] });
const SAMPLED_PROCEDURE = { ...filedAs('procedure'), specimen: { display: 'Other' } };
const UNKNOWN_FOCUS = { focus: [{ reference: 'urn:uuid:1' }] };

it.each([
  ['a haemoglobin without a range', true, result('718-7', [72, 'g/L'])],
  ['a number in a text', true, result('718-7', '72 g/L')],
  ['a laboratory’s glucose', true, result('14749-6', [7.5, 'mmol/L'])],
  [
    'a component',
    true,
    observation({ code: { text: 'Panel' }, component: [part('2823-3', [5.9, 'mmol/L'])] }),
  ],
  ['a result inside a report', true, { resourceType: 'DiagnosticReport', contained: [potassium(5.9)] }],
  ['an INR among the vital signs', true, result('6301-6', [4.9, '{INR}'], VITAL)],
  ['a device’s high INR among the vital signs', true, result('6301-6', [4.9, '{INR}'], SENSED, range('2-3'))],
  ['a range that cannot be read', true, potassium(5.9, range('see report'))],
  ['a range of which half cannot be read', true, potassium(5.9, { referenceRange: [between(3.5, 'n/a')] })],
  [
    'a range of which half is in a foreign unit',
    true,
    potassium(5.9, { referenceRange: [{ low: { value: 3.5 }, high: { value: 5.1, unit: 'mval' } }] }),
  ],
  ['a range in an unknown unit', true, result('718-7', [8, 'g/dL'], range('7.5-10 mmol Fe/L'))],
  ['a range in another unit, with a remark', true, result('718-7', [8, 'g/dL'], range('7.5-10 mmol/L (Fe)'))],
  ['a range in half a unit', true, result('718-7', [8, 'g/dL'], range('7.5-10 mmol'))],
  ['a range with a remark', true, result('718-7', [125, 'g/L'], range('120-150 (women)'))],
  ['the same after the value’s unit', true, result('718-7', [125, 'g/L'], range('120-150 g/L (women)'))],
  ['a range with a remark, and the flag N', false, potassium(4.2, range('3.5-5.1 (serum)'), flag('N'))],
  ['a range in the value’s unit', false, potassium(4.2, range('3.5-5.1 mmol/l'))],
  ['the same in brackets', false, potassium(4.2, range('3.5 - 5.1 (mmol/L)'))],
  ['another unit in brackets', true, result('718-7', [8, 'g/dL'], range('7.5-10 (mmol/L)'))],
  ['a range with a full stop', false, potassium(4.2, range('3.5-5.1.'))],
  [
    'bounds with a remark',
    true,
    withRanges('718-7', [125, 'g/L'], between(120, 150, { text: '120-150 (women)' })),
  ],
  [
    'bounds of abnormal values',
    true,
    withRanges('4548-4', [6, '%'], between(5.7, 6.4, { text: 'Prediabetes' })),
  ],
  [
    'one bound of the two in the text',
    true,
    withRanges('2276-4', [900, 'ug/L'], { low: { value: 30 }, text: '30-400' }),
  ],
  [
    'one bound, and zero in the text',
    false,
    withRanges('1988-5', [2, 'mg/L'], { high: { value: 5 }, text: '0-5' }),
  ],
  [
    'bounds that the text repeats',
    false,
    withRanges('2823-3', [4.2, 'mmol/L'], between(3.5, 5.1, { text: '3.5 - 5.1 mmol/L' })),
  ],
  [
    'bounds that the text names',
    false,
    withRanges('2823-3', [4.2, 'mmol/L'], between(3.5, 5.1, { text: 'Normal range' })),
  ],
  [
    'a second range that cannot be read',
    true,
    withRanges('718-7', [125, 'g/L'], { text: '120-150' }, { text: 'Men: 130-170' }),
  ],
  ['a value on an excluded limit', true, hba1c('<5.7')],
  ['the same in words', true, hba1c('below 5.7')],
  ['the same with a bound', true, withRanges('4548-4', [5.7, '%'], { high: { value: 5.7 }, text: '<5.7' })],
  ['a value below that limit', false, hba1c('<5.7', '<')],
  ['a value on an included limit', false, hba1c('< OR = 5.7')],
  ['a value on a limit that words include', false, hba1c('up to 5.7')],
  ['a range from zero, where a low is urgent', true, potassium(3, range('0-5.1'))],
  ['a range from zero, where it is not', false, result('1988-5', [2, 'mg/L'], range('0-5'))],
  [
    'a range that is open towards an urgent low',
    true,
    potassium(3, { referenceRange: [between(undefined, 5.1)] }),
  ],
  ['a range that is open towards an urgent high', true, potassium(5.9, range('>3.5'))],
  ['such a range with the flag N', false, potassium(4.2, range('<5.1'), flag('N'))],
  ['a range that is open on a harmless side', false, result('1988-5', [2, 'mg/L'], range('<5'))],
  ['a usual glucose with only an upper bound', false, result('14749-6', [5, 'mmol/L'], range('<5.6'))],
  ['a low glucose with only an upper bound', true, result('14749-6', [3.2, 'mmol/L'], range('<5.6'))],
  ['a flag that only says "up"', true, potassium(5.9, flag('U'))],
  ['an urgent value with an unknown focus', true, potassium(7, UNKNOWN_FOCUS)],
  ['a value within its range', false, potassium(4.2, range('3.5-5.1'))],
  ['a value flagged as normal', false, potassium(4.2, flag('N'))],
  ['a meter’s glucose', false, result('15074-8', [7.5, 'mmol/L'], VITAL)],
  ['a sensor’s glucose', false, result('105272-9', [7.5, 'mmol/L'])],
  [
    'a procedure’s text beside a range',
    true,
    result('Xy', 'approx. 0.8', range('2-4'), filedAs('procedure')),
  ],
  ['an examination’s text beside a range', true, result('Xy', 'approx. 0.8', range('2-4'), filedAs('exam'))],
  ['a score’s text beside a range', false, result('Coma scale', '15/15', range('13-15'), filedAs('survey'))],
  ['a procedure’s number from a specimen', true, result('Xy', [150, 'mmol/L'], SAMPLED_PROCEDURE)],
  ['an ECG whose order has a specimen', false, result('QRS', [90, 'ms'], SAMPLED_PROCEDURE, { id: 'hl7-1' })],
  ['an old result', false, potassium(5.9, { effectiveDateTime: '2025-01-01' })],
  ['a withdrawn result', false, potassium(5.9, UNKNOWN_FOCUS, { status: 'entered-in-error' })],
  ['a relative’s result', false, potassium(5.9, { focus: [{ reference: 'RelatedPerson/1' }] })],
])('%s needs a review: %s', (_, needsReview, resource) => {
  expect(screenRecord(resource, contextOf(resource))).toMatchObject({ findings: [], needsReview });
});

const INFANT = between(95, 135, { age: { high: { value: 1, unit: 'a' } } });
const ADULT = between(120, 150, { age: { low: { value: 18, unit: 'a' } } });

it.each([
  [101, [INFANT], true],
  [101, [INFANT, ADULT], true],
  [140, [INFANT, ADULT], false],
])('an adult’s haemoglobin of %d with ranges by age needs her age', (value, referenceRange, needsReview) => {
  const resource = result('718-7', [value, 'g/L'], { referenceRange });
  const context = contextOf(resource);
  expect(screenRecord(resource, context).dependsOnAge).toBe(true);
  expect(screenRecord(resource, { ...context, birthDate: '1961-04-12' })).toMatchObject({ needsReview });
});

const WOMEN = between(120, 150, { appliesTo: [{ text: 'female' }] });
const MEN = between(130, 170, { appliesTo: [{ text: 'male' }] });

it.each([
  [125, undefined, [WOMEN], true],
  [125, 'male', [WOMEN], true],
  [125, 'female', [WOMEN], false],
  [125, undefined, [WOMEN, MEN], true],
  [140, undefined, [WOMEN, MEN], false],
])(
  'a haemoglobin of %d for the sex %s needs a range for that sex',
  (value, gender, referenceRange, needsReview) => {
    const resource = result('718-7', [value, 'g/L'], { referenceRange });
    const context = contextOf(resource, { resourceType: 'Patient', gender });
    expect(screenRecord(resource, context)).toMatchObject({ needsReview });
  },
);

it.each(VIEWS)('%o says that a result has no range, and borrows one only to warn', (view) => {
  const lender = potassium(4, range('3.5-5.1'), { effectiveDateTime: '2025-01-01' });
  expect(linesOf(view, lender)).not.toMatch(/range/);
  expect(linesOf(view, lender, potassium(4.4))).toContain('4.4 mmol/L (no range or flag)');
  expect(linesOf(view, lender, potassium(5.9))).toMatch(
    /5.9 mmol\/L \(high, by the range of \d\d-\w+-2025\)/,
  );
  expect(linesOf(view, potassium(5.9, range('see report')))).toContain(
    'could not be compared with its range',
  );
});

it.each([latestValueLines, patientSummaryLines])(
  '%o shows a result with an unknown focus, which replaces nothing',
  (view) => {
    const lines = linesOf(
      view,
      potassium(4, { effectiveDateTime: '2025-01-01' }),
      potassium(7, UNKNOWN_FOCUS),
    );
    expect(lines).toMatch(/not identified here.*7 mmol\/L \(critical, high\).*\n.*4 mmol\/L/);
  },
);

it('says which of a report’s results has no range', () => {
  const contained = [
    potassium(5.9, { id: 'k' }),
    result('2951-2', [140, 'mmol/L'], range('135-145'), { id: 'na' }),
  ];
  const report = {
    resourceType: 'DiagnosticReport',
    contained,
    result: [{ reference: '#k' }, { reference: '#na' }],
  };
  expect(linesOf(resourceListLines, report)).toMatch(/5.9 mmol\/L \(no range or flag\); [^(]*140 mmol\/L$/);
});

const saturation = (...more) => result('59408-5', [93, '%'], VITAL, ...more);
const named = (code, text) => ({ coding: [{ system: 'http://loinc.org', code }], text });
const flow = part(named('3151-8', 'Flow'), [6, 'L/min']);

it.each([
  [/93 % \(.*Flow: 6 L\/min/, [saturation({ component: [flow] })]],
  [/93 % \(.*Flow: 6 L\/min/, [saturation(), observation(flow, VITAL)]],
  [
    /93 % \(.*On oxygen/,
    [saturation(), observation({ code: { ...snomed('371825009'), text: 'On oxygen' } }, VITAL)],
  ],
  [/^(?!.*Flow)/s, [saturation(), observation(flow, VITAL, { effectiveDateTime: '2026-11-21T07:00:00Z' })]],
  [
    /\(Position: Standing\)/,
    [pressure(110, 70, { component: [...pressure(110, 70).component, part('Position', 'Standing')] })],
  ],
  [
    /11 kPa \(.*FiO2: 60 %/,
    [result('2703-7', [11, 'kPa'], { component: [part(named('3150-0', 'FiO2'), [60, '%'])] })],
  ],
])('the latest value and its trend match %s', (expected, resources) => {
  for (const view of [latestValueLines, trendLines]) expect(linesOf(view, ...resources)).toMatch(expected);
});
