/** A person's side of connecting a phone app: the exchange of codes with the institution's gateway, through the node. */
import { sleep } from '#base';
import { fromHex, toHex } from '#crypto';
import { STATE, type Person } from '#consensus/ledger';
import { gatewayAnswerSchema, gatewaySchema } from '#node/api';
import {
  encodeEnrolmentCode,
  inviteDevice,
  readDeviceAnswer,
  type DeviceAnswer,
} from '../device-enrolment.ts';
import { deviceMonths } from '../device-months.ts';
import type { Connection } from '../../../network/connection.ts';
import { followState } from '../../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../../network/transport/call-options.ts';
import {
  appReplySchema,
  openMessage,
  readGatewayAccount,
  sealMessage,
  type AppAnswer,
  type AppKind,
  type AppRequest,
  type AppStatus,
} from './messages.ts';

/** An app's kits last five years. Each change of the patient's keys derives all of them again. */
const MONTHS_AHEAD = 60;
const DRAIN_MS = 8_000;
const DRAIN_POLL_MS = 500;

type AppConnection =
  | { readonly kind: 'connected'; readonly device: Uint8Array; readonly address: string }
  | { readonly kind: 'unavailable' | 'refused' | 'full' };

type EnrolDevice = (
  init: DeviceAnswer & { patient: Uint8Array; categories: string[]; months: string[] },
  options: CallOptions,
) => Promise<{ device: Uint8Array }>;

export class AppConnections {
  readonly #connection: Connection;
  readonly #enrol: EnrolDevice;

  constructor(connection: Connection, enrol: EnrolDevice) {
    this.#connection = connection;
    this.#enrol = enrol;
  }

  /** Whether this node's institution runs a gateway. */
  async isOffered(options: CallOptions = {}): Promise<boolean> {
    return (await this.#findGateway(options)) !== undefined;
  }

  /** Enrols a new device at the gateway. The address is its secret, and cannot be fetched again. */
  async connect(patient: Uint8Array, app: AppKind, options: CallOptions = {}): Promise<AppConnection> {
    const { backend, chainId, nodeId, clock } = this.#connection;
    const nowMs = clock.now();
    // The gateway reaches the node at its own address.
    const code = inviteDevice(backend, { patient, chainId, nodeId: fromHex(nodeId), nodeUrl: '-', nowMs });
    const offer = await this.#ask(patient, { app, code: encodeEnrolmentCode(code) }, options);
    if (offer === undefined || offer.kind === 'status') return { kind: 'unavailable' };
    if (offer.kind !== 'offer') return offer;
    const keys = readDeviceAnswer(backend, { code, answer: offer.answer, nowMs });
    const plan = { patient, categories: ['vital-signs'], months: deviceMonths(nowMs, MONTHS_AHEAD) };
    const { device } = await this.#enrol({ ...keys, ...plan }, options);
    return { kind: 'connected', device, address: offer.address };
  }

  /** Lists a patient's apps, and has their waiting readings written. Undefined if the gateway does not say. */
  async list(patient: Uint8Array, options: CallOptions = {}): Promise<AppStatus[] | undefined> {
    const answer = await this.#ask(patient, undefined, options);
    return answer?.kind === 'status' ? answer.apps : undefined;
  }

  /** Gives the gateway a few seconds to write a device's waiting readings, which a revocation would lose. */
  async drain(device: Uint8Array, options: CallOptions = {}): Promise<void> {
    const signal = AbortSignal.any([
      AbortSignal.timeout(DRAIN_MS),
      ...(options.signal ? [options.signal] : []),
    ]);
    const isWaiting = (app: AppStatus): boolean => app.device === toHex(device) && app.waiting > 0;
    try {
      const patient = (await this.#connection.state.entry(STATE.person, device, { signal }))?.owner;
      if (!patient) return;
      while ((await this.list(patient, { ...options, signal }))?.some(isWaiting))
        await sleep(DRAIN_POLL_MS, signal);
    } catch {
      // Nothing may prevent the revocation.
    }
  }

  async #findGateway(options: CallOptions): Promise<{ person: Person; timeMs: number } | undefined> {
    const { api, state, nodeId } = this.#connection;
    const { account } = await api.get('/gateway', gatewaySchema, options);
    if (account === null) return undefined;
    return await followState(
      state,
      (get, { timeMs }) => {
        const person = readGatewayAccount(get, fromHex(account), fromHex(nodeId));
        return person && { person, timeMs };
      },
      options,
    );
  }

  async #ask(
    patient: Uint8Array,
    connect: AppRequest['connect'],
    options: CallOptions,
  ): Promise<AppAnswer | undefined> {
    const connection = this.#connection;
    const gateway = await this.#findGateway(options);
    if (gateway === undefined) return undefined;
    const nonce = toHex(connection.backend.random(32));
    const request: AppRequest = { nonce, timeMs: gateway.timeMs, patient: toHex(patient), connect };
    const json = { box: sealMessage(connection, gateway.person, request) };
    const { box } = await connection.api.post('/gateway/requests', json, gatewayAnswerSchema, options);
    const reply = box === null ? undefined : openMessage(connection, gateway.person, box, appReplySchema);
    return reply?.nonce === nonce ? reply.answer : undefined;
  }
}
