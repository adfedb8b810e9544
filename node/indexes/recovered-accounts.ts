import { personIdOf } from '#crypto';
import { readPerson, type DecodedTransaction, type Get, type LedgerEvent } from '#consensus/ledger';
import type { LedgerStore } from '#storage';
import { decodeBlockCached } from '../ledger/block-cache.ts';
import { ChainIndexer, type ChainIndexerInit } from './chain-indexer.ts';

/** Hash of the new keys -> id of the person. */
const ROW_NAMESPACE = 'recovered-accounts';
const KEY_CHANGES: readonly string[] = ['recovery.finish', 'person.rotate-keys'];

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

  /** Records the changes of an executed block at once, however far behind the indexer is. */
  committed(events: readonly Pick<LedgerEvent, 'kind' | 'persons'>[]): void {
    for (const { kind, persons } of events)
      if (KEY_CHANGES.includes(kind)) for (const row of rowsFor(this.#get, persons)) this.#rows.put(...row);
  }

  /** Returns the keys' owner, or undefined if they are unknown. */
  find(keys: Uint8Array): Uint8Array | undefined {
    return this.#rows.get(ROW_NAMESPACE, keys);
  }
}

interface RecoveryIndexerInit extends Omit<ChainIndexerInit, 'name' | 'rowsOf'> {
  readonly get: Get;
  decode(wire: Uint8Array): DecodedTransaction;
}

/** Derives the rows from the chain, because blocks that arrive by state diff or backfill have no events. */
export function createRecoveryIndexer(init: RecoveryIndexerInit): ChainIndexer {
  const ownersIn = (block: Uint8Array): Uint8Array[] => {
    // A transaction spells out its kind, so most blocks need no decoding.
    const bytes = Buffer.from(block.buffer, block.byteOffset, block.length);
    if (!KEY_CHANGES.some((kind) => bytes.includes(kind))) return [];
    return decodeBlockCached(block).transactions.flatMap((wire) => {
      const { transaction } = init.decode(wire);
      if (transaction.kind === 'recovery.finish') return [transaction.body.person];
      return transaction.kind === 'person.rotate-keys' ? [transaction.sender] : [];
    });
  };
  return new ChainIndexer({
    ...init,
    name: ROW_NAMESPACE,
    rowsOf: ({ block }) => rowsFor(init.get, ownersIn(block)),
  });
}

/** The rows for these people's current keys. Anybody who still has their original keys needs none. */
function rowsFor(get: Get, persons: readonly Uint8Array[]): (readonly [string, Uint8Array, Uint8Array])[] {
  return persons
    .flatMap((id) => readPerson(get, id) ?? [])
    .map(({ id, keys }) => [ROW_NAMESPACE, personIdOf(keys), id] as const)
    .filter(([, keys]) => readPerson(get, keys) === undefined);
}
