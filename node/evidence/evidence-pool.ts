import { concatBytes, toHex } from '#crypto';
import type { checkEvidence } from '#consensus/ledger';
import type { LedgerStore } from '#storage';

/** Maximum pending evidence against one node, so that endless equivocation cannot fill memory or blocks. */
export const EVIDENCE_PER_NODE_MAX = 4;

const ROW_NAMESPACE = 'evidence';

export type EvidenceAdmission = 'new' | 'known' | 'full' | 'invalid';

interface Item {
  readonly key: Uint8Array;
  readonly node: string;
  readonly bytes: Uint8Array;
}

export interface EvidencePoolInit {
  /** Validates evidence against the newest committed state. */
  check(bytes: Uint8Array): ReturnType<typeof checkEvidence>;
  /** Durable storage for evidence until a block includes it. */
  rows: Pick<LedgerStore, 'list' | 'update'>;
}

/**
 * Evidence that is not in a block yet. Every node keeps the evidence that it found or received, and includes
 * it in the next block that it proposes. Evidence is written to disk before it is announced, so a crash loses
 * none.
 */
export class EvidencePool {
  readonly #init: EvidencePoolInit;
  /** Keyed by the accused node and the slot in which it misbehaved. */
  readonly #items = new Map<string, Item>();

  constructor(init: EvidencePoolInit) {
    this.#init = init;
  }

  get size(): number {
    return this.#items.size;
  }

  /** Reloads the evidence that was pending at shutdown, and deletes any that is now committed or invalid. */
  restore(): void {
    const { rows } = this.#init;
    const gone: (readonly [key: Uint8Array, value: null])[] = [];
    for (const [key, bytes] of rows.list(ROW_NAMESPACE)) {
      const item = this.#validate(bytes);
      if (typeof item === 'string' || toHex(item.key) !== toHex(key)) gone.push([key, null]);
      else this.#items.set(toHex(key), item);
    }
    if (gone.length > 0) rows.update(ROW_NAMESPACE, gone);
  }

  admit(bytes: Uint8Array): EvidenceAdmission {
    const item = this.#validate(bytes);
    if (typeof item === 'string') return item;
    this.#init.rows.update(ROW_NAMESPACE, [[item.key, item.bytes]]);
    this.#items.set(toHex(item.key), item);
    return 'new';
  }

  /** Returns up to `max` items, each about a different fault. */
  take(max: number): Uint8Array[] {
    return [...this.#items.values()].slice(0, max).map(({ bytes }) => bytes);
  }

  /** Drops the evidence that the ledger now has. Call it after each block. */
  settle(): void {
    const gone = [...this.#items.values()].filter(({ bytes }) => !this.#init.check(bytes).ok);
    if (gone.length === 0) return;
    for (const { key } of gone) this.#items.delete(toHex(key));
    this.#init.rows.update(
      ROW_NAMESPACE,
      gone.map(({ key }) => [key, null] as const),
    );
  }

  #validate(bytes: Uint8Array): Item | Exclude<EvidenceAdmission, 'new'> {
    const verdict = this.#init.check(bytes);
    if (!verdict.ok) return verdict.code === 'evidence-known' ? 'known' : 'invalid';
    const { node: accused, slot } = verdict.fault;
    const node = toHex(accused);
    const key = concatBytes(accused, slot);
    if (this.#items.has(toHex(key))) return 'known';
    const ofNode = [...this.#items.values()].filter((item) => item.node === node).length;
    return ofNode >= EVIDENCE_PER_NODE_MAX ? 'full' : { key, node, bytes };
  }
}
