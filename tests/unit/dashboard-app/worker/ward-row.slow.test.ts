/** A row in the list of patients shows the chart's latest vital signs, or says that it is partial. */
import { afterEach, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { toHex } from '#crypto';
import { HEART_RATE, measure, TEMPERATURE, type Resource } from '#client/clinical';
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
