import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { Aedes } from 'aedes';
import { connectAsync, type MqttClient } from 'mqtt';
import {
  authenticateMqttMessage,
  DEVICE_MESSAGE_BYTES_MAX,
  GatewayError,
  MESSAGE_READINGS_MAX,
  readingsTopic,
  runGatewayLoad,
  type Gateway,
} from '#servers/gateway';
import {
  expectedPulseLines,
  GATEWAY_NOW_MS,
  GatewayFixture,
  pulseReadings,
  readBack,
  type IntakeTestResponse,
} from './gateway-fixture.ts';
import { sendTestRequest } from '../../dashboard/harness.ts';
import { until } from '../../../until.ts';

const YEAR_MS = 365 * 24 * 3_600_000;
let fixture: GatewayFixture;
let gateway: Gateway;
let url: string;

const sent = async (): Promise<void> => {
  gateway.segment();
  await until(() => expect(gateway.status()).toMatchObject({ waiting: 0, messages: 0, failure: null }));
};

it('forgets its copies of stored readings after two months, even if the device stays silent', async () => {
  fixture = await GatewayFixture.open();
  onTestFinished(() => fixture.close());
  ({ gateway, url } = await fixture.gateway());
  await fixture.post(url, 'scale', [{ n: 1, timeMs: GATEWAY_NOW_MS, code: '29463-7', value: 70 }]);
  const entry = { type: 'sgv', sgv: 100, date: GATEWAY_NOW_MS };
  await fixture.post(url, 'phone', JSON.stringify([entry]));
  await sent();
  const days = () => gateway.file.count('SELECT count(*) AS n FROM app_history WHERE expires < 1e15');
  gateway.compact();
  expect(days()).toBe(1);
  for (const copies of [1, 0]) {
    fixture.pass(YEAR_MS / 10);
    gateway.compact();
    expect(gateway.lane('default')?.queue.count('anchored')).toBe(2 * copies);
    expect(days()).toBe(0);
  }
});

describe('a refused message', () => {
  beforeAll(async () => {
    fixture = await GatewayFixture.open();
    ({ gateway, url } = await fixture.gateway());
  });
  afterAll(() => fixture.close());

  it("counts for an app's enrolment", async () => {
    const lane = gateway.lane('default')!;
    lane.sources.add('phone');
    const before = lane.refusals['message-malformed'] ?? 0;
    await fetch(`${url}/apps/${fixture.secrets.secretOf('phone')}`, { method: 'POST', body: '{' });
    expect(lane.refusals['message-malformed']).toBe(before + 1);
  });

  it('is not repeated by the simulator if its secret is wrong', async () => {
    const stop = new AbortController();
    let attempts = 0;
    const secretOf = (): string => {
      if (++attempts > 1) stop.abort();
      return 'wrong';
    };
    const load = { url, secretOf, wearables: 1, hz: 1, seconds: 1, seed: 1, startMs: GATEWAY_NOW_MS };
    expect(await runGatewayLoad({ ...load, signal: stop.signal })).toMatchObject({
      sent: 1,
      accepted: 0,
      refusals: { forged: 1 },
    });
  });

  it('is not one whose bearer scheme is in lower case', async () => {
    const headers = { 'phr-source': 'watch', authorization: `bearer ${fixture.secrets.secretOf('watch')}` };
    expect((await fetch(`${url}/v1/status`, { headers })).status).toBe(200);
  });

  it.each([
    ['POST /v1/readings', 'localhost', 200],
    ['POST /v1/readings', 'localhost.rebound.example', 401],
    ['PUT /v1/readings', 'localhost', 404],
  ])('depends on its route and host: %s for %s gets %i', async (request, host, status) => {
    const [method, path] = request.split(' ');
    const headers = {
      host,
      'phr-source': 'band',
      authorization: `Bearer ${fixture.secrets.secretOf('band')}`,
    };
    const json = { readings: pulseReadings(1) };
    const answer = await sendTestRequest(Number(new URL(url).port), { method, path, headers, json });
    expect(answer.status).toBe(status);
  });

  it.each([
    ['not JSON', '{"readings": [', 400, 'message-malformed'],
    ['no readings', '{"readings": []}', 400, 'message-malformed'],
    [
      'a value that is no number',
      [{ n: 1, timeMs: GATEWAY_NOW_MS, code: '8867-4', value: '71' }],
      400,
      'message-malformed',
    ],
    [
      'a value beyond all bounds',
      [{ n: 1, timeMs: GATEWAY_NOW_MS, code: '8867-4', value: 1e300 }],
      400,
      'message-malformed',
    ],
    [
      'an unknown member',
      [{ n: 1, timeMs: GATEWAY_NOW_MS, code: '8867-4', value: 71, note: 'x' }],
      400,
      'message-malformed',
    ],
    [
      'one value where two belong',
      [{ n: 1, timeMs: GATEWAY_NOW_MS, code: '85354-9', value: 120 }],
      400,
      'message-malformed',
    ],
    [
      'a code without bounds',
      [{ n: 1, timeMs: GATEWAY_NOW_MS, code: '1234-5', value: 71 }],
      422,
      'code-unknown',
    ],
    [
      'a unit of another quantity',
      [{ n: 1, timeMs: GATEWAY_NOW_MS, code: '8310-5', value: 98, unit: 'kg' }],
      422,
      'unit-mismatch',
    ],
    ['counters that do not rise', [...pulseReadings(2), ...pulseReadings(1, 2)], 422, 'out-of-order'],
    [
      'more readings than a message may hold',
      pulseReadings(MESSAGE_READINGS_MAX + 1),
      413,
      'message-too-large',
    ],
    [
      'more bytes than a message may have',
      `{"readings": "${'x'.repeat(DEVICE_MESSAGE_BYTES_MAX)}"}`,
      413,
      'message-too-large',
    ],
  ] as [string, unknown, number, string][])(
    'stores no part of a refused message: %s',
    async (what, message, status, code) => {
      const source = what.toLowerCase().replaceAll(' ', '-');
      const before = gateway.status();
      expect(await fixture.post(url, source, message)).toMatchObject({ status, body: { error: { code } } });
      expect(gateway.status()).toMatchObject({
        messages: before.messages,
        refusals: { [code]: (before.refusals[code] ?? 0) + 1 },
      });
      // The counter has not advanced.
      expect((await fixture.post(url, source, pulseReadings(1))).status).toBe(200);
    },
  );
});

describe('over HTTP', () => {
  beforeEach(async () => {
    fixture = await GatewayFixture.open();
    ({ gateway, url } = await fixture.gateway());
  });
  afterEach(() => fixture.close());

  it("refuses a message from an unknown sender or with another source's credentials", async () => {
    const foreign = fixture.secrets.secretOf('watch-2');
    expect(await fixture.post(url, 'watch-1', pulseReadings(1), foreign)).toMatchObject({
      status: 401,
      body: { error: { code: 'forged' } },
    });
    expect((await fixture.post(url, 'watch-1', pulseReadings(1), '')).status).toBe(401);
    expect((await fixture.post(url, 'Watch 1', pulseReadings(1))).status).toBe(401);
    const asPage = await fetch(`${url}/v1/readings`, {
      method: 'POST',
      headers: {
        'phr-source': 'watch-1',
        authorization: `Bearer ${fixture.secrets.secretOf('watch-1')}`,
        origin: 'https://elsewhere.example',
      },
      body: JSON.stringify({ readings: pulseReadings(1) }),
    });
    expect(asPage.status).toBe(401);
    expect(gateway.status()).toMatchObject({ messages: 0, refusals: { forged: 4 } });
  });

  it('refuses a replayed message, and returns the counter to continue from', async () => {
    const readings = pulseReadings(10);
    expect((await fixture.post(url, 'watch-1', readings)).body).toEqual({
      accepted: 10,
      flagged: 0,
      next: 11,
    });
    const replayed = { status: 409, body: { error: { code: 'replayed', facts: { next: 11 } } } };
    expect(await fixture.post(url, 'watch-1', readings)).toMatchObject(replayed);
    expect(await fixture.post(url, 'watch-1', pulseReadings(5, 8))).toMatchObject(replayed);
    // Each source has its own counters.
    expect((await fixture.post(url, 'watch-2', readings)).status).toBe(200);
    await sent();
    expect((await readBack(fixture.maria, fixture.maria.keys.id)).readings).toHaveLength(20);
  });

  it('flags impossible values and times, but still stores the readings', async () => {
    const readings = [
      { n: 1, timeMs: GATEWAY_NOW_MS - 1000, code: '8867-4', value: 999 },
      { n: 2, timeMs: GATEWAY_NOW_MS + YEAR_MS, code: '8867-4', value: 70 },
      { n: 3, timeMs: 0, code: '8867-4', value: 71 },
      { n: 4, timeMs: GATEWAY_NOW_MS, code: '85354-9', values: [60, 90] },
      { n: 5, timeMs: GATEWAY_NOW_MS - 24 * 3_600_000, code: '8867-4', value: 72 },
    ];
    expect((await fixture.post(url, 'watch-1', readings)).body).toEqual({ accepted: 5, flagged: 4, next: 6 });
    await sent();
    const patient = fixture.maria.keys.id;
    const { readings: seen, objects } = await readBack(fixture.maria, patient);
    expect(seen).toEqual(
      [
        `watch-1 8867-4 ${GATEWAY_NOW_MS - 1000} 999 implausible`,
        `watch-1 8867-4 ${GATEWAY_NOW_MS} 70 clock`,
        `watch-1 8867-4 ${GATEWAY_NOW_MS} 71 clock`,
        `watch-1 85354-9 ${GATEWAY_NOW_MS} 60/90 implausible`,
        `watch-1 8867-4 ${GATEWAY_NOW_MS - 24 * 3_600_000} 72`,
      ].toSorted(),
    );
    const claimed = objects.find(({ tags }) => tags.includes('clock'))?.resource.extension?.[0]?.valueString;
    expect(claimed).toBe(`${GATEWAY_NOW_MS + YEAR_MS} 0`);
    expect((await readBack(fixture.maria, patient, 'flag:clock')).readings).toHaveLength(2);
    // An artefact is not a clinical finding, so it is not in the doctor's list of abnormal values.
    expect((await readBack(fixture.maria, patient, 'flag:abnormal')).readings).toEqual([]);
  });

  it('accepts many messages at once, each exactly once', async () => {
    const sources = Array.from({ length: 20 }, (_, i) => `watch-${i}`);
    await Promise.all(sources.map((source) => fixture.post(url, source, pulseReadings(10))));
    await Promise.all(
      sources.map((source) => fixture.post(url, source, pulseReadings(10, 11, GATEWAY_NOW_MS - 30_000))),
    );
    await sent();
    const { readings } = await readBack(fixture.maria, fixture.maria.keys.id);
    expect(readings).toHaveLength(400);
    expect(new Set(readings).size).toBe(400);
  });
});

/** An external broker to use instead of the tests' own, such as mosquitto at `mqtt://127.0.0.1:1883`. */
const BROKER = process.env['PHR_MQTT_BROKER'];

describe('over MQTT', () => {
  let broker: Aedes | undefined;
  let server: Server | undefined;
  let device: MqttClient;
  let mqttUrl: string;
  const answers: IntakeTestResponse[] = [];

  beforeEach(async () => {
    fixture = await GatewayFixture.open();
    mqttUrl = BROKER ?? (await bringBroker());
    device = await connectAsync(mqttUrl);
    answers.length = 0;
    device.on('message', (_topic, payload) =>
      answers.push(JSON.parse(payload.toString()) as IntakeTestResponse),
    );
    await device.subscribeAsync('phr/watch-1/answers');
  });
  afterEach(async () => {
    await fixture.close();
    await device.endAsync(true);
    const open = broker;
    if (open !== undefined) await new Promise<void>((done) => open.close(done));
    server?.close();
  });

  async function bringBroker(): Promise<string> {
    broker = await Aedes.createBroker();
    const own = createServer(broker.handle);
    server = own;
    await new Promise<void>((done) => own.listen(0, '127.0.0.1', done));
    return `mqtt://127.0.0.1:${(own.address() as AddressInfo).port}`;
  }

  const publish = async (readings: unknown, source = 'watch-1', secretOf = source): Promise<void> => {
    const topic = readingsTopic(source);
    const message = new TextEncoder().encode(JSON.stringify({ readings }));
    const payload = authenticateMqttMessage(fixture.secrets.secretOf(secretOf), topic, message);
    await device.publishAsync(topic, Buffer.from(payload), { qos: 1 });
  };
  const connected = async (): Promise<void> => {
    ({ gateway, url } = await fixture.gateway({ mqttUrl }));
    await until(() => expect(gateway.status().mqtt).toBe('connected'));
    await until(async () => {
      await publish([{ n: 1, timeMs: GATEWAY_NOW_MS, code: 'probe', value: 1 }]);
      expect(answers.some(({ error }) => error?.code === 'code-unknown')).toBe(true);
    });
    answers.length = 0;
  };

  it('accepts readings from an authenticated source, tells the source about a replay, and counts other refusals', async () => {
    await connected();
    const readings = pulseReadings(10);
    await publish(readings);
    await until(() => expect(answers).toContainEqual({ accepted: 10, flagged: 0, next: 11 }));
    await publish(readings);
    await until(() => expect(answers.at(-1)?.error).toMatchObject({ code: 'replayed', facts: { next: 11 } }));
    await publish(pulseReadings(1, 11), 'watch-1', 'watch-2');
    await device.publishAsync(readingsTopic('watch-1'), 'no authentication code', { qos: 1 });
    await device.publishAsync(readingsTopic('watch-1'), Buffer.alloc(DEVICE_MESSAGE_BYTES_MAX + 100, 0x78), {
      qos: 1,
    });
    await until(() => expect(gateway.status().refusals).toMatchObject({ forged: 2, 'message-too-large': 1 }));
    await sent();
    expect((await readBack(fixture.maria, fixture.maria.keys.id)).readings).toEqual(
      expectedPulseLines('watch-1', readings),
    );
  });

  it('receives messages that the broker retained while the gateway was down', async () => {
    await connected();
    await publish(pulseReadings(5));
    await until(() => expect(answers).toContainEqual({ accepted: 5, flagged: 0, next: 6 }));
    await fixture.stop(gateway);
    await publish(pulseReadings(5, 6, GATEWAY_NOW_MS - 30_000));
    ({ gateway, url } = await fixture.gateway({ mqttUrl }));
    await until(() => expect(answers.at(-1)).toMatchObject({ accepted: 5, next: 11 }));
    await sent();
    expect((await readBack(fixture.maria, fixture.maria.keys.id)).readings).toHaveLength(10);
  });

  it('does not connect to a remote broker without TLS', async () => {
    const started = fixture.gateway({ mqttUrl: 'mqtt://broker.example' });
    await expect(started).rejects.toThrow(GatewayError);
    await expect(started).rejects.toMatchObject({ code: 'transport-insecure' });
  });
});
