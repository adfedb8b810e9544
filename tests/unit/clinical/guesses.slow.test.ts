/** Free text may add or warn, but never silence or hide. Each row tries every word that the product's own patterns know. */
import { globSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  bannerLines,
  buildPatientBanner,
  createRecordContext,
  emergencyViewLines,
  ENGLISH_DISPLAY_MESSAGES,
  latestValueLines,
  LOINC,
  resourceListLines,
  screenRecord,
} from '#client/clinical';
import { coded, flag, observation, range, result, RESULT_TIME, snomed, VITAL } from './results.ts';

const FOLDERS =
  'codes,datatypes,display,fhir-versions,identity,laboratory,meaning,measurement,screening,vitals';
const COMMENT = /^import[^;]*;|\/\*[^]*?\*\/|^ *\/\/.*/gm;
const PATTERN = /(?<=[=(,!?:&|]\s*)\/(?:[^/\n\\]|\\.)+\/|(?<=raw|= )`[^`;]*\|[^`;]*`/g;
const WORDS = [
  ...new Set(
    globSync(`client/clinical/{${FOLDERS}}/**/*.ts`)
      .flatMap((file) => readFileSync(file, 'utf8').replaceAll(COMMENT, '').match(PATTERN) ?? [])
      .map((pattern) => pattern.replaceAll(/\\p\{\w+\}|\\[a-z]|\[[^\]]*\]/gi, '|'))
      .flatMap((pattern) => pattern.match(/\p{Ll}{2,}(?: \p{Ll}{2,})*/gu) ?? []),
  ),
];

const contextOf = (record: object[]) => createRecordContext(record, { nowMs: Date.parse(RESULT_TIME) });
const view =
  (lines: typeof emergencyViewLines) =>
  (...record: object[]) =>
    lines(contextOf(record), ENGLISH_DISPLAY_MESSAGES).join('\n');
const emergency = view(emergencyViewLines);
const values = view(latestValueLines);
const list = view(resourceListLines);
const banner = view((context, words) => bannerLines(buildPatientBanner(context), words));

function screening(...record: object[]) {
  const context = contextOf(record);
  const { findings, needsReview } = screenRecord(context.resources[0]!, context);
  return findings.length > 0 ? 'alert' : needsReview ? 'review' : 'silence';
}
const isNoticed = (...record: object[]) => screening(...record) !== 'silence';
const isShown = (...record: object[]) => emergency(...record).includes('Zqword');

const potassium = (name?: string, ...more: object[]) =>
  result(coded(LOINC, '2823-3', name), [7.1, 'mmol/L'], { id: 'k' }, ...more);
const pulse = (name: string) => result(coded(LOINC, '8867-4', name), [190, '/min'], VITAL);
const antibody = (answer: string, more = {}) => result('888-8', answer, more);
const condition = (more: object) => ({ resourceType: 'Condition', code: { text: 'Zqword' }, ...more });
const ACTIVE = { clinicalStatus: { coding: [{ code: 'active' }] } };
const dated = (name: string, answer: string | object, effectiveDateTime?: string) =>
  observation(
    { code: { text: name }, category: undefined, effectiveDateTime },
    typeof answer === 'string' ? { valueString: answer } : answer,
  );
const [EARLIER, LATER] = ['2026-06-05', '2026-10-01'];
const status = (answer: string | object, day?: string) => dated('Code status', answer, day);

describe('a guess', () => {
  it('is tried with the words of the patterns', () => {
    expect(WORDS).toEqual(expect.arrayContaining(['target', 'urine', 'unknown']));
    expect(WORDS.length).toBeGreaterThan(900);
  });

  it.each<[string, (word: string) => boolean, string?]>([
    ['the name of an urgent result', (word) => isNoticed(potassium(`Potassium (${word})`))],
    ['the name of a result that is called normal', (word) => isNoticed(potassium(`K (${word})`, flag('N')))],
    ['the name of a critical result', (word) => screening(potassium(`K ${word}`, flag('HH'))) === 'alert'],
    ['the name of an unknown test', (word) => isNoticed(result(`Zqword ${word}`, [35, 'ng/mL']))],
    ['the label of a specimen', (word) => isNoticed(potassium(undefined, { specimen: { display: word } }))],
    ['the text of a flag', (word) => isNoticed(potassium(undefined, { interpretation: [{ text: word }] }))],
    ['a remark after a value', (word) => isNoticed(result('2823-3', `7.1 mmol/L ${word}`))],
    ['a remark in a range', (word) => isNoticed(potassium(undefined, range(`>6.5 ${word}`)))],
    ['a remark after a blood pressure', (word) => isNoticed(result('85354-9', `220/130 ${word}`, VITAL))],
    ['the name of a vital sign', (word) => isNoticed(pulse(`Heart rate ${word}`))],
    ['the name of a latest value', (word) => values(pulse(`${word} rate`)).includes('190')],
    [
      'a level of consciousness',
      (word) => screening(result('67775-7', `${word} to pain`, VITAL)) === 'alert',
    ],
    [
      'the title of a report',
      (word) =>
        isNoticed(potassium(), {
          resourceType: 'DiagnosticReport',
          code: { text: `Renal panel and ${word}` },
          result: [{ reference: 'Observation/k' }],
        }),
    ],
    [
      'the name of a coded allergy',
      (word) =>
        isShown({
          resourceType: 'AllergyIntolerance',
          code: { ...snomed('373270004'), text: `${word} Zqword` },
        }),
    ],
    [
      'the name of a drug beside "Unknown"',
      (word) =>
        isShown({
          resourceType: 'MedicationStatement',
          status: 'active',
          medicationCodeableConcept: { text: 'Unknown', coding: [{ code: '7', display: `${word} Zqword` }] },
        }),
      'no known',
    ],
    ['the end of an active condition', (word) => isShown(condition({ ...ACTIVE, abatementString: word }))],
    [
      'the end of a condition without a status',
      (word) => isShown(condition({ abatementString: word })),
      'inactive, resolved',
    ],
    ['an antibody result', (word) => isShown(antibody(`${word} Zqword`))],
    [
      'the note of a negative screen',
      (word) => isShown(antibody('Negative', { note: [{ text: `${word} Zqword` }] })),
    ],
    [
      'an earlier code status',
      (word) => isShown(status(`${word} Zqword`, EARLIER), status('Full code', LATER)),
    ],
    [
      'a later code status',
      (word) => emergency(status('DNR', EARLIER), status(word, LATER)).includes('status: DNR'),
      'dnacpr, dnr, do not resuscitate, full code',
    ],
    [
      'a later pregnancy status',
      (word) =>
        emergency(
          dated('Pregnancy status', 'Pregnant', EARLIER),
          dated('Pregnancy status', word, LATER),
        ).includes('status: Pregnant'),
      'negative, no, positive, pregnant, yes',
    ],
  ])('removes nothing through %s', (_, isKept, permitted = '') => {
    expect(WORDS.filter((word) => !isKept(word) && !permitted.split(', ').includes(word))).toEqual([]);
  });
});

describe('a code status', () => {
  it.each<[string | object, string | object]>([
    ['DNR', 'Full code'],
    ['Do not resuscitate.', { valueCodeableConcept: snomed('304252001') }],
    [
      'DNR',
      { valueCodeableConcept: { coding: [{ code: '304252001', display: 'For resuscitation (finding)' }] } },
    ],
    [{ valueBoolean: true }, 'No'],
  ])('%j is replaced by %j', (earlier, later) => {
    expect(banner(status(earlier, EARLIER), status(later, LATER))).toMatch(
      /^Code status: [^,]+\n.*1 earlier/,
    );
  });

  it.each<string | object>([
    'Unchanged',
    'Full code for the operation',
    'No',
    { valueString: 'Full code', note: [{ text: 'In theatre only' }] },
    { valueString: 'Full code', text: { status: 'additional', div: '<div>In theatre only</div>' } },
    { valueCodeableConcept: { ...snomed('304252001'), text: 'Full code until Monday' } },
    ...['Full code during surgery only', 'Reanimation nur im OP'].flatMap((display) =>
      [undefined, display, 'Full code'].map((text) => ({
        valueCodeableConcept: {
          coding: [{ system: 'http://snomed.info/sct', code: '304252001', display }],
          text,
        },
      })),
    ),
  ])('stays beside %j, and both have their dates', (later) => {
    for (const shown of [banner, emergency])
      expect(shown(status('DNR', EARLIER), status(later, LATER))).toMatch(/01-Oct-2026\n.*DNR, 05-Jun-2026/);
  });

  it('has its time beside another of the same day, and says if it has no date', () => {
    const record = [
      status('DNR', `${LATER}T12:00:00Z`),
      status('See notes', `${LATER}T12:30:00Z`),
      status('DNI'),
    ];
    for (const shown of [banner, emergency])
      expect(shown(...record)).toMatch(/See notes, \S+ \d\d:\d\d.*\n.*DNR, \S+ \d\d:\d\d.*\n.*DNI, no date/);
  });
});

it.each([
  ['Negative', false],
  ['No antibodies detected.', false],
  ['Negative, known Jka from 2019', true],
  ['No change', true],
])('lists the antibody screen "%s": %s', (answer, isListed) => {
  expect(emergency(antibody(answer)).includes(answer)).toBe(isListed);
});

it.each([
  ['improving', /Zqword \(coded as active, with the end given as “improving”\)/],
  ['worse since 2019', /Zqword \(coded as active/],
  ['2019-03', /1 ended/],
])('shows an active condition whose end is "%s"', (abatementString, expected) => {
  expect(emergency(condition({ ...ACTIVE, abatementString }))).toMatch(expected);
});

it.each([
  ['still symptomatic', /End not checked: Zqword.*still symptomatic/],
  ['persists since 2019', /End not checked: Zqword.*persists since 2019/],
  ['2099-03', /Zqword.*until 2099-03/],
  ['2019-03', /1 ended/],
  ['Resolved.', /1 ended/],
])('shows a condition without a status whose end is "%s"', (abatementString, expected) => {
  expect(emergency(condition({ abatementString }))).toMatch(expected);
});

it.each<[string | object, string]>([
  ['Responds to painful stimuli', 'alert'],
  ['Alert and oriented at noon, now hard to wake', 'alert'],
  ['لا يستجيب', 'alert'],
  ['Alert and oriented x3', 'silence'],
  [{ coding: [{ code: '248234008', display: 'Wach' }] }, 'silence'],
  ['Unable to assess', 'review'],
  [snomed('12345006'), 'review'],
])('screens the consciousness %j: %s', (answer, expected) => {
  const value = typeof answer === 'string' ? { valueString: answer } : { valueCodeableConcept: answer };
  const resource = observation({ code: coded(LOINC, '67775-7') }, value, VITAL);
  expect(screening(resource)).toBe(expected);
  expect(list(resource).includes('not checked for alerts: answer not recognised')).toBe(
    expected === 'review',
  );
});

it.each([
  ['High, below the critical limit', true],
  ['Low, above critical', true],
  ['Above the lower limit', true],
  ['Critical high', false],
  ['Above upper panic limits', false],
])('shows the words of the flag "%s": %s', (text, isQuoted) => {
  expect(list(result('2823-3', [5.3, 'mmol/L'], flag('H', text))).includes(text)).toBe(isQuoted);
});

it.each<[RegExp, object]>([
  [/LO \(critical, low\)/, result('15074-8', 'LO', VITAL)],
  [/22 br\/min \(not checked for alerts: unit/, result('9279-1', [22, 'br/min'], VITAL)],
  [/34 br\/min \(critical, high, unit unconfirmed/, result('9279-1', [34, 'br/min'], VITAL)],
  [/72.*no date/, result('8867-4', [72, '/min'], VITAL, { effectiveDateTime: undefined })],
  [
    /: 220\/130 off target \(not checked for alerts: may be a target\)/,
    result('85354-9', '220/130 off target', VITAL),
  ],
  [/INR \(goal\): 2.5 \(not checked/, result(coded(LOINC, '6301-6', 'INR (goal)'), [2.5])],
])('shows a reading that joins no series, and hides no other: %s', (expected, reading) => {
  const earlier = { effectiveDateTime: EARLIER };
  const text = values(
    result('15074-8', [6, 'mmol/L'], VITAL, earlier),
    result('6301-6', [1.1], earlier),
    reading,
  );
  for (const pattern of [expected, /6 mmol\/L/, /INR: 1.1/]) expect(text).toMatch(pattern);
});
