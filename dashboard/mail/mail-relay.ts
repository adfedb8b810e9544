/** The institution's mail server. It is checked while no mail is due, so that no alert has to discover a fault. */
import { HOUR_MS, MINUTE_MS } from '#base';
import { monotonicTime, type Clock, type Logger } from '#node/services';
import {
  MailError,
  readMailPassword,
  sendMail,
  verifyMailServer,
  type MailOptions,
  type OutgoingMail,
} from './smtp-client.ts';

const FIRST_CHECK_MS = MINUTE_MS;
const CHECK_MS = HOUR_MS;
const OUTAGE_CHECK_MS = 30_000;
/** Minimum time between attempts with a refused password, because directories lock an account after a few. */
const PASSWORD_RETRY_MS = 10 * MINUTE_MS;

interface MailRelayInit {
  readonly options: MailOptions;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onRecovery: () => void;
}

interface PasswordRefusal {
  readonly password: string | undefined;
  readonly error: MailError;
  readonly atMs: number;
  /** The first urgent mail after a refusal is tried at once. */
  readonly hasTriedUrgent: boolean;
}

export class MailRelay {
  readonly #init: MailRelayInit;
  #fault: MailError | undefined;
  #refusal: PasswordRefusal | undefined;
  /** Undefined while a check is under way. */
  #cancelCheck: (() => void) | undefined;
  #isStopped = false;

  constructor(init: MailRelayInit) {
    this.#init = init;
    this.#checkAfter(FIRST_CHECK_MS);
  }

  /** Why the node cannot connect or sign in. */
  get fault(): MailError | undefined {
    return this.#fault;
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelCheck?.();
  }

  /** @throws MailError */
  async send(mail: OutgoingMail, isUrgent: boolean, signal: AbortSignal): Promise<void> {
    try {
      await this.#attempt(isUrgent, () => sendMail(this.#init.options, mail, signal));
    } catch (error) {
      // A single address can make a server hang up, so only a check decides that there is an outage.
      const isSuspect = error instanceof MailError && !error.isRefusal && !error.isSenderRefused;
      if (isSuspect && this.#fault === undefined && this.#cancelCheck !== undefined) this.#checkAfter(0);
      throw error;
    }
  }

  #checkAfter(ms: number): void {
    this.#cancelCheck?.();
    if (this.#isStopped) return;
    this.#cancelCheck = this.#init.clock.setTimeout(() => {
      this.#cancelCheck = undefined;
      void this.#attempt(false, () => verifyMailServer(this.#init.options))
        .catch((error: unknown) => this.#setFault(error instanceof MailError ? error : new MailError(error)))
        .finally(() => this.#checkAfter(this.#fault === undefined ? CHECK_MS : OUTAGE_CHECK_MS));
    }, ms);
  }

  async #attempt(isUrgent: boolean, connect: () => Promise<void>): Promise<void> {
    const { options, clock } = this.#init;
    // `connect` reports an unreadable file.
    const password = await readMailPassword(options).catch(() => undefined);
    const last = this.#refusal?.password === password ? this.#refusal : undefined;
    if (last && monotonicTime(clock) - last.atMs < PASSWORD_RETRY_MS && (last.hasTriedUrgent || !isUrgent))
      throw last.error;
    try {
      await connect();
    } catch (error) {
      const hasTriedUrgent = isUrgent || last?.hasTriedUrgent === true;
      if (error instanceof MailError && error.isPasswordRefused)
        this.#refusal = { password, error, atMs: monotonicTime(clock), hasTriedUrgent };
      throw error;
    }
    this.#refusal = undefined;
    this.#setFault(undefined);
  }

  #setFault(fault: MailError | undefined): void {
    const { logger, onRecovery } = this.#init;
    if (this.#isStopped || fault?.summary === this.#fault?.summary) return;
    this.#fault = fault;
    if (fault !== undefined) return logger.warn(fault.facts, 'mail-server-down');
    logger.info({}, 'mail-server-up');
    onRecovery();
  }
}
