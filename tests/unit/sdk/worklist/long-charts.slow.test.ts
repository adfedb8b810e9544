/** Home and the menu's counts for two patients with two years of records each. */
import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { parseResource } from '#client/clinical';
import { messagesStartMs, type PhrClient, type Worklist } from '#client/sdk';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { MeteredBrowser } from '../scale/metered-browser.ts';
import { useNetworkDate } from '../scale/network-date.ts';
import { clientOf } from '../scale/realistic-world.ts';
import { openWard } from '../scale/saved-worlds.ts';
import { DAY_MS, wait } from '../support/region.ts';
import { ago, potassium, pulse } from './support.ts';

/** The logs are in 200 blocks, each with three signatures. */
const WHOLE_LOG_CHECKS = 600;

async function openPractice() {
  const { network, patients } = await openWard({ patients: 2, years: 2 });
  const date = useNetworkDate(network);
  const patientClient = (i: number): PhrClient => network.client(network.person(`patient ${i}`));
  const write = async (i: number, resource: object): Promise<string> =>
    toHex((await patientClient(i).createResource(resource)).recordId);
  const browser = (): MeteredBrowser => new MeteredBrowser(network, 'gp');
  return { network, patients, patientClient, write, browser, [Symbol.dispose]: () => date[Symbol.dispose]() };
}

const urgentIn = ({ items }: Worklist): string[] =>
  items
    .flatMap((item) => (item.kind === 'urgent-value' ? item.records.map((id) => toHex(id)) : []))
    .toSorted();

describe('a doctor’s first worklist', () => {
  it('has the recent urgent values of all patients before any history, and says that it is incomplete', async () => {
    using practice = await openPractice();
    const { network, write, browser } = practice;
    const old = await write(0, potassium(2.1));
    wait(network, 30 * DAY_MS);
    const recent = [await write(0, potassium(7.2)), await write(1, potassium(7.3))];
    const parts: Worklist[] = [];
    await browser().measure(async (_call, client) => {
      const list = await client.worklist.list({}, { onPartial: (part) => parts.push(part) });
      expect(list).toMatchObject({ complete: true });
      expect(list.remaining).toBeUndefined();
      expect(urgentIn(list)).toEqual([old, ...recent].toSorted());
    });
    const early = parts.findLast(({ remaining }) => remaining === 1);
    expect(urgentIn(early)).toEqual(expect.arrayContaining(recent));
    expect(parts[0]).toMatchObject({ remaining: 2 });
    expect(parts.filter(({ complete }) => complete)).toEqual([]);
    expect(parts.flatMap(({ items }) => items.filter(({ kind }) => kind === 'hidden-value'))).toEqual([]);
  });

  it('marks its panels and the menu’s counts as parts', async () => {
    using practice = await openPractice();
    wait(practice.network, 30 * DAY_MS);
    const [lists, counts] = [[], []];
    await practice.browser().measure(async (call) => {
      const [list] = await Promise.all([
        call('alerts.getWorklist', undefined, (part) => lists.push(part)),
        call('doctor.countProfessionalTasks', undefined, (part) => counts.push(part)),
      ]);
      expect(list.isWhole).toBe(true);
      expect(list.remaining).toBeUndefined();
    });
    expect(lists.at(-1)).toMatchObject({ isWhole: false, remaining: 1 });
    expect(counts).toMatchObject([{ '/doctor/messages': 0 }]);
  });

  it('continues on another device after a closed tab, and misses nothing', async () => {
    using practice = await openPractice();
    const { network, write, browser } = practice;
    const values = [await write(0, potassium(2.1)), await write(1, potassium(2.2))];
    wait(network, 30 * DAY_MS);
    await browser().measure(async (_call, client) => {
      const tab = new AbortController();
      let parts = 0;
      // The second part that leaves one patient is the one that ends the first round.
      const onPartial = ({ remaining }: Worklist): void =>
        void (remaining === 1 && ++parts === 2 && tab.abort());
      await expect(client.worklist.list({}, { signal: tab.signal, onPartial })).rejects.toMatchObject({
        code: 'aborted',
      });
    });
    await browser().measure(async (_call, client) => {
      const parts: Worklist[] = [];
      const list = await client.worklist.list({}, { onPartial: (part) => parts.push(part) });
      expect(urgentIn(list)).toEqual(values.toSorted());
      // One chart is left, which fits into the first round. Both would not.
      expect(parts.filter(({ remaining }) => remaining !== undefined)).toEqual([]);
    });
  });
});

describe('a later worklist on a new device', () => {
  const appointment = (days: number) => ({
    resourceType: 'Appointment',
    status: 'booked',
    description: 'Review',
    start: ago(-days),
    participant: [{ actor: { display: 'Dr Berg' }, status: 'accepted' }],
  });

  it('finds an appointment that was booked or moved long ago, without the whole log', async () => {
    using practice = await openPractice();
    const { network, patients, write, browser } = practice;
    const listed = async (): Promise<{ days: number[]; signatureChecks: number }> => {
      let days: number[] = [];
      const { signatureChecks } = await browser().measure(async (_call, client) => {
        const { items } = await client.worklist.list({ kinds: ['appointment'] });
        days = items.map(({ timeMs }) => Math.round((timeMs - Date.now()) / DAY_MS));
      });
      return { days, signatureChecks };
    };
    const later = async (days: number): Promise<number[]> => {
      wait(network, days * DAY_MS);
      await write(0, pulse(70));
      const found = await listed();
      expect(found.signatureChecks).toBeLessThan(WHOLE_LOG_CHECKS / 4);
      return found.days;
    };
    wait(network, 30 * DAY_MS);
    // Control: the first list reads both logs.
    expect((await listed()).signatureChecks).toBeGreaterThan(WHOLE_LOG_CHECKS);
    expect(await later(1)).toEqual([]);
    const chart = clientOf(network, 'gp').chart({ patient: patients[0] });
    const first = appointment(200);
    const { recordId } = await chart.create(first);
    expect(await later(10)).toEqual([]);
    await chart.update(recordId, { ...first, start: ago(-101) });
    await chart.updateCheckpoint({ isForced: true });
    expect(await later(10)).toEqual([]);
    expect(await later(10)).toEqual([]);
    // No write announces the day.
    wait(network, 80 * DAY_MS);
    expect((await listed()).days).toEqual([1]);
    expect(await later(10)).toEqual([]);
  });

  it('examines no old lane after a lock', async () => {
    using practice = await openPractice();
    const gp = practice.browser();
    wait(practice.network, 30 * DAY_MS);
    const first = await gp.measure((call) => call('alerts.getWorklist'));
    await practice.write(0, pulse(70));
    gp.lock();
    expect((await gp.measure((call) => call('alerts.getWorklist'))).hmacs).toBeLessThan(first.hmacs / 8);
  });
});

describe('a patient’s unread count on a new device', () => {
  async function openConversation() {
    const practice = await openPractice();
    const { network, patients } = practice;
    const gp = clientOf(network, 'gp');
    const count = async (): Promise<{ unread: number; isShort: boolean }> => {
      let unread = -1;
      const phone = new MeteredBrowser(network, { name: 'patient 0', role: 'patient', node: 0 });
      const { signatureChecks } = await phone.measure(async (call) => {
        unread = (await call('patient.countPatientTasks'))['/patient/messages'];
      });
      return { unread, isShort: signatureChecks < WHOLE_LOG_CHECKS / 2 };
    };
    const send = (text: string) => gp.messages.send({ patient: patients[0] }, { text });
    return { ...practice, chart: gp.chart({ patient: patients[0] }), count, send };
  }

  it('starts at the checkpoint of a chart without messages, and then at the oldest unread one', async () => {
    using practice = await openConversation();
    const { network, chart, count, send } = practice;
    expect(await count()).toEqual({ unread: 0, isShort: true });
    const { recordId } = await send('Your results are back.');
    wait(network, 200 * DAY_MS);
    const resource = parseResource((await chart.records.get(recordId)).resource);
    await chart.update(recordId, { ...resource, payload: [{ contentString: 'Your results are normal.' }] });
    expect(await count()).toEqual({ unread: 1, isShort: true });
    await send('Please call.');
    expect(await count()).toEqual({ unread: 2, isShort: true });
    await practice.patientClient(0).messages.send({}, { text: 'Thank you.' });
    expect(await count()).toEqual({ unread: 0, isShort: true });
  });

  it('reads the whole log once if a message is older than the checkpoint', async () => {
    using practice = await openConversation();
    const { network, chart, count, send } = practice;
    await send('Your results are back.');
    wait(network, 200 * DAY_MS);
    await practice.write(0, pulse(70));
    expect(await chart.updateCheckpoint({ isForced: true })).toBe(true);
    expect(await count()).toEqual({ unread: 1, isShort: false });
    expect(await count()).toEqual({ unread: 1, isShort: true });
  });

  it('does not rely on a mark that release 0.5.0 has copied into its checkpoint', async () => {
    using practice = await openConversation();
    const { network, patients, chart, send } = practice;
    expect(await messagesStartMs(chart.records, {})).toBeGreaterThan(0);
    await send('Your results are back.');
    const old = await releasedClientOf('0.5.0', network, network.person('gp'));
    expect(await old.chart({ patient: patients[0] }).updateCheckpoint({ isForced: true })).toBe(true);
    expect(await messagesStartMs(chart.records, {})).toBe(0);
  });
});
