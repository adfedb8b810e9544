import { equalBytes, toHex } from '#crypto';
import { decodeAnyTransaction, isKnownTransaction, survivorsOf, type Get } from '#consensus/ledger';
import { decodeBlockCached } from '../ledger/block-cache.ts';
import { createTimeSlicer, type Clock } from '../runtime/clock.ts';

const CLOSE_KIND = 'person.close';

export interface ClosedRecordsInit {
  readonly get: Get;
  readonly clock: Clock;
  head(): { readonly height: number };
  blockAt(height: number): { readonly block: Uint8Array } | undefined;
}

/**
 * Finds a patient's duplicates on a network that began before rules version 6, whose state leads only from a duplicate
 * to its survivor. She may not read other people's closures herself. The first request after a start reads the chain.
 */
export class ClosedRecords {
  readonly #init: ClosedRecordsInit;
  /** The records for which anybody has sent a closure as a duplicate, by hex id. */
  readonly #candidates = new Map<string, Uint8Array>();
  #through = 0;

  constructor(init: ClosedRecordsInit) {
    this.#init = init;
  }

  /** The records that are merged into this one, directly or not. Undefined while this node lacks a block. */
  async duplicatesOf(patient: Uint8Array, signal: AbortSignal): Promise<Uint8Array[] | undefined> {
    const pause = createTimeSlicer(this.#init.clock);
    for (const { height } = this.#init.head(); this.#through < height; await pause()) {
      signal.throwIfAborted();
      const found = this.#init.blockAt(this.#through + 1);
      if (found === undefined) return undefined;
      this.#collect(found.block);
      this.#through += 1;
    }
    return [...this.#candidates.values()].filter((id) =>
      survivorsOf(this.#init.get, id).some((survivor) => equalBytes(survivor, patient)),
    );
  }

  #collect(block: Uint8Array): void {
    // A transaction spells out its kind, so most blocks need no decoding.
    if (!Buffer.from(block.buffer, block.byteOffset, block.length).includes(CLOSE_KIND)) return;
    const decoded = decodeBlockCached(block).transactions.map((wire) => decodeAnyTransaction(wire));
    for (const { transaction } of decoded.filter(isKnownTransaction))
      if (transaction.kind === CLOSE_KIND && transaction.body.closure?.survivor)
        this.#candidates.set(toHex(transaction.body.patient), transaction.body.patient);
  }
}
