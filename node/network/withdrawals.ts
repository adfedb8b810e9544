/** The home node's record of the passphrases that its stand-in may still hold, although they have left its list. */
import { equalBytes } from '#crypto';
import { StorageError, type LedgerStore } from '#storage';
import { markOf, packMarks, unpackMarks, type StaffRelay } from './staff-relay.ts';
import type { GuestList } from './stand-in-messages.ts';

/** This node -> the marks of every passphrase that its stand-in may hold. */
const ROW_NAMESPACE = 'lent-wraps';

export interface WithdrawalsInit {
  readonly self: Uint8Array;
  readonly relay: Pick<StaffRelay, 'tell' | 'ownMarks'>;
  readonly rows: Pick<LedgerStore, 'get' | 'put'>;
}

export class Withdrawals {
  readonly #init: WithdrawalsInit;
  #lent: ReadonlySet<string> | undefined;
  /** Undefined until the first list since the start. */
  #listed: ReadonlySet<string> | undefined;
  /** The passphrases that were removed, which a list that was being made meanwhile may still have. */
  readonly #removed = new Set<string>();

  constructor(init: WithdrawalsInit) {
    this.#init = init;
  }

  /** Tells the members of removed wraps at once, without waiting for the next list. */
  async remove(boxes: readonly Uint8Array[]): Promise<void> {
    for (const box of boxes) this.#removed.add(markOf(box));
    await this.#tell();
  }

  /** Call it before a list is sent, also if the stand-in is away. */
  async prepared({ guests }: GuestList): Promise<void> {
    const wraps = guests.flatMap((guest) => guest.wraps).filter(({ kind }) => kind === 'passphrase');
    this.#listed = new Set(wraps.map(({ box }) => markOf(box)));
    this.#lend(new Set([...this.#held(), ...this.#listed]));
    await this.#tell();
  }

  /** The stand-in has stored the list that was prepared last, and so has nothing else. */
  async confirmed(): Promise<void> {
    const listed = this.#listed ?? this.#held();
    this.#lend(listed);
    for (const mark of this.#removed) if (!listed.has(mark)) this.#removed.delete(mark);
    await this.#tell();
  }

  #tell(): Promise<void> {
    const { relay } = this.#init;
    const listed = this.#listed;
    // Until the first list, the withdrawals from before the start still apply.
    const dropped =
      listed === undefined ? relay.ownMarks() : [...this.#held()].filter((mark) => !listed.has(mark));
    return relay.tell(new Set([...dropped, ...this.#removed]));
  }

  #held(): ReadonlySet<string> {
    return (this.#lent ??= new Set(unpackMarks(this.#init.rows.get(ROW_NAMESPACE, this.#init.self))));
  }

  #lend(marks: ReadonlySet<string>): void {
    const { rows, self } = this.#init;
    this.#lent = marks;
    const packed = packMarks(marks);
    try {
      if (!equalBytes(rows.get(ROW_NAMESPACE, self) ?? new Uint8Array(), packed))
        rows.put(ROW_NAMESPACE, self, packed);
    } catch (error) {
      // The next round tries again.
      if (!(error instanceof StorageError)) throw error;
    }
  }
}
