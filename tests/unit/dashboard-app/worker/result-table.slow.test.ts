import { expect, it } from 'vitest';
import { calendarDay } from '#base';
import { ENGLISH_DISPLAY_MESSAGES, renderPhraseInline } from '#client/clinical';
import { toHex } from '#crypto';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { fakeWorkerContext } from './helpers.ts';

const english = (phrase) => renderPhraseInline(phrase, ENGLISH_DISPLAY_MESSAGES);

it('the table has each row in one unit, without those entered in error', async () => {
  const { maria, alice } = await openClinic();
  const [doctor, patient, day] = [
    fakeWorkerContext(alice, 'doctor'),
    toHex(maria.keys.id),
    calendarDay(Date.now(), -40),
  ];
  const add = (test, value, unit, effective, high?) =>
    entryCalls['entry.addChartEntry'](doctor, {
      patient,
      entry: { kind: 'result', test, value, unit, effective, high, flag: '' },
    });
  await add('Creatinine', 1.1, 'mg/dL', '2019-05-06', 1.2);
  await add('Creatinine', 140, 'umol/L', day, 110);
  await add('CRP', 0, 'mg/dL', '2019-05-06', 0.5);
  await add('CRP', 3, 'mg/L', day, 5);
  await add('Potassium', 4.2, 'mmol/L', day);
  const { id: record } = await add('Potassium', 2.4, 'mmol/L', day);
  await entryCalls['entry.markEnteredInError'](doctor, { patient, record });
  const table = async (isWhole) =>
    (await recordCalls['record.getResultTable'](doctor, { patient, isWhole })).rows.map(
      ({ name, results }) => [
        english(name),
        ...results.map((one) => [one.day, english(one.value), ...one.flags, ...(one.range ?? [])].join(' ')),
      ],
    );
  const year = [
    ['Potassium', `${day} 4.2 mmol/L`],
    ['Creatinine', `${day} 140 umol/L high -Infinity 110`],
    ['CRP', `${day} 3 mg/L -Infinity 5`],
  ];
  expect(await table(false)).toEqual(year);
  expect(await table(true)).toEqual([
    year[0],
    [...year[1], '2019-05-06 97.2 umol/L -Infinity 106'],
    [...year[2], '2019-05-06 0 mg/L -Infinity 5'],
  ]);
  const { results } = await recordCalls['record.getLatestMeasurements'](doctor, { patient });
  const { previous } = results.find(({ course }) => course.name === 'Creatinine');
  expect([previous.value, previous.status].map(english)).toEqual(['97.2 umol/L', 'reported as 1.1 mg/dL']);
});
