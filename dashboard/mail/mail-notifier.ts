import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import type { NodeStatus } from '#node/api';
import {
  ServiceError,
  type LedgerAccount,
  type NodeServices,
  type NotificationTarget,
  type Clock,
  type Logger,
} from '#node/services';
import { describeFailure } from '../api/errors.ts';
import { AddressVerification } from './address-verification.ts';
import { AlertSchedule, type AlertMail } from './alert-schedule.ts';
import { renderMail, type MailContent } from './templates.ts';
import { SubscriberStore, type PendingNotifications, type Subscriber } from './subscriber-store.ts';
import { SlowDeliveries } from './slow-deliveries.ts';
import { MailError, sendMail, type MailOptions } from './smtp-client.ts';

/**
 * After a notification, further news is collected for this long and sent in one mail. Urgent mail is never
 * delayed.
 */
export const MAIL_DIGEST_DELAY_MS = 3 * HOUR_MS;
/** Delay before a person's mail is sent again; it doubles with each failure. */
const RETRY_MS = 60_000;
const RETRY_MS_MAX = 10 * MINUTE_MS;
const POLL_INTERVAL_MS = 60_000;
const BLOCKS_AT_ONCE = 20;
/** When blocks affect no subscriber, the position is saved only once every this many blocks. */
const NOTED_EACH = 1_000;
const SEND_CONCURRENCY = 50;
/** The timeout for sending a verification code, because the user is waiting on the page. */
const CODE_SEND_MS_MAX = 45_000;
const BOUNCE_REPORTED_MS = DAY_MS;

interface MailNotifierInit {
  readonly options: MailOptions;
  readonly services: NodeServices;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The accounts database. */
  readonly file: string;
  /** See `SubscriberStore`. */
  readonly onAddressChange: (person: Uint8Array) => void;
  /** The URL of the sign-in page. */
  readonly url: string;
}

/** Counts since start-up, and the number of people currently waiting for a mail. */
export interface MailMetrics {
  readonly sent: number;
  readonly failed: number;
  readonly waiting: number;
}

/**
 * Notifies people of news by e-mail. It reads committed blocks from its last saved position, so nothing is
 * missed while the node or the mail server is down.
 */
export class MailNotifier {
  readonly #init: MailNotifierInit;
  readonly #book: SubscriberStore;
  readonly #alerts: AlertSchedule;
  readonly #check: AddressVerification;
  readonly #deliveries: SlowDeliveries;
  readonly #stopping = new AbortController();
  readonly #unsubscribe: () => void;
  /**
   * Retry state for failed e-mails, keyed by the person's hex id. After a restart they are all due
   * immediately.
   */
  readonly #retries = new Map<string, { readonly failures: number; readonly dueMs: number }>();
  #height: number;
  #newest: number;
  #noted: number;
  #cancelReading: (() => void) | undefined;
  #cancelSending: (() => void) | undefined;
  #sending: Promise<void> | undefined;
  #isAsked = false;
  /**
   * Whether the last round ended in a mail server failure. If so, the next round waits for
   * `POLL_INTERVAL_MS`.
   */
  #isPaused = false;
  #sent = 0;
  #failed = 0;
  #undelivered = 0;
  /** When an urgent e-mail last bounced, keyed by the person's hex id. */
  readonly #bouncedAtMs = new Map<string, number>();

  /** Undefined if no mail server is configured, in which case no addresses are stored either. */
  static open(
    init: Omit<MailNotifierInit, 'options'> & { options: MailOptions | undefined },
  ): MailNotifier | undefined {
    const { options } = init;
    if (options !== undefined) return new MailNotifier({ ...init, options });
    SubscriberStore.forgetAll(init);
    return undefined;
  }

  constructor(init: MailNotifierInit) {
    const { services, clock, file } = init;
    this.#init = init;
    this.#book = new SubscriberStore(init);
    this.#alerts = new AlertSchedule(file, services);
    this.#check = new AddressVerification(clock);
    this.#deliveries = new SlowDeliveries(clock, (failure) => {
      if (this.#stopping.signal.aborted) return;
      if (failure !== undefined && !(failure instanceof MailError))
        init.logger.error(describeFailure(failure), 'mailing-failed');
      // The next round reports this e-mail to the ledger, and sends anything queued for the same person.
      this.#sendAfter(failure === undefined || failure instanceof MailError ? 0 : POLL_INTERVAL_MS);
    });
    this.#newest = services.status().height;
    this.#height = this.#book.height ?? this.#newest;
    this.#noted = this.#height;
    // A restored backup may include people who have since left.
    for (const person of this.#book.people()) this.#accountOf(person);
    this.#unsubscribe = services.onEvent((event) => {
      if (event.kind === 'advice') this.#takeAdvice(event.reader);
      if (event.kind !== 'block') return;
      this.#newest = event.block.height;
      this.#cancelReading ??= clock.setTimeout(() => this.#read(), 0);
    });
    this.#cancelReading = clock.setTimeout(() => this.#read(), 0);
    this.#sendAfter(0);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#unsubscribe();
    this.#cancelReading?.();
    this.#cancelSending?.();
    await this.#sending;
    await this.#deliveries.drained();
    this.#book.close();
    this.#alerts.close();
  }

  get figures(): MailMetrics {
    return { sent: this.#sent, failed: this.#failed, waiting: this.#book.waiting };
  }

  /** How many people have not received an urgent mail. */
  get urgentMail(): NonNullable<NodeStatus['urgentMail']> {
    const sinceMs = this.#init.clock.now() - BOUNCE_REPORTED_MS;
    for (const [person, atMs] of this.#bouncedAtMs) if (atMs < sinceMs) this.#bouncedAtMs.delete(person);
    return {
      undelivered: Math.max(this.#undelivered, this.#deliveries.overdue),
      bounced: this.#bouncedAtMs.size,
    };
  }

  find(person: Uint8Array): Subscriber | undefined {
    return this.#book.find(person);
  }

  /**
   * Returns whether the settings apply immediately; otherwise a verification code was mailed. @throws
   * ServiceError `rate-limited`, `unavailable`
   */
  async choose(account: LedgerAccount, wish: Subscriber): Promise<boolean> {
    if (this.#book.find(account.id)?.address === wish.address) {
      this.#keep(account, wish);
      return true;
    }
    const code = this.#check.begin(account.id, wish);
    await this.#send(wish, { kind: 'code', code }, AbortSignal.timeout(CODE_SEND_MS_MAX));
    return false;
  }

  confirm(account: LedgerAccount, code: string): boolean {
    const wish = this.#check.finish(account.id, code);
    if (wish !== undefined) this.#keep(account, wish);
    return wish !== undefined;
  }

  forget(person: Uint8Array): void {
    this.#check.drop(person);
    this.#retries.delete(toHex(person));
    this.#book.forget(person);
  }

  #keep(account: LedgerAccount, wish: Subscriber): void {
    // Skip the blocks from before the first subscriber.
    if (this.#book.isEmpty) this.#height = this.#newest;
    this.#book.put(account.id, wish, account.role === 'administrator');
    this.#retries.delete(toHex(account.id));
    this.#bouncedAtMs.delete(toHex(account.id));
    this.#note([]);
  }

  /** Processes the new blocks in batches. */
  #read(): void {
    this.#cancelReading = undefined;
    // Skip blocks that were already processed, which a node receives again after losing its ledger.
    if (this.#newest <= this.#height) return;
    if (this.#book.isEmpty) this.#height = this.#newest;
    const from = this.#height + 1;
    this.#height = Math.min(this.#newest, this.#height + BLOCKS_AT_ONCE);
    try {
      this.#take(from);
    } catch (error) {
      this.#init.logger.error(describeFailure(error), 'mailing-failed');
    }
    if (this.#height < this.#newest) this.#cancelReading = this.#init.clock.setTimeout(() => this.#read(), 0);
  }

  #take(from: number): void {
    const found: NotificationTarget[] = [];
    for (let height = from; height <= this.#height; height++)
      found.push(...this.#init.services.notificationTargets(height));
    const peopleOf = (wanted: NotificationTarget['kind']): Uint8Array[] =>
      found.flatMap(({ kind, people }) => (kind === wanted ? people : []));
    for (const person of peopleOf('gone')) this.forget(person);
    // Do this before saving the height, so that these blocks are reread after a crash.
    const urgent = peopleOf('urgent-value');
    for (const patient of urgent) this.#alerts.watch(patient);
    const told = found.flatMap(({ kind, people, isForOffice = false }) =>
      kind === 'gone' || kind === 'urgent-value' ? [] : [{ topic: kind, people, isForOffice }],
    );
    if (told.length > 0 || this.#height - this.#noted >= NOTED_EACH) this.#note(told);
    if (told.length + urgent.length > 0 && !this.#isPaused) this.#sendAfter(0);
  }

  /** Handles a new consult note. The note is already on disk, whether or not the e-mail is sent. */
  #takeAdvice(reader: Uint8Array): void {
    if (this.#book.find(reader) === undefined) return;
    try {
      this.#note([{ topic: 'news', people: [reader], isForOffice: false }]);
      if (!this.#isPaused) this.#sendAfter(0);
    } catch (error) {
      this.#init.logger.error(describeFailure(error), 'mailing-failed');
    }
  }

  #note(told: Parameters<SubscriberStore['count']>[1]): void {
    this.#book.count(this.#height, told);
    this.#noted = this.#height;
  }

  #sendAfter(ms: number): void {
    this.#cancelSending?.();
    this.#cancelSending = this.#init.clock.setTimeout(() => {
      // Anything that arrives while mails are being sent is handled when they are done.
      this.#isAsked = this.#sending !== undefined;
      this.#sending ??= this.#tellAll().finally(() => {
        this.#sending = undefined;
        if (!this.#stopping.signal.aborted)
          this.#sendAfter(this.#isAsked && !this.#isPaused ? 0 : POLL_INTERVAL_MS);
      });
    }, ms);
  }

  async #tellAll(): Promise<void> {
    this.#isPaused = false;
    try {
      await this.#sendAlerts();
      for (let due = this.#due(); due.length > 0; due = this.#due()) {
        for (const one of due) await this.#deliveries.run(one.person, one.urgent > 0, () => this.#tell(one));
        await this.#sendAlerts();
      }
    } catch (error) {
      if (this.#stopping.signal.aborted) return;
      this.#isPaused = true;
      if (!(error instanceof MailError)) this.#init.logger.error(describeFailure(error), 'mailing-failed');
    }
    try {
      this.#undelivered = this.#isPaused || this.#retries.size > 0 ? this.#countUndelivered() : 0;
    } catch (error) {
      this.#init.logger.error(describeFailure(error), 'mailing-failed');
    }
  }

  /** Counts the people whose urgent e-mail has failed or is blocked by a mail server failure. */
  #countUndelivered(): number {
    const { services, clock } = this.#init;
    const alerts = this.#alerts
      .due(clock.now(), this.#book)
      .filter(({ person }) => services.account(person)?.state === 'active' && this.#book.find(person));
    const notices = this.#book.untold(0).filter(({ urgent }) => urgent > 0);
    const people = new Set([...alerts, ...notices].map(({ person }) => toHex(person)));
    return [...people].filter((person) => this.#isPaused || this.#retries.has(person)).length;
  }

  /** Sends alerts ahead of all other mail. Topic preferences are ignored, except for nurses. */
  async #sendAlerts(): Promise<void> {
    const { services, clock, logger } = this.#init;
    try {
      const due = this.#alerts.due(clock.now(), this.#book);
      for (const mail of due.filter(({ person }) => !this.#deliveries.has(person)))
        await this.#deliveries.run(mail.person, true, () => this.#sendAlert(mail));
    } finally {
      for (const report of this.#alerts.unreported()) {
        try {
          await services.reportAlertMail(report, { signal: this.#stopping.signal });
          this.#alerts.reported(report.patient);
        } catch (error) {
          // The next round tries again.
          logger.warn(
            error instanceof ServiceError ? { code: error.code } : describeFailure(error),
            'mailing-failed',
          );
          break;
        }
      }
    }
  }

  /** @throws MailError when the mail server itself failed */
  async #sendAlert(mail: AlertMail): Promise<void> {
    const { person, content } = mail;
    const { clock } = this.#init;
    const subscriber = this.#accountOf(person)?.state === 'active' ? this.#book.find(person) : undefined;
    if (subscriber === undefined || (this.#retries.get(toHex(person))?.dueMs ?? 0) > clock.now()) return;
    try {
      await this.#send(subscriber, content);
      this.#retries.delete(toHex(person));
      this.#alerts.sent(mail, clock.now(), true);
    } catch (error) {
      if (error instanceof MailError && error.isBadAddress) {
        this.#bouncedAtMs.set(toHex(person), clock.now());
        return this.#alerts.sent(mail, clock.now(), false);
      }
      this.#retryLater(person);
      if (!(error instanceof MailError && error.isRefusal)) throw error;
    }
  }

  /** The next e-mails to send, fewest failures first, so that no address can block the queue. */
  #due(): PendingNotifications[] {
    const nowMs = this.#init.clock.now();
    return this.#book
      .untold(nowMs - MAIL_DIGEST_DELAY_MS)
      .map((untold) => ({ untold, failures: 0, dueMs: nowMs, ...this.#retries.get(toHex(untold.person)) }))
      .filter(({ untold, dueMs }) => dueMs <= nowMs && !this.#deliveries.has(untold.person))
      .toSorted((a, b) => a.failures - b.failures)
      .slice(0, SEND_CONCURRENCY)
      .map(({ untold }) => untold);
  }

  /** @throws MailError when the mail server itself failed */
  async #tell(untold: PendingNotifications): Promise<void> {
    const { person, urgent, news } = untold;
    const account = this.#accountOf(person);
    const subscriber = this.#book.find(person);
    if (subscriber === undefined) return;
    // The node is still restoring its ledger.
    if (account === undefined) return this.#retryLater(person);
    try {
      // Suspended users get urgent e-mails too, because they may need to object to an action.
      if (urgent > 0) await this.#send(subscriber, { kind: 'urgent' });
      else if (account.state === 'active') await this.#send(subscriber, { kind: 'news', count: news });
    } catch (error) {
      if (!(error instanceof MailError && error.isBadAddress)) {
        this.#retryLater(person);
        if (error instanceof MailError && error.isRefusal) return;
        throw error;
      }
      if (urgent > 0) this.#bouncedAtMs.set(toHex(person), this.#init.clock.now());
    }
    this.#retries.delete(toHex(person));
    this.#book.told(untold, this.#init.clock.now());
  }

  #retryLater(person: Uint8Array): void {
    const failures = this.#retries.get(toHex(person))?.failures ?? 0;
    const dueMs = this.#init.clock.now() + Math.min(RETRY_MS * 2 ** failures, RETRY_MS_MAX);
    this.#retries.set(toHex(person), { failures: failures + 1, dueMs });
  }

  /**
   * Returns the account of a current member of this institution, and deletes the address of anybody who has
   * left.
   */
  #accountOf(person: Uint8Array): LedgerAccount | undefined {
    const { services } = this.#init;
    const account = services.account(person);
    // A node that lost its ledger has no accounts until it has restored it.
    if (account === undefined) return undefined;
    const hasLeft = account.state === 'revoked' || account.state === 'refused';
    if (!hasLeft && equalBytes(account.home, services.nodeId)) return account;
    this.forget(person);
    return undefined;
  }

  /** @throws MailError */
  async #send(
    { address, language }: Subscriber,
    message: MailContent,
    ...limits: AbortSignal[]
  ): Promise<void> {
    const { options, services, logger, url } = this.#init;
    const email = renderMail(message, language, { institution: services.status().name, url });
    try {
      await sendMail(options, { ...email, to: address }, AbortSignal.any([this.#stopping.signal, ...limits]));
      this.#sent += 1;
    } catch (error) {
      this.#failed += 1;
      if (error instanceof MailError) logger.warn(error.facts, 'mail-not-sent');
      throw error;
    }
  }
}
