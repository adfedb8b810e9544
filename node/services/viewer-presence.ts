import { stateKeys, type LedgerEvent } from '#consensus/ledger';
import type { Clock } from '../runtime/clock.ts';

/** So long after a look the next readings are wanted soon: a page that stays open looks again and again. */
const PRESENCE_TTL_MS = 10 * 60_000;
/** A question waits so long for a look, and so many do; beyond that they are answered at once, and come again. */
const WAIT_MS = 25_000;
const WAITING_MAX = 1_024;
/** Who has not asked for so long is forgotten. */
const ASKED_MS = 60 * 60_000;

/** What leaves a line in the ledger when somebody reads a patient's record, at whichever institution. */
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
 * Whether somebody looks at the record of a patient, for the gateways that write for her. A node sees that anyway: by a
 * key that clients ask for (`stateKeys.look`), and by lines of the ledger. It is kept in memory, and nobody learns who it was.
 */
export class ViewerPresence {
  readonly #clock: Clock;
  /** By `nameOf` of the key, who asked last at the end. */
  readonly #watched = new Map<number, Watched>();
  #waiting = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Keys of the state that somebody reads. */
  read(keys: readonly Uint8Array[]): void {
    for (const key of keys) this.#look(key);
  }

  committed(events: readonly Pick<LedgerEvent, 'kind' | 'patient'>[]): void {
    if (this.#watched.size === 0) return;
    for (const { kind, patient } of events)
      if (patient !== null && READING.has(kind)) this.#look(stateKeys.look(patient));
  }

  #look(key: Uint8Array): void {
    const watched = this.#watched.get(nameOf(key));
    if (watched === undefined) return;
    watched.lookedMs = this.#clock.now();
    for (const wake of watched.waiting.splice(0)) wake();
  }

  /** Waits a while for a look when there was none lately. True for who asks for the first time: nobody knows. */
  async isViewed(patient: Uint8Array, signal: AbortSignal): Promise<boolean> {
    const watched = this.#watchedOf(patient);
    const isNow = (): boolean => this.#clock.now() - watched.lookedMs < PRESENCE_TTL_MS;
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

/** Keys are hashes: 6 bytes tell them apart, and every read of the state is compared. */
const nameOf = (key: Uint8Array): number =>
  Buffer.from(key.buffer, key.byteOffset, key.length).readUIntBE(0, 6);
