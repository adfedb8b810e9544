import { personIdOf } from '#crypto';
import { readPerson, type Get, type LedgerEvent } from '#consensus/ledger';
import type { LedgerStore } from '#storage';

/** Hash of the new keys -> id of the person. */
const ROW_NAMESPACE = 'recovered-accounts';

/**
 * Maps the keys from a recovery or key replacement to their owner. A person's id is the hash of their
 * original keys, so it cannot be derived from a new recovery code, and the ledger cannot be read before
 * signing in. The id and the keys are both on the ledger; an outsider knows neither.
 */
export class RecoveredAccounts {
  readonly #rows: Pick<LedgerStore, 'get' | 'put'>;
  readonly #get: Get;

  constructor(rows: Pick<LedgerStore, 'get' | 'put'>, get: Get) {
    this.#rows = rows;
    this.#get = get;
  }

  committed(events: readonly Pick<LedgerEvent, 'kind' | 'persons'>[]): void {
    for (const { kind, persons } of events) {
      if (kind !== 'recovery.finish' && kind !== 'person.rotate-keys') continue;
      // The event also lists the person's doctors, so skip anybody who still has their original keys.
      for (const person of persons.flatMap((id) => readPerson(this.#get, id) ?? [])) {
        const keys = personIdOf(person.keys);
        if (readPerson(this.#get, keys) === undefined) this.#rows.put(ROW_NAMESPACE, keys, person.id);
      }
    }
  }

  /** Returns the keys' owner, or undefined if they are unknown or this node did not execute their block. */
  find(keys: Uint8Array): Uint8Array | undefined {
    return this.#rows.get(ROW_NAMESPACE, keys);
  }
}
