import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { fromHex } from '#crypto';
import { QueueDatabase, type Gateway } from '#servers/gateway';
import { ViewerPresence } from '../../../../node/services/viewer-presence.ts';
import { until } from '../../../until.ts';
import {
  expectedPulseLines,
  GATEWAY_NOW_MS,
  GatewayFixture,
  pulseReadings,
  readBack,
} from './gateway-fixture.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
let fixture: GatewayFixture;
afterEach(async () => {
  await fixture.close();
});

const sent = async (gateway: Gateway): Promise<void> =>
  await until(() => expect(gateway.status()).toMatchObject({ waiting: 0, messages: 0, failure: null }));

describe('a gateway that writes infrequently', () => {
  it('flushes pending readings when somebody is viewing the record, and abnormal readings immediately', async () => {
    fixture = await GatewayFixture.open();
    const { network, maria } = fixture;
    const patient = maria.keys.id;
    let asked = 0;
    const looks = new ViewerPresence({
      now: () => fixture.time.wallMs,
      // The first poll times out at once; the second stays open until a viewer appears.
      setTimeout: (run) => {
        asked += 1;
        if (asked === 1) run();
        return () => undefined;
      },
    });
    const { signal } = new AbortController();
    await looks.isViewed(patient, signal);
    fixture.pass(HOUR_MS / 2);
    fixture.wire = async (path, send) => {
      if (!path.endsWith('/watched')) return await send();
      const watched = await looks.isViewed(patient, signal);
      fixture.time.monotonicMs += MINUTE_MS;
      return Response.json({ watched });
    };
    const { gateway, url } = await fixture.gateway({ segmentMs: 2 * MINUTE_MS, quietMs: 6 * HOUR_MS });
    await until(() => expect(asked).toBe(2));
    const first = pulseReadings(50);
    await fixture.post(url, 'watch-1', first);
    fixture.pass(HOUR_MS);
    gateway.segmentDue();
    expect(gateway.status()).toMatchObject({ messages: 1, waiting: 0, anchored: 0 });
    const wire = network.fetchOf();
    const reader = network.clientOver(maria.keys, (input, init) => {
      const { keys = [] } = JSON.parse(typeof init?.body === 'string' ? init.body : '{}') as {
        keys?: string[];
      };
      looks.read(keys.map(fromHex));
      return wire(input, init);
    });
    const list = { patient, categories: ['vital-signs'], keywords: '*' };
    // Listing many patients does not count as watching one of them.
    await reader.records.search(list, { reports: 'openings' });
    gateway.segmentDue();
    expect(gateway.status().messages).toBe(1);
    expect((await reader.records.search(list)).hits).toEqual([]);
    await until(() => expect(gateway.status()).toMatchObject({ messages: 0, waiting: 0, anchored: 1 }));
    expect((await readBack(reader, patient)).readings).toEqual(expectedPulseLines('watch-1', first));
    const unusual = [{ n: 51, timeMs: fixture.time.wallMs, code: '85354-9', values: [180, 110] }];
    await fixture.post(url, 'watch-1', unusual);
    await until(() => expect(gateway.status()).toMatchObject({ messages: 0, waiting: 0, anchored: 2 }));
  });

  it("combines a stream's readings into one segment while the node is down", async () => {
    fixture = await GatewayFixture.open();
    const { gateway, url } = await fixture.gateway();
    fixture.wire = () => Promise.reject(new TypeError('fetch failed'));
    const parts = [
      pulseReadings(20),
      pulseReadings(20, 21, GATEWAY_NOW_MS + MINUTE_MS),
      pulseReadings(20, 41, GATEWAY_NOW_MS + 2 * MINUTE_MS),
    ];
    for (const part of parts) {
      fixture.pass(MINUTE_MS);
      await fixture.post(url, 'watch-1', part);
      gateway.segment();
      await until(() => expect(gateway.status().failure).toBe('unreachable'));
    }
    expect(gateway.status()).toMatchObject({ waiting: 1, messages: 0 });
    fixture.wire = (_path, send) => send();
    await sent(gateway);
    expect(gateway.status().anchored).toBe(1);
    const { readings } = await readBack(fixture.maria, fixture.maria.keys.id);
    expect(readings).toEqual(expectedPulseLines('watch-1', parts.flat()));
  });

  it("writes a day's remaining readings to the daily record, and then counts them as sent", async () => {
    fixture = await GatewayFixture.open();
    const { gateway, url } = await fixture.gateway();
    const parts = [pulseReadings(20), pulseReadings(20, 21, GATEWAY_NOW_MS + MINUTE_MS)];
    await fixture.post(url, 'watch-1', parts[0]);
    gateway.segment();
    await sent(gateway);
    await fixture.post(url, 'watch-1', parts[1]);
    fixture.pass(24 * HOUR_MS);
    gateway.compact();
    await sent(gateway);
    const { readings, objects } = await readBack(fixture.maria, fixture.maria.keys.id);
    expect(readings).toEqual(expectedPulseLines('watch-1', parts.flat()));
    expect(objects.flatMap(({ tags }) => tags)).toEqual(['day']);
    await fixture.stopAll();
    const file = new QueueDatabase(join(fixture.directory, 'queue.sqlite'));
    expect(file.waitingReadings).toEqual({ readings: 0, sources: 0 });
    file.close();
  });
});
