import { describe, expect, it } from 'vitest';
import { OFFSETS } from '../../../../client/clinical/vitals/sampled-data.ts';
import { coded, exportCharts, loinc, observation, quantity, rxnorm, snomed } from './dataset.ts';

const exported = (...chart) => exportCharts([chart], 'times');
const potassium = (more = {}) => observation('2823-3', { valueQuantity: quantity(4.4, 'mmol/L'), ...more });
const result = (value) => observation('5195-3', value);
const pulses = (data, more = {}, sampled = {}) =>
  observation(
    '8867-4',
    {
      valueSampledData: { origin: quantity(0, '/min'), period: 1000, dimensions: 1, data, ...sampled },
      ...more,
    },
    'vital-signs',
  );
const potassiumIn = (specimen) =>
  observation('2823-3', {
    valueQuantity: quantity(7.8, 'mmol/L'),
    contained: [{ resourceType: 'Specimen', id: 's', ...specimen }],
    specimen: { reference: '#s' },
  });
const order = (more = {}) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  intent: 'order',
  authoredOn: '2026-01-10',
  medicationCodeableConcept: rxnorm('197361'),
  ...more,
});
const condition = (more) => ({ resourceType: 'Condition', code: snomed('38341003'), ...more });

describe('measurements', () => {
  it.each([
    ['a number', potassium(), { value: '4.4', unit: 'mmol/L', name: 'Potassium', date: '2026-11-02' }],
    [
      'a number in text',
      potassium({ valueQuantity: undefined, valueString: '>7,5 mmol/l' }),
      { value: '7.5', comparator: '>', unit: 'mmol/L' },
    ],
    ['a typed test', potassium({ code: { text: 'Potassium, serum' } }), { code: '2823-3', value: '4.4' }],
    [
      'an unknown test',
      potassium({ code: { text: 'Potassium of Odile' } }),
      { coding: 'uncoded', value: '', date: '2026-11-02' },
    ],
    [
      'pounds',
      observation('3141-9', { valueQuantity: { value: 100, unit: 'lbs' } }),
      { unit: '[lb_av]', standard_code: '29463-7', standard_value: '45.359237' },
    ],
    ['a negative number', result({ valueQuantity: quantity(-2.5, '{T-score}') }), { value: '-2.5' }],
    ['a zero', result({ valueInteger: 0 }), { value: '0' }],
    ['many steps', observation('55423-8', { valueInteger: 12_000 }), { value: '12000' }],
    ['a code', result({ valueCodeableConcept: snomed('10828004') }), { answer_name: 'Positive' }],
    ['a known word', result({ valueString: 'NOT DETECTED' }), { answer_name: 'Not detected' }],
    [
      "HL7's word",
      result({
        valueCodeableConcept: coded(
          'http://terminology.hl7.org/CodeSystem/v3-ObservationInterpretation',
          'POS',
        ),
      }),
      { answer: expect.stringMatching(/\|POS$/) },
    ],
    [
      'target cells',
      result({ code: { ...loinc('10381-2'), text: 'Target cells' }, valueBoolean: true }),
      { answer: 'true' },
    ],
    ['a no', result({ valueBoolean: false }), { answer: 'false' }],
    ['a date', result({ valueDateTime: '2026-05-01' }), { answer: '2026-04-30' }],
    [
      'a range',
      result({ valueRange: { low: { value: 3 }, high: { value: 5 } } }),
      { value: '', low: '3', high: '5' },
    ],
    [
      'a titre',
      result({ valueRatio: { numerator: { value: 1 }, denominator: { value: 10_240 } } }),
      { value: '', denominator: '10240' },
    ],
    ['a flag alone', result({ interpretation: [coded('', 'R')] }), { flags: 'R' }],
    ["a meter's HI", observation('15074-8', { valueString: 'HI' }), { value: '', comparator: '>' }],
    [
      'an instant',
      potassium({ effectiveDateTime: undefined, effectiveInstant: '2026-01-01T08:00:00+01:00' }),
      { time: '2025-12-31T08:00:00+01:00' },
    ],
    ['an age of 120 days', observation('30525-0', { valueQuantity: quantity(120, 'd') }), { value: '120' }],
    ['an age of 95', observation('30525-0', { valueInteger: 95 }), { value: '90', comparator: '>=' }],
  ])('exports %s', async (_, resource, row) => {
    expect((await exported(resource)).measurements).toMatchObject([row]);
  });

  it.each([
    ['mg/dl', 'mg/dL'],
    ['x10E9/L', '10*9/L'],
    ['K/uL', '10*9/L'],
    ['µmol/l', 'umol/L'],
    ['mmHg', 'mm[Hg]'],
    ['mL/min/1.73m2', 'mL/min/{1.73_m2}'],
    ['mL/(kg.min)', 'mL/kg/min'],
    ['mg/24h', 'mg/d'],
    ['mg/g{Odile}', 'mg/g'],
    ['mmol', 'mmol'],
    ['U/ML', 'U/mL'],
    ['LPM', undefined],
    ['count', '{count}'],
    ['{months}', 'mo'],
    ['{pack}/{day}', '{pack}/d'],
    ['{log10}/mL', undefined],
    ['{thousand}/uL', undefined],
    ['IU{log}/mL', '[IU]{log}/mL'],
    ['copies{log}/mL', undefined],
    ['kg{per m2}', undefined],
    ['3125550142', undefined],
    ['10.12.24', undefined],
    ['=A1', undefined],
  ])('reads the unit %s as %s', async (unit, code) => {
    expect((await exported(result({ valueQuantity: { value: 2, unit } }))).measurements[0]?.unit).toBe(code);
  });

  it('dates a result by its report, and exports the results that a report contains', async () => {
    const undated = potassium({ id: 'k', effectiveDateTime: undefined });
    const report = { resourceType: 'DiagnosticReport', status: 'final', effectiveDateTime: '2026-03-04' };
    for (const chart of [
      [undated, { ...report, result: [{ reference: 'Observation/k' }] }],
      [{ ...report, contained: [undated], result: [{ reference: '#k' }] }],
    ])
      expect((await exported(...chart)).measurements).toMatchObject([{ value: '4.4', date: '2026-03-03' }]);
  });

  it('splits a blood pressure that was sent as text', async () => {
    const { measurements } = await exported(observation('85354-9', { valueString: '130/85' }, 'vital-signs'));
    expect(measurements.map(({ code, value }) => `${code} ${value}`)).toEqual(['8480-6 130', '8462-4 85']);
  });

  it('counts a pressure once if its panel repeats it as text', async () => {
    const component = [{ code: loinc('8480-6'), valueQuantity: quantity(130, 'mm[Hg]') }];
    const { measurements } = await exported(observation('85354-9', { valueString: '130/85', component }));
    expect(measurements).toMatchObject([{ value: '85' }, { value: '130' }]);
  });

  it('compares vital signs that have the same id', async () => {
    const version = (versionId) => pulses(`6${versionId}`, { id: 'p', meta: { versionId } });
    expect((await exported(version('1'), version('2'))).measurements).toMatchObject([{ value: '62' }]);
    const { measurements } = await exported(pulses('60', { id: 'p' }), pulses('61', { id: 'p' }));
    expect(measurements).toMatchObject([{ doubts: 'version' }, { doubts: 'version' }]);
  });

  it("counts a device's readings once, without the impossible ones", async () => {
    const derivedFrom = [{ identifier: { system: 'urn:phr-mesh:record', value: '0' } }];
    const { summary, omissions, resources } = await exported(
      pulses('60'),
      pulses('60 E 999 80', { derivedFrom }),
    );
    expect(summary.rows).toMatchObject([{ count: 2, mean: 70 }]);
    expect(resources[1].valueSampledData.data).toBe('60 E E 80');
    expect(omissions).toMatchObject([
      { reason: 'repeated', entries: '1' },
      { reason: 'implausible', entries: '0', lost_values: '1' },
    ]);
  });

  it.each([
    ['years', ['2025', '2026']],
    ['moved', ['2025-12-30', '2025-12-31']],
    ['times', ['2025-12-30T23:59:00+01:00', '2025-12-31T01:59:01.500+01:00']],
  ])('gives each sample its own date in %s', async (dates, expected) => {
    const uneven = pulses(
      '60 61',
      { effectiveDateTime: '2025-12-31T23:59:00+01:00' },
      { extension: [{ url: OFFSETS, valueCode: '0 7201500' }] },
    );
    const { measurements, text } = await exportCharts([[uneven]], dates);
    expect(measurements.map(({ date, time }) => time || date)).toEqual(expected);
    expect(text.includes('7201500')).toBe(dates === 'times');
  });

  it('keeps the columns of the single table, and mixes neither units nor bounds into a mean', async () => {
    const person = { resourceType: 'Patient', gender: 'female', birthDate: '1958-03-14' };
    const pulse = (value, unit, more?) =>
      observation('8867-4', { valueQuantity: { ...quantity(value, unit), ...more } });
    const { csv, summary } = await exportCharts([
      [person, pulse(71, '/min'), pulse(30, '/min', { comparator: '<' }), pulse(1.2, '/s')],
    ]);
    expect(csv.split('\r\n').slice(0, 3)).toEqual([
      'person,sex,born,system,code,unit,date,comparator,value,name,time',
      ...[',71', '<,30'].map(
        (value) => `${'0'.repeat(24)},female,1958,http://loinc.org,8867-4,/min,2026,${value},"Heart rate",`,
      ),
    ]);
    expect(summary.rows.map(({ unit, mean }) => `${mean}${unit}`)).toEqual(['71/min', '1.2/s']);
  });

  it('gives each participant the same weight in a trend', async () => {
    const { summary } = await exportCharts([
      [pulses('60 60 60')],
      [observation('8867-4', { valueQuantity: quantity(2, '/s') })],
    ]);
    expect(summary.trends).toMatchObject([{ unit: '/min', points: [{ count: 2, mean: 90 }] }]);
  });
});

it.each([
  ['entered-in-error', condition({ verificationStatus: coded('', 'entered-in-error') })],
  ['other-person', potassium({ focus: [{ display: 'Fetus' }] })],
  ['not-understood', potassium({ modifierExtension: [{ url: 'x:y' }] })],
  ['not-done', potassium({ status: 'cancelled' })],
  ['target', potassium({ code: { ...loinc('29463-7'), text: 'Target weight' } })],
  ['other-specimen', potassium({ specimen: { display: 'Urine' } })],
  ['unknown-unit', potassium({ valueQuantity: { value: 5, unit: 'mmol/L phoned to Odile' } })],
  ['free-text', result({ valueString: 'Positive, says Odile' })],
  ['no-value', result({})],
  ['other-value', pulses('71 +49 301234567')],
  ['identifying', result({ valueString: '02139' })],
  ['identifying', result({ valueInteger: 10_115 })],
  ['identifying', observation('45401-7', { valueString: '8001' })],
  ['identifying', observation('30525-0', { valueInteger: 85, effectiveDateTime: '2012' })],
  ['identifying', observation('63932-8', { valueQuantity: quantity(80, 'a'), effectiveDateTime: '2005' })],
  ['absence', { resourceType: 'AllergyIntolerance', code: snomed('716186003') }],
  ['other-type', { resourceType: 'FamilyMemberHistory', condition: [{ code: snomed('38341003') }] }],
])('counts an entry as %s', async (reason, resource) => {
  const { omissions, resources } = await exported(resource);
  expect(omissions).toMatchObject([{ type: resource.resourceType, reason, entries: '1' }]);
  expect(resources).toHaveLength(1);
});

it.each([
  ['conditions', condition({ verificationStatus: coded('', 'refuted') }), { state: 'excluded' }],
  [
    'conditions',
    condition({ onsetPeriod: { start: '2020-02-02' }, abatementDateTime: '2021-02-02' }),
    { state: 'ended', date: '2020-02-01', ended: '2021-02-01' },
  ],
  [
    'conditions',
    condition({ code: { text: 'Atrial Fibrillation' } }),
    { coding: 'named', name: 'atrial fibrillation' },
  ],
  ['conditions', condition({ code: { text: 'No atrial fibrillation' } }), { coding: 'uncoded', name: '' }],
  ['conditions', condition({ code: coded('urn:oid:2.16.840.1.113883.6.90', 'E11.9') }), { code: 'E11.9' }],
  [
    'allergies',
    { resourceType: 'AllergyIntolerance', type: 'allergy', code: snomed('300913006', 'Shellfish allergy') },
    { code: '300913006' },
  ],
  ['conditions', condition({ category: [snomed('57177007')] }), { doubts: 'subject' }],
  ['conditions', condition({ code: { ...snomed('38341003'), text: 'Mother: HTN' } }), { doubts: 'subject' }],
  [
    'conditions',
    condition({ code: { ...snomed('38341003'), text: 'HTN ruled out' } }),
    { doubts: 'wording' },
  ],
  [
    'conditions',
    condition({ code: { ...snomed('840544004', 'Suspected COVID-19'), text: 'COVID suspected' } }),
    { doubts: '' },
  ],
  ...[
    ['ml', 'mL'],
    ['Messbecher', ''],
  ].map(([unit, code]) => [
    'dosages',
    order({
      dosageInstruction: [
        {
          asNeededBoolean: true,
          doseAndRate: [{ doseQuantity: { value: 5, unit, system: 'urn:local', code: 's' } }],
        },
      ],
    }),
    { dose_unit: code },
  ]),
  [
    'conditions',
    condition({
      code: {
        text: 'Suspected HTN',
        coding: [...coded('urn:local', '1', 'Suspected HTN').coding, ...snomed('38341003').coding],
      },
    }),
    { doubts: 'wording' },
  ],
  [
    'measurements',
    result({ valueCodeableConcept: { ...snomed('38341003'), text: 'Mother: no HTN' } }),
    { doubts: 'subject wording' },
  ],
  ['measurements', result({ valueCodeableConcept: { text: 'Not detected' } }), { doubts: '' }],
  [
    'measurements',
    result({ valueCodeableConcept: { ...snomed('260415000'), text: 'Not detected' } }),
    { doubts: '' },
  ],
  [
    'measurements',
    result({
      component: [
        { code: { ...loinc('8867-4'), text: 'Fetal pulse' }, valueQuantity: quantity(140, '/min') },
      ],
    }),
    { doubts: 'subject' },
  ],
  ['measurements', observation('67775-7', { valueCodeableConcept: loinc('LA17108-4') }), { flags: '' }],
  ['conditions', condition({ onsetString: '2015' }), { date: '2015' }],
  ['conditions', condition({ onsetString: '2015 or earlier' }), { date: '' }],
  [
    'measurements',
    pulses('140', { code: { ...loinc('8867-4'), text: 'Fetal pulse' } }),
    { doubts: 'subject' },
  ],
  ['medicines', order({ status: 'unknown' }), { doubts: 'status' }],
  [
    'medicines',
    order({ dosageInstruction: [{ timing: { repeat: { boundsDuration: quantity(7, 'd') } } }] }),
    { state: 'current', doubts: 'may-have-ended' },
  ],
  [
    'medicines',
    order({ dosageInstruction: [{ asNeededBoolean: true, timing: { code: { text: 'Alternate days' } } }] }),
    { dosage: 'partial' },
  ],
  [
    'medicines',
    order({
      dosageInstruction: [
        {
          text: '5 mg twice a day',
          timing: { repeat: { frequency: 2 } },
          doseAndRate: [{ type: { text: 'ordered' } }],
        },
      ],
    }),
    { dosage: 'partial' },
  ],
  ['omissions', observation('80288-4', { valueString: 'Drowsy' }), { reason: 'free-text', entries: '1' }],
  [
    'conditions',
    condition({
      code: {
        coding: [
          { system: 'urn:local', code: '1', display: 'Suspected asthma' },
          ...snomed('195967001').coding,
        ],
      },
    }),
    { doubts: 'wording' },
  ],
  [
    'measurements',
    {
      resourceType: 'DiagnosticReport',
      code: { text: 'Fetal monitoring' },
      result: [{ reference: '#a' }],
      contained: [pulses('140', { id: 'a' })],
    },
    { doubts: 'subject' },
  ],
  ['omissions', observation('80904-6', { valueInteger: 1925 }), { reason: 'identifying' }],
  ['medicines', order({ resourceType: 'MedicationDispense', status: 'in-progress' }), { state: 'planned' }],
  ['medicines', order({ resourceType: 'MedicationDispense', status: 'on-hold' }), { state: 'paused' }],
  ['medicines', order({ resourceType: 'MedicationAdministration', status: 'on-hold' }), { state: 'paused' }],
  ['measurements', potassiumIn({ status: 'unsatisfactory' }), { value: '7.8', doubts: 'specimen' }],
  [
    'measurements',
    potassiumIn({ condition: [{ text: 'Haemolysed' }] }),
    { value: '7.8', doubts: 'specimen' },
  ],
  ['measurements', potassiumIn({ status: 'available' }), { value: '7.8', doubts: '' }],
  [
    'medicines',
    order({ dosageInstruction: [{ text: 'Weekly', doseAndRate: [{ doseQuantity: quantity(5, 'mg') }] }] }),
    { dosage: 'partial' },
  ],
  [
    'omissions',
    observation('30525-0', { valueInteger: 91, effectiveDateTime: '2012' }),
    { reason: 'identifying' },
  ],
  [
    'visits',
    { resourceType: 'Encounter', reasonCode: [{ ...snomed('22298006'), text: 'Rule out MI' }] },
    { doubts: 'wording' },
  ],
  ['medicines', order({ doNotPerform: true }), { state: 'not-done' }],
  ['medicines', order({ status: 'on-hold' }), { state: 'paused' }],
  ['medicines', order({ dosageInstruction: [{ text: '5 mg daily' }] }), { dosage: 'text' }],
  [
    'medicines',
    order({
      resourceType: 'MedicationAdministration',
      status: 'completed',
      dosage: { dose: quantity(0, 'mg') },
    }),
    { state: 'not-done' },
  ],
  ['vaccinations', { resourceType: 'Immunization', status: 'not-done' }, { state: 'not-done' }],
  ['procedures', { resourceType: 'Procedure', status: 'preparation' }, { state: 'planned' }],
  [
    'visits',
    { resourceType: 'Encounter', status: 'finished', class: { code: 'EMER' } },
    { state: 'done', class: 'EMER' },
  ],
])('keeps the meaning of an entry in %s (%#)', async (table, resource, row) => {
  expect((await exported(resource))[table]).toMatchObject([row]);
});

it('exports a tapering dose as one medicine with two instructions', async () => {
  const step = (sequence, mg, end) => ({
    sequence,
    doseAndRate: [{ doseQuantity: quantity(mg, 'mg') }],
    timing: { repeat: { frequency: 2, period: 1, periodUnit: 'd', boundsPeriod: { end } } },
  });
  const { medicines, dosages } = await exported(
    order({ dosageInstruction: [step(1, 40, '2026-01-15'), step(2, 20, '2026-01-20')] }),
  );
  expect(medicines).toMatchObject([{ dosage: 'structured', ended: '2026-01-19', doubts: 'may-have-ended' }]);
  expect(dosages).toMatchObject(
    ['40', '20'].map((dose) => ({ entry: medicines[0].entry, dose, frequency: '2' })),
  );
});

it('warns about a prescription that another entry stops', async () => {
  const stop = order({ resourceType: 'MedicationStatement', status: 'stopped', dateAsserted: '2026-06-01' });
  expect((await exported(order(), stop)).medicines).toMatchObject([
    { state: 'current', doubts: 'may-have-ended' },
    { state: 'ended' },
  ]);
});

it('gives one standard code to the units of a test, but not to tests that only share its limits', async () => {
  const codes = ['17861-6', '46099-8', '2345-7', '1558-6', '20436-2'];
  const { measurements, summary } = await exported(
    ...codes.map((code) => observation(code, { valueQuantity: quantity(60, 'mg/dL') })),
  );
  expect(measurements.map((row) => row.standard_code)).toEqual([
    '2000-8',
    '29265-6',
    '15074-8',
    '14771-0',
    '20436-2',
  ]);
  expect(summary.trends.map(({ name }) => name)).toEqual([
    'Calcium',
    'Adjusted calcium',
    'Glucose',
    'Fasting glucose',
    'Glucose',
  ]);
});

it('keeps the start of a visit that ends on the same day', async () => {
  const { resources } = await exported({
    resourceType: 'Encounter',
    period: { start: '2026-03-03T10:00:00Z', end: '2026-03-03' },
  });
  expect(resources[1].period).toEqual({ start: '2026-03-02', end: '2026-03-02' });
});

it('warns about a separate vital sign whose report is about somebody else', async () => {
  const { measurements } = await exported(pulses('140', { id: 'a' }), {
    resourceType: 'DiagnosticReport',
    code: { text: 'Fetal monitoring' },
    result: [{ reference: 'Observation/a' }],
  });
  expect(measurements).toMatchObject([{ doubts: 'subject' }]);
});
