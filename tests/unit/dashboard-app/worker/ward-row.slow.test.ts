/** A row in the list of patients shows the chart's latest vital signs, or says that it is partial. */
import { afterEach, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { toHex } from '#crypto';
import {
  DIASTOLIC,
  HEART_RATE,
  measure,
  SYSTOLIC,
  TEMPERATURE,
  WEIGHT,
  type Resource,
} from '#client/clinical';
import { resourceRecord } from '#client/sdk';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { getLatestObservations } from '../../../../dashboard/app/worker/team/latest-observations.ts';
import { IS_LONG } from '../../../tier.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { fakeWorkerContext } from './helpers.ts';

afterEach(() => void vi.useRealTimers());

async function openWard() {
  const { network, maria, alice } = await openClinic();
  vi.setSystemTime(network.timeMs);
  const [patient, page] = [toHex(maria.keys.id), fakeWorkerContext(network.client(alice.keys), 'doctor')];
  const taken = (hoursAgo: number) => ({
    subject: `Patient/${patient}`,
    effective: new Date(network.timeMs - hoursAgo * HOUR_MS).toISOString(),
  });
  return {
    network,
    maria,
    alice,
    page,
    taken,
    pulse: (value: number, hoursAgo: number) => measure(HEART_RATE, { value }, taken(hoursAgo)),
    temperature: (value: number, hoursAgo: number) => measure(TEMPERATURE, { value }, taken(hoursAgo)),
    write: (...resources: Resource[]) =>
      alice.records.upload({ patient: maria.keys.id, records: resources.map((one) => resourceRecord(one)) }),
    pass: (days: number) => vi.setSystemTime((network.timeMs += days * DAY_MS)),
    row: async () => (await getLatestObservations(page, { patients: [patient] }))[patient],
    chart: async () => (await recordCalls['record.getLatestMeasurements'](page, { patient })).vitals,
  };
}
type Ward = Awaited<ReturnType<typeof openWard>>;

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));

/** In each case the newest pulse is 135. */
const CASES: Record<string, (ward: Ward) => Promise<unknown>> = {
  async 'earlier rounds are entered after the current one'({ write, pulse, temperature }) {
    await write(pulse(135, 0.1), temperature(39.4, 0.1));
    for (const hours of [16, 12, 8, 4]) await write(pulse(75, hours), temperature(36.9, hours));
  },
  'a backlog has its newest value in the middle': ({ write, pulse }) =>
    write(...times(IS_LONG ? 150 : 50, (i) => (i === 5 ? pulse(135, 0.1) : pulse(70, 1 + i)))),
  async 'an older value is entered four days later'({ write, pulse, pass }) {
    await write(pulse(135, 0.1));
    pass(4);
    await write(pulse(70, 5 * 24));
  },
  async 'the only value of the last days is withdrawn'({ write, pulse, pass, alice, maria }) {
    await write(pulse(135, 0.1));
    pass(4);
    const [wrong] = await write(pulse(70, 0));
    await alice
      .chart({ patient: maria.keys.id })
      .update(wrong!.recordId, { ...pulse(70, 0), status: 'entered-in-error' });
  },
  async 'the patient corrects her doctor’s value'({ write, pulse, maria }) {
    const [first] = await write(pulse(135, 1));
    await maria.chart().update(first!.recordId, pulse(70, 0.5));
  },
};

it.each(Object.keys(CASES))('agrees with the chart if %s', async (name) => {
  const ward = await openWard();
  await CASES[name]!(ward);
  const [row, vitals] = [await ward.row(), await ward.chart()];
  expect(JSON.stringify(vitals.map(({ value }) => value))).toContain('135');
  expect(row).toMatchObject({ moments: [{ values: vitals.map(({ code, value }) => ({ code, value })) }] });
  expect(row).not.toHaveProperty('isPartial');
});

it('joins two pressures that came as separate results', async () => {
  const { write, taken, pulse, row } = await openWard();
  const moment = taken(2);
  await write(measure(DIASTOLIC, { value: 68 }, moment));
  await write(measure(SYSTOLIC, { value: 112 }, moment));
  for (const hours of times(8, (i) => 1 - i / 10)) await write(pulse(70, hours));
  expect(JSON.stringify(await row())).toContain('"112","/","68"');
});

it('gives a value that has only a day no time', async () => {
  const { write, pulse, taken, row } = await openWard();
  const date = taken(24).effective.slice(0, 10);
  await write({ ...pulse(70, 0), effectiveDateTime: date });
  expect(await row()).toMatchObject({ moments: [{ when: date }] });
});

it.each([
  ['an unconfirmed code', { code: { coding: [{ system: 'urn:ward', code: 'P1' }], text: 'Pulse' } }],
  ['an unknown unit', { valueQuantity: { value: 135, unit: 'Schl.' } }],
])('shows a newer value with %s beside the older one, until a confirmed one follows', async (_, odd) => {
  const { write, pulse, temperature, row } = await openWard();
  await write(pulse(70, 5));
  await write({ ...pulse(135, 2), ...odd });
  for (const hours of times(8, (i) => 1 - i / 10)) await write(temperature(37, hours));
  const [, newer, older] = (await row()).moments;
  expect([newer.values, older.values]).toMatchObject([
    [{ unconfirmed: expect.anything() }],
    [{ code: HEART_RATE.code }],
  ]);
  expect(JSON.stringify(newer)).toContain('135');
  await write(pulse(80, 0));
  expect(JSON.stringify(await row())).not.toContain('unconfirmed');
});

it('has no value from before the last 30 days, however late it is entered', async () => {
  const { write, pulse, row } = await openWard();
  await write(pulse(70, 30.5 * 24));
  expect(await row()).toBe('none');
});

it.runIf(IS_LONG)(
  'is partial after too large a backlog, which costs no other sign and no later refresh',
  async () => {
    const { write, pulse, temperature, row, page } = await openWard();
    for (const hours of [0.1, 12, 8, 4]) await write(temperature(hours < 1 ? 39.4 : 36.9, hours));
    await write(...times(520, (i) => pulse(70, 1 + i / 60)));
    const first = await row();
    expect([first, JSON.stringify(first)]).toMatchObject([
      { isPartial: true },
      expect.stringContaining('39.4'),
    ]);
    const search = vi.spyOn(page.signedIn().client.records, 'search');
    expect(await row()).toEqual(first);
    expect(search).not.toHaveBeenCalled();
  },
);

it('has no value once the only one is withdrawn, and the worklist tells that from a correction', async () => {
  const { write, pulse, temperature, row, alice, maria } = await openWard();
  const chart = alice.chart({ patient: maria.keys.id });
  const [wrong] = await write(pulse(190, 1));
  await chart.update(wrong!.recordId, { ...pulse(190, 1), status: 'entered-in-error' });
  expect(await row()).toBe('none');
  const [mistyped] = await write(temperature(41.7, 2));
  await chart.update(mistyped!.recordId, temperature(37.1, 2));
  const { items } = await alice.worklist.list({ kinds: ['urgent-value'] });
  expect(items.map(({ text }) => text).toSorted()).toEqual([
    expect.stringMatching(/41\.7.*corrected since/),
    expect.stringMatching(/190.*withdrawn since/),
  ]);
});

it('gives the chart’s weight its change since the previous one', async () => {
  const { write, taken, chart } = await openWard();
  await write(measure(WEIGHT, { value: 74.54 }, taken(48)), measure(WEIGHT, { value: 73.26 }, taken(1)));
  expect((await chart())[0]?.change).toMatchObject({ direction: 'down', value: '1.2 kg' });
});
