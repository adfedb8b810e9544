import { createServer, type AddressInfo, type Server } from 'node:net';
import { Aedes, type Client } from 'aedes';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { GatewayFixture, pulseReadings, readBack } from './gateway-fixture.ts';
import { until } from '../../../until.ts';

let fixture: GatewayFixture;
let broker: Aedes;
let server: Server;
let mqttUrl: string;

beforeEach(async () => {
  fixture = await GatewayFixture.open();
  broker = await Aedes.createBroker();
  server = createServer(broker.handle);
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  mqttUrl = `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterEach(async () => {
  await fixture.close();
  await new Promise<void>((done) => broker.close(done));
  server.close();
});

it('a broker that refuses the connection is retried, and the status says so until it connects', async () => {
  let isOpen = false;
  broker.authenticate = (_client, _name, _password, done) =>
    isOpen ? done(null, true) : done(Object.assign(new Error('starting'), { returnCode: 3 }), false);
  const { gateway } = await fixture.gateway({ mqttUrl });
  await until(() => expect(gateway.status().mqtt).toBe('refused'));
  expect(gateway.status().refusals).toMatchObject({ 'mqtt-connection': expect.any(Number) as number });
  isOpen = true;
  await until(() => expect(gateway.status().mqtt).toBe('connected'));
});

it('a refused subscription does not count as connected, and is retried', async () => {
  let isAllowed = false;
  broker.authorizeSubscribe = (_client, subscription, done) => done(null, isAllowed ? subscription : null);
  const { gateway } = await fixture.gateway({ mqttUrl });
  await until(() => expect(gateway.status().mqtt).toBe('refused'));
  expect(gateway.status().refusals).toMatchObject({ 'mqtt-subscription': expect.any(Number) as number });
  isAllowed = true;
  await until(() => expect(gateway.status().mqtt).toBe('connected'));
});

it('reports a subscription that the broker refuses after a reconnection, and asks again', async () => {
  const connected = new Promise<Client>((resolve) => broker.once('client', resolve));
  const { gateway } = await fixture.gateway({ mqttUrl });
  await until(() => expect(gateway.status().mqtt).toBe('connected'));
  let isAllowed = false;
  broker.authorizeSubscribe = (_client, subscription, done) => done(null, isAllowed ? subscription : null);
  (await connected).close();
  await until(() => expect(gateway.status().mqtt).toBe('refused'));
  isAllowed = true;
  await until(() => expect(gateway.status().mqtt).toBe('connected'));
});

it('uses a client id that the strictest broker accepts', async () => {
  const named = new Promise<string>((resolve) => broker.on('client', ({ id }) => resolve(id)));
  await fixture.gateway({ mqttUrl });
  expect(await named).toMatch(/^[0-9a-zA-Z]{1,23}$/);
});

it('accepts dropped messages once when they are redelivered, and tells the device which are missing, even after a restart', async () => {
  const first = await fixture.gateway();
  const all = pulseReadings(30);
  const part = (from: number, to: number) => all.slice(from - 1, to);
  const answerTo = async (url: string, readings: unknown) =>
    (await fixture.post(url, 'watch-1', readings)).body;
  expect(await answerTo(first.url, part(1, 5))).toEqual({ accepted: 5, flagged: 0, next: 6 });
  expect(await answerTo(first.url, part(21, 25))).toMatchObject({ next: 26, missing: [[6, 20]] });
  expect(await answerTo(first.url, part(10, 12))).toMatchObject({
    next: 26,
    missing: [
      [6, 9],
      [13, 20],
    ],
  });
  await fixture.stop(first.gateway);
  const { gateway, url } = await fixture.gateway();
  // A message that overlaps accepted readings is refused as a replay, even if it also contains missing ones.
  expect(await answerTo(url, part(8, 14))).toMatchObject({
    error: { code: 'replayed', facts: { next: 26 } },
  });
  expect(await answerTo(url, part(6, 9))).toMatchObject({ accepted: 4, missing: [[13, 20]] });
  expect(await answerTo(url, part(13, 20))).toEqual({ accepted: 8, flagged: 0, next: 26 });
  expect(await answerTo(url, part(26, 30))).toEqual({ accepted: 5, flagged: 0, next: 31 });
  gateway.segment();
  await until(() => expect(gateway.status()).toMatchObject({ waiting: 0, messages: 0 }));
  const { readings } = await readBack(fixture.maria, fixture.maria.keys.id);
  expect(readings).toHaveLength(30);
  expect(new Set(readings).size).toBe(30);
});
