/** The gateway's side of connecting a phone app: everything that needs its account's keys or the ledger. */
import { MINUTE_MS } from '#base';
import { DOMAIN, equalBytes, fromHex, hash, toHex } from '#crypto';
import { readPerson, standing } from '#consensus/ledger';
import { gatewayRequestsSchema, gatewaySchema } from '#node/api';
import type { Connection } from '../../../network/connection.ts';
import { servedDevice } from '../../../keys/keyring/recipients.ts';
import { followState } from '../../../network/ledger/follow-state.ts';
import { findNoteSender, openNote, sealTo, type NoteSender } from '../../../keys/sealed-note.ts';
import type { CallOptions } from '../../../network/transport/call-options.ts';
import {
  appRequestSchema,
  openMessage,
  readGatewayAccount,
  sealMessage,
  type AppAnswer,
  type AppRequest,
} from './messages.ts';

const REQUEST_AGE_MS_MAX = 5 * MINUTE_MS;

/** `ended` is permanent. An `unregistered` or `suspended` device may still become active. */
type DeviceState = 'active' | 'unregistered' | 'suspended' | 'ended';
interface RelayedAnswer {
  readonly id: string;
  readonly box: string | null;
}

export class GatewayAccount {
  readonly #connection: Connection;
  #self: NoteSender | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Whether the node names this account as its gateway, and the pages would accept it. */
  async isAccepted(options: CallOptions = {}): Promise<boolean> {
    const { api, state, keys, nodeId } = this.#connection;
    const { account } = await api.get('/gateway', gatewaySchema, options);
    const person = await followState(
      state,
      (get) => readGatewayAccount(get, keys.id, fromHex(nodeId)),
      options,
    );
    return account === toHex(keys.id) && person !== undefined;
  }

  /**
   * Answers requests until a call to the node fails. `handle` gets only those whose signer may manage the
   * patient's devices, and may get one twice. It returns undefined if it failed.
   */
  async serve(
    handle: (request: AppRequest) => Promise<AppAnswer | undefined>,
    options: CallOptions,
  ): Promise<never> {
    for (let answers: RelayedAnswer[] = []; ;) {
      const { requests } = await this.#connection.api.post(
        '/gateway/answers',
        { answers },
        gatewayRequestsSchema,
        options,
      );
      answers = [];
      for (const { id, from, box } of requests)
        answers.push({ id, box: await this.#answer(fromHex(from), box, handle, options) });
    }
  }

  /** Proves the state of a patient's device, and returns it with the ledger's time. */
  deviceState(
    patient: Uint8Array,
    device: Uint8Array,
    options: CallOptions,
  ): Promise<{ state: DeviceState; timeMs: number }> {
    return followState(
      this.#connection.state,
      (get, { timeMs }): { state: DeviceState; timeMs: number } => {
        const isClosed = readPerson(get, patient)?.status === 'revoked';
        const isServed = servedDevice(get, patient, device) !== undefined;
        const status = readPerson(get, device)?.status ?? 'unregistered';
        if (status === 'unregistered' || status === 'suspended') return { state: status, timeMs };
        return { state: isServed && !isClosed ? 'active' : 'ended', timeMs };
      },
      options,
    );
  }

  /** Seals the secrets of a patient's enrolment to this account. They still open after it replaces its keys. */
  seal(patient: Uint8Array, secrets: Uint8Array): Uint8Array {
    return sealTo(this.#connection, this.#connection.keys.publicKeys, this.#contextOf(patient), secrets);
  }

  /** Undefined if this account did not seal the box for this patient. */
  async open(patient: Uint8Array, box: Uint8Array): Promise<Uint8Array | undefined> {
    const connection = this.#connection;
    this.#self ??= await findNoteSender(connection, connection.keys.id, {}, {});
    const note = openNote(
      connection,
      { from: this.#self, box, context: this.#contextOf(patient) },
      (bytes) => bytes,
    );
    return note.kind === 'opened' ? note.value : undefined;
  }

  #contextOf(patient: Uint8Array): Uint8Array {
    return hash(DOMAIN.gatewayDisk, this.#connection.chainId, patient);
  }

  async #answer(
    from: Uint8Array,
    box: string,
    handle: (request: AppRequest) => Promise<AppAnswer | undefined>,
    options: CallOptions,
  ): Promise<string | null> {
    const connection = this.#connection;
    const sender = await followState(connection.state, (get) => readPerson(get, from), options);
    const request = sender && openMessage(connection, sender, box, appRequestSchema);
    if (sender === undefined || request === undefined) return null;
    const [patient, institution] = [fromHex(request.patient), fromHex(connection.nodeId)];
    const isAllowed = await followState(
      connection.state,
      (get, block) => {
        const owner = readPerson(get, patient);
        return (
          standing(get, patient, from, block).acts.has('devices') &&
          owner?.role === 'patient' &&
          // The gateway serves its institution's patients, and those whom its doctors care for.
          [owner, sender].some(({ home }) => equalBytes(home, institution)) &&
          Math.abs(block.timeMs - request.timeMs) <= REQUEST_AGE_MS_MAX
        );
      },
      options,
    );
    const answer = isAllowed ? await handle(request) : { kind: 'refused' };
    return answer === undefined ? null : sealMessage(connection, sender, { nonce: request.nonce, answer });
  }
}
