// The expected outcomes were labelled by a model.
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  createRecordContext,
  displayResource,
  ENGLISH_DISPLAY_MESSAGES,
  findUnmappedCodes,
  LOINC,
  measureBloodPressure,
  resourceListLines,
  screenRecord,
  trendLines,
  withLocalCodes,
  withOrigin,
  type Resource,
} from '#client/clinical';
import { screenObservation } from '../../../client/clinical/measurement/screen.ts';
import { isLoincCode } from '../../../client/clinical/screening/local-codes-file.ts';
import { SNOMED_TO_LOINC } from '../../../client/clinical/codes/standard-codes.ts';
import {
  besidePanel,
  coded,
  flag,
  mdc,
  northCode,
  observation,
  part,
  pressure,
  range,
  result,
  RESULT_TIME,
  sampleCodes,
  SENSED,
  snomed,
  VITAL,
} from './results.ts';

const nowMs = Date.parse(RESULT_TIME) + 3_600_000;
const [NEWBORN, INFANT, CHILD] = ['2026-11-20', '2026-05-01', '2018-05-01'];

const contextOf = (resources: Resource[], birthDate = '1958-04-12') => ({
  ...createRecordContext(resources, { nowMs }),
  birthDate,
});

/**
 * Returns `urgent`, `fine`, or the reason why the value was not checked, followed by `, review` if it is sent
 * to a doctor. Also checks that the chart shows the same result.
 */
function outcome(resource: Resource, birthDate?: string, ...beside: Resource[]): string {
  const context = contextOf([resource, ...beside], birthDate);
  const { findings, unchecked, needsReview } = screenRecord(resource, context);
  const shown = displayResource(resource, context);
  expect(shown.flags.includes('critical')).toBe(findings.length > 0);
  expect(shown.isBelieved ? shown.unchecked : 'implausible').toBe(unchecked[0]);
  return findings.length > 0 ? 'urgent' : `${unchecked[0] ?? 'fine'}${needsReview ? ', review' : ''}`;
}

it('asks for the mapping of a vital sign, but not of the panel code that all of them carry', () => {
  const signs = [northCode('9', 'Resp'), { coding: [], text: 'Girth' }].map((code) =>
    result(besidePanel(code), [16, '/min'], VITAL),
  );
  const unmapped = signs.flatMap((one) => findUnmappedCodes(one, contextOf(signs)));
  expect(unmapped.map(({ code }) => code)).toEqual(['9', 'Girth']);
});

describe('an urgent value', () => {
  it.each(
    'x10E3/uL|×10⁹/L|10*9/L|x 10^9/l|10**9/L|x10(3)/mcL|E9/L|G/L|Gpt/l|/nl|K/cumm|Thous/uL|1000/µL|10*3{cells}/uL|10^9 cells/L'.split(
      '|',
    ),
  )('flags a platelet count of 8 %s as urgent, but not a count of 250', (unit) => {
    expect([8, 250].map((value) => outcome(result('777-3', [value, unit])))).toEqual([
      'urgent',
      'fine, review',
    ]);
  });

  it.each<[string, Resource]>([
    ['cells per microlitre', result('751-8', [120, 'cells/uL'])],
    ['glucose in grams', result('2345-7', [0.31, 'g/L'])],
    ['haemoglobin in capitals', result('718-7', [52, 'G/L'])],
    ['haemoglobin in gram per cent', result('718-7', [5.2, 'gm%'])],
    ['an annotated unit', result('9279-1', [40, '{breaths}/min'], VITAL)],
    [
      'a local unit code',
      observation({
        ...part('2823-3', ''),
        valueString: undefined,
        valueQuantity: { value: 7, code: 'U17', unit: 'mEq/L' },
      }),
    ],
    [
      'the unit of its range',
      result('718-7', [6], { referenceRange: [{ high: { value: 16, unit: 'g/dL' } }] }),
    ],
    [
      'a row with INR (Citrate 3.2%)',
      result('INR (Citrate 3.2%)', [7, '{INR}'], { id: 'r-0123456789abcdef' }),
    ],
    [
      'a row with Potassium (Serum U&E)',
      result('Potassium (Serum U&E)', [7.5, 'mmol/L'], { id: 'r-0123456789abcdef' }),
    ],
    [
      'a row with Lithium (Blood, 24h after dose)',
      result('Lithium (Blood, 24h after dose)', [3, 'mmol/L'], { id: 'r-0123456789abcdef' }),
    ],
    ['a name with two kinds of blood', result('Potassium, Serum/Plasma', [7.5, 'mmol/L'])],
    ['enzyme units in full', result('1742-6', [2000, 'Units/L'])],
    ['micromoles with mc', result('14682-9', [900, 'mcmol/L'])],
    ['a potassium without a unit', result('2823-3', [7.5])],
    ['a pulse without a unit', result('8867-4', [190], VITAL)],
    [
      'shock from a table',
      measureBloodPressure({ value: 62 }, { value: 18 }, { subject: 'Patient/1', effective: RESULT_TIME }),
    ],
    [
      "a sensor's official name",
      result(coded('http://loinc.org', '99504-3', 'Glucose [Mass/volume] in Interstitial fluid'), [
        38,
        'mg/dL',
      ]),
    ],
    [
      "a sensor's own specimen",
      result('105272-9', [2, 'mmol/L'], { specimen: { display: 'Interstitial fluid' } }),
    ],
    ['a sitting pulse', result('69000-8', [170, '/min'], VITAL)],
    ["a local code beside the panel's", result(besidePanel(northCode('9', 'Resp')), [40, '/min'], VITAL)],
    ["a pressure after the panel's code", result(besidePanel(coded(LOINC, '55284-4')), '230/135', VITAL)],
    ['venous plasma', result('32133-1', [9, 'mmol/L'])],
    ['a glucose after a meal', result('1521-4', [520, 'mg/dL'])],
    ['a pH in "units"', result('11558-4', [6.9, 'units'])],
    ["a monitor's cuff", result(mdc('150301'), [62, 'MDC_DIM_MMHG'], VITAL)],
    ['a home INR', result(mdc('160260'), [7])],
    ['a tube that we do not know', result('2823-3', [7.5, 'mmol/L'], { specimen: { display: 'SST' } })],
    ['an exponent that was stored as text', result('Potassium', '7.4E+00 mmol/L')],
    ['a test strip', result('2340-8', [28, 'mg/dL'])],
    ['a local code with a known name', result(northCode('K', 'Potassium'), [7.5, 'mmol/L'], flag('H'))],
    [
      'a name and a serum tube',
      result('K+', [7.5, 'mmol/L'], { specimen: { display: 'Lithium heparin plasma' } }),
    ],
    ['arterial blood', result('Potassium', [7.5, 'mmol/L'], { specimen: { display: 'Arterial blood' } })],
    ["LOINC's OID", result(coded('urn:oid:2.16.840.1.113883.6.1', '2823-3'), [7.5, 'mmol/L'])],
    ['SNOMED CT', result(snomed('1000661000000107'), [112, 'mmol/L'])],
    [
      'SNOMED CT components',
      observation(VITAL, {
        code: snomed('75367002'),
        component: [part(snomed('271649006'), [230, 'mmHg']), part(snomed('271650006'), [135, 'mmHg'])],
      }),
    ],
    ['MDC', result(mdc('150456'), [78, 'MDC_DIM_PERCENT'], SENSED)],
    ['a pulse with only a name', result('Pulse', [190, 'bpm'], VITAL)],
    ['a pressure as one text', result('85354-9', '230/135 mmHg', VITAL)],
    [
      'a component of a panel',
      observation({
        code: { text: 'Chemistry' },
        component: [part('Sodium', [140, 'mmol/L']), part('Potassium', [7, 'mmol/L'])],
      }),
    ],
    ['a bound as text', result('6301-6', '>10.0')],
    ['a decimal comma', result('2823-3', ['7,5', 'mmol/L'])],
    ['grouped digits', result('777-3', '1 250 10^9/L')],
    ['a mark beside the number', result('2823-3', '7.6 ! mmol/L')],
    ['a remark beside the number', result('2823-3', '7.6 mmol/L (haemolysed)')],
    ["a meter's LO", result('15074-8', 'LO')],
    ["a meter's HI", result('41653-7', 'HI mg/dL')],
    ["a meter's word in another language", result('15074-8', 'Basso', flag('L'))],
    [
      'a value off the scale',
      observation({ code: part('2823-3', '').code, dataAbsentReason: coded('x', 'positive-infinity') }),
    ],
    ['"critical" in the text of a flag', result('Ammonia', [300, 'umol/L'], flag('H', 'Critical high'))],
    [
      'a critical flag after a plain one',
      result('Ammonia', [300, 'umol/L'], { interpretation: [{ coding: [{ code: 'H' }, { code: 'HH' }] }] }),
    ],
    ['shock from a cuff', pressure(62, 18, SENSED)],
    ['a crisis beyond the range of a cuff', pressure(310, 150, SENSED)],
    ['lithium', result('14334-7', [3.8, 'mEq/L'])],
    ['magnesium', result('2601-3', [0.2, 'mmol/L'])],
    ['creatinine', result('2160-0', [10.2, 'mg/dL'])],
    ['urea nitrogen', result('3094-0', [120, 'mg/dL'])],
    ['adjusted calcium', result('Corrected calcium', [3.6, 'mmol/L'])],
    ['acidosis', result('2744-1', [6.9, '[pH]'])],
    ['a corrected result', result('2823-3', [7.5, 'mmol/L'], { status: 'corrected' })],
  ])('detects an urgent value in %s', (_, resource) => expect(outcome(resource)).toBe('urgent'));
});

describe('a value that cannot be checked', () => {
  it.each<[string, string, Resource]>([
    ['an unknown test', 'test', result('Ammonia', [30, 'umol/L'], range('10-50'))],
    ['an unknown test with a flag', 'test, review', result('Ammonia', [300, 'umol/L'], flag('H'))],
    ['an unknown test outside its range', 'test, review', result('Ammonia', '300 ! umol/L', range('10-50'))],
    ['an unknown test with an unknown flag', 'test, review', result('Ammonia', [300, 'umol/L'], flag('C'))],
    [
      'an unknown flag',
      'flag, review',
      result('2823-3', [5.8, 'mmol/L'], { interpretation: [{ text: 'C' }] }),
    ],
    ['no unit', 'unit, review', result('718-7', [6.5])],
    ['a share of the white cells', 'unit, review', result('Neutrophils', [61, '%'])],
    ['a result in words', 'value, review', result('2823-3', 'Haemolysed')],
    ['a separator with two readings', 'value, review', result('777-3', '1,250 10^9/L')],
    ['a bound short of the limit', 'bound, review', result('6301-6', [4.5, '', '>'])],
    ['a test without limits', 'limits, review', result('89579-7', [900, 'ng/L'], range('<14'))],
    [
      'urine by its specimen',
      'specimen, review',
      result('2823-3', [38, 'mmol/L'], { specimen: { display: 'Urine' } }),
    ],
    [
      'spinal fluid by its name',
      'specimen, review',
      result(coded('http://loinc.org', '2345-7', 'Glucose, CSF'), [48, 'mg/dL']),
    ],
    [
      'urine by its LOINC code, whatever it is called',
      'test, review',
      result(coded('http://loinc.org', '2828-2', 'Potassium'), [38, 'mmol/L']),
    ],
    ['urine by its range', 'range, review', result('Potassium', [38, 'mmol/L'], range('25-125'))],
    [
      'white cells in urine by their range',
      'range, review',
      result('Leukocytes', [500, '/uL'], range('<25')),
    ],
    ['what may be ionised calcium', 'test, review', result('Ca++', [1.21, 'mmol/L'])],
    ['free haemoglobin', 'test, review', result('Plasma haemoglobin', [0.03, 'g/L'])],
    [
      'haemoglobin in a plasma specimen',
      'test, review',
      result('Haemoglobin', [0.03, 'g/L'], { specimen: { display: 'Plasma' } }),
    ],
    ['a pH without a specimen', 'test, review', result('pH', [5.5])],
    ['a sensor that has come off', 'implausible', result('8867-4', [0, '/min'], SENSED)],
  ])('marks %s as unchecked, with the reason "%s"', (_, expected, resource) =>
    expect(outcome(resource)).toBe(expected),
  );

  it('a result inherits the specimen of its report', () => {
    const report = (text: string) => ({
      resourceType: 'DiagnosticReport',
      code: { text },
      result: [{ reference: 'Observation/k' }],
    });
    const potassium = result('Potassium', [38, 'mmol/L'], { id: 'k' });
    expect(outcome(potassium, undefined, report('Electrolytes, urine'))).toBe('specimen, review');
    expect(outcome(potassium, undefined, report('Fluid balance and electrolytes'))).toBe('urgent');
    for (const title of [
      'Electrolytes',
      'Urine and blood tests',
      'CBC, BMP, Urinalysis',
      'Renal panel with urinalysis',
      'Urinalysis and renal panel',
      'U&E, urine culture',
      'Sangre y orina',
      'Orina y sangre',
      'Blutbild, Urinstatus',
      'Electrolytes/Urinalysis',
      'Urinalysis and chemistry',
      'U&E, urine ACR',
      'Fluid & electrolytes',
      'G-CSF monitoring',
      'Labs after fluid',
      'Intravenous fluid',
    ])
      expect(outcome(potassium, undefined, report(title)), title).toBe('urgent');
  });

  it.each<[string, boolean, Resource]>([
    ['a name with one more word', true, result('Potassium POC', [7.4, 'mmol/L'])],
    ['a remark that looks like a specimen', true, result('Potassium (fluid overload)', [7.5, 'mmol/L'])],
    ['a positive culture', true, result('600-7', 'Staphylococcus aureus')],
    ['a culture that is flagged as normal', false, result('600-7', 'No growth', flag('N'))],
    ['the expected word', false, result('HBsAg', 'Negative', range('negative'))],
    ['another word', true, result('HBsAg', 'Reactive', range('Non-reactive'))],
    ['a bound inside the range', false, result('89579-7', [5, 'ng/L', '<'], range('<14'))],
    ['a bound that may be outside', true, result('89579-7', [10, 'ng/L', '>'], range('<14'))],
    [
      'a flag that its range contradicts',
      true,
      result('Ammonia', [300, 'umol/L'], range('10-50'), flag('N')),
    ],
    ['a guess within the limits', true, result(northCode('K', 'Potassium'), [4, 'mmol/L'])],
    ['a guess within its range', false, result(northCode('K', 'Potassium'), [4, 'mmol/L'], range('3.5-5.1'))],
    ['a guess that would be implausible', true, result(northCode('P', 'Pulse'), [5, '/min'], VITAL)],
    ["a monitor's unknown probe", true, result(mdc('150344'), [41.3, 'Cel'], VITAL, { id: 'hl7-1' })],
    ["a wearable's own metric", false, result('Stress level', [40], SENSED)],
    ['a blood group from a form', false, result('882-1', 'A+')],
    ['a score', false, result('PHQ-9', [4], { category: [{ coding: [{ code: 'survey' }] }] })],
  ])('review of %s: %s', (_, needsReview, resource) =>
    expect(screenRecord(resource, contextOf([resource]))).toMatchObject({ findings: [], needsReview }),
  );

  it.each(['20564-1', '2708-6'])('applies no arterial limit to a venous saturation under %s', (code) => {
    const of = (display: string) => outcome(result(code, [68, '%'], { specimen: { display } }));
    expect(['Venous blood', 'BLDV', 'Arterial blood'].map(of)).toEqual([
      'specimen, review',
      'specimen, review',
      'urgent',
    ]);
  });

  it('an unchecked value is marked in the list and in its trend, and a normal value is not', () => {
    const context = contextOf([
      result('Ammonia', [30, 'umol/L']),
      result('2093-3', [250, 'mg/dL']),
      result('6301-6', [2, '', '<']),
    ]);
    for (const view of [resourceListLines, trendLines])
      expect(view(context, ENGLISH_DISPLAY_MESSAGES).map((line) => line.includes('not checked'))).toEqual([
        true,
        false,
        false,
      ]);
  });
});

describe("a child's value", () => {
  it.each<[string, string, string, Resource]>([
    ['slow breathing', NEWBORN, 'urgent', result('9279-1', [10, '/min'], VITAL)],
    ['usual breathing', NEWBORN, 'fine', result('9279-1', [50, '/min'], VITAL)],
    ['a high pressure', NEWBORN, 'urgent', pressure(170, 115)],
    ['a usual pressure', NEWBORN, 'fine', pressure(70, 45)],
    [
      'a pulse before midnight in UTC on the day of birth',
      '2026-11-23',
      'fine',
      result('8867-4', [150, '/min'], VITAL),
    ],
    ['a usual haemoglobin', NEWBORN, 'fine, review', result('718-7', [215, 'g/L'])],
    ['a usual glucose', NEWBORN, 'fine', result('2345-7', [2.8, 'mmol/L'])],
    ['jaundice', NEWBORN, 'urgent', result('1975-2', [22, 'mg/dL'])],
    [
      'a bilirubin, which has no limit at this age',
      INFANT,
      'age, review',
      result('14631-6', [240, 'umol/L'], flag('H')),
    ],
    ['kidney failure', CHILD, 'urgent', result('14682-9', [250, 'umol/L'])],
    ['new diabetes', CHILD, 'urgent', result('2345-7', [17, 'mmol/L'])],
  ])('%s, born on %s, is %s', (_, born, expected, resource) =>
    expect(outcome(resource, born)).toBe(expected),
  );
});

describe('alerts and reviews', () => {
  const potassium = result('2823-3', [6.9, 'mmol/L'], { id: 'k', effectiveDateTime: undefined });
  const report = (effectiveDateTime: string) => ({
    resourceType: 'DiagnosticReport',
    effectiveDateTime,
    result: [{ reference: 'Observation/k' }],
  });
  const screen = (resource: Resource, ...beside: Resource[]) =>
    screenRecord(resource, contextOf([resource, ...beside]));

  it("uses the date of a result's report, even if an export has added a timestamp to the result", () => {
    expect(screen(potassium, report(RESULT_TIME)).findings).toHaveLength(1);
    for (const one of [potassium, { ...potassium, issued: RESULT_TIME }]) {
      expect(screen(one, report('2014-05-06')).findings).toEqual([]);
      expect(displayResource(one, contextOf([one, report('2014-05-06')])).time?.start).toBe('2014-05-06');
    }
  });

  it('raises an alert for an undated manual entry, and sends an undated import to review', () => {
    expect(screen(potassium).findings).toHaveLength(1);
    expect(screen(withOrigin(potassium, { file: 'old.json' }))).toMatchObject({
      findings: [],
      unchecked: ['date'],
      needsReview: true,
    });
  });

  it.each(['cancelled', 'entered-in-error'])(
    'raises no alert or review for a result that is %s',
    (status) => {
      for (const one of [potassium, result('Ammonia', [300, 'umol/L'], flag('H'))])
        expect(screen({ ...one, status })).toMatchObject({ findings: [], unchecked: [], needsReview: false });
    },
  );

  it('raises no alert or review for an old result', () => {
    expect(
      screen(result('Ammonia', [300, 'umol/L'], flag('C'), { effectiveDateTime: '2025-01-01' })).needsReview,
    ).toBe(false);
  });
});

describe("an institution's local codes", () => {
  const vancomycin = coded('https://lab.north.example/codes', 'VANC');
  it.each<[string, string, string, Resource, string?]>([
    ['map a local code to a test and its unit', 'test, review', 'urgent', result(northCode('KS'), [7.5])],
    ['overrule a name', 'urgent', 'test, review', result(northCode('KU', 'Potassium'), [38, 'mmol/L'])],
    [
      'do not apply to the same code from another sender',
      'test, review',
      'test, review',
      result(coded('urn:phr-mesh:hl7:code:SOUTH:L', 'KS'), [7.5, 'mmol/L']),
    ],
    ["map a table row's label to a test", 'test, review', 'urgent', result('PLAQUETTES', [8, 'G/L'])],
    [
      'explain a flag',
      'test, review',
      'urgent',
      result('Ammonia', [300, 'umol/L'], { interpretation: [{ text: 'C' }] }),
    ],
    ['move a limit', 'urgent', 'fine, review', result('2823-3', [6.2, 'mmol/L'])],
    [
      'keep the default for the bound that they do not override',
      'urgent',
      'urgent',
      result('2823-3', [2.2, 'mmol/L']),
    ],
    ['do not apply an adult limit to a child', 'urgent', 'urgent', result('2823-3', [6.2, 'mmol/L']), CHILD],
    ['set a limit for newborns', 'fine, review', 'urgent', result('718-7', [90, 'g/L']), NEWBORN],
    [
      'set a limit for a test that has no built-in limits',
      'test, review',
      'urgent',
      result(vancomycin, [40, 'ug/mL']),
    ],
  ])('%s', (_, before, after, resource, born) => {
    expect([resource, withLocalCodes(resource, sampleCodes())].map((one) => outcome(one, born))).toEqual([
      before,
      after,
    ]);
  });
});

it.each([
  [result(coded('http://loinc.org', '6301-6', 'INR (target 2-3)'), [9]), 'urgent'],
  [result(coded('http://loinc.org', '6301-6', 'INR, goal 2.5'), [9]), 'urgent'],
  [result('Vancomycin goal trough', [60, 'mg/L'], flag('HH')), 'urgent'],
  [result('SARS-CoV-2 Target 1', 'Detected'), 'test, review'],
  [result(coded('http://loinc.org', '6301-6', 'INR (target)'), [9], flag('N')), 'target, review'],
  [result(coded('http://loinc.org', '6301-6', 'INR (above therapeutic target)'), [9]), 'target, review'],
  [result(coded('http://loinc.org', '6301-6', 'INR (target)'), [2.5]), 'target, review'],
  [result(coded('http://loinc.org', '29463-7', 'Target weight'), [71, 'kg'], VITAL), 'fine'],
  [result('85354-9', '220/130 off target', VITAL), 'target, review'],
  [result('85354-9', '130/80 target', VITAL), 'target'],
  [result('85354-9', '220/130, then 215/125', VITAL), 'value, review'],
  [result('Tacrolimus over target', [35, 'ng/mL']), 'target, review'],
])('tells a result from a target: $code.text', (resource, expected) => {
  expect(outcome(resource)).toBe(expected);
});

it.each([
  ['Above upper panic limits', 'urgent'],
  ['Low (critical)', 'urgent'],
  ['Abnormal, critical', 'urgent'],
  ['High, not critical', 'test, review'],
])('reads the written flag "%s"', (text, expected) => {
  expect(outcome(result('Amikacin', [60, 'mg/L'], { interpretation: [{ text }] }))).toBe(expected);
});

it.each([
  { text: 'Normal sinus rhythm with ST elevation' },
  { text: 'Low grade squamous intraepithelial lesion' },
  { text: 'Acute infarction', coding: [{ code: 'A' }] },
])('shows the interpretation $text and has it reviewed', (concept) => {
  const resource = result('Report', 'see below', { interpretation: [concept] });
  expect(JSON.stringify(displayResource(resource, contextOf([resource])).value)).toContain(concept.text);
  expect(outcome(resource)).toBe('test, review');
});

it.each([
  [28, 'days', '2004-01-01', 'urgent'],
  [28, 'Tage', '2004-01-01', 'urgent'],
  [12, 'mo', '2025-02-01', 'urgent'],
  [28, 'days', NEWBORN, 'range, review'],
  [6, 'months', INFANT, 'range, review'],
])('applies a range for up to %d %s by the birth date %s', (value, unit, born, expected) => {
  const referenceRange = [{ low: { value: 3.7 }, high: { value: 9 }, age: { high: { value, unit } } }];
  expect(outcome(result('2823-3', [8.5, 'mmol/L'], { referenceRange }), born)).toBe(expected);
});

it.each([
  '(3.5-5.0)',
  '[3.5 - 5.0] mmol/L',
  '3.5 mmol/L - 5.0 mmol/L',
  '3.5 TO 5.0',
  '< OR = 5.0',
  '.5-5.0',
  '3.5~5.0',
  'Normal: 3.5-5.0',
  'max.5',
])('flags a value by the range %s', (text) => {
  const results = [4, 5.6].map((value) => result('2823-3', [value, 'mmol/L'], range(text)));
  expect(results.map((one) => displayResource(one, contextOf([one])).flags)).toEqual([[], ['high']]);
});

it('does not clear a value by a range of abnormal values', () => {
  const level = (text: string) => outcome(result('Amikacin', [30, 'mg/L'], range(text)));
  expect(['>20 toxic', '>20 mg/L (positive)', '<35 mg/L'].map(level)).toEqual([
    'test, review',
    'test, review',
    'test',
  ]);
});

it.each(['unknown', 'other'])('flags a value below the ranges of both sexes for the gender %s', (gender) => {
  const referenceRange = ['female', 'male'].map((text, i) => ({
    low: { value: 12 + i },
    appliesTo: [{ text }],
  }));
  const resource = result('718-7', [9, 'g/dL'], { referenceRange });
  expect(displayResource(resource, contextOf([{ resourceType: 'Patient', gender }, resource])).flags).toEqual(
    ['low'],
  );
});

it('flags a value by a normal range with another code', () => {
  const type = coded('http://snomed.info/sct', '260395002', 'Normal range');
  const resource = result('2823-3', [5.6, 'mmol/L'], { referenceRange: [{ high: { value: 5 }, type }] });
  expect(displayResource(resource, contextOf([resource])).flags).toEqual(['high']);
});

const flagsOf = (resource: Resource) => displayResource(resource, contextOf([resource])).flags;

it.each(['High normal', 'Low-normal'])('shows the interpretation "%s" without a flag', (text) => {
  const resource = result('2823-3', [4, 'mmol/L'], { interpretation: [{ text }] });
  expect(flagsOf(resource)).toEqual([]);
  expect(JSON.stringify(displayResource(resource, contextOf([resource])).value)).toContain(text);
});

it.each([
  ['5.6 mmol/L above normal', ['high']],
  ['7.5 mmol/L (low volume sample)', ['critical', 'high']],
  ['4 mmol/L on a repeat, not critical', []],
  ['5.6 mmol/L H haemolysed', ['high']],
  ['5.9 mmol/L critical, phoned', ['critical', 'abnormal']],
])('reads the remark in "%s"', (text, flags) => {
  expect(flagsOf(result('Potassium', text))).toEqual(flags);
});

it('tells litres and hours from flags', () => {
  const results = [result('Volume', '3.5 L'), result('Collection time', '24 h'), result('2823-3', '3.1 L')];
  expect(results.map(flagsOf)).toEqual([[], [], ['low']]);
});

it.each(['mm Hg', 'mmHg (sitting)', 'sitting', '(167) mmHg'])(
  'screens a pressure that ends in "%s"',
  (rest) => {
    const outcomes = ['230/135', '120/80'].map((text) =>
      outcome(result('85354-9', `${text} ${rest}`, VITAL)),
    );
    expect(outcomes).toEqual(['urgent', 'fine']);
  },
);

it("gives a written pressure's flag to the half that explains it", () => {
  const resource = result('85354-9', '190/70', VITAL, flag('HH'));
  const { measurements } = screenObservation(resource, contextOf([resource]));
  expect(measurements.map(({ flags }) => flags)).toEqual([['critical', 'high'], []]);
});

it.each(['Highly hemolyzed', 'Low sample volume', 'Low normal'])('has a glucose of "%s" reviewed', (text) => {
  expect(outcome(result('2345-7', text))).toBe('value, review');
});

it.each(['.3 mmol/L', '<.3 mmol/L'])('finds a magnesium of "%s" urgent', (text) => {
  expect(outcome(result('2601-3', text))).toBe('urgent');
});

it('does not read the code of an answer as a number', () => {
  const valueCodeableConcept = { coding: [{ code: '125154007' }] };
  expect(outcome(observation({ code: part('2823-3', '').code, valueCodeableConcept }))).toBe('value, review');
});

it.each([{ text: '0-150 mg/24h' }, { high: { value: 150, unit: 'mg/24h' } }])(
  'applies the range %j',
  (one) => {
    const valueQuantity = { value: 900, unit: 'mg/24h', code: 'mg/(24.h)' };
    expect(flagsOf(observation({ code: { text: 'Protein' }, valueQuantity, referenceRange: [one] }))).toEqual(
      ['high'],
    );
  },
);

it.each([
  ['Lactate after fluid bolus', 'urgent'],
  ['Plasma lactate, fluid challenge', 'urgent'],
  ['Lactate post drain removal', 'urgent'],
  ['Drain lactate, day 3', 'specimen, review'],
])('tells a treatment from a specimen in "%s"', (name, expected) => {
  expect(outcome(result(coded('http://loinc.org', '2524-7', name), [8, 'mmol/L']))).toBe(expected);
});

it('screens a pulse oximetry in the report of a venous gas', () => {
  const report = {
    resourceType: 'DiagnosticReport',
    specimen: [{ display: 'Venous blood' }],
    result: [{ reference: 'Observation/o' }],
  };
  expect(outcome(result('59408-5', [75, '%'], { id: 'o' }), undefined, report)).toBe('urgent');
});

it.each([
  ['INR target 2-3', 'urgent'],
  ['INR (above target)', 'urgent'],
  ['INR (target at 6 months)', 'target, review'],
  ['INR, goal 2027', 'target, review'],
])('tells whether "%s" was measured', (name, expected) => {
  expect(outcome(result(coded('http://loinc.org', '6301-6', name), [9]))).toBe(expected);
});

it('tells targets from results among components', () => {
  const code = coded('http://loinc.org', '85354-9', 'Target blood pressure');
  expect(outcome({ ...pressure(185, 105), code })).toBe('target, review');
  const component = [part('SARS-CoV-2 Target 1', 'Detected')];
  expect(outcome(observation({ code: { text: 'PCR' }, component }))).toBe('test, review');
});

it('takes the specimen from a contained panel', () => {
  const panel = observation({ id: 'p', code: { text: 'Urine chemistry' }, hasMember: [{ reference: '#k' }] });
  const contained = [panel, result('Potassium', [40, 'mmol/L'], { id: 'k' })];
  const report = { resourceType: 'DiagnosticReport', result: [{ reference: '#p' }], contained };
  expect(screenRecord(report, contextOf([report])).findings).toEqual([]);
});

it.each(['7.5 mmol/L, hemolyzed', '7.5 (mmol/L)', '7.5 mmol/L(H)', '7.5 mmol/L!', '5.9 mmol/L *HH*'])(
  'reads past the punctuation in "%s"',
  (text) => {
    expect(outcome(result('2823-3', text))).toBe('urgent');
  },
);

it.each(['A.M.', '(L. arm)'])('reads no flag in "%s"', (remark) => {
  expect(flagsOf(result('2823-3', `4.0 mmol/L ${remark}`))).toEqual([]);
});

it('screens a palpated pressure', () => {
  const outcomes = ['60/palp', '60/P', '120/palp'].map((text) => outcome(result('85354-9', text, VITAL)));
  expect(outcomes).toEqual(['urgent', 'urgent', 'fine']);
});

it('reads a range from zero as an upper limit', () => {
  const outcomes = ['0-140', '0-15'].map((text) => outcome(result('2345-7', [10, 'mg/dL'], range(text))));
  expect(outcomes.map((one) => one === 'urgent')).toEqual([true, false]);
});

describe("a laboratory's own critical flag", () => {
  const ferritin = (...interpretation: object[]) =>
    result('2276-4', [900, 'ug/L'], range('30-400'), { interpretation });
  const flagsOf = (one: Resource) =>
    displayResource(one, contextOf([one]))
      .flags.toSorted()
      .join(' ');
  const translated = (own: string, code: string) => ({
    coding: [{ system: 'urn:lab', code: own }, { code }],
  });

  it.each([
    ['critical high', { text: 'CH' }],
    ['critical high', { text: 'hp' }],
    ['critical high', coded('urn:lab', 'HC')],
    ['critical high', { ...coded('urn:lab', 'CH'), text: 'Kritisch hoch' }],
    ['critical high', { ...coded('urn:lab', 'CH'), text: 'Very high' }],
    ['high', { coding: [{ system: 'urn:lab', code: 'HP', display: 'High positive' }] }],
    ['high', { ...coded('urn:lab', 'PH'), text: 'Phoned' }],
    ['abnormal critical', { text: 'CRIT' }],
    ['critical high', translated('CRIT', 'H')],
    ['critical high', translated('PH', 'H')],
    ['critical high', translated('PH', 'A')],
    ['high', translated('CL', 'H')],
    ['high', translated('PH', 'N')],
    ['critical high', { text: 'C' }],
  ])('is marked "%s" for %j', (flags, concept) => {
    expect(flagsOf(ferritin(concept))).toBe(flags);
    expect(outcome(ferritin(concept)) === 'urgent').toBe(flags.includes('critical'));
  });

  it.each<[string, string, Resource]>([
    ['LC', 'critical low', result('2276-4', [3, 'ug/L'], range('30-400'))],
    ['CL', 'critical low', result('2276-4', [3, 'ug/L'], range('<400'))],
    ['CL', 'critical low', result('2276-4', '<40 ug/L', range('30-400'))],
    ['CH', 'critical high', result('2276-4', [90, 'ug/L'])],
    ['CL', 'critical low', result('2345-7', [58, 'mg/dL'])],
    ['H*', 'critical high', result('2276-4', [90, 'ug/L'], range('30-400'))],
    ['CL', '', result('2276-4', [90, 'ug/L'], range('30-400'))],
    ['PH', 'low', result('2276-4', [3, 'ug/L'], range('30-400'))],
    ['CL', 'critical high', result('2823-3', [7.2, 'mmol/L'], range('3.5-5.0'))],
    ['PL', '', result('2345-7', [120, 'mg/dL'])],
  ])('%s gives the marks "%s" to %j, which is never silent', (text, flags, value) => {
    const one = { ...value, interpretation: [{ text }] };
    expect(flagsOf(one)).toBe(flags);
    expect(outcome(one)).toMatch(flags.includes('critical') ? 'urgent' : 'review');
  });

  it("gives way to the institution's meaning", () => {
    const local = { codes: [], flags: [{ flag: 'PH', means: 'H' }], limits: [] };
    expect(flagsOf(withOrigin(ferritin({ text: 'PH' }), { local }))).toBe('high');
  });

  it('is shown as written if it is a bare C on a correction', () => {
    const one = { ...ferritin({ text: 'C' }), status: 'corrected' };
    expect(displayResource(one, contextOf([one]))).toMatchObject({ unchecked: 'flag' });
    expect(JSON.stringify(displayResource(one, contextOf([one])).value)).toMatch(/\bC\b/);
  });
});

it.each([
  ['fine', 72, '35-150^35^150'],
  ['fine', 62, '>40^>40'],
  ['fine', 62, '<200^^200'],
  ['fine, review', 72, '35-150^35^60'],
  ['fine, review', 8, '3-10^3'],
])('says "%s" of %d under the range %s', (expected, value, text) => {
  expect(outcome(result('2276-4', [value, 'ug/L'], range(text)))).toBe(expected);
});

it("has a local flag reviewed that claims HL7's system", () => {
  const outcomes = ['C', 'U'].map((code) => {
    const interpretation = [coded('http://terminology.hl7.org/CodeSystem/v2-0078', code)];
    return outcome(result('2823-3', [5.5, 'mmol/L'], range('3.5-5.6'), { interpretation }));
  });
  expect(outcomes).toEqual(['flag, review', 'fine']);
});

it.each([
  ['(above target)', true],
  ['mmHg, not at goal', true],
  ['(target)', false],
])('tells whether a pressure that ends in "%s" was measured', (rest, isMeasured) => {
  expect(outcome(result('85354-9', `230/135 ${rest}`, VITAL)) === 'urgent').toBe(isMeasured);
});

it('converts a written range of temperatures', () => {
  const results = [37, 38].map((value) => result('8310-5', [value, 'Cel'], range('97-99 °F')));
  expect(results.map(flagsOf)).toEqual([[], ['high']]);
});

it.each([
  ['Result is critical', true],
  ['Result is not critical', false],
])('reads the text "%s" beside the flag H', (text, isUrgent) => {
  const interpretation = [{ coding: [{ code: 'H' }], text }];
  expect(outcome(result('Amikacin', [60, 'mg/L'], { interpretation })) === 'urgent').toBe(isUrgent);
});

/** SNOMED CT's check digit follows Verhoeff's algorithm over the dihedral group of order 10. */
function isSnomedCode(code: string): boolean {
  const multiply = (a: number, b: number): number =>
    ((a < 5 ? a + b : a - b + 10) % 5) + (a < 5 === b < 5 ? 0 : 5);
  const permute = (digit: number, times: number): number =>
    times === 0 ? digit : permute([1, 5, 7, 6, 2, 8, 3, 0, 9, 4][digit]!, times - 1);
  return (
    code
      .split('')
      .toReversed()
      .reduce((check, digit, i) => multiply(check, permute(Number(digit), i % 8)), 0) === 0
  );
}

it('translates only codes with valid check digits', () => {
  expect([...SNOMED_TO_LOINC].filter(([from, to]) => !isSnomedCode(from) || !isLoincCode(to))).toEqual([]);
  expect([isSnomedCode('271649007'), isLoincCode('2823-4')]).toEqual([false, false]);
});

it('has a valid check digit in every LOINC code of the sources', () => {
  const codes = globSync(
    join(import.meta.dirname, '../../../{client,servers,cli,dashboard/app}/**/*.{ts,tsx}'),
  ).flatMap((file) => readFileSync(file, 'utf8').match(/(?<=['`:. ])(?<!ISO )\d{3,6}-\d(?=['` ])/g) ?? []);
  expect(codes).toContain('2823-3');
  // This mistake of release 0.4.0 remains only in the list of keywords that every checkpoint hashes.
  expect(codes.filter((code) => !isLoincCode(code))).toEqual(['20977-8']);
});
