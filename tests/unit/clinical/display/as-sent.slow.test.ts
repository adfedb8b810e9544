// The expected outcomes were labelled by a model.
import { describe, expect, it } from 'vitest';
import {
  addressOf,
  contactPointsOf,
  createRecordContext,
  emergencyViewLines,
  ENGLISH_DISPLAY_MESSAGES,
  latestValueLines,
  patientSummaryLines,
  resolveTimeZoneInput,
  resourceListLines,
  SERVER_TAG_SYSTEM,
  trendLines,
  urgentResults,
  withAuthorship,
  withLocalCodes,
  type Resource,
} from '#client/clinical';
import { OTHER_PATIENT_TAG } from '../../../../client/clinical/identity/undone-merge.ts';
import { exportCharts } from '../research/dataset.ts';
import {
  coded,
  northCode,
  observation,
  result,
  RESULT_TIME,
  sampleCodes,
  SENSED,
  VITAL,
} from '../results.ts';

const nowMs = Date.parse(RESULT_TIME) + 3_600_000;
const EARLIER = { effectiveDateTime: '2026-11-20T07:00:00Z' };
const FROM_SERVER = { meta: { tag: [{ system: SERVER_TAG_SYSTEM, code: 'resolved' }] } };
const VIEWS = [resourceListLines, latestValueLines, trendLines, patientSummaryLines];

const lines = (view: typeof trendLines, ...resources: object[]): string[] =>
  view(createRecordContext(resources, { nowMs }), ENGLISH_DISPLAY_MESSAGES);
const text = (...args: Parameters<typeof lines>): string => lines(...args).join('\n');

describe("a feed's unmapped result", () => {
  const blood = result('14682-9', [82, 'umol/L'], EARLIER);

  it.each<[string, Resource]>([
    ['a message', result(northCode('C', 'Creatinine'), [6.2, 'mmol/L'])],
    ['a message without a code', result('Creatinine', [6.2, 'mmol/L'], { id: 'hl7-1' })],
    ['the FHIR server', result('Creatinine', [6.2, 'mmol/L'], FROM_SERVER)],
    ['a local system', result(coded('https://lab.example', '17', 'Creatinine'), [6.2, 'mmol/L'])],
  ])('from %s displaces nothing, and says that its flag is a guess', async (_, urine) => {
    for (const view of VIEWS) {
      expect(text(view, blood, urine)).toMatch(/: 82 /);
      expect(text(view, blood, urine)).toContain('flagged as if it were Creatinine');
    }
    expect(lines(trendLines, blood, urine)).toHaveLength(2);
    const runs = [blood, urine].map((one) => urgentResults(one, ['alert:14682-9-high'])[0]?.run);
    expect(runs[0]).not.toBe(runs[1]);
    expect((await exportCharts([[urine]])).text).not.toContain('14682-9');
  });

  it('control: the names of a table and of a device still join the coded trend', async () => {
    const typed = result('Creatinine', [90, 'umol/L']);
    expect(lines(trendLines, blood, typed)).toHaveLength(1);
    expect((await exportCharts([[typed]])).text).toContain('14682-9');
    expect(text(latestValueLines, result('Pulse', [70, '/min'], SENSED, FROM_SERVER))).toMatch(
      /^Heart rate: 70/,
    );
  });

  it('has one trend for each sender and code', () => {
    const codes = [
      northCode('C', 'Creat'),
      northCode('C', 'Creat'),
      northCode('UC', 'Creat'),
      coded('urn:south', 'C', 'Creat'),
    ];
    expect(lines(trendLines, ...codes.map((code) => result(code, [90, 'umol/L'])))).toHaveLength(3);
  });

  it('stands beside a coded vital sign', () => {
    expect(
      lines(
        latestValueLines,
        result('8867-4', [72, '/min'], VITAL, EARLIER),
        result(northCode('P', 'Pulse'), [150, '/min'], VITAL),
        result(northCode('BP', 'BP'), '230/135', VITAL),
      ),
    ).toEqual(
      [
        /^Heart rate: 72/,
        /^Pulse \(local test\): 150.*critical/,
        /^BP \(local test\): 230\/135 \(critical/,
      ].map((line) => expect.stringMatching(line)),
    );
  });

  it.each(['M', 'Measured'])('shows its code if its text is "%s"', (name) => {
    const gas = [result(northCode('K+', name), '7.4 mmol/L'), result(northCode('Lac', name), '9.0 mmol/L')];
    for (const view of VIEWS) {
      expect(text(view, ...gas)).toMatch(/(?:\(K\+\)|K\+ \(M\)).*7\.4.*critical/);
      expect(text(view, ...gas)).toMatch(/(?:\(Lac\)|Lac \(M\)).*9\.0/);
    }
  });

  it('does not read the name of a local code system as a flag', () => {
    const pain = observation({
      code: northCode('PS', 'Pain score'),
      valueCodeableConcept: northCode('9', '9'),
    });
    expect(text(resourceListLines, pain)).toMatch(/Pain score: 9(?!.*(\(L\)|low))/);
  });

  it('joins the coded trend once the same writer has stored a confirmed one', () => {
    const by = (writer: string, resource: Resource) =>
      withAuthorship(resource, { kind: 'staff', writer, isImported: false, record: '', timeMs: 0 });
    const before = by('lab', result(northCode('KS'), [4.1, 'mmol/L'], EARLIER));
    const after = withLocalCodes(result(northCode('KS'), [4.5, 'mmol/L']), sampleCodes());
    expect(text(trendLines, before, by('lab', after))).toMatch(/^Potassium: 4\.1.*4\.5/);
    expect(lines(trendLines, before, by('other', after))).toHaveLength(2);
  });
});

describe('a coded result', () => {
  const glucose = (name: string, ...more: object[]) =>
    result(coded('http://loinc.org', '2345-7', name), [99, 'mg/dL'], ...more);
  const OFFICIAL = 'Glucose [Mass/volume] in Serum or Plasma';

  it.each<[string, number, Resource]>([
    ['its official name', 1, glucose(OFFICIAL)],
    ['the number of its tube', 1, glucose('Glucose', { specimen: { display: 'A-2231' } })],
    ['a timing after its official name', 2, glucose(`${OFFICIAL} --2 hours post meal`)],
    ['a timing in brackets', 2, glucose('Glucose [fasting]')],
    ['a specimen that we do not know', 2, glucose('Glucose', { specimen: { display: 'Vitreous' } })],
    ['a code with a timing', 2, result(coded('http://loinc.org', '1521-4', 'Glucose'), [99, 'mg/dL'])],
  ])('with %s makes %d trends', (_, count, other) =>
    expect(
      lines(trendLines, glucose('Glucose', EARLIER), other).filter((line) => line.startsWith('Glucose')),
    ).toHaveLength(count),
  );

  it('has its specimen, site, condition and comments in every view, and a rejected one displaces nothing', () => {
    const specimen = {
      resourceType: 'Specimen',
      id: 's',
      status: 'unsatisfactory',
      type: { text: 'Capillary blood' },
      collection: { bodySite: { text: 'Left heel' } },
      condition: [{ text: 'Haemolysed' }],
    };
    const potassium = result('2823-3', [7.1, 'mmol/L'], {
      id: 'hl7-k',
      contained: [specimen],
      specimen: { reference: '#s' },
      note: [{ text: 'Please repeat' }],
    });
    const report = observation({
      resourceType: 'DiagnosticReport',
      id: 'hl7-r',
      code: { text: 'Electrolytes' },
      result: [{ reference: 'Observation/hl7-k' }],
    });
    for (const view of VIEWS) {
      const all = lines(view, result('2823-3', [4.2, 'mmol/L'], EARLIER), potassium, report);
      expect(all.join()).toMatch(/4\.2.*7\.1|7\.1.*4\.2/);
      for (const line of all.filter((one) => one.includes('7.1')))
        expect(line).toMatch(/Capillary blood, Left heel, specimen rejected, Haemolysed.*Please repeat/);
    }
  });

  it('keeps two biopsies apart by their side', () => {
    const biopsy = (side: string, finding: string, time = {}) => [
      result('22637-3', finding, { id: `hl7-${side}`, bodySite: { text: `Breast, ${side}` } }, time),
      observation(
        {
          resourceType: 'DiagnosticReport',
          id: `hl7-r${side}`,
          code: { text: 'Histology' },
          result: [{ reference: `Observation/hl7-${side}` }],
        },
        time,
      ),
    ];
    for (const view of VIEWS) {
      const shown = text(view, ...biopsy('Left', 'Carcinoma', EARLIER), ...biopsy('Right', 'Benign'));
      expect(shown).toMatch(/Left.*Carcinoma/);
      expect(shown).toMatch(/Right.*Benign/);
    }
  });
});

describe('a view', () => {
  const entry = (resourceType: string, members: object) => ({ resourceType, status: 'active', ...members });
  const report = (members: object) =>
    observation({ resourceType: 'DiagnosticReport', code: { text: 'Panel' } }, members);
  const holding = (inner: object) => ({ contained: [{ ...inner, id: 'a' }], result: [{ reference: '#a' }] });
  const loincs = (...codes: string[]) => ({
    coding: codes.map((one) => ({
      system: 'http://loinc.org',
      code: one.split('|')[0],
      display: one.split('|')[1],
    })),
  });
  const potassium = result('2823-3', [6.9, 'mmol/L']);

  it.each<[string, typeof trendLines, RegExp, ...object[]]>([
    [
      'a contained result',
      latestValueLines,
      /^Potassium: 6.9.*$/,
      result('2823-3', [4, 'mmol/L'], EARLIER),
      report(holding(potassium)),
    ],
    [
      'a contained sign',
      latestValueLines,
      /^Heart rate: 150/,
      report(holding(result('8867-4', [150, '/min'], VITAL))),
    ],
    [
      'out the content of a void report',
      latestValueLines,
      /^$/,
      report({ ...holding(potassium), status: 'entered-in-error' }),
    ],
    [
      "a container's doubt about the patient",
      latestValueLines,
      /6.9.*another patient.*\nPotassium: 4/,
      result('2823-3', [4, 'mmol/L'], EARLIER),
      report({ ...holding(potassium), meta: { tag: [OTHER_PATIENT_TAG] } }),
    ],
    [
      'a fetal rate out of the trend',
      trendLines,
      /^$/,
      result(loincs('8867-4', '55283-6'), [150, '/min'], VITAL),
    ],
    [
      'a fetal pulse out of the trend',
      trendLines,
      /^$/,
      result({ ...loincs('8867-4'), text: 'Fetal pulse' }, [150, '/min'], VITAL),
    ],
    [
      'the weight beside that before pregnancy',
      patientSummaryLines,
      /pregnancy: 60 kg[^]*80 kg/,
      result('29463-7', [80, 'kg'], VITAL, EARLIER),
      result(loincs('29463-7', '56077-1'), [60, 'kg'], VITAL),
    ],
    [
      'a narrower name after the general one',
      resourceListLines,
      /^Birth weight/,
      result(loincs('29463-7|Body weight', '8339-4|Birth weight'), [3, 'kg'], VITAL),
    ],
    [
      "a sign's name beside the code of its panel",
      resourceListLines,
      /^Heart rate/,
      result(loincs('8867-4|Heart rate', '8716-3|Vital signs'), [60, '/min'], VITAL),
    ],
    [
      'the position of a pressure',
      resourceListLines,
      /mmHg \(standing\)/,
      observation(VITAL, {
        code: loincs('85354-9'),
        component: [
          {
            code: loincs('8460-8|Systolic blood pressure--standing'),
            valueQuantity: { value: 110, unit: 'mmHg' },
          },
        ],
      }),
    ],
    [
      'a focus after a device',
      resourceListLines,
      /^Fetus: /,
      result('8867-4', [150, '/min'], { focus: [{ reference: 'Device/1' }, { display: 'Fetus' }] }),
    ],
    [
      'a result in a narrative',
      latestValueLines,
      /MRSA/,
      observation({ code: { text: 'Culture' }, text: { div: 'MRSA' } }),
    ],
    [
      'a result in a note',
      latestValueLines,
      /MRSA/,
      observation({ code: { text: 'Culture' }, note: [{ text: 'MRSA' }] }),
    ],
    [
      'a bare flag in its report',
      resourceListLines,
      /Panel: .*critical/,
      report(
        holding(observation({ code: loincs('2823-3'), interpretation: [{ coding: [{ code: 'HH' }] }] })),
      ),
    ],
    [
      'a bare flag beside the last value',
      latestValueLines,
      /critical.*\nPotassium: 4/,
      result('2823-3', [4, 'mmol/L'], EARLIER),
      observation({ code: loincs('2823-3'), interpretation: [{ coding: [{ code: 'HH' }] }] }),
    ],
    [
      'a report beside a later, empty one',
      patientSummaryLines,
      /MRSA/,
      report({ conclusion: 'MRSA', ...EARLIER }),
      report({}),
    ],
    [
      'a void value out of its report',
      resourceListLines,
      /^Panel, /,
      report({ ...holding({ ...potassium, status: 'entered-in-error' }), text: { div: 'K 6.9' } }),
    ],
    [
      'the urgent one of two untimed readings',
      latestValueLines,
      /41 °C/,
      ...[41, 37].map((value) =>
        result('8310-5', [value, 'Cel'], VITAL, { effectiveDateTime: '2026-11-20' }),
      ),
    ],
    [
      'a complication by reference',
      resourceListLines,
      /complication: Perforation/,
      entry('Procedure', { code: { text: 'Colonoscopy' }, complicationDetail: [{ display: 'Perforation' }] }),
    ],
    [
      "a diet's missing allergy",
      resourceListLines,
      /Do not give: unnamed/,
      entry('NutritionOrder', { allergyIntolerance: [{ reference: 'AllergyIntolerance/9' }] }),
    ],
    [
      "a list's missing entry",
      resourceListLines,
      /Aspirin, unnamed/,
      entry('List', {
        entry: [{ item: { display: 'Aspirin' } }, { item: { reference: 'MedicationStatement/9' } }],
      }),
    ],
    [
      'each feeding rate with its time',
      resourceListLines,
      /60 mL\/h, from 2025, 80 mL\/h, from 2026/,
      entry('NutritionOrder', {
        enteralFormula: {
          administration: [60, 80].map((value, i) => ({
            rateQuantity: { value, unit: 'mL/h' },
            schedule: { repeat: { boundsPeriod: { start: String(2025 + i) } } },
          })),
        },
      }),
    ],
    [
      "an action's condition",
      resourceListLines,
      /KCl, applicability: K below 3.5/,
      entry('RequestGroup', {
        action: [
          {
            title: 'KCl',
            condition: [{ kind: 'applicability', expression: { description: 'K below 3.5' } }],
          },
        ],
      }),
    ],
    [
      'the exception of each refusal',
      resourceListLines,
      /X \(allows emergency\).*Y \(allows emergency\)/,
      entry('Consent', {
        provision: {
          provision: ['X', 'Y'].map((display) => ({
            type: 'deny',
            actor: [{ reference: { display } }],
            provision: [{ type: 'permit', purpose: [{ code: 'ETREAT', display: 'emergency' }] }],
          })),
        },
      }),
    ],
    [
      'the status of a used device',
      emergencyViewLines,
      /Pacemaker \(Inactive\)/,
      entry('Device', { id: 'd', status: 'inactive', type: { text: 'Pacemaker' } }),
      entry('DeviceUseStatement', { device: { reference: 'Device/d' } }),
    ],
    [
      'that a contact is inactive',
      resourceListLines,
      /^Inactive: /,
      { resourceType: 'RelatedPerson', active: false, name: [{ text: 'Ann' }] },
    ],
    [
      'a refusal by a versioned reference',
      resourceListLines,
      /^Declined: /,
      entry('Appointment', {
        status: 'booked',
        participant: [{ status: 'declined', actor: { reference: 'Patient/1/_history/2' } }],
      }),
    ],
    [
      "a task's focus",
      resourceListLines,
      /Abort: Chemotherapy/,
      entry('Task', { code: { text: 'Abort' }, focus: { display: 'Chemotherapy' } }),
    ],
    [
      'who must not be told',
      resourceListLines,
      /Husband/,
      entry('CommunicationRequest', {
        doNotPerform: true,
        payload: [{ contentString: 'Diagnosis' }],
        recipient: [{ display: 'Husband' }],
      }),
    ],
    [
      'that a document was cancelled',
      resourceListLines,
      /Cancelled/,
      entry('DocumentReference', { status: 'current', docStatus: 'cancelled' }),
    ],
    [
      'the type of each stage',
      resourceListLines,
      /Clinical: II/,
      {
        resourceType: 'Condition',
        code: { text: 'Cancer' },
        stage: [{ type: { text: 'Clinical' }, summary: { text: 'II' } }, { summary: { text: 'III' } }],
      },
    ],
    [
      'that a bed is only planned',
      resourceListLines,
      /Planned: ICU/,
      entry('Encounter', { location: [{ status: 'planned', location: { display: 'ICU' } }] }),
    ],
    [
      'that a claim only asks for cover',
      resourceListLines,
      /preauthorization/,
      entry('Claim', { use: 'preauthorization', type: { text: 'Surgery' } }),
    ],
  ])('keeps %s', (_, view, expected, ...resources) => expect(text(view, ...resources)).toMatch(expected));
});

describe('a summary', () => {
  const section = (code: string, title: string, div: string) => ({
    code: coded('http://loinc.org', code),
    title,
    text: { div },
  });
  const letter = (part: object, date = '2026-11-01') => ({
    resourceType: 'Composition',
    status: 'final',
    title: 'Letter',
    date,
    section: [part],
  });
  const NIL = { title: 'Food allergies', emptyReason: { coding: [{ code: 'nilknown' }] } };
  const allergy = (name: string) => ({
    resourceType: 'AllergyIntolerance',
    code: {
      text: name,
      coding: [{ system: 'http://snomed.info/sct', code: '372687004', display: 'Amoxicillin' }],
    },
  });

  it.each<[RegExp, ...object[]]>([
    [/Latex allergy: None/, letter(section('48765-2', 'Latex allergy', 'None'))],
    [/Latexallergie: Keine/, letter(section('48765-2', 'Latexallergie', 'Keine Allergie'))],
    [/Anticoagulants: Nil/, letter(section('10160-0', 'Anticoagulants', 'Nil'))],
    [/Food allergies: none known/, letter(NIL)],
    [/Food allergies: none known/, { resourceType: 'List', status: 'current', ...NIL }],
    [/Latex allergy: None/, letter({ title: 'Latex allergy', section: [{ text: { div: 'None' } }] })],
    [/Resuscitation.*Not indicated/, letter(section('42348-3', 'Resuscitation', 'Not indicated'))],
    [
      /Latex.*Yes[^]*Nut.*Yes/,
      letter(section('48765-2', 'Latex allergy', 'Yes')),
      letter(section('48765-2', 'Nut allergy', 'Yes'), '2026-10-01'),
    ],
    [
      /^Allergies[\w ]*: none known/m,
      letter(section('48765-2', 'Allergies, Adverse Reactions, Alerts', 'None')),
    ],
    [/#agent1 \(Amoxicillin\)/, allergy('#agent1')],
    [/: Amoxicillin$/m, allergy('Unknown')],
    [/amoxicillin tablets$/m, allergy('amoxicillin tablets')],
    [/^Pregnancy.*14 weeks/m, letter(section('10162-6', 'Obstetrics', 'Pregnant, 14 weeks'))],
    [/^Pregnancy.*14 weeks/m, letter({ title: 'Current pregnancy', text: { div: '14 weeks' } })],
    [/^(?![^]*14 weeks)/, letter(section('10162-6', 'Obstetrics', 'Pregnant, 14 weeks'), '2024-01-01')],
  ])('says %s', (expected, ...resources) => {
    for (const view of [emergencyViewLines, patientSummaryLines])
      expect(text(view, ...resources)).toMatch(expected);
  });
});

it.each([
  [{ end: '9999-12-31' }, true],
  [{ end: '2001' }, false],
  [{ start: '2098', end: '2099' }, false],
])('contact details with the period %j are current: %s', (period, isCurrent) => {
  const person = { telecom: [{ value: '555', period }], address: [{ city: 'Graz', period }] };
  expect(contactPointsOf(person, { nowMs }).length > 0).toBe(isCurrent);
  expect(addressOf(person, { nowMs }) !== '').toBe(isCurrent);
});

it.each([
  ['Kolkata', 'Asia/Kolkata'],
  ['Kyiv', 'Europe/Kyiv'],
  ['Zürich', 'Europe/Zurich'],
  ['Etc/GMT-3', 180],
  ['Etc/GMT+5', -300],
  ['Atlantis', undefined],
])('the time zone of %s is %s', (city, zone) => expect(resolveTimeZoneInput(city)).toBe(zone));
