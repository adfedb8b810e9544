/**
 * Alerts the hospital's pager or chat about held urgent results until staff resolve them, because a worklist
 * shows only their number, and only while the network works.
 */
import { setTimeout } from 'node:timers/promises';
import type { Hl7FeedInit } from './feed-init.ts';

const CHECK_MS = 2_000;
const REPEAT_MS = 300_000;
const RETRY_MS = 30_000;
const ANSWER_MS_MAX = 10_000;

interface UrgentAlarmInit extends Pick<Hl7FeedInit, 'inbox' | 'onEvent'> {
  /** The webhook's URL. If it is undefined, the alarm is only logged. */
  readonly webhook: string | undefined;
}

export class UrgentAlarm {
  readonly #init: UrgentAlarmInit;
  #announced: ReadonlySet<number> = new Set();
  #dueMs = 0;
  #isFailing = false;

  constructor(init: UrgentAlarmInit) {
    this.#init = init;
  }

  /** Whether an urgent message is waiting and the last webhook call about it failed. */
  get isFailing(): boolean {
    return this.#isFailing;
  }

  /**
   * Runs independently of filing, which may be blocked by the same outage that holds a result.
   * @param page the URL of the queue page
   */
  async run(page: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.check(page, performance.now(), signal).catch(() =>
        this.#init.onEvent({ event: 'hl7-failure', code: 'alarm' }),
      );
      await setTimeout(CHECK_MS, undefined, { signal }).catch(() => undefined);
    }
  }

  /** Raises the alarm if another urgent message is held, or a reminder is due. */
  async check(page: string, nowMs: number, signal: AbortSignal): Promise<void> {
    const ids = this.#init.inbox.heldUrgent().map(({ id }) => id);
    this.#isFailing &&= ids.length > 0;
    if (ids.length === 0 || (nowMs < this.#dueMs && ids.every((id) => this.#announced.has(id)))) return;
    this.#announced = new Set(ids);
    const webhook = await this.#send(page, ids.length, signal);
    this.#isFailing = webhook === 'failed';
    this.#dueMs = nowMs + (webhook === 'failed' ? RETRY_MS : REPEAT_MS);
    this.#init.onEvent({ event: 'hl7-urgent-held', urgent: ids.length, webhook });
  }

  /**
   * Calls the webhook. The payload has no patient data, because the receiver is often an external service.
   */
  async #send(page: string, urgent: number, signal: AbortSignal): Promise<'sent' | 'failed' | 'none'> {
    const { webhook } = this.#init;
    if (webhook === undefined) return 'none';
    const text = `Held HL7 messages with an urgent result that is on no worklist: ${urgent}. Review them now: ${page}`;
    return await callPager(webhook, text, signal);
  }
}

/** `sent` means that the webhook accepted the call. Some accept a text that they cannot show. */
export async function callPager(
  webhook: string,
  text: string,
  signal: AbortSignal,
): Promise<'sent' | 'failed'> {
  try {
    const answer = await fetch(webhook, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ text }),
      redirect: 'error',
      signal: AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS_MAX)]),
    });
    await answer.body?.cancel();
    return answer.ok ? 'sent' : 'failed';
  } catch {
    return 'failed';
  }
}
