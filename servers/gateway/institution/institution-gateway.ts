import { hash } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { MINUTE_MS, sleep } from '#base';
import { fromHex, toHex } from '#crypto';
import {
  ClientError,
  encodeDeviceAnswer,
  readEnrolmentCode,
  type AppAnswer,
  type AppRequest,
  type AppStatus,
} from '#client/sdk';
import { enrolmentNames, ENROLMENTS_MAX, markWithdrawn } from '../enrolment/folders.ts';
import { GatewayError } from '../gateway-error.ts';
import { Gateway, type GatewayInit } from '../gateway.ts';
import { appAddress } from '../intake/app-routes.ts';
import type { PublicListener } from '../intake/http-intake.ts';
import { SourceSecrets } from '../intake/source-secrets.ts';
import {
  createAppEnrolment,
  openAppEnrolment,
  type AppEnrolment,
  type GatewaySite,
} from './app-enrolments.ts';

const APPS_PER_PATIENT_MAX = 6;
/** The usual time until a new device is on the ledger and can sign in. */
const REGISTRATION_MS = 15_000;
/** An enrolment ends if its device is not on the ledger after this long. */
const UNREGISTERED_MS = 30 * MINUTE_MS;
/** The interval between searches for enrolments that have ended while their apps are silent. */
const SWEEP_MS = 10 * MINUTE_MS;
const RETRY_MS = 3_000;
/** How long an upload waits for the ledger's word on its device. */
const CHECK_TIMEOUT_MS = 5_000;

export interface InstitutionGatewayInit
  extends
    GatewaySite,
    PublicListener,
    Pick<
      GatewayInit,
      'port' | 'segmentMs' | 'quietMs' | 'localCodes' | 'clock' | 'fetch' | 'onEnrolment' | 'onFailure'
    > {
  /** The origin at which phones reach this gateway. */
  readonly publicUrl: string;
  /** True at another member's node, which takes the readings of existing apps, but relays no new ones. */
  readonly isAtOtherNode?: boolean;
}

/**
 * The gateway behind "Connect an app". It enrols apps on requests that its node relays, each as a device with
 * keys of its own, and ends an enrolment when the ledger revokes its device.
 */
export class InstitutionGateway {
  readonly gateway: Gateway;
  readonly #init: InstitutionGatewayInit;
  readonly #enrolments: Map<string, AppEnrolment>;
  readonly #ended = new AbortController();
  #loops: Promise<void>[] = [];

  /** @throws GatewayError `account-unfit`, and as `Gateway` does */
  static async open(init: InstitutionGatewayInit): Promise<InstitutionGateway> {
    const account = await init.client.care.gatewayAccount();
    if (init.isAtOtherNode !== true && !(await account.isAccepted()))
      throw new GatewayError('account-unfit', { account: toHex(init.client.keys.id) });
    mkdirSync(init.directory, { recursive: true, mode: 0o700 });
    const enrolments: AppEnrolment[] = [];
    const leftOut: string[] = [];
    for (const name of enrolmentNames(init.directory)) {
      try {
        enrolments.push(await openAppEnrolment(init, account, name));
      } catch (error) {
        if (error instanceof ClientError) throw error;
        leftOut.push(name);
        init.onEnrolment?.({ kind: 'left-out', enrolment: name, error });
      }
    }
    return new InstitutionGateway(init, enrolments, leftOut);
  }

  private constructor(
    init: InstitutionGatewayInit,
    enrolments: readonly AppEnrolment[],
    leftOut: readonly string[],
  ) {
    this.#init = init;
    this.#enrolments = new Map(enrolments.map((one) => [one.name, one]));
    const { directory, host, tls } = init;
    this.gateway = new Gateway({
      ...init,
      backend: init.client.backend,
      enrolments,
      leftOut,
      institution: {
        directory,
        host,
        tls,
        root: init.client.keys.root,
        admits: (name) => this.#admits(name),
      },
      onEnrolment: (event) => {
        if (event.kind === 'ended') this.#enrolments.delete(event.enrolment);
        init.onEnrolment?.(event);
      },
    });
  }

  /** @returns the port */
  async start(): Promise<number> {
    const port = await this.gateway.start();
    this.#loops = [this.#repeat(() => this.sweep(), SWEEP_MS)];
    if (this.#init.isAtOtherNode !== true) this.#loops.push(this.#repeat(() => this.#serve(), RETRY_MS));
    return port;
  }

  async stop(): Promise<void> {
    this.#ended.abort();
    await Promise.all(this.#loops);
    await this.gateway.stop();
  }

  /** The number of enrolments on the disk that could not be opened, or whose last upload failed. */
  get failingEnrolments(): number {
    return enrolmentNames(this.#init.directory).filter((name) => this.gateway.lane(name)?.failure !== null)
      .length;
  }

  /** Ends the enrolments whose devices were revoked or never registered. */
  async sweep(): Promise<void> {
    for (const enrolment of this.#enrolments.values()) await this.#check(enrolment, this.#ended.signal);
  }

  async #repeat(work: () => Promise<void>, pauseMs: number): Promise<void> {
    const { signal } = this.#ended;
    while (!signal.aborted) {
      await work().catch((error: unknown) => this.#report(error));
      await sleep(pauseMs, signal).catch(() => undefined);
    }
  }

  #report(error: unknown): undefined {
    if (!this.#ended.signal.aborted) this.#init.onFailure?.(error, null);
  }

  async #serve(): Promise<void> {
    const account = await this.#init.client.care.gatewayAccount();
    await account.serve((request) => this.#answer(request).catch((error: unknown) => this.#report(error)), {
      signal: this.#ended.signal,
    });
  }

  async #answer({ nonce, patient, timeMs, connect }: AppRequest): Promise<AppAnswer> {
    const own = [...this.#enrolments.values()].filter((one) => toHex(one.patient) === patient);
    if (connect === undefined)
      return { kind: 'status', apps: own.flatMap((one) => this.#statusOf(one) ?? []) };
    const { client, publicUrl } = this.#init;
    const code = readEnrolmentCode(connect.code);
    if (toHex(code.patient) !== patient) return { kind: 'refused' };
    // A request that arrives twice finds its enrolment. The name is logged, so it must not reveal the nonce.
    const name = `app-${hash('sha256', patient + nonce).slice(0, 24)}`;
    let enrolment = own.find((one) => one.name === name);
    if (enrolment === undefined) {
      for (const one of own) await this.#check(one, this.#ended.signal);
      const open = own.filter((one) => this.gateway.lane(one.name)?.isOpen);
      if (open.length >= APPS_PER_PATIENT_MAX) return { kind: 'full' };
      if (this.#enrolments.size >= ENROLMENTS_MAX) {
        this.#report(new GatewayError('sources-full', { enrolmentsMax: ENROLMENTS_MAX }));
        return { kind: 'full' };
      }
      const about = { name, patient: fromHex(patient), app: connect.app, createdMs: timeMs };
      enrolment = createAppEnrolment(this.#init, await client.care.gatewayAccount(), about);
      this.#enrolments.set(name, enrolment);
      this.gateway.add(enrolment, REGISTRATION_MS);
    }
    const { keys, app } = enrolment;
    const address = appAddress(publicUrl, app, new SourceSecrets(keys.root).secretOf(app));
    return { kind: 'offer', answer: encodeDeviceAnswer(client.backend, code, keys), address };
  }

  #statusOf({ name, keys, app }: AppEnrolment): AppStatus | undefined {
    const lane = this.gateway.lane(name);
    if (!lane?.isOpen) return undefined;
    lane.hurry();
    const waiting = lane.queue.waitingOf(app);
    return {
      ...lane.history.activity,
      device: toHex(keys.id),
      app,
      waiting,
      isFailing: lane.failure !== null,
    };
  }

  /** Readings are accepted while the node is unreachable. The ledger still refuses those of a revoked device. */
  async #admits(name: string): Promise<boolean> {
    const enrolment = this.#enrolments.get(name);
    if (enrolment === undefined) return false;
    const signal = AbortSignal.timeout(CHECK_TIMEOUT_MS);
    return await this.#check(enrolment, signal).catch((error: unknown) => {
      if (signal.aborted || error instanceof ClientError) return true;
      throw error;
    });
  }

  /** Whether the enrolment's device is active. Ends the enrolment if it never will be. */
  async #check(
    { name, patient, keys, createdMs, directory }: AppEnrolment,
    signal: AbortSignal,
  ): Promise<boolean> {
    const account = await this.#init.client.care.gatewayAccount();
    const { state, timeMs } = await account.deviceState(patient, keys.id, { signal });
    const isOver = state === 'ended' || (state === 'unregistered' && timeMs - createdMs > UNREGISTERED_MS);
    if (isOver && this.gateway.lane(name)?.hasFiles) markWithdrawn(directory, 'give-up');
    return state === 'active';
  }
}
