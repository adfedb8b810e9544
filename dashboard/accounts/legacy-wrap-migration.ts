import { sealAccountBox, type Backend } from '#crypto';
import { blindSecrets, hardenedSecrets } from '#crypto/hardening';
import type { NodeServices, Clock, Logger } from '#node/services';
import type { PassphraseBudget } from '../security/passphrase-budget.ts';
import type { StoredHardenedWrap, WrapStore } from './wrap-store.ts';

const FIRST_MS = 10_000;
const RETRY_MS = 60_000;
const SIGN_IN_WAIT_MS = 5_000;
const AT_ONCE = 100;

interface LegacyWrapMigrationInit {
  readonly wraps: WrapStore;
  readonly services: Pick<NodeServices, 'hardenings'>;
  readonly budget: Pick<PassphraseBudget, 'takeForUpgrade'>;
  readonly backend: Backend;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Adds hardened wraps for passphrases that earlier releases stored without hardening by another institution.
 * Current clients sign in only with a hardened wrap. The unprotected wrap itself is replaced when its owner
 * next signs in.
 */
export class LegacyWrapMigration {
  readonly #init: LegacyWrapMigrationInit;
  readonly #stopped = new AbortController();
  #cancel: (() => void) | undefined;
  #running: Promise<void> | undefined;

  constructor(init: LegacyWrapMigrationInit) {
    this.#init = init;
  }

  start(): void {
    this.#later(FIRST_MS);
  }

  /**
   * Upgrades pending passphrases immediately, because a user may be signing in with one. Resolves within a
   * few seconds.
   */
  async catchUp(): Promise<void> {
    if (this.#stopped.signal.aborted || !this.#init.wraps.hasLegacy()) return;
    const waited = Promise.withResolvers<void>();
    const cancel = this.#init.clock.setTimeout(() => waited.resolve(), SIGN_IN_WAIT_MS);
    await Promise.race([this.#run(), waited.promise]);
    cancel();
  }

  stop(): void {
    this.#stopped.abort();
    this.#cancel?.();
  }

  #later(ms: number): void {
    this.#cancel?.();
    this.#cancel = this.#init.clock.setTimeout(() => void this.#run(), ms);
  }

  #run(): Promise<void> {
    return (this.#running ??= this.#work().finally(() => (this.#running = undefined)));
  }

  async #work(): Promise<void> {
    const { wraps, budget, logger } = this.#init;
    try {
      for (let left = wraps.listLegacy(AT_ONCE); left.length > 0; left = wraps.listLegacy(AT_ONCE)) {
        for (const one of left) {
          if (!budget.takeForUpgrade()) return;
          const hardened = await this.#harden(one);
          if (this.#stopped.signal.aborted || hardened.length === 0) return;
          wraps.addHardenedWraps(one.lookup, hardened);
        }
      }
    } catch (error) {
      logger.warn({ what: error instanceof Error ? error.name : 'unknown' }, 'passphrases-not-strengthened');
    } finally {
      if (!this.#stopped.signal.aborted) this.#later(RETRY_MS);
    }
  }

  async #harden(wrap: StoredHardenedWrap): Promise<StoredHardenedWrap[]> {
    const { services, backend } = this.#init;
    const item = blindSecrets(backend, wrap);
    const query = { blinded: item.blinded, isNew: true };
    const answers = await services.hardenings(query, { signal: this.#stopped.signal });
    return answers.flatMap(({ evaluated, proof, publicKey }) => {
      try {
        const secrets = hardenedSecrets(item, { evaluated: [evaluated], proof }, publicKey);
        return [{ lookup: secrets.lookup, box: sealAccountBox(secrets, wrap.box) }];
      } catch {
        // Skip an invalid response from one institution; the other responses are enough.
        return [];
      }
    });
  }
}
