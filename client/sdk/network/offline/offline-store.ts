import {
  decode,
  DOMAIN,
  DRAFT_BYTES_MAX,
  draftKeys,
  draftSlot,
  encodeUserData,
  hash,
  openDraft,
  sealDraft,
  toHex,
  utf8,
  type DraftKeys,
  type Scope,
} from '#crypto';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';

/**
 * Storage that outlives the process or the tab. Names are lower-case hex, and entries are encrypted. Several people and
 * processes may share one store.
 */
export interface OfflineStore {
  /** The entries whose names begin with `prefix`. */
  list(prefix: string): Promise<ReadonlyMap<string, Uint8Array>>;
  /** Adds or replaces an entry. Resolves only when the entry is durable, and rejects otherwise. */
  put(name: string, box: Uint8Array): Promise<void>;
  delete(name: string): Promise<void>;
}

interface TableInit {
  readonly store: OfflineStore | undefined;
  /** The name of the row type, in the singular. It is part of the stored format. */
  readonly kind: string;
  /** A hex prefix shared by all users' rows of this kind, so that they can be counted without keys. */
  readonly tag?: string;
}

/** One person's rows of one kind in an `OfflineStore`, sealed under her root. Ids are hex. */
export class SealedTable<Row> {
  readonly #connection: Pick<Connection, 'chainId' | 'keys'>;
  readonly #init: TableInit;

  constructor(connection: Pick<Connection, 'chainId' | 'keys'>, init: TableInit) {
    this.#connection = connection;
    this.#init = init;
  }

  /** @returns whether the row is durable: false without a store, when the store fails, and above 256 KiB */
  async put(id: string, row: Row): Promise<boolean> {
    const { store } = this.#init;
    if (store === undefined) return false;
    const [keys, name, plaintext] = [this.keys(), this.prefix() + id, encodeUserData(row)];
    if (plaintext.length > DRAFT_BYTES_MAX) return false;
    const box = sealDraft(keys, this.#slot(keys, name), plaintext);
    try {
      await store.put(name, box);
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Returns all rows by id, or only the row with this id. A row is undefined if neither the current nor the
   * former keys open it.
   */
  async list(id = ''): Promise<Map<string, Row | undefined>> {
    return new Map((await this.sealed(id)).map((row) => [row.id, row.open()]));
  }

  /** The rows whose ids begin with `start`, each decrypted only when it is asked for. */
  async sealed(start: string): Promise<{ id: string; bytes: number; open: () => Row | undefined }[]> {
    const prefix = this.prefix();
    const boxes = (await this.#init.store?.list(prefix + start)) ?? [];
    return [...boxes].map(([name, box]) => ({
      id: name.slice(prefix.length),
      bytes: box.length,
      open: () => this.#open(name, box),
    }));
  }

  async delete(id: string): Promise<void> {
    await this.#init.store?.delete(this.prefix() + id);
  }

  /**
   * @throws ClientError `no-keys` after locking has zeroed the root, because anybody could decrypt data
   * sealed under zeros
   */
  keys(): DraftKeys {
    const { root, id } = this.#connection.keys;
    if (root.every((byte) => byte === 0)) throw new ClientError('no-keys');
    return draftKeys(root, id);
  }

  #open(name: string, box: Uint8Array): Row | undefined {
    const former = (this.#connection.keys.former ?? []).map(({ root, id }) => draftKeys(root, id));
    for (const keys of [this.keys(), ...former]) {
      try {
        // The cast is safe: the entry is authenticated under this person's key, so `put` wrote it.
        return decode(openDraft(keys, this.#slot(keys, name), box), DRAFT_BYTES_MAX) as Row;
      } catch {
        // Sealed under other keys, or damaged.
      }
    }
    return undefined;
  }

  #slot(keys: DraftKeys, name: string): Uint8Array {
    return draftSlot(keys, `${this.#init.kind}/${name}`);
  }

  /**
   * The prefix is derived from the person's id and not the keys, so older rows are still found after a key
   * change.
   * @internal
   */
  prefix(): string {
    const { chainId, keys } = this.#connection;
    const { kind, tag = '' } = this.#init;
    return tag + toHex(hash(DOMAIN.draft, utf8(`${kind}s`), chainId, keys.id)).slice(0, 32);
  }
}

/**
 * Persistent, encrypted storage on the device for the contents of other people's keyrings. A doctor has
 * hundreds of them, and opening each takes milliseconds. It also holds verified record logs and the results
 * of `Records.digest`. An entry has at most 256 KiB.
 */
export interface KeyringCache {
  get(name: string, keys?: CachedKeys): Promise<Uint8Array | undefined>;
  /** Never rejects: a keyring that could not be cached is simply opened again. */
  keep(name: string, contents: Uint8Array, keys?: CachedKeys): Promise<void>;
}

/** Given for an entry that holds a patient's keys, so that the cache can delete it when her care has ended. */
export interface CachedKeys {
  readonly patient: Uint8Array;
  readonly scope: Scope;
}

/** An `OfflineStore` that is used for audit lines only. */
export type ReportStore = OfflineStore;
