/** The summary, the latest values and `$lastn` agree on what is current. */
import { expect, it } from 'vitest';
import {
  buildKeyInformation,
  createRecordContext,
  ENGLISH_DISPLAY_MESSAGES as WORDS,
  lastResults,
  renderPhraseInline,
} from '#client/clinical';
import { latestValueLines } from '../../../../client/clinical/display/measurements/measurement-lines.ts';
import { patientSummarySections } from '../../../../client/clinical/display/summary/patient-summary.ts';
import { letter } from '../../sdk/withholding/letters.ts';
import { result, VITAL } from '../results.ts';

const contextOf = (resources: object[]) =>
  createRecordContext(resources, { nowMs: Date.parse('2027-01-05T12:00:00Z') });
const summaryLines = (resources: object[], title: string) =>
  patientSummarySections(contextOf(resources), WORDS).find((one) => one.title === title).lines;
const on = (effectiveDateTime: string) => ({ effectiveDateTime });

it('lets no value that is dated in the future lead', () => {
  const all = [
    result('29463-7', [99, 'kg'], VITAL, on('2027-02-04')),
    result('29463-7', [73, 'kg'], VITAL, on('2027-01-04')),
    result('2823-3', [5.1, 'mmol/L'], on('2027-02-04')),
    result('2823-3', [4.2, 'mmol/L'], on('2027-01-04')),
  ];
  const weight = expect.stringContaining('73 kg');
  const potassium = [
    expect.stringMatching(/^(?!.*future).*4\.2/),
    expect.stringMatching(/^(?=.*dated in the future).*5\.1/),
  ];
  expect(summaryLines(all, 'Vital signs')).toEqual([weight]);
  expect(summaryLines(all, 'Diagnostic results')).toEqual(potassium);
  expect(latestValueLines(contextOf(all), WORDS)).toEqual([weight, ...potassium]);
  const last = lastResults(all, contextOf(all), { max: 1, hasUndone: false });
  expect(last.map(({ valueQuantity }) => valueQuantity.value)).toEqual([73, 4.2, 99, 5.1]);
});

const IRON = 'Ferrous sulfate 200 mg';
const medicine = (text: string, status: string, end?: string) => ({
  resourceType: 'MedicationStatement',
  status,
  medicationCodeableConcept: { text },
  effectivePeriod: { end },
});
const stop = (text: string, end = '2027-01-04') => medicine(text, 'stopped', end);
const alike = (name: string): string => `another entry stops or pauses ${name}`;

it.each<[string, object[], string]>([
  ['its own name', [stop(IRON)], 'Stopped on 04-Jan-2027'],
  ['a shorter name', [stop('ferrous sulfate')], alike('ferrous sulfate')],
  ['a longer name', [stop(`${IRON} tablets`)], alike(`${IRON} tablets`)],
  ['a day before the letter', [stop(IRON, '2026-03-09')], alike(IRON)],
  ['a medicine that is current too', [stop(IRON), medicine('Ferrous sulfate', 'active')], alike(IRON)],
  ['another medicine', [stop('Ferrous fumarate')], ''],
  ['another patient', [{ ...stop(IRON), subject: { reference: 'Group/family' } }], ''],
  ['a mistake', [medicine(IRON, 'entered-in-error', '2027-01-04')], ''],
])('marks a letter’s row for a stop with %s', async (_, entries, expected) => {
  const Medicines = `<list><item>${IRON}</item><item>Ramipril 5 mg</item></list>`;
  const data = btoa(await letter(2026, { Medicines }).text());
  const document = {
    resourceType: 'DocumentReference',
    status: 'current',
    date: '2026-03-10T10:00:00Z',
    content: [{ attachment: { contentType: 'application/xml', data } }],
  };
  const all = [document, ...entries];
  const [{ stops = [] }] = buildKeyInformation(contextOf(all)).find(
    ({ section }) => section === 'drugs-quoted',
  ).quotes;
  expect([0, 1].map((row) => renderPhraseInline(stops[row]?.text ?? '', WORDS))).toEqual([expected, '']);
  expect(/with a stop in the record: ferrous/i.test(summaryLines(all, 'Medication summary').join())).toBe(
    expected !== '',
  );
});
