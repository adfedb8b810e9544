/** A server without an index forgets what has left a chart, although it no longer proves each cached record every minute. */
import { afterEach, expect, it, vi } from 'vitest';
import { MINUTE_MS } from '#base';
import { GLUCOSE, monthAt } from '#client/clinical';
import { ChartCache } from '../../../../servers/fhir/account/chart-cache.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { eraseAccount, eraseRecords } from '../../sdk/support/erasure.ts';
import { Sensor } from '../../sdk/support/sensor.ts';

afterEach(() => void vi.restoreAllMocks());

async function openCache() {
  const { network, maria, alice } = await openClinic();
  const patient = maria.keys.id;
  const cache = new ChartCache(alice, patient);
  let nowMs = Date.now();
  const afterQuietMinute = async (): Promise<number> => {
    vi.spyOn(Date, 'now').mockReturnValue((nowMs += MINUTE_MS + 1));
    return (await cache.view('all', {})).byType.get('Observation')?.length ?? 0;
  };
  const add = () =>
    maria.chart().create({ resourceType: 'Observation', status: 'final', code: { text: 'Mood' } });
  return { network, maria, alice, cache, add, afterQuietMinute };
}

it('proves its records again only after an erasure', async () => {
  const { network, maria, alice, add, afterQuietMinute } = await openCache();
  const { recordId } = await add();
  expect(await afterQuietMinute()).toBe(1);
  const anchored = vi.spyOn(alice.records, 'anchored');
  expect([await afterQuietMinute(), anchored.mock.calls.length]).toEqual([1, 0]);
  await eraseRecords(network, maria, [recordId]);
  expect(await afterQuietMinute()).toBe(0);
});

it('forgets a provisional record that was replaced', async () => {
  const { network, maria, cache, afterQuietMinute } = await openCache();
  const sensor = new Sensor(network, maria);
  await sensor.enrol([monthAt(network.timeMs)]);
  const segment = (...values: number[]) => [sensor.segment(GLUCOSE.code, network.timeMs, values)];
  await sensor.write(segment(6), { isProvisional: true });
  expect(await afterQuietMinute()).toBe(1);
  const { size } = cache;
  await sensor.write(segment(6, 7), { isReplacing: true });
  expect([await afterQuietMinute(), cache.size]).toEqual([1, size]);
});

it('forgets the records of an erased person', async () => {
  const { network, maria, cache, add, afterQuietMinute } = await openCache();
  await add();
  expect(await afterQuietMinute()).toBe(1);
  await eraseAccount(network, maria);
  await afterQuietMinute().catch(() => undefined);
  expect(cache.size).toBe(0);
});
