import { HOUR_MS, MINUTE_MS } from '#base';
import { stateKeys, type LedgerEvent } from '#consensus/ledger';
import type { Clock } from '../runtime/clock.ts';

/** How long a record counts as viewed after a read. An open page keeps reading, which renews it. */
const PRESENCE_TTL_MS = 10 * MINUTE_MS;
/** How long a poll waits for a viewer, and how many polls may wait. Further ones are answered at once. */
const WAIT_MS = 25_000;
const WAITING_MAX = 1_024;
/** A patient's entry is removed when no gateway has polled for this long. */
const ASKED_MS = HOUR_MS;

/** The transaction kinds that record a read of a patient's record, at any institution. */
const READING: ReadonlySet<string> = new Set([
  'access.request',
  'access.search',
  'access.report',
  'emergency.countersign',
]);

interface Watched {
  lookedMs: number;
  askedMs: number;
  waiting: (() => void)[];
}

/**
 * Tells gateways whether somebody is viewing their patient's record. The node learns this from a state key
 * that clients request (`stateKeys.look`) and from the ledger, both of which it sees anyway. The state is
 * kept in memory, and does not include who the viewer is.
 */
export class ViewerPresence {
  readonly #clock: Clock;
  /** Keyed by `nameOf` the state key, least recently polled first. */
  readonly #watched = new Map<number, Watched>();
  #waiting = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Called with the state keys that a client reads. */
  read(keys: readonly Uint8Array[]): void {
    for (const key of keys) this.#checkPresence(key);
  }

  committed(events: readonly Pick<LedgerEvent, 'kind' | 'patient'>[]): void {
    if (this.#watched.size === 0) return;
    for (const { kind, patient } of events)
      if (patient !== null && READING.has(kind)) this.#checkPresence(stateKeys.look(patient));
  }

  #checkPresence(key: Uint8Array): void {
    const watched = this.#watched.get(nameOf(key));
    if (watched === undefined) return;
    watched.lookedMs = this.#clock.now();
    for (const wake of watched.waiting.splice(0)) wake();
  }

  /**
   * Waits briefly for a viewer if there was none recently. The first poll returns true, since nothing is
   * known yet.
   */
  async isViewed(patient: Uint8Array, signal: AbortSignal): Promise<boolean> {
    const watched = this.#watchedOf(patient);
    const isNow = (): boolean => Math.abs(this.#clock.now() - watched.lookedMs) < PRESENCE_TTL_MS;
    if (isNow() || this.#waiting >= WAITING_MAX) return isNow();
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = this.#clock.setTimeout(resolve, WAIT_MS);
    signal.addEventListener('abort', () => resolve(), { once: true });
    watched.waiting.push(resolve);
    this.#waiting += 1;
    await promise;
    this.#waiting -= 1;
    cancel();
    watched.waiting = watched.waiting.filter((one) => one !== resolve);
    return isNow();
  }

  #watchedOf(patient: Uint8Array): Watched {
    const now = this.#clock.now();
    for (const [name, { askedMs }] of this.#watched) {
      if (now - askedMs < ASKED_MS) break;
      this.#watched.delete(name);
    }
    const name = nameOf(stateKeys.look(patient));
    const watched = this.#watched.get(name) ?? { lookedMs: now, askedMs: now, waiting: [] };
    watched.askedMs = now;
    this.#watched.delete(name);
    this.#watched.set(name, watched);
    return watched;
  }
}

/**
 * Shortens a key for a quick lookup on every state read. Keys are hashes, so 6 bytes are enough to
 * distinguish them.
 */
const nameOf = (key: Uint8Array): number =>
  Buffer.from(key.buffer, key.byteOffset, key.length).readUIntBE(0, 6);
