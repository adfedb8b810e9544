import { createHmac } from 'node:crypto';
import { MINUTE_MS } from '#base';
import { monotonicTime, type Clock, type Logger } from '#node/services';

/** Maximum lines per event per minute. Further ones are counted and reported with the next line. */
export const LINES_PER_MINUTE_MAX = 120;

const PSEUDONYM_CHARS = 16;

export type SecurityEventName =
  | 'signed-in'
  | 'sign-in-refused'
  | 'signed-out'
  | 'openid-signed-in'
  | 'sessions-ended'
  | 'unlock-missed'
  | 'way-in-added'
  | 'way-in-removed'
  | 'request-refused';

/** An event of interest to a node's operator. `facts` contains only counts, codes and session ids. */
export interface SecurityEvent {
  readonly name: SecurityEventName;
  /** The affected account, if it is not the caller's. */
  readonly account?: Uint8Array;
  readonly facts?: Readonly<Record<string, string | number>>;
}

/** The sender of a request: the rate-limit key of its address, and the session's account. */
export interface LogSubject {
  readonly request: number;
  readonly address: string;
  readonly account: Uint8Array | undefined;
}

/** Status codes that mean that access was denied, or that the request was one that our clients never send. */
const REFUSALS = new Set([400, 401, 403, 405, 413, 415, 421, 429]);

/**
 * Logs sign-ins, session ends and API refusals. People and addresses appear only as pseudonyms, under a key
 * that lasts as long as the process. Different attackers can therefore be told apart, but a leaked log does
 * not reveal who used the node.
 */
export class SecurityLog {
  readonly #logger: Logger;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #key: Uint8Array;
  readonly #minutes = new Map<SecurityEventName, { sinceMs: number; lines: number; leftOut: number }>();

  /** @param key 32 random bytes, generated for this process */
  constructor(logger: Logger, clock: Pick<Clock, 'now'>, key: Uint8Array) {
    this.#logger = logger;
    this.#clock = clock;
    this.#key = key;
  }

  note(event: SecurityEvent, from: LogSubject): void {
    const leftOut = this.#admit(event.name);
    if (leftOut === undefined) return;
    const account = event.account ?? from.account;
    const facts = {
      request: from.request,
      from: this.#pseudonym('address', Buffer.from(from.address)),
      ...(account === undefined ? {} : { account: this.#pseudonym('account', account) }),
      ...event.facts,
      ...(leftOut === 0 ? {} : { leftOut }),
    };
    if (event.name === 'request-refused' || event.name === 'sign-in-refused')
      this.#logger.warn(facts, event.name);
    else this.#logger.info(facts, event.name);
  }

  /**
   * Logs a refusal if its status is security-relevant.
   *
   * @param route the pattern from ROUTES, never the actual path, which may contain an id
   */
  refused(refusal: { route: string; status: number; code: string }, from: LogSubject): void {
    if (!REFUSALS.has(refusal.status)) return;
    const name = refusal.route === 'POST /session' ? 'sign-in-refused' : 'request-refused';
    this.note({ name, facts: refusal }, from);
  }

  /** The number of lines suppressed since the last one; undefined if this one is suppressed too. */
  #admit(name: SecurityEventName): number | undefined {
    const nowMs = monotonicTime(this.#clock);
    const known = this.#minutes.get(name);
    const isOver = known === undefined || nowMs - known.sinceMs >= MINUTE_MS;
    const minute = isOver ? { sinceMs: nowMs, lines: 0, leftOut: known?.leftOut ?? 0 } : known;
    this.#minutes.set(name, minute);
    if (minute.lines >= LINES_PER_MINUTE_MAX) {
      minute.leftOut += 1;
      return undefined;
    }
    const { leftOut } = minute;
    minute.lines += 1;
    minute.leftOut = 0;
    return leftOut;
  }

  #pseudonym(kind: 'address' | 'account', value: Uint8Array): string {
    return createHmac('sha256', this.#key).update(kind).update(value).digest('hex').slice(0, PSEUDONYM_CHARS);
  }
}
