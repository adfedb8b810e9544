import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import {
  DEVICE_MESSAGE_BYTES_MAX,
  DiskCipher,
  EnrolmentQueue,
  GatewayError,
  QueueDatabase,
} from '#servers/gateway';
import { overHttp, overMqtt, type DeviceTransport } from './transports.ts';
import { expectedPulseLines, GatewayFixture, pulseReadings, readBack } from './gateway-fixture.ts';
import { until } from '../../../until.ts';

/** A device's burst allowance, in messages of the largest size. */
const BURST_MESSAGES = 64;
const SOURCES_MAX = 4_096;
let fixture: GatewayFixture;

/** A reading padded to the maximum message size. */
const large = (n: number): string =>
  JSON.stringify({ readings: pulseReadings(1, n) }).padEnd(DEVICE_MESSAGE_BYTES_MAX, ' ');
const small = (n: number): string => JSON.stringify({ readings: pulseReadings(1, n) });
const arrived = async (source: string): Promise<string[]> =>
  (await readBack(fixture.maria, fixture.maria.keys.id, `source:${source}`)).readings;

describe.each([
  ['HTTP', overHttp],
  ['MQTT', overMqtt],
])('over %s', (name, open) => {
  let transport: DeviceTransport;
  const device = (what: string): string => `${what}-${name.toLowerCase()}`;
  const sent = async (): Promise<void> => {
    const { gateway } = transport;
    gateway.segment();
    await until(() => expect(gateway.status()).toMatchObject({ messages: 0, waiting: 0, failure: null }));
  };
  beforeAll(async () => {
    fixture = await GatewayFixture.open();
  });
  afterEach(async () => {
    vi.restoreAllMocks();
    await transport.close();
  });
  afterAll(() => fixture.close());

  it('a device that sends too fast is told when to retry, loses nothing, and delays no other device', async () => {
    transport = await open(fixture);
    const [noisy, quiet] = [device('noisy'), device('quiet')];
    for (let n = 1; n <= BURST_MESSAGES; n += 1)
      expect(await transport.send(noisy, large(n)), String(n)).toEqual({
        accepted: 1,
        flagged: 0,
        next: n + 1,
      });
    const before = transport.gateway.status();
    const { error } = await transport.send(noisy, large(BURST_MESSAGES + 1));
    expect(error?.code).toBe('too-fast');
    const retryMs = Number(error?.facts?.['retryMs']);
    expect(retryMs).toBeGreaterThan(0);
    expect(retryMs).toBeLessThan(60_000);
    expect((await transport.send(quiet, small(1))).accepted).toBe(1);
    expect(transport.gateway.status()).toMatchObject({
      messages: before.messages + 1,
      refusals: { 'too-fast': 1 },
    });
    // An early retry is refused, and the same message is accepted after the stated time.
    fixture.pass(retryMs / 2);
    expect((await transport.send(noisy, large(BURST_MESSAGES + 1))).error?.code).toBe('too-fast');
    fixture.pass(retryMs / 2);
    expect((await transport.send(noisy, large(BURST_MESSAGES + 1))).next).toBe(BURST_MESSAGES + 2);
    await sent();
    const expected = Array.from({ length: BURST_MESSAGES + 1 }, (_, i) => pulseReadings(1, i + 1)).flat();
    expect((await arrived(noisy)).toSorted()).toEqual(expectedPulseLines(noisy, expected));
    expect(await arrived(quiet)).toHaveLength(1);
  });

  it('a message that could not be written to disk is not acknowledged, and is redelivered in order', async () => {
    transport = await open(fixture);
    const source = device('patient-one');
    const { gateway } = transport;
    let failures = 0;
    const transaction = Reflect.get(QueueDatabase.prototype, 'transaction');
    vi.spyOn(QueueDatabase.prototype, 'transaction').mockImplementation(function fails(
      this: QueueDatabase,
      work,
    ) {
      failures += 1;
      if (failures === 1) throw new GatewayError('queue-failed');
      return transaction.call(this, work) as never;
    });
    if (name === 'HTTP') {
      expect((await transport.send(source, small(1))).error?.code).toBe('queue-failed');
      expect(gateway.status()).toMatchObject({ messages: 0, failure: 'queue-failed' });
      expect(await transport.send(source, small(1))).toEqual({ accepted: 1, flagged: 0, next: 2 });
    } else {
      const answers = await Promise.all([1, 2, 3].map((n) => transport.send(source, small(n))));
      expect(answers.map(({ next }) => next).toSorted()).toEqual([2, 3, 4]);
      expect(gateway.status().refusals).toEqual({ 'queue-failed': 1 });
      await until(() => expect(transport.acknowledged).toHaveLength(3));
      // Each message was on disk before it was acknowledged.
      for (const [i, rows] of transport.acknowledged.entries()) expect(rows).toBeGreaterThan(i);
    }
    expect(gateway.status().failure).toBeNull();
    await sent();
    expect(await arrived(source)).toHaveLength(name === 'HTTP' ? 1 : 3);
  });

  it('a new device is refused once the gateway has its maximum number of counters, and known devices continue', async () => {
    const file = new QueueDatabase(join(fixture.directory, 'queue.sqlite'));
    const seal = new DiskCipher(fixture.enrolment.keys.root);
    const { lane } = new EnrolmentQueue(file, { name: 'default', seal, recordIdOf: (nonce) => nonce });
    const known = device('known');
    const names = [seal.pseudonym(known), ...Array.from({ length: SOURCES_MAX }, (_, i) => `other-${i}`)];
    file.transaction(() => {
      for (const one of names.slice(0, SOURCES_MAX - file.sources))
        file.run('INSERT INTO counters VALUES (?, ?, 1, 0)', lane, one);
    });
    expect(file.sources).toBe(SOURCES_MAX);
    file.close();
    transport = await open(fixture);
    const refused = { error: { code: 'sources-full', facts: { sourcesMax: SOURCES_MAX } } };
    for (let n = 1; n <= 25; n += 1)
      expect(await transport.send(device('one-more'), small(n))).toEqual(refused);
    expect((await transport.send(known, small(2))).next).toBe(3);
    expect(transport.gateway.status().refusals).toEqual({ 'sources-full': 25 });
  });
});
