import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { SourceIndex, type Gateway } from '#servers/gateway';
import { until } from '../../../until.ts';
import { everyNth } from '../../../tier.ts';
import { GatewayFixture, pulseReadings, readBack } from './gateway-fixture.ts';

let home: GatewayFixture, gateway: Gateway, url: string;
beforeEach(async () => {
  home = await GatewayFixture.open();
  new SourceIndex(home.directory, home.enrolment.keys.root, home.secrets).add('phone');
  ({ gateway, url } = await home.gateway());
});
afterEach(() => home.close());

/** Time passes for everybody but the gateway's machine. */
function pause(ms: number): void {
  home.network.timeMs += ms;
  home.network.commit([]);
}

function sleep(ms: number): void {
  pause(ms);
  home.time.wallMs += ms;
}

async function restart(offsetMs: number): Promise<void> {
  await home.stop(gateway);
  home.time.wallMs = home.network.timeMs + offsetMs;
  ({ gateway, url } = await home.gateway());
}

const disconnect = (): void => void (home.wire = () => Promise.reject(new TypeError('fetch failed')));

async function sendLow(date = home.network.timeMs) {
  const body = JSON.stringify([{ type: 'sgv', sgv: 45, date }]);
  const response = await fetch(`${url}/apps/${home.secrets.secretOf('phone')}`, { method: 'POST', body });
  return { status: response.status, ...((await response.json()) as object) };
}

it.each<[string, () => unknown]>(
  everyNth(2, [
    ['has slept for eight hours', () => sleep(8 * HOUR_MS)],
    ['has slept for two days, and cannot reach its node', () => [sleep(2 * DAY_MS), disconnect()]],
    ['was paused with its clock', () => pause(2 * DAY_MS)],
    ['has jumped ten days ahead', () => (home.time.wallMs += 10 * DAY_MS)],
    ['started a year ahead', () => restart(365 * DAY_MS)],
    ['once started a year ahead', () => restart(365 * DAY_MS).then(() => restart(0))],
  ]),
)('stores readings at their own time and alerts, if the machine %s', async (_, happen) => {
  await happen();
  const timeMs = Math.floor(home.network.timeMs / 1000) * 1000;
  expect((await home.post(url, 'watch', pulseReadings(1, 1, timeMs))).body).toMatchObject({ flagged: 0 });
  expect(await sendLow(timeMs)).toEqual({ status: 200, accepted: 1, skipped: 0 });
  home.wire = (_path, send) => send();
  gateway.segment();
  await until(() => expect(gateway.status().waiting).toBe(0));
  const { readings } = await readBack(home.maria, home.maria.keys.id);
  expect(readings.map((line) => Number(line.split(' ')[2]))).toEqual([timeMs, timeMs]);
  expect((await home.alice.worklist.list()).items.filter(({ isUrgent }) => isUrgent)).toHaveLength(1);
});

it("leaves out an app's readings from the future only while the ledger confirms the time", async () => {
  expect(await sendLow(home.time.wallMs + 2 * DAY_MS)).toEqual({ status: 200, accepted: 0, skipped: 1 });
  home.pass(HOUR_MS);
  pause(2 * DAY_MS);
  disconnect();
  expect(await sendLow()).toMatchObject({ status: 503, error: { code: 'clock-unsettled' } });
});

it("reports a failure while an app's readings cannot be written", async () => {
  const full = vi.spyOn(gateway.file, 'run').mockImplementation(() => {
    throw new Error('database or disk is full');
  });
  expect([(await sendLow()).status, gateway.queueFailure]).toEqual([503, 'queue-failed']);
  full.mockRestore();
  expect([(await sendLow()).status, gateway.queueFailure]).toEqual([200, null]);
});
