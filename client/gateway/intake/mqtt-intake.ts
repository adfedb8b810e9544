import { connect, type IPublishPacket, type MqttClient } from 'mqtt';
import { utf8 } from '#crypto';
import { isLoopback } from '#client/sdk';
import { GatewayError } from '../gateway-error.ts';
import { DEVICE_MESSAGE_BYTES_MAX } from './device-reading.ts';
import type { IntakeRouter } from './router.ts';

const TOPIC = /^phr\/([^/]+(?:\/[^/]+)?)\/readings$/;
const SUBSCRIPTIONS = ['phr/+/readings', 'phr/+/+/readings'];
/** The broker keeps these: nothing that anybody sends has a place now. */
const KEPT: ReadonlySet<string> = new Set(['queue-full', 'queue-failed']);
const CONNECT_TIMEOUT_MS = 10_000;
const RETRY_MS = 2_000;
/** Of a subscription that the broker refuses (MQTT 3.1.1, 3.9.3). */
const REFUSED = 0x80;

/** `refused`: the broker answers, and does not let this gateway in or does not give it the readings. */
export type MqttState = 'connected' | 'away' | 'refused';

/** Where a source publishes its readings, by its address. */
export const readingsTopic = (address: string): string => `phr/${address}/readings`;
/** Where the gateway answers it: `{accepted, flagged, next}` or `{error: {code, facts}}`. */
export const answersTopic = (address: string): string => `phr/${address}/answers`;

export interface MqttIntakeInit {
  readonly router: IntakeRouter;
  /** `mqtts://...`, or `mqtt://` to a broker on this machine. */
  readonly url: string;
  readonly password?: string | undefined;
  /** Under which the broker keeps messages while the gateway is away. */
  readonly clientId: string;
}

/**
 * Readings over MQTT with QoS 1: a message is acknowledged to the broker when it is on the gateway's disk, so that
 * the broker keeps and repeats what a dead gateway did not take. What is refused is acknowledged too, or it would stand
 * in the way of everybody else’s; its source learns of it on its answers topic, and keeps and repeats what it may. While
 * the disk takes nothing at all, no message is taken or acknowledged, and the broker repeats all of them in their order
 * (MQTT 3.1.1, 4.4 and 4.6).
 */
export class MqttIntake {
  readonly #init: MqttIntakeInit;
  #client: MqttClient | undefined;
  #state: MqttState = 'away';
  #retry: NodeJS.Timeout | undefined;
  /** Why nothing more is taken until the broker repeats what it keeps. */
  #held: GatewayError | undefined;

  /** @throws GatewayError `transport-insecure` */
  constructor(init: MqttIntakeInit) {
    const url = new URL(init.url);
    if (url.protocol !== 'mqtts:' && !(url.protocol === 'mqtt:' && isLoopback(url)))
      throw new GatewayError('transport-insecure');
    this.#init = init;
  }

  /** Goes on trying by itself when the broker is away, and when it refuses. */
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
    // Before the first packet: what a broker has kept for us comes right after the greeting.
    client.handleMessage = (packet, done) => void this.#takeAndAnswer(packet, done);
    client.on('error', (error) => {
      // A broker that answers has a code for its refusal (3.2.2.3); one that is away has none of these.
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

  /** Asks again as long as the broker refuses: who runs it may give the right later. */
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

  /** Resolves when the message may be acknowledged; rejects when the broker is to keep it. */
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
      // Nobody who can not name a source's secret is answered in its name.
      if (code !== 'forged' && code !== 'source-unknown') this.#answer(address, { error: { code, facts } });
    }
  }

  /** A broker repeats what was not acknowledged on a new connection alone. */
  #hold(error: GatewayError): void {
    this.#held = error;
    this.#client?.stream.destroy();
  }

  #answer(address: string, json: unknown): void {
    this.#client?.publish(answersTopic(address), JSON.stringify(json), { qos: 0 }, () => undefined);
  }
}
