import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { at, displayResource, parseLocalCodes } from '#client/clinical';
import type { Gateway } from '#servers/gateway';
import { GatewayFixture, readBack } from './gateway-fixture.ts';

const MINUTE_MS = 60_000;
const WAIT = { timeout: 60_000, interval: 50 };
let fixture: GatewayFixture;
let gateway: Gateway;
let url: string;
let patient: Uint8Array;
let n: number;

beforeEach(async () => {
  fixture = await GatewayFixture.open();
  [patient, n] = [fixture.maria.keys.id, 0];
  ({ gateway, url } = await fixture.gateway());
});
afterEach(() => fixture.close());

async function send(...values: number[]): Promise<void> {
  const readings = values.map((value) => ({
    n: ++n,
    timeMs: fixture.time.wallMs + n,
    code: '8867-4',
    value,
  }));
  expect((await fixture.post(url, 'watch', readings)).body.accepted).toBe(values.length);
}

const sent = (): Promise<void> =>
  vi.waitFor(() => expect(gateway.status()).toMatchObject({ messages: 0, waiting: 0 }), WAIT);

async function flush(): Promise<void> {
  gateway.segment();
  await sent();
}

/** The worst value and the number of records of each open alert. */
const alerts = async () =>
  (await fixture.alice.alerts.list({ patient })).alerts.map(({ resource, hits }) => [
    at(resource, 'valueQuantity', 'value'),
    hits.length,
  ]);

it('sends an urgent reading immediately, and repeats it only when the value worsens or persists', async () => {
  await fixture.maria.alerts.setNotices(patient, true);
  await send(110);
  await flush();
  await send(70, 140, 72);
  await sent();
  expect(await alerts()).toEqual([[140, 1]]);
  expect((await fixture.maria.alerts.notices(patient)).open).toHaveLength(1);
  await send(141, 139);
  await flush();
  expect(await alerts()).toEqual([[141, 1]]);
  await send(192);
  await sent();
  fixture.pass(16 * MINUTE_MS);
  await send(150, 400);
  await sent();
  expect(await alerts()).toEqual([[192, 3]]);
});

it('raises an alert for a blood pressure with only one plausible value', async () => {
  const reading = { n: 1, timeMs: fixture.time.wallMs, code: '85354-9', values: [62, 8] };
  await fixture.post(url, 'watch', [reading]);
  await sent();
  const { alerts: raised } = await fixture.alice.alerts.list({ patient });
  expect(raised.map(({ resource }) => displayResource(resource).flags)).toEqual([['critical', 'low']]);
});

it("applies the institution's limits, and a reader without those limits sees the same alert", async () => {
  await fixture.stopAll();
  const limits = [{ loinc: '8867-4', unit: '/min', high: 110 }];
  ({ gateway, url } = await fixture.gateway({
    localCodes: parseLocalCodes(JSON.stringify({ version: 1, limits })),
  }));
  await send(70, 115);
  await flush();
  const { alerts: raised } = await fixture.alice.alerts.list({ patient });
  expect(raised.map(({ resource }) => displayResource(resource).flags)).toEqual([['critical', 'high']]);
});

it("applies the institution's limits to a reading that arrives before the node's first answer", async () => {
  await fixture.stopAll();
  fixture.wire = () => Promise.reject(new TypeError('offline'));
  const limits = [{ loinc: '8867-4', unit: '/min', low: 55 }];
  ({ gateway, url } = await fixture.gateway({
    localCodes: parseLocalCodes(JSON.stringify({ version: 1, limits })),
  }));
  await send(52);
  gateway.segmentDue();
  expect(gateway.status().messages).toBe(0);
});

it("keeps an alert through the day's compaction, and does not raise it again once it is acknowledged", async () => {
  await send(70);
  await flush();
  await send(192);
  await sent();
  await send(71);
  await flush();
  fixture.pass(26 * 60 * MINUTE_MS);
  gateway.compact();
  await sent();
  expect(await alerts()).toEqual([[192, 1]]);
  const [alert] = (await fixture.alice.alerts.list({ patient })).alerts;
  await fixture.alice.alerts.acknowledge(patient, [alert!.hit.recordId]);
  expect(await alerts()).toEqual([]);
  expect((await readBack(fixture.maria, patient)).readings).toHaveLength(3);
});

it("applies a doctor's limit to readings that were queued during an outage of more than a day", async () => {
  fixture.wire = () => Promise.reject(new TypeError('offline'));
  await send(70, 95);
  gateway.segment();
  await fixture.alice.alerts.setLimits(patient, { limits: { '8867-4': { low: 50, high: 90 } } });
  fixture.pass(26 * 60 * MINUTE_MS);
  gateway.compact();
  fixture.wire = (_path, forward) => forward();
  await sent();
  expect(await alerts()).toEqual([[95, 1]]);
  await send(48);
  await sent();
  expect(await alerts()).toEqual([
    [48, 1],
    [95, 1],
  ]);
});
