import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Aedes } from 'aedes';
import { connectAsync } from 'mqtt';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import {
  authenticateMqttMessage,
  listEnrolments,
  openEnrolments,
  readingsTopic,
  withdrawEnrolment,
  type Gateway,
} from '#servers/gateway';
import {
  expectedPulseLines,
  GATEWAY_FIXTURE_PASSPHRASE,
  GatewayFixture,
  pulseReadings,
  readBack,
} from './gateway-fixture.ts';
import { until } from '../../../until.ts';

/**
 * All tests share one fixture, because each passphrase derivation takes a second. Every test has its own
 * device.
 */
let fixture: GatewayFixture;
let device: string;
let devices = 0;
beforeAll(async () => {
  fixture = await GatewayFixture.open();
  await fixture.enrol('bed-2');
  await fixture.enrol('bed-3');
});
beforeEach(() => {
  devices += 1;
  device = `watch-${devices}`;
});
afterEach(() => fixture.stopAll());
afterAll(() => fixture.close());

const other = (name: string) => {
  const found = fixture.others.get(name);
  if (found === undefined) throw new Error(`nobody is in ${name}`);
  return found;
};
const secretIn = (bed: string): string => other(bed).secrets.secretOf(device);
const post = (url: string, bed: string, readings: unknown) =>
  fixture.post(url, `${bed}/${device}`, readings, secretIn(bed));
const arrived = async (bed: string, count: number): Promise<void> =>
  await until(async () => {
    const { client } = other(bed);
    const { readings } = await readBack(client, client.keys.id, `source:${device}`);
    expect(readings).toHaveLength(count);
  });
const sent = async (gateway: Gateway): Promise<void> =>
  await until(() => expect(gateway.status()).toMatchObject({ waiting: 0, messages: 0, failure: null }));

describe('a gateway of several patients', () => {
  it("writes each patient's readings only to that patient, once, across a restart with the node down", async () => {
    const first = await fixture.gateway();
    fixture.wire = () => Promise.reject(new TypeError('no route'));
    const readings = pulseReadings(10);
    await fixture.post(first.url, device, readings);
    await post(first.url, 'bed-2', readings.slice(0, 4));
    await post(first.url, 'bed-3', readings.slice(0, 7));
    first.gateway.segment();
    await until(() => expect(first.gateway.status().failure).toBe('unreachable'));
    await fixture.stop(first.gateway);
    fixture.wire = (_path, send) => send();
    const second = await fixture.gateway();
    await sent(second.gateway);
    for (const [client, count] of [
      [fixture.maria, 10],
      [other('bed-2').client, 4],
      [other('bed-3').client, 7],
    ] as const) {
      const { readings: seen } = await readBack(client, client.keys.id, `source:${device}`);
      expect(seen).toEqual(expectedPulseLines(device, readings.slice(0, count)));
    }
    // Counters belong to a source within a lane, so the same name in another lane has its own counter.
    expect((await post(second.url, 'bed-2', pulseReadings(1, 5))).status).toBe(200);
    expect((await post(second.url, 'bed-3', pulseReadings(1, 5))).body.error?.code).toBe('replayed');
  });

  it("lets a device write only to its own patient's record, even if the request targets another patient", async () => {
    const { gateway, url } = await fixture.gateway();
    const secret = secretIn('bed-2');
    for (const address of [`bed-3/${device}`, device, `default/${device}`])
      expect(await fixture.post(url, address, pulseReadings(1), secret), address).toMatchObject({
        status: 401,
        body: { error: { code: 'forged' } },
      });
    const named = (patient: Uint8Array): string =>
      JSON.stringify({ readings: pulseReadings(1), patient: toHex(patient) });
    expect(await post(url, 'bed-2', named(fixture.maria.keys.id))).toMatchObject({
      status: 403,
      body: { error: { code: 'other-patient' } },
    });
    expect(gateway.status().messages).toBe(0);
    expect((await post(url, 'bed-2', named(other('bed-2').client.keys.id))).status).toBe(200);
  });

  it('reports a device that nobody enrolled as unknown', async () => {
    const { gateway, url } = await fixture.gateway();
    expect(await fixture.post(url, `bed-9/${device}`, pulseReadings(1))).toMatchObject({
      status: 401,
      body: { error: { code: 'source-unknown' } },
    });
    for (const address of ['bed-2/', '/watch-1', 'bed-2/watch-1/x', '../../bed-2', ''])
      expect((await fixture.post(url, address, pulseReadings(1), 'x')).body.error?.code, address).toBe(
        'forged',
      );
    expect(gateway.status().refusals).toMatchObject({ 'source-unknown': 1, forged: 5 });
  });

  it("does not reveal another patient’s lane in a device's status", async () => {
    const { url } = await fixture.gateway();
    await fixture.post(url, device, pulseReadings(3));
    const headers = { 'phr-source': `bed-2/${device}`, authorization: `Bearer ${secretIn('bed-2')}` };
    const status = (await (await fetch(`${url}/v1/status`, { headers })).json()) as object;
    expect(status).toMatchObject({ messages: 0 });
    expect(JSON.stringify(status)).not.toContain('bed-3');
  });

  it('opens every enrolment with the passphrase, each with its own keys, and skips a damaged one', async () => {
    const init = {
      backend: fixture.network.backend,
      directory: fixture.directory,
      passphrase: GATEWAY_FIXTURE_PASSPHRASE,
    };
    const { enrolments, leftOut } = await openEnrolments(init);
    expect(enrolments.map(({ name }) => name)).toEqual(['default', 'bed-2', 'bed-3']);
    expect(leftOut).toEqual([]);
    expect(new Set(enrolments.map(({ keys }) => toHex(keys.id))).size).toBe(3);
    const file = join(fixture.directory, 'enrolments', 'bed-2', 'gateway.json');
    const sound = readFileSync(file);
    expect(sound.includes(Buffer.from(other('bed-2').enrolment.keys.root))).toBe(false);
    writeFileSync(file, '{}');
    const after = await openEnrolments(init);
    expect(after.enrolments.map(({ name }) => name)).toEqual(['default', 'bed-3']);
    expect(after.leftOut).toMatchObject([{ name: 'bed-2', error: { code: 'disk-damaged' } }]);
    writeFileSync(file, sound);
    await expect(openEnrolments({ ...init, passphrase: 'not this one' })).rejects.toMatchObject({
      code: 'open-failed',
    });
  });
});

describe('over MQTT', () => {
  it("accepts a device's readings on its own patient's topic, and refuses them on another's", async () => {
    const broker = await Aedes.createBroker();
    const server = createServer(broker.handle);
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
    const mqttUrl = `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const wearable = await connectAsync(mqttUrl);
    const answers: string[] = [];
    wearable.on('message', (topic, payload) => answers.push(`${topic} ${payload.toString()}`));
    await wearable.subscribeAsync('phr/+/+/answers');
    try {
      const { gateway } = await fixture.gateway({ mqttUrl });
      const publish = async (address: string, bed: string, n: number, inside = address): Promise<void> => {
        const message = new TextEncoder().encode(JSON.stringify({ readings: pulseReadings(1, n) }));
        const payload = authenticateMqttMessage(secretIn(bed), readingsTopic(inside), message);
        await wearable.publishAsync(readingsTopic(address), Buffer.from(payload), { qos: 1 });
      };
      let n = 0;
      await until(async () => {
        await publish(`bed-2/${device}`, 'bed-2', (n += 1));
        expect(answers).toContainEqual(expect.stringContaining(`phr/bed-2/${device}/answers {"accepted":1`));
      });
      await publish(`bed-3/${device}`, 'bed-2', 1);
      await publish(`bed-3/${device}`, 'bed-2', 1, `bed-2/${device}`);
      await publish(device, 'bed-2', 1);
      await publish(`bed-9/${device}`, 'bed-2', 1);
      await until(() => expect(gateway.status().refusals).toMatchObject({ forged: 3, 'source-unknown': 1 }));
      // The refused message was not stored, or this counter would already be used. A refusal does not delay
      // later messages.
      await publish(`bed-3/${device}`, 'bed-3', 1);
      const accepted = `phr/bed-3/${device}/answers {"accepted":1,"flagged":0,"next":2}`;
      await until(() => expect(answers).toContain(accepted));
      expect(answers.filter((one) => one.includes('bed-3'))).toEqual([accepted]);
    } finally {
      await wearable.endAsync(true);
      await new Promise<void>((done) => broker.close(done));
      server.close();
    }
  });
});

describe('an enrolment that ends', () => {
  it('does not affect other enrolments when one patient revokes it', async () => {
    const { gateway, url } = await fixture.gateway();
    const { client, enrolment } = other('bed-2');
    await client.care.revokeDevice(enrolment.keys.id);
    for (const bed of ['bed-2', 'bed-3']) await post(url, bed, pulseReadings(5));
    gateway.segment();
    await until(() => expect(gateway.status().enrolments['bed-2']).toMatch(/forbidden|sender-not-active/));
    await arrived('bed-3', 5);
    expect(gateway.status().enrolments).toMatchObject({ default: null, 'bed-3': null });
  });

  it('stops accepting readings when withdrawn, sends its backlog, and is then forgotten', async () => {
    const { gateway, url } = await fixture.gateway();
    await post(url, 'bed-3', pulseReadings(5));
    withdrawEnrolment(fixture.directory, 'bed-3');
    expect((await post(url, 'bed-3', pulseReadings(5, 6))).body.error?.code).toBe('source-unknown');
    gateway.segment();
    await arrived('bed-3', 5);
    await until(async () => {
      await gateway.scanEnrolments();
      expect(Object.keys(gateway.status().enrolments)).toEqual(['default', 'bed-2']);
    });
    expect(listEnrolments(fixture.directory).map(({ name }) => name)).toEqual(['default', 'bed-2']);
    expect(existsSync(join(fixture.directory, 'enrolments', 'bed-3'))).toBe(false);
    expect(() => withdrawEnrolment(fixture.directory, 'bed-3')).toThrow('not-enrolled');
  });
});
