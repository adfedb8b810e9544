import { personIdOf } from '#crypto';
import { readPerson, type Get, type LedgerEvent } from '#consensus/ledger';
import type { LedgerStore } from '#storage';

/** Hash of the new keys -> id of the person. */
const ROW_NAMESPACE = 'recovered-accounts';

/**
 * To whom a recovery or a replacement gave which keys. An id is the hash of the first keys, so the new recovery code alone does not tell it, and
 * its owner can read nothing of the ledger before she is in. Both stand on the ledger; a stranger knows neither.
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
      // Her doctors are among them: whose keys are their first needs no row.
      for (const person of persons.flatMap((id) => readPerson(this.#get, id) ?? [])) {
        const keys = personIdOf(person.keys);
        if (readPerson(this.#get, keys) === undefined) this.#rows.put(ROW_NAMESPACE, keys, person.id);
      }
    }
  }

  /** Undefined also for a recovery in a block that this node did not execute. */
  find(keys: Uint8Array): Uint8Array | undefined {
    return this.#rows.get(ROW_NAMESPACE, keys);
  }
}
