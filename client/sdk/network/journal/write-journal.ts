/**
 * The writes that the network acknowledged to this device, kept so that a restart by agreement cannot drop them
 * unnoticed. Revocations are also kept while they are unconfirmed, because one whose answer was lost may be in force.
 */
import { DAY_MS } from '#base';
import { DOMAIN, encode, hash, toHex, utf8, type PersonKeys } from '#crypto';
import { ClientError, isLedgerRefusal, ledgerRefusalOf } from '#node/api';
import type { Vault } from '../vault/vault.ts';
import { SealedTable, type OfflineStore } from '../offline/offline-store.ts';
import type { Position } from '../ledger/position.ts';
import type { JournalEntry } from './journal-entry.ts';
import { isRevocation } from './revocation-kinds.ts';

export const JOURNAL_AGE_MS_MAX = 90 * DAY_MS;
/** Each section has its own limit, so that an import cannot push out a revocation. An entry takes at least 1 KiB. */
const SECTIONS = {
  records: { digit: '0', bytesMax: 6 * 1024 * 1024 },
  revocations: { digit: '1', bytesMax: 1024 * 1024 },
  changes: { digit: '2', bytesMax: 1024 * 1024 },
} as const;
type Section = keyof typeof SECTIONS;
/** Pruning reads the whole journal, so it runs with a client's first write and then after this many. */
const PRUNE_EVERY = 256;

/** The restart that was last dismissed, and the one for which all records were checked. */
const MARKS = { dismissed: '0', checked: '1' } as const;
/** The mark of each term's newest pruned entry has this id, followed by the term unless that is 0. */
const PRUNED = '2';

/** Hex digits of each number in a row's id: term, height and time. Ids therefore sort in the order of the ledger. */
const DIGITS = 12;
const hexOf = (n: number): string => n.toString(16).padStart(DIGITS, '0');

export type JournalPart = 'all' | 'unstored';

export interface JournalRow extends Position {
  readonly id: string;
  readonly bytes: number;
  readonly timeMs: number;
  /** Undefined when the entry is damaged, or sealed under keys that this client does not have. */
  open(): JournalEntry | undefined;
}

/** Entries are sealed under the person's root key. Several people, tabs and processes may share one store. */
export class WriteJournal {
  readonly #entries: SealedTable<JournalEntry>;
  readonly #unstored: SealedTable<JournalEntry>;
  readonly #marks: SealedTable<Position>;
  readonly #unconfirmed: SealedTable<JournalEntry>;
  #added = 0;
  /** Whether to look for unconfirmed revocations: at a client's start, and after one has failed. */
  isConfirmationDue = true;

  constructor(durable: OfflineStore, chainId: Uint8Array, keys: PersonKeys) {
    const memory = vaultJournalStore({});
    const store = withMemoryFallback(durable, memory);
    this.#entries = new SealedTable({ chainId, keys }, { store, kind: 'acknowledged write' });
    this.#unstored = new SealedTable({ chainId, keys }, { store: memory, kind: 'acknowledged write' });
    this.#marks = new SealedTable({ chainId, keys }, { store, kind: 'journal mark' });
    this.#unconfirmed = new SealedTable({ chainId, keys }, { store, kind: 'unconfirmed revocation' });
  }

  /**
   * Runs `commit`. If the transaction is a revocation, it is stored as unconfirmed first, and stays so until `add` is
   * called for it or it is certain to have been refused.
   */
  async whileSending<T>(transaction: Omit<JournalEntry, 'id'>, commit: () => Promise<T>): Promise<T> {
    if (!isRevocation(transaction)) return await commit();
    const entry = { ...transaction, id: revocationId(transaction) };
    // The refusal of a retry says nothing about the first attempt.
    const isFirstAttempt = await this.#addUnconfirmed(entry).catch(() => false);
    try {
      return await commit();
    } catch (error) {
      if (isFirstAttempt && isFinalRefusal(error)) await this.dropUnconfirmed(entry);
      else this.isConfirmationDue = true;
      throw error;
    }
  }

  async #addUnconfirmed(entry: JournalEntry): Promise<boolean> {
    const earlier = await this.#unconfirmed.sealed(toHex(entry.id)).catch(() => undefined);
    await this.#unconfirmed.put(toHex(entry.id), entry);
    return earlier?.length === 0;
  }

  /** The revocations that were sent without a known outcome. Each has the position at which it was sent. */
  async unconfirmed(): Promise<JournalEntry[]> {
    return [...(await this.#unconfirmed.list()).values()].flatMap((entry) => entry ?? []);
  }

  async dropUnconfirmed(revocation: JournalEntry): Promise<void> {
    await this.#unconfirmed.delete(toHex(revocationId(revocation)));
  }

  /** Resolves when the entry is durable, and never rejects. */
  async add(entry: JournalEntry): Promise<void> {
    try {
      await this.put(entry);
      if (isRevocation(entry)) await this.dropUnconfirmed(entry);
      if (this.#added++ % PRUNE_EVERY === 0) await this.#prune(entry);
    } catch {
      // The keys are locked or the store is unreadable. The write is still committed, and must be reported as
      // such.
    }
  }

  /** Stores or replaces an entry without pruning. */
  async put(entry: JournalEntry): Promise<void> {
    const section = entry.records ? 'records' : isRevocation(entry) ? 'revocations' : 'changes';
    const numbers = [entry.term, entry.height, entry.timeMs].map(hexOf);
    await this.#entries.put(SECTIONS[section].digit + numbers.join('') + toHex(entry.id).slice(0, 16), entry);
  }

  /** Oldest first. It rejects if the store does, unless it is asked only for the rows that the store did not take. */
  async rows(section: Section, from: JournalPart = 'all'): Promise<JournalRow[]> {
    const rows = await (from === 'all' ? this.#entries : this.#unstored).sealed(SECTIONS[section].digit);
    return rows
      .toSorted((a, b) => (a.id < b.id ? -1 : 1))
      .map((row) => {
        const numberAt = (i: number): number =>
          Number.parseInt(row.id.slice(1 + i * DIGITS).slice(0, DIGITS), 16);
        return { ...row, term: numberAt(0), height: numberAt(1), timeMs: numberAt(2) };
      });
  }

  async delete({ id }: JournalRow): Promise<void> {
    await this.#entries.delete(id);
  }

  async mark(mark: keyof typeof MARKS): Promise<Position> {
    return (await this.#marks.list(MARKS[mark])).get(MARKS[mark]) ?? { term: 0, height: 0 };
  }

  async setMark(mark: keyof typeof MARKS, { term, height }: Position): Promise<void> {
    await this.#marks.put(MARKS[mark], { term, height });
  }

  /** The newest pruned entry of each term. */
  async pruned(): Promise<Position[]> {
    return [...(await this.#marks.list(PRUNED)).values()].flatMap((mark) => mark ?? []);
  }

  async forgetPruned(beforeTerm: number): Promise<void> {
    for (const [id, mark] of await this.#marks.list(PRUNED))
      if ((mark?.term ?? 0) < beforeTerm) await this.#marks.delete(id);
  }

  async #markPruned({ term, height }: Position): Promise<void> {
    if ((await this.pruned()).some((mark) => mark.term === term && mark.height >= height)) return;
    await this.#marks.put(term === 0 ? PRUNED : PRUNED + hexOf(term), { term, height });
  }

  async #prune(newest: JournalEntry): Promise<void> {
    // Entries from before a restart do not expire until the person has seen its report.
    const isReported = (await this.mark('dismissed')).term >= newest.term;
    for (const section of Object.keys(SECTIONS) as Section[]) {
      let bytes = 0;
      const pruned = (await this.rows(section)).toReversed().filter((row) => {
        bytes += row.bytes;
        const isOld = newest.timeMs - row.timeMs > JOURNAL_AGE_MS_MAX;
        return bytes > SECTIONS[section].bytesMax || (isOld && (isReported || row.term === newest.term));
      });
      for (const [i, row] of pruned.entries())
        if (row.term !== pruned[i - 1]?.term) await this.#markPruned(row);
      for (const row of pruned) await this.delete(row);
    }
  }
}

/** The same for every attempt at one revocation. */
export const revocationId = ({ kind, body }: Pick<JournalEntry, 'kind' | 'body'>): Uint8Array =>
  hash(DOMAIN.draft, utf8(kind), encode(body));

/** A used nonce is not final, because the transaction itself may have used it. */
const isFinalRefusal = (error: unknown): boolean =>
  ledgerRefusalOf(error) === undefined
    ? error instanceof ClientError && error.api?.code === 'forbidden'
    : !isLedgerRefusal(error, 'nonce-used');

/** Keeps entries in memory, for the client's lifetime, if the store is full or missing. */
function withMemoryFallback(store: OfflineStore, memory: OfflineStore): OfflineStore {
  return {
    list: async (prefix) => new Map([...(await store.list(prefix)), ...(await memory.list(prefix))]),
    put: (name, box) =>
      store.put(name, box).then(
        () => memory.delete(name),
        () => memory.put(name, box),
      ),
    delete: async (name) => void (await Promise.allSettled([memory.delete(name), store.delete(name)])),
  };
}

/** The default store: the journal lasts as long as the program keeps the vault. */
export const vaultJournalStore = (vault: Pick<Vault, 'journal'>): OfflineStore => ({
  list: async (prefix) => new Map([...(vault.journal ?? [])].filter(([name]) => name.startsWith(prefix))),
  put: async (name, box) => void (vault.journal ??= new Map()).set(name, box),
  delete: async (name) => void vault.journal?.delete(name),
});
