import { DAY_MS, HOUR_MS } from '#base';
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
import {
  beforeNewBlock,
  readBatch,
  resumeHeight,
  startPosition,
  unreadUpTo,
  type ChainPosition,
} from './chain-position.ts';
import { MailRelay } from './mail-relay.ts';
import { RetrySchedule, type MailSlot } from './retry-schedule.ts';
import { renderMail, type MailContent } from './templates.ts';
import {
  isUrgentTopic,
  SubscriberStore,
  type PendingNotifications,
  type Subscriber,
} from './subscriber-store.ts';
import { SlowDeliveries } from './slow-deliveries.ts';
import { MailError, type MailOptions } from './smtp-client.ts';

/**
 * After a notification, further news is collected for this long and sent in one mail. Urgent mail is never
 * delayed.
 */
export const MAIL_DIGEST_DELAY_MS = 3 * HOUR_MS;
const POLL_INTERVAL_MS = 60_000;
/** When blocks affect no subscriber, the position is saved only once every this many blocks. */
const NOTED_EACH = 1_000;
/** The queue is read again after this many mails, because a reminder or a retry may have become due. */
const BATCH_MAILS_MAX = 10;
/** The timeout for sending a verification code, because the user is waiting on the page. */
const CODE_SEND_MS_MAX = 45_000;
const BOUNCE_REPORTED_MS = DAY_MS;
/** A node that lost its disk cannot know which notices it has sent, so it sends those of this period. */
const RESENT_MS = 7 * DAY_MS;

export interface MailNotifierInit {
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

/** In the order of sending. An alert is about an urgent value, and a notice about another urgent event. */
const MAIL_KINDS = ['alert', 'notice', 'digest'] as const;

interface WaitingMail extends MailSlot {
  readonly kind: (typeof MAIL_KINDS)[number];
  readonly content: MailContent;
  /** Takes the mail off the queue. */
  settle(isDelivered: boolean): void;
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
  readonly #relay: MailRelay;
  readonly #retries: RetrySchedule;
  #position: ChainPosition;
  /** The height that the network went back to, until the later alert mails have been forgotten. */
  #undoneAbove: number | undefined;
  /** On an empty disk, reading waits for a new block, because the ledger shows its past until then. */
  #isReplaying: boolean;
  #noticesSinceMs = 0;
  #newest: number;
  #noted: number;
  #cancelReading: (() => void) | undefined;
  #cancelSending: (() => void) | undefined;
  #sending: Promise<void> | undefined;
  #reporting: Promise<void> | undefined;
  #isAsked = false;
  /**
   * Whether the last round ended in a mail server failure. If so, the next round waits for
   * `POLL_INTERVAL_MS`, or for urgent mail.
   */
  #isPaused = false;
  #sent = 0;
  #failed = 0;
  #undelivered = 0;
  /** The hex ids of people whose notice has been refused for so long that it counts as bounced. */
  #longRefused: string[] = [];
  /** When an urgent e-mail last bounced, keyed by the person's hex id. */
  readonly #bouncedAtMs = new Map<string, number>();
  /** People whose home was elsewhere in a ledger that may have been behind, keyed by hex id. */
  readonly #maybeMoved = new Map<string, Uint8Array>();

  constructor(init: MailNotifierInit) {
    const { services, clock, file } = init;
    this.#init = init;
    this.#book = new SubscriberStore(init);
    this.#alerts = new AlertSchedule(file, services);
    this.#check = new AddressVerification(clock);
    this.#retries = new RetrySchedule(clock);
    this.#relay = new MailRelay({
      ...init,
      onRecovery: () => {
        this.#retries.endPauses();
        this.#sendAfter(0);
      },
    });
    this.#deliveries = new SlowDeliveries(clock, (failure) => {
      if (this.#stopping.signal.aborted) return;
      if (failure !== undefined && !(failure instanceof MailError))
        init.logger.error(describeFailure(failure), 'mailing-failed');
      // The next round reports this e-mail to the ledger, and sends anything queued for the same person.
      this.#sendAfter(failure === undefined || failure instanceof MailError ? 0 : POLL_INTERVAL_MS);
    });
    this.#newest = services.status().height;
    this.#position = startPosition(this.#book.height, this.#newest);
    this.#noted = this.#position.height;
    this.#isReplaying = this.#position.height === 0;
    const [startHeight, startedAtMs] = [this.#newest, clock.now()];
    // A restored backup may include people who have since left.
    for (const person of this.#book.people()) this.#accountOf(person);
    this.#unsubscribe = services.onEvent((event) => {
      if (event.kind === 'advice') this.#takeAdvice(event.reader);
      if (event.kind !== 'block') return;
      this.#newest = event.block.height;
      // The clock may have been set back since the start.
      if (event.block.timeMs >= Math.min(startedAtMs, clock.now() - POLL_INTERVAL_MS) && this.#isReplaying) {
        this.#isReplaying = false;
        this.#noticesSinceMs = event.block.timeMs - RESENT_MS;
        this.#position = unreadUpTo(this.#newest - 1);
      } else if (event.block.timeMs >= startedAtMs) {
        if (this.#newest <= this.#position.height) this.#undoneAbove = startHeight;
        this.#position = beforeNewBlock(this.#position, this.#newest);
      }
      this.#readAfter(0);
    });
    this.#readAfter(0);
    this.#sendAfter(0);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#relay.stop();
    this.#unsubscribe();
    this.#cancelReading?.();
    this.#cancelSending?.();
    await this.#sending;
    await this.#reporting;
    await this.#deliveries.drained();
    this.#book.close();
    this.#alerts.close();
  }

  get figures(): MailMetrics {
    return { sent: this.#sent, failed: this.#failed, waiting: this.#book.waiting };
  }

  get mailServer(): NonNullable<NodeStatus['mailServer']> {
    const error = this.#relay.fault ?? this.#retries.senderRefusal;
    return error === undefined ? {} : { fault: error.summary };
  }

  /** How many people have not received an urgent mail. */
  get urgentMail(): NonNullable<NodeStatus['urgentMail']> {
    const sinceMs = this.#init.clock.now() - BOUNCE_REPORTED_MS;
    for (const [person, atMs] of this.#bouncedAtMs) if (atMs < sinceMs) this.#bouncedAtMs.delete(person);
    return {
      undelivered: Math.max(this.#undelivered, this.#deliveries.overdue),
      bounced: new Set([...this.#bouncedAtMs.keys(), ...this.#longRefused]).size,
    };
  }

  find(person: Uint8Array): Subscriber | undefined {
    return this.#book.find(person);
  }

  /**
   * Returns whether the settings apply immediately; otherwise a verification code was mailed.
   * @throws ServiceError `rate-limited`, `unavailable`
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
    this.#retries.forget(person);
    this.#book.forget(person);
  }

  #keep(account: LedgerAccount, wish: Subscriber): void {
    this.#skipIfUnused();
    this.#book.put(account.id, wish, account.role === 'administrator');
    this.#retries.forget(account.id);
    this.#bouncedAtMs.delete(toHex(account.id));
    this.#note([]);
  }

  /** Skips the blocks from before the first subscriber. */
  #skipIfUnused(): void {
    // A node that still lacks blocks may lack its addresses too.
    if (!this.#book.isEmpty || this.#isReplaying || this.#position.gaps.length > 0) return;
    this.#position = { ...this.#position, height: Math.max(this.#position.height, this.#newest) };
  }

  #readAfter(ms: number): void {
    this.#cancelReading?.();
    this.#cancelReading = this.#init.clock.setTimeout(() => this.#read(), ms);
  }

  /** Processes unread blocks in batches. The position advances only once their notifications are saved. */
  #read(): void {
    try {
      if (this.#isReplaying) {
        if (this.#book.height === undefined) this.#note([]);
        return;
      }
      if (this.#undoneAbove !== undefined) this.#alerts.forgetAbove(this.#undoneAbove);
      this.#undoneAbove = undefined;
      this.#skipIfUnused();
      const { position, found, hasMore } = readBatch(this.#position, this.#newest, (at) =>
        this.#targetsAt(at),
      );
      this.#take(found, position);
      this.#position = position;
      this.#recheckMoves();
      if (hasMore || position.gaps.length > 0) this.#readAfter(hasMore ? 0 : POLL_INTERVAL_MS);
    } catch (error) {
      this.#init.logger.error(describeFailure(error), 'mailing-failed');
      this.#readAfter(POLL_INTERVAL_MS);
    }
  }

  #recheckMoves(): void {
    if (this.#maybeMoved.size === 0 || !this.#isLedgerCurrent()) return;
    for (const person of this.#maybeMoved.values()) this.#accountOf(person);
    this.#maybeMoved.clear();
  }

  #isLedgerCurrent(): boolean {
    return this.#init.services.status().condition === 'working';
  }

  /** An unreadable block counts as missing, so that it does not hold up newer ones. */
  #targetsAt(height: number): NotificationTarget[] | undefined {
    try {
      return this.#init.services.notificationTargets(height, this.#noticesSinceMs);
    } catch (error) {
      this.#init.logger.error(describeFailure(error), 'mailing-failed');
      return undefined;
    }
  }

  #take(found: readonly NotificationTarget[], position: ChainPosition): void {
    const peopleOf = (wanted: NotificationTarget['kind']): Uint8Array[] =>
      found.flatMap(({ kind, people }) => (kind === wanted ? people : []));
    // The account decides, because this may be an old block in which the person moved here.
    for (const person of peopleOf('gone')) this.#accountOf(person);
    // Do this before saving the height, so that these blocks are reread after a crash.
    const urgent = peopleOf('urgent-value');
    for (const patient of urgent) this.#alerts.watch(patient);
    const told = found.flatMap(({ kind, people, isForOffice = false }) =>
      kind === 'gone' || kind === 'urgent-value' ? [] : [{ topic: kind, people, isForOffice }],
    );
    const advance = resumeHeight(position) - this.#noted;
    const isGapClosed = position.gaps.length < this.#position.gaps.length;
    const hasMoved = isGapClosed || advance < 0 || advance >= NOTED_EACH;
    if (told.length > 0 || urgent.length > 0 || hasMoved) this.#note(told, position);
    const isUrgent = urgent.length > 0 || told.some(({ topic }) => isUrgentTopic(topic));
    if (isUrgent || (told.length > 0 && !this.#isPaused)) this.#sendAfter(0);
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

  #note(told: Parameters<SubscriberStore['count']>[1], position = this.#position): void {
    const height = resumeHeight(position);
    this.#book.count(height, told);
    this.#noted = height;
  }

  #sendAfter(ms: number): void {
    this.#cancelSending?.();
    this.#cancelSending = this.#init.clock.setTimeout(() => {
      // Anything that arrives while mails are being sent interrupts their batch.
      this.#isAsked = this.#sending !== undefined;
      this.#sending ??= this.#tellAll().finally(() => {
        this.#sending = undefined;
        if (!this.#stopping.signal.aborted) this.#sendAfter(this.#isAsked ? 0 : POLL_INTERVAL_MS);
      });
    }, ms);
  }

  async #tellAll(): Promise<void> {
    this.#isPaused = false;
    try {
      for (let batch = this.#nextBatch(); batch.length > 0; batch = this.#nextBatch())
        await this.#sendBatch(batch);
    } catch (error) {
      if (this.#stopping.signal.aborted) return;
      this.#isPaused = true;
      if (!(error instanceof MailError)) this.#init.logger.error(describeFailure(error), 'mailing-failed');
    }
    try {
      this.#countUndelivered();
      this.#startReporting();
    } catch (error) {
      this.#init.logger.error(describeFailure(error), 'mailing-failed');
    }
  }

  /** Counts the people whose urgent e-mail has failed or is blocked by a mail server failure. */
  #countUndelivered(): void {
    const waiting = this.#waiting();
    this.#retries.keepOnly(waiting);
    const failed = waiting.filter(
      (mail) => mail.isUrgent && (this.#isPaused || this.#retries.failures(mail) > 0),
    );
    // Unlike an alert, a notice never ends, so one deleted mailbox would keep the alarm on for good.
    const { bounced = [], undelivered = [] } = Object.groupBy(failed, (mail) =>
      mail.kind === 'notice' && this.#retries.isLongRefused(mail) ? 'bounced' : 'undelivered',
    );
    this.#longRefused = bounced.map(({ person }) => toHex(person));
    this.#undelivered = new Set(undelivered.map(({ person }) => toHex(person))).size;
  }

  #waiting(): WaitingMail[] {
    const nowMs = this.#init.clock.now();
    const alerts = this.#alerts
      .due(nowMs, this.#book)
      .filter(({ person }) => this.#accountOf(person)?.state === 'active' && this.#book.find(person));
    return [
      ...alerts.map((alert) => this.#alertMail(alert)),
      ...this.#book
        .untold(nowMs - MAIL_DIGEST_DELAY_MS, nowMs)
        .map((untold) => this.#notificationMail(untold)),
    ];
  }

  #alertMail(alert: AlertMail): WaitingMail {
    const { person, content } = alert;
    const settle = (isDelivered: boolean): void =>
      this.#alerts.sent(alert, this.#init.clock.now(), isDelivered);
    return { kind: 'alert', person, isUrgent: true, content, settle };
  }

  #notificationMail(untold: PendingNotifications): WaitingMail {
    const { person, urgent, news } = untold;
    const settle = (): void => this.#book.told(untold, this.#init.clock.now());
    return urgent > 0
      ? { kind: 'notice', person, isUrgent: true, content: { kind: 'urgent' }, settle }
      : { kind: 'digest', person, isUrgent: false, content: { kind: 'news', count: news }, settle };
  }

  /** The next mails of the most urgent kind, fewest failures first, so that no address can block the queue. */
  #nextBatch(): WaitingMail[] {
    const due = this.#waiting().filter((mail) => this.#canSend(mail));
    const first = MAIL_KINDS.find((kind) => due.some((mail) => mail.kind === kind));
    return due
      .filter(({ kind }) => kind === first)
      .toSorted((a, b) => this.#retries.failures(a) - this.#retries.failures(b))
      .slice(0, BATCH_MAILS_MAX);
  }

  #canSend(mail: WaitingMail): boolean {
    return this.#retries.isDue(mail) && this.#deliveries.canStart(mail);
  }

  async #sendBatch(batch: readonly WaitingMail[]): Promise<void> {
    this.#isAsked = false;
    for (const mail of batch) {
      if (this.#isAsked || !this.#canSend(mail)) break;
      await this.#deliveries.run(mail, () => this.#deliver(mail));
    }
    this.#startReporting();
  }

  /** @throws MailError when the mail server itself failed */
  async #deliver(mail: WaitingMail): Promise<void> {
    const { person, isUrgent, content } = mail;
    const [account, subscriber] = [this.#accountOf(person), this.#book.find(person)];
    // The node is still restoring its ledger, or the person has just left.
    if (account === undefined || subscriber === undefined) return this.#retries.postpone(mail);
    try {
      // Suspended users get urgent e-mails too, because they may need to object to an action.
      if (isUrgent || account.state === 'active') await this.#send(subscriber, content);
      mail.settle(true);
    } catch (error) {
      if (!(error instanceof MailError && error.isBadAddress)) {
        this.#retries.postpone(mail, error);
        if (error instanceof MailError && error.isRefusal) return;
        throw error;
      }
      if (isUrgent) this.#bouncedAtMs.set(toHex(person), this.#init.clock.now());
      mail.settle(false);
    }
    this.#retries.forget(person);
  }

  /** Records the sent alerts on the ledger. Mail does not wait for that, because the network may be down. */
  #startReporting(): void {
    if (this.#stopping.signal.aborted) return;
    this.#reporting ??= this.#reportAlerts()
      .catch((error: unknown) => {
        // The next round tries again.
        const facts = error instanceof ServiceError ? { code: error.code } : describeFailure(error);
        this.#init.logger.warn(facts, 'mailing-failed');
      })
      .finally(() => (this.#reporting = undefined));
  }

  async #reportAlerts(): Promise<void> {
    for (let all = this.#alerts.unreported(); all.length > 0; all = this.#alerts.unreported())
      for (const { sentMs, ...report } of all) {
        await this.#init.services.reportAlertMail(report, { signal: this.#stopping.signal });
        this.#alerts.reported(report, sentMs);
      }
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
    if (hasLeft || this.#isLedgerCurrent()) this.forget(person);
    else this.#maybeMoved.set(toHex(person), person);
    return undefined;
  }

  /** @throws MailError */
  async #send(
    { address, language }: Subscriber,
    message: MailContent,
    ...limits: AbortSignal[]
  ): Promise<void> {
    const { services, logger, url } = this.#init;
    const email = renderMail(message, language, { institution: services.status().name, url });
    try {
      const isUrgent = message.kind !== 'news' && message.kind !== 'code';
      await this.#relay.send(
        { ...email, to: address },
        isUrgent,
        AbortSignal.any([this.#stopping.signal, ...limits]),
      );
      this.#sent += 1;
    } catch (error) {
      this.#failed += 1;
      if (error instanceof MailError) logger.warn(error.facts, 'mail-not-sent');
      throw error;
    }
  }
}
