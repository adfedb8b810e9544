import { connect, type IPublishPacket, type MqttClient } from 'mqtt';
import { utf8 } from '#crypto';
import { isLoopback } from '#client/sdk';
import { GatewayError } from '../gateway-error.ts';
import { DEVICE_MESSAGE_BYTES_MAX } from './device-reading.ts';
import type { IntakeRouter } from './router.ts';

const TOPIC = /^phr\/([^/]+(?:\/[^/]+)?)\/readings$/;
const SUBSCRIPTIONS = ['phr/+/readings', 'phr/+/+/readings'];
/** Errors that affect every source. The message is left unacknowledged, so that the broker keeps it. */
const KEPT: ReadonlySet<string> = new Set(['queue-full', 'queue-failed']);
const CONNECT_TIMEOUT_MS = 10_000;
const RETRY_MS = 2_000;
/** The return code of a refused subscription (MQTT 3.1.1, 3.9.3). */
const REFUSED = 0x80;

/** `refused`: the broker is reachable, but refuses this gateway's connection or subscription. */
export type MqttState = 'connected' | 'away' | 'refused';

/** The topic on which the source with this address publishes its readings. */
export const readingsTopic = (address: string): string => `phr/${address}/readings`;
/** The topic on which the gateway replies with `{accepted, flagged, next}` or `{error: {code, facts}}`. */
export const answersTopic = (address: string): string => `phr/${address}/answers`;

export interface MqttIntakeInit {
  readonly router: IntakeRouter;
  /** `mqtts://...`, or `mqtt://` to a broker on this machine. */
  readonly url: string;
  readonly password?: string | undefined;
  /** The id under which the broker keeps messages while the gateway is offline. */
  readonly clientId: string;
}

/**
 * Receives readings over MQTT with QoS 1. A message is acknowledged only once it is on the gateway's disk, so
 * the broker redelivers whatever a crashed gateway did not store. Rejected messages are acknowledged too, or
 * they would block the messages of other sources. The source sees the error on its answers topic and can
 * resend. While the queue is full or cannot be written, no message is acknowledged, and the broker redelivers
 * all of them in order (MQTT 3.1.1, 4.4 and 4.6).
 */
export class MqttIntake {
  readonly #init: MqttIntakeInit;
  #client: MqttClient | undefined;
  #state: MqttState = 'away';
  #retry: NodeJS.Timeout | undefined;
  /**
   * While this error is set, all messages are left unacknowledged. The broker redelivers them on the next
   * connection.
   */
  #held: GatewayError | undefined;

  /** @throws GatewayError `transport-insecure` */
  constructor(init: MqttIntakeInit) {
    const url = new URL(init.url);
    if (url.protocol !== 'mqtts:' && !(url.protocol === 'mqtt:' && isLoopback(url)))
      throw new GatewayError('transport-insecure');
    this.#init = init;
  }

  /** Connects, and keeps retrying while the broker is unreachable or refuses. */
  start(): void {
    const { url, clientId, password } = this.#init;
    const client = connect(url, {
      clientId,
      ...(password !== undefined && { password }),
      clean: false,
      connectTimeout: CONNECT_TIMEOUT_MS,
      reconnectPeriod: RETRY_MS,
      reconnectOnConnackError: true,
      // Otherwise the library remembers the topics and answers `subscribe` after a reconnection without asking the broker.
      resubscribe: false,
    });
    this.#client = client;
    // Set this before the first packet, because the broker sends its stored messages right after the
    // handshake.
    client.handleMessage = (packet, done) => void this.#takeAndAnswer(packet, done);
    client.on('error', (error) => {
      // A broker's refusal has a numeric code (MQTT 3.1.1, 3.2.2.3). A network error does not.
      const isRefusal = 'code' in error && typeof error.code === 'number';
      this.#state = isRefusal ? 'refused' : 'away';
      this.#init.router.refused('', isRefusal ? 'mqtt-connection' : 'unreachable');
    });
    client.on('reconnect', () => {
      this.#held = undefined;
    });
    client.on('connect', () => this.#subscribe(client));
    client.on('close', () => {
      clearTimeout(this.#retry);
      if (this.#state === 'connected') this.#state = 'away';
    });
  }

  /** Keeps retrying while the broker refuses, because its operator may grant the right later. */
  #subscribe(client: MqttClient): void {
    client.subscribe(SUBSCRIPTIONS, { qos: 1 }, (error, granted = []) => {
      if (!client.connected) return;
      const isRefused = error !== null || granted.some(({ qos }) => Number(qos) >= REFUSED);
      this.#state = isRefused ? 'refused' : 'connected';
      if (!isRefused) return;
      this.#init.router.refused('', 'mqtt-subscription');
      this.#retry = setTimeout(() => this.#subscribe(client), RETRY_MS);
    });
  }

  get state(): MqttState {
    return this.#state;
  }

  async stop(): Promise<void> {
    clearTimeout(this.#retry);
    await this.#client?.endAsync(true);
  }

  async #takeAndAnswer(packet: IPublishPacket, done: (error?: Error) => void): Promise<void> {
    let failure: Error | undefined;
    try {
      await this.#take(packet);
    } catch (error) {
      failure = error instanceof Error ? error : new GatewayError('queue-failed');
    }
    done(failure);
  }

  /** Resolves if the message can be acknowledged. Rejects if the broker should keep it. */
  async #take({ topic, payload }: IPublishPacket): Promise<void> {
    if (this.#held !== undefined) throw this.#held;
    const address = TOPIC.exec(topic)?.[1] ?? '';
    const { router } = this.#init;
    try {
      const bytes = typeof payload === 'string' ? utf8(payload) : payload;
      if (bytes.length > DEVICE_MESSAGE_BYTES_MAX + 64)
        throw new GatewayError('message-too-large', { bytesMax: DEVICE_MESSAGE_BYTES_MAX });
      const entry = router.route(address);
      const message = entry.openMessage(topic, bytes);
      this.#answer(address, await entry.accept(message));
    } catch (error) {
      if (!(error instanceof GatewayError)) throw error;
      const { code, facts } = error;
      router.refused(address, code);
      if (KEPT.has(code)) {
        this.#hold(error);
        throw error;
      }
      // Do not reply on a source's topic to a sender who does not have its secret.
      if (code !== 'forged' && code !== 'source-unknown') this.#answer(address, { error: { code, facts } });
    }
  }

  /** Drops the connection, because a broker redelivers unacknowledged messages only on a new one. */
  #hold(error: GatewayError): void {
    this.#held = error;
    this.#client?.stream.destroy();
  }

  #answer(address: string, json: unknown): void {
    this.#client?.publish(answersTopic(address), JSON.stringify(json), { qos: 0 }, () => undefined);
  }
}
