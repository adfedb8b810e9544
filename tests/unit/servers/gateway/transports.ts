import { createServer, type AddressInfo } from 'node:net';
import { Aedes } from 'aedes';
import { connectAsync } from 'mqtt';
import {
  answersTopic,
  authenticateMqttMessage,
  readingsTopic,
  type Gateway,
  type GatewayInit,
} from '#servers/gateway';
import type { GatewayFixture, IntakeTestResponse } from './gateway-fixture.ts';
import { until } from '../../../until.ts';

/** A transport from a device to a gateway. */
export interface DeviceTransport {
  readonly gateway: Gateway;
  /** Resolves with the gateway's response to the device. */
  send(source: string, message: string): Promise<IntakeTestResponse>;
  /** For each message acknowledged to the broker, the number of rows on disk at that moment. */
  readonly acknowledged: readonly number[];
  close(): Promise<void>;
}

export async function overHttp(fixture: GatewayFixture): Promise<DeviceTransport> {
  const { gateway, url } = await fixture.gateway();
  return {
    gateway,
    acknowledged: [],
    send: async (source, message) => (await fixture.post(url, source, message)).body,
    close: () => fixture.stop(gateway),
  };
}

export async function overMqtt(
  fixture: GatewayFixture,
  init: Partial<GatewayInit> = {},
): Promise<DeviceTransport> {
  const broker = await Aedes.createBroker();
  const server = createServer(broker.handle);
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  const mqttUrl = `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const acknowledged: number[] = [];
  const { promise: subscribed, resolve } = Promise.withResolvers<void>();
  broker.on('subscribe', (_topics, client) => {
    if (client.id.startsWith('phrgateway')) resolve();
  });
  const { gateway } = await fixture.gateway({ ...init, mqttUrl });
  broker.on('ack', (_packet, client) => {
    if (client?.id.startsWith('phrgateway')) acknowledged.push(gateway.status().messages);
  });
  await subscribed;
  const device = await connectAsync(mqttUrl);
  const answers = new Map<string, IntakeTestResponse[]>();
  device.on('message', (topic, payload) =>
    answers.set(topic, [...(answers.get(topic) ?? []), JSON.parse(payload.toString()) as IntakeTestResponse]),
  );
  await device.subscribeAsync('phr/+/answers');
  return {
    gateway,
    acknowledged,
    async send(source, message) {
      const topic = readingsTopic(source);
      const payload = authenticateMqttMessage(
        fixture.secrets.secretOf(source),
        topic,
        new TextEncoder().encode(message),
      );
      await device.publishAsync(topic, Buffer.from(payload), { qos: 1 });
      return await until(() => {
        const [first, ...more] = answers.get(answersTopic(source)) ?? [];
        if (first === undefined) throw new Error('no answer yet');
        answers.set(answersTopic(source), more);
        return first;
      }, 5);
    },
    async close() {
      await fixture.stop(gateway);
      await device.endAsync(true);
      await new Promise<void>((done) => broker.close(done));
      server.close();
    },
  };
}
