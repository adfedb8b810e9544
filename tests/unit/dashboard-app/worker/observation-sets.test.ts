import { expect, it } from 'vitest';
import { measure, measureBloodPressure, measuredSignOf, seriesOf } from '#client/clinical';
import { observationSets } from '../../../../dashboard/app/worker/record/measurements/observation-sets.ts';
import { plainReadingOf } from '../../../../dashboard/app/worker/record/measurements/plain-reading.ts';

const [NIGHT, MORNING] = ['2026-03-01T02:00:00Z', '2026-03-01T08:00:00Z'];
const [PULSE, OXYGEN] = ['8867-4', '2708-6'];

const taken = (effective: string) => ({ id: crypto.randomUUID(), subject: 'Patient/p', effective });
const reading = (code: string, value: number, effective: string) =>
  measure(measuredSignOf(code)!, { value }, taken(effective));

const setsOf = (resources: readonly object[]) =>
  observationSets(
    seriesOf(
      resources.map((resource, i) => ({ recordId: String(i), writer: 'w', isAmended: false, resource })),
    ),
  );
const numbersOf = (resources: readonly object[]) =>
  setsOf(resources).map(({ values }) =>
    values.map(({ numbers }) => numbers.map((one) => one?.value).join('/')),
  );

it('groups readings by time, newest first and in the order of the tiles', () => {
  const resources = [
    reading(OXYGEN, 84, NIGHT),
    reading(PULSE, 70, MORNING),
    measureBloodPressure({ value: 128 }, { value: 82 }, taken(NIGHT)),
  ];
  expect(numbersOf(resources)).toEqual([['70'], ['128/82', '84']]);
  expect(setsOf(resources)[1]?.values[1]).toMatchObject({ code: OXYGEN, record: '0' });
});

it('keeps both values of a vital sign that was entered twice for the same time', () => {
  const resources = [reading(OXYGEN, 96, NIGHT), reading(PULSE, 70, NIGHT), reading(OXYGEN, 84, NIGHT)];
  expect(numbersOf(resources)).toEqual([['84'], ['70', '96']]);
});

it('leaves out readings from a device and those entered in error', () => {
  const resources = [
    { ...reading(PULSE, 60, NIGHT), device: { reference: 'Device/d' } },
    { ...reading(PULSE, 190, MORNING), status: 'entered-in-error' },
    reading(OXYGEN, 96, NIGHT),
  ];
  expect(numbersOf(resources)).toEqual([['96']]);
});

it('can convert and correct a temperature that was stored as 37.0', () => {
  const stored = { ...reading('8310-5', 37, NIGHT), valueQuantity: { value: '37.0', code: 'Cel' } };
  expect(plainReadingOf(stored)).toEqual({ code: '8310-5', value: 37 });
});

it('pairs the halves of a blood pressure that came as two records', () => {
  const whole = measureBloodPressure({ value: 128 }, { value: 82 }, taken(NIGHT));
  const half = (code: string, value: number) => ({
    ...reading(PULSE, 70, NIGHT),
    code: { coding: [{ system: 'http://loinc.org', code }] },
    valueQuantity: { value, unit: 'mmHg' },
  });
  const halves = [half('8480-6', 150), half('8462-4', 95)];
  expect(numbersOf(halves)).toEqual([['150/95']]);
  expect(numbersOf([whole, ...halves])).toEqual([['150/95'], ['128/82']]);
  expect(numbersOf([...halves, half('8480-6', 110)])).toHaveLength(3);
});
