/** Detects when a client can do nothing more without an answer from the network, however slow the machine is. */
import { setImmediate } from 'node:timers/promises';

/** A timer up to this long only yields to other work. A longer one is a deadline or a pause. */
const YIELD_MS_MAX = 10;
const CALM_TURNS = 4;
const SUBTLE_CALLS = ['decrypt', 'deriveBits', 'digest', 'encrypt', 'importKey', 'sign', 'verify'] as const;

/** Follows short timers, Web Crypto and the loading of modules until it is disposed of. */
export class LocalWork implements Disposable {
  /** The number of signatures that Web Crypto has been given to check. */
  signatureChecks = 0;
  readonly #pending = new Set<Promise<unknown>>();
  readonly #setTimeout = globalThis.setTimeout;

  /** @param delayOf replaces the delay of each timer */
  constructor(delayOf = (ms: number): number => ms) {
    const real = this.#setTimeout;
    globalThis.setTimeout = new Proxy(real, {
      apply: (target, self, given: [() => void, number?]) => {
        const ms = delayOf(given[1] ?? 0);
        const timer: unknown = Reflect.apply(target, self, [given[0], ms, ...given.slice(2)]);
        if (ms <= YIELD_MS_MAX) this.#follow(new Promise((resolve) => real(resolve, ms)));
        return timer;
      },
    });
    for (const name of SUBTLE_CALLS) {
      const call = crypto.subtle[name].bind(crypto.subtle) as (...given: unknown[]) => Promise<unknown>;
      Reflect.set(crypto.subtle, name, (...given: unknown[]) => {
        if (name === 'verify') this.signatureChecks += 1;
        const result = call(...given);
        this.#follow(result);
        return result;
      });
    }
  }

  async settled(): Promise<void> {
    for (let calm = 0; calm < CALM_TURNS; await setImmediate()) {
      if (process.getActiveResourcesInfo().some((kind) => /^(FSReq|CloseReq)/.test(kind)))
        this.#follow(new Promise((resolve) => this.#setTimeout(resolve, 1)));
      calm = this.#pending.size === 0 ? calm + 1 : 0;
      await Promise.allSettled(this.#pending);
    }
  }

  [Symbol.dispose](): void {
    globalThis.setTimeout = this.#setTimeout;
    for (const name of SUBTLE_CALLS) Reflect.deleteProperty(crypto.subtle, name);
  }

  #follow(work: Promise<unknown>): void {
    const forget = (): boolean => this.#pending.delete(work);
    this.#pending.add(work);
    work.then(forget, forget);
  }
}
