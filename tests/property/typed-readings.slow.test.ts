/** Types each vital sign in each unit, and follows it to the stored record, the alert and release 0.6.0. */
import { afterEach, beforeAll, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import {
  convertUnit,
  createRecordContext,
  displayResource,
  episodeRule,
  episodesOf,
  GLUCOSE,
  HEIGHT,
  measure,
  measureBloodPressure,
  sideOfValue,
  TEMPERATURE,
  ucumOf,
  WEIGHT,
} from '#client/clinical';
import { flushCachedViews } from '../../client/sdk/reading/cache/view-cache.ts';
import { loadDeferredTexts } from '../../dashboard/app/i18n/translate.ts';
import { parseAlertLimit } from '../../dashboard/app/pages/alerts/typed-limit.ts';
import {
  chosenUnits,
  deviceFields,
  EMPTY_OBSERVATIONS,
  MANUAL_MEASURES,
  typedReadings,
  validateObservations,
} from '../../dashboard/app/pages/entry/observation-fields.ts';
import { parseMeasure, withText, withUnit } from '../../dashboard/app/pages/entry/typed-measure.ts';
import { displayScale } from '../../dashboard/app/pages/record/measurements/display-scale.ts';
import { decodeDraft, encodeDraft } from '../../dashboard/app/state/draft-encoding.ts';
import { ownUnits } from '../../dashboard/app/state/own-units.ts';
import { rememberUnits } from '../../dashboard/app/worker/account/own-units.ts';
import { addObservations } from '../../dashboard/app/worker/record/measurements/add-observations.ts';
import { correctReading } from '../../dashboard/app/worker/entry/correct-reading.ts';
import { getLatestMeasurements } from '../../dashboard/app/worker/record/measurements/latest.ts';
import { withBodyMassIndex, type VitalView } from '../../dashboard/app/worker/record/measurements/vitals.ts';
import { fc } from '../seeded.ts';
import { fakeWorkerContext } from '../unit/dashboard-app/worker/helpers.ts';
import { openClinic } from '../unit/sdk/support/clinic.ts';

beforeAll(loadDeferredTexts);
afterEach(() => {
  ownUnits.value = {};
  vi.useRealTimers();
});

const same = (value: number): number => value;
const NEVER = [-Infinity, Infinity] as const;

/** Field, unit, decimals, range, an adult's urgent limits in that unit, and the conversion. */
// oxfmt-ignore
const UNITS = [
  ['systolic',    'mmHg',   0, [70, 300],  [90, 180],   same],
  ['pulse',       '/min',   0, [20, 300],  [40, 131],   same],
  ['respiration', '/min',   0, [2, 100],   [8, 25],     same],
  ['oxygen',      '%',      0, [30, 100],  [91, 101],   same],
  ['temperature', '°C',     1, [25, 45],   [35, 39.1],  same],
  ['temperature', '°F',     1, [77, 113],  [95, 102.3], (f: number) => (f - 32) / 1.8],
  ['glucose',     'mmol/L', 1, [1, 80],    [3, 20],     same],
  ['glucose',     'mg/dL',  0, [10, 999],  [54, 360],   (mg: number) => mg / 18.0156],
  ['weight',      'kg',     1, [5, 600],   NEVER,       same],
  ['weight',      'lb',     1, [1, 999],   NEVER,       (lb: number) => lb * 0.453_592_37],
  ['height',      'cm',     1, [20, 272],  NEVER,       same],
  ['height',      'in',     1, [8, 107],   NEVER,       (inches: number) => inches * 2.54],
] as const;

/** The parser of 0.6.0's form, which takes whatever it accepts as metric. */
const readBy060 = (text: string): number | undefined =>
  /^\d{1,6}([.,]\d{1,4})?$/.test(text.trim()) ? Number(text.replace(',', '.')) : undefined;

const form = (part: object) => ({ ...EMPTY_OBSERVATIONS, ...part });

it.each(UNITS)(
  'stores, screens and reads back %s in %s',
  async (field, unit, places, [min, max], [low, high], toMetric) => {
    const { sign } = MANUAL_MEASURES.find((one) => one.field === field)!;
    const units = UNITS.filter(([name]) => name === field).map((row) => ucumOf(row[1]));
    const scale = 10 ** places;
    const edges = [min * scale, low * scale, low * scale + 1, high * scale - 1, high * scale].map(Math.round);
    const numbers = fc.oneof(
      fc.integer({ min: min * scale, max: max * scale }),
      fc.constantFrom(...edges.filter((one) => one >= min * scale && one <= max * scale)),
    );
    const ways = fc.constantFrom('typed', 'selected', 'remembered');
    await fc.assert(
      fc.property(
        numbers,
        ways,
        fc.constantFrom(...units),
        fc.constantFrom('.', ','),
        (steps, way, other, mark) => {
          const number = steps / scale;
          ownUnits.value = { [sign.code]: way === 'remembered' ? ucumOf(unit) : other };
          const text = String(number).replace('.', mark) + (field === 'systolic' ? '/60' : '');
          const typed = withText(sign, '', way === 'typed' ? `${text} ${unit}` : text);
          const value = way === 'selected' && units.length > 1 ? withUnit(sign, typed, ucumOf(unit)) : typed;
          const draft = encodeDraft(form({ [field]: value }), EMPTY_OBSERVATIONS);
          expect([undefined, toMetric(number)]).toContain(readBy060(draft[field]!));

          // A draft keeps its unit when the person has chosen another one since.
          ownUnits.value = { [sign.code]: other };
          const reading = typedReadings(form(decodeDraft(draft, EMPTY_OBSERVATIONS)))[0]!;
          expect(Math.abs(reading.value - toMetric(number))).toBeLessThan(/F|dL/.test(unit) ? 0.028 : 1e-6);
          const taken = { subject: 'Patient/p', effective: '2026-11-22T10:00:00Z' };
          const resource = reading.second
            ? measureBloodPressure(reading, { value: reading.second }, taken)
            : measure(sign, reading, taken);
          const { flags } = displayResource(
            resource,
            createRecordContext([resource], { nowMs: Date.parse(taken.effective) }),
          );
          expect(flags.includes('critical')).toBe(number <= low || number >= high);

          ownUnits.value = { [sign.code]: ucumOf(unit) };
          expect(displayScale(sign.code, reading.value).convert(reading.value)).toBe(number);
        },
      ),
      { numRuns: 100 },
    );
  },
);

it.each([
  ['mg/dL', GLUCOSE, 40, 400, 1],
  ['°F', TEMPERATURE, 930, 1060, 10],
])('a limit in %s is reached by the same numbers, typed or from a device', (unit, sign, from, to, scale) => {
  const { code } = sign;
  for (let step = from; step <= to; step += 1) {
    const text = `${step / scale} ${unit}`;
    const limit = parseAlertLimit(sign, text, '').value!;
    for (const side of ['low', 'high'] as const) {
      const patient = { limits: { [code]: { low: null, high: null, [side]: limit } } };
      const rule = episodeRule({ code, side }, patient, 0)!;
      const alerts = (number: number): boolean[] =>
        [
          parseMeasure(sign, `${number} ${unit}`).value!,
          convertUnit(number, ucumOf(unit), sign.ucum)!,
        ].flatMap((value) => [
          sideOfValue({ code, value, timeMs: 0 }, patient) === side,
          episodesOf([{ value, timeMs: 0 }], rule, 0).length > 0,
        ]);
      const [at, beside, inside] = [0, 1, 2].map((by) =>
        alerts((step + (side === 'low' ? by : -by)) / scale),
      );
      expect([at!.includes(false), new Set(beside).size, inside!.includes(true)], text).toEqual([
        false,
        1,
        false,
      ]);
    }
  }
  expect(parseAlertLimit(sign, String(to / scale), '').error).toContain('must be between');
});

it.each([
  ['glucose', withText(GLUCOSE, '', '54'), 'Select the unit'],
  ['weight', withText(WEIGHT, '', '182'), 'Select the unit'],
  ['temperature', withText(TEMPERATURE, '', '99.5'), 'between 25 and 45 °C'],
  ['temperature', '37 F', 'between 77 and 113 °F'],
  ['weight', '80 cm', 'not a unit'],
  ['glucose', '<2.2', 'Enter a number'],
  ['systolic', '85/135', 'swapped'],
])('does not guess at a %s of %s', (field, value, error) => {
  expect(validateObservations(form({ [field]: value }))[0]?.text).toContain(error);
});

it('keeps an older draft and a device’s reading metric, and remembers neither unit', () => {
  ownUnits.value = { [WEIGHT.code]: '[lb_av]', [TEMPERATURE.code]: '[degF]' };
  const fields = form({ weight: withText(WEIGHT, '84', '84.1'), ...deviceFields({ temperature: 37.2 }) });
  expect(typedReadings(fields).map(({ value }) => value)).toEqual([37.2, 84.1]);
  expect(chosenUnits(fields)).toEqual({});
  expect(chosenUnits(form({ weight: '80 kg', glucose: '54 mg/dl' }))).toEqual({
    [WEIGHT.code]: '[lb_av]',
    [GLUCOSE.code]: 'mg/dL',
  });
});

it('gives no body mass index from a height that a child has outgrown', () => {
  const vital = (code: string, value: number, timeMs: number) =>
    ({ code, when: timeMs, reading: { code, value } }) as VitalView;
  const vitals = [vital(WEIGHT.code, 45, 400 * DAY_MS), vital(HEIGHT.code, 150, 0)];
  expect(['1940', '1960', undefined].map((born) => withBodyMassIndex(vitals, born)[0]?.bmi?.value)).toEqual([
    20,
    undefined,
    undefined,
  ]);
});

it('stores the entries, their correction and their alert, and units follow their owner', async () => {
  const { network, maria, alice } = await openClinic();
  vi.setSystemTime(network.timeMs);
  const page = fakeWorkerContext(maria, 'patient');
  const set = { patient: '', effective: new Date(network.timeMs).toISOString() };
  const fields = form({ temperature: '99,5 F', glucose: '54 mg/dL', weight: '128 lb', height: `5'10"` });
  const mistaken = await addObservations(page, {
    ...set,
    readings: typedReadings({ ...fields, glucose: '54 mmol/L' }),
  });
  await correctReading(page, {
    ...set,
    record: 'pending' in mistaken ? '' : mistaken.records![1]!,
    readings: typedReadings(form({ glucose: fields.glucose })),
  });
  const weight = async () =>
    (await getLatestMeasurements(page, { patient: '' })).vitals.find(({ code }) => code === WEIGHT.code)!;
  await correctReading(page, {
    ...set,
    record: (await weight()).record!,
    readings: typedReadings(form({ weight: '182 lb' })),
  });
  expect((await weight()).bmi?.value).toBeCloseTo(26.1, 1);

  const { resources } = await alice.searchResources({ type: 'Observation', patient: maria.keys.id });
  expect(new Set(resources.map(({ valueQuantity: one }) => `${one?.value} ${one?.code}`))).toEqual(
    new Set(['37.5 Cel', '3 mmol/L', '82.55381134 kg', '177.8 cm']),
  );
  const { items } = await alice.worklist.list({ kinds: ['urgent-value'] });
  expect(items.map(({ text }) => text).toSorted()).toEqual([
    expect.stringMatching(/3 mmol\/L.*low/i),
    expect.stringMatching(/54 mmol\/L.*corrected since/),
  ]);

  const [otherDevice, atNode] = [network.client(maria.keys), new Map<string, Uint8Array>()];
  maria.account.keepView = async (name, view) => void atNode.set(name, view);
  otherDevice.account.lastView = async (name) => atNode.get(name);
  await rememberUnits(page, chosenUnits(fields));
  await flushCachedViews(maria);
  expect(await rememberUnits(fakeWorkerContext(otherDevice, 'patient'), {})).toEqual(chosenUnits(fields));
  expect(await rememberUnits(fakeWorkerContext(alice, 'doctor'), {})).toEqual({});
});
