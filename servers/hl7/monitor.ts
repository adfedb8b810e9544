/** The feed's metrics and problems. docs/monitoring/alerts.yml has the rules that use them. */
import type { Metric, Monitored } from '#servers/fhir';
import type { ArrivalLists } from './arrival-lists.ts';
import type { Hl7Feed } from './feed.ts';
import type { HeldReporter } from './held-reporter.ts';
import type { Inbox } from './inbox.ts';
import { DROP_REASONS, type DropReason } from './mllp.ts';
import type { UrgentAlarm } from './urgent-alarm.ts';

const QUEUED_SECONDS_MAX = 300;

interface MonitorInit {
  readonly feed: Hl7Feed;
  readonly inbox: Inbox;
  readonly arrivals: ArrivalLists;
  readonly alarm: Pick<UrgentAlarm, 'isFailing'>;
  readonly reporter: Pick<HeldReporter, 'problem'>;
  /** The warning about an earlier inbox that has vanished. */
  readonly loss?: () => string | undefined;
  readonly certificate?: { readonly current: { startsAtMs: number; expiresAtMs: number } } | undefined;
}

export class Hl7Monitor implements Monitored {
  readonly #init: MonitorInit;
  readonly #dropped: Record<string, number> = Object.fromEntries(DROP_REASONS.map((reason) => [reason, 0]));

  constructor(init: MonitorInit) {
    this.#init = init;
  }

  noteDropped(reason: DropReason): void {
    this.#dropped[reason] = (this.#dropped[reason] ?? 0) + 1;
  }

  problems(): ReturnType<Monitored['problems']> {
    const { feed, inbox, arrivals, alarm, reporter } = this.#init;
    const { urgent } = inbox.counts();
    const failures = [
      this.#fill() >= 1 && 'The HL7 inbox is full, so new messages are refused. Resolve the held messages.',
      !feed.intake.isSaving && 'The latest HL7 message could not be saved. Check the inbox and its disk.',
      this.#ageSeconds('queuedMs') > QUEUED_SECONDS_MAX &&
        'HL7 messages have been queued for over five minutes.',
    ];
    const warnings = [
      urgent > 0 && `Held HL7 messages with an urgent result: ${urgent}. Run "phr hl7 list".`,
      alarm.isFailing && 'The webhook of --hl7-alert-url does not answer.',
      !feed.census.isComplete &&
        'The details of some patients in care cannot be read, so their messages do not match.',
      ...arrivals.problems,
      inbox.file.damagedCopy &&
        `The HL7 inbox was damaged, and has been repaired. Check the disk, and have the senders repeat the messages that are held as unreadable. Then delete ${inbox.file.damagedCopy}.`,
      this.#init.loss?.(),
      reporter.problem,
    ];
    return [
      ...failures.flatMap((text) => (text ? { state: 'failed' as const, text } : [])),
      ...warnings.flatMap((text) => (text ? { state: 'warning' as const, text } : [])),
    ];
  }

  metrics(): Metric[] {
    const { feed, inbox, arrivals, alarm, certificate } = this.#init;
    const lastHeard = () =>
      Object.fromEntries(inbox.senders.list().map(({ name, atMs }) => [name, atMs / 1000]));
    const held = (): Record<string, number> => {
      const totals = inbox.totals().filter(({ state }) => state !== 'queued' && state !== 'parked');
      const delayed = inbox.heldUrgent().filter(({ reason }) => reason === null).length;
      return {
        ...Object.fromEntries(totals.map(({ state, messages }) => [state, messages])),
        ...(delayed > 0 && { delayed }),
      };
    };
    const removed = () => ({ expired: feed.counts.expired, evicted: feed.counts.evicted });
    const metrics: Metric[] = [
      ['phr_hl7_messages_total', 'messages received, by outcome', () => feed.intake.counts, 'outcome'],
      [
        'phr_hl7_last_message_time_seconds',
        'when each sender was last heard, Unix time',
        lastHeard,
        'sender',
      ],
      [
        'phr_hl7_connections_dropped_total',
        'connections that were cut off, by reason',
        () => this.#dropped,
        'reason',
      ],
      ['phr_hl7_filed_total', 'messages that were written to a record', () => feed.counts.filed],
      ['phr_hl7_queued', 'messages that are about to be filed or parked', () => inbox.counts().queued],
      ['phr_hl7_queued_age_seconds', 'age of the oldest queued message', () => this.#ageSeconds('queuedMs')],
      ['phr_hl7_held', 'messages that wait for staff or the network, by reason', held, 'reason'],
      ['phr_hl7_held_urgent', 'held messages with an urgent result', () => inbox.counts().urgent],
      [
        'phr_hl7_held_age_seconds',
        'age of the oldest held message that is in no record',
        () => this.#ageSeconds('heldMs'),
      ],
      ['phr_hl7_inbox_fill_ratio', 'queued and held messages as a share of their quota', () => this.#fill()],
      ['phr_hl7_parked', 'messages about people who are not in care', () => inbox.counts().parked],
      ['phr_hl7_parked_removed_total', 'parked messages that were deleted, by reason', removed, 'reason'],
      [
        'phr_hl7_arrivals',
        'people on live wards who wait to be enrolled or admitted',
        () => arrivals.waiting,
      ],
      [
        'phr_hl7_arrivals_failing',
        '1 while a desk may lack its list of arrivals',
        () => Number(arrivals.problems.length > 0),
      ],
      [
        'phr_hl7_pager_failing',
        '1 while the webhook fails for a held urgent result',
        () => Number(alarm.isFailing),
      ],
    ];
    if (certificate !== undefined)
      metrics.push(
        [
          'phr_hl7_certificate_start_seconds',
          "when the listener's certificate became valid, Unix time",
          () => certificate.current.startsAtMs / 1000,
        ],
        [
          'phr_hl7_certificate_end_seconds',
          "when the listener's certificate expires, Unix time",
          () => certificate.current.expiresAtMs / 1000,
        ],
      );
    return metrics;
  }

  #fill(): number {
    const { inbox } = this.#init;
    const { queued, held, bytes } = inbox.counts();
    return Math.max((queued + held) / inbox.limits.messagesMax, bytes / inbox.limits.bytesMax);
  }

  #ageSeconds(of: 'queuedMs' | 'heldMs'): number {
    return Math.max(0, Date.now() - (this.#init.inbox.oldest()[of] ?? Date.now())) / 1000;
  }
}
