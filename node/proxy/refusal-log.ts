import {
  compareBytes,
  concatBytes,
  CryptoError,
  decode,
  encode,
  equalBytes,
  expectBytes,
  expectInteger,
  expectMap,
  toHex,
  utf8,
} from '#crypto';
import { StorageError, type LedgerStore, type PrivateRow } from '#storage';
import { PROXY_REFUSAL_CODES, type ProxyRefusalCode } from './proxy-refusal.ts';

/** A conversion or release that this node refused, with the reason. It contains only pseudonyms. */
export interface RecordedRefusal {
  /** Id of the access request, the emergency, or the person whose account is being recovered. */
  readonly access: Uint8Array;
  readonly code: ProxyRefusalCode;
  /** Null if the request is not on the ledger. For a release, `grant` is the deposit's id; for a key request, its own. */
  readonly about: {
    readonly grant: Uint8Array;
    readonly patient: Uint8Array;
    readonly delegate: Uint8Array;
  } | null;
  readonly firstMs: number;
  readonly lastMs: number;
  /** Number of attempts. Repeated refusals of one request for the same reason share an entry. */
  readonly count: number;
}

/**
 * Maximum entries for committed requests. These are hard to flood, because each one cost its delegate a
 * transaction.
 */
export const REFUSALS_MAX = 4096;
/**
 * Maximum entries for requests that are not on the ledger. The separate limit stops them evicting the others.
 */
export const REFUSALS_UNKNOWN_MAX = 256;
/**
 * Refusals are batched for this long, so that a refused caller cannot force a disk write for each request.
 */
export const REFUSALS_WRITE_MS = 1_000;

const ROW_NAMESPACE = 'refusals';
const ENTRY_BYTES_MAX = 512;

/** Durable storage for refusals in the node's own database. */
export interface RefusalStore {
  list(namespace: string): Iterable<[key: Uint8Array, value: Uint8Array]>;
  update(namespace: string, changes: Iterable<readonly [key: Uint8Array, value: Uint8Array | null]>): void;
}

/**
 * A bounded log of this node's refusals, oldest first. It is local and unproven: on the ledger, a refusal
 * would reveal the attempt to everybody and let a refused caller force a transaction. With a store, the log
 * survives a restart, but a crash loses the last second.
 */
export class RefusalLog {
  readonly #known = new Map<string, RecordedRefusal>();
  readonly #unknown = new Map<string, RecordedRefusal>();
  #store: RefusalStore | undefined;
  readonly #setTimeout: (fn: () => void, ms: number) => () => void;
  readonly #unwritten = new Map<string, readonly [key: Uint8Array, value: Uint8Array | null]>();
  #cancel: (() => void) | undefined;

  constructor(init: { store?: RefusalStore; setTimeout?: (fn: () => void, ms: number) => () => void } = {}) {
    this.#store = init.store;
    this.#setTimeout = init.setTimeout ?? (() => () => undefined);
    const stored = [...(init.store?.list(ROW_NAMESPACE) ?? [])].flatMap(
      ([, value]) => entryFrom(value) ?? [],
    );
    for (const entry of stored.toSorted((a, b) => a.lastMs - b.lastMs || compareBytes(a.access, b.access)))
      this.#mapOf(entry).set(nameOf(entry), entry);
  }

  record(refusal: Pick<RecordedRefusal, 'access' | 'code' | 'about'>, nowMs: number): void {
    const entries = this.#mapOf(refusal);
    const max = refusal.about === null ? REFUSALS_UNKNOWN_MAX : REFUSALS_MAX;
    const name = nameOf(refusal);
    const before = entries.get(name);
    entries.delete(name);
    const entry = {
      ...refusal,
      firstMs: before?.firstMs ?? nowMs,
      lastMs: nowMs,
      count: (before?.count ?? 0) + 1,
    };
    entries.set(name, entry);
    this.#write(entry, valueOf(entry));
    const [oldest] = entries.values();
    if (entries.size > max && oldest !== undefined) {
      entries.delete(nameOf(oldest));
      this.#write(oldest, null);
    }
  }

  /** An auditor sees every refusal. Other readers see those that name them as patient or delegate. */
  readBy(reader: { id: Uint8Array; role: string }): RecordedRefusal[] {
    const all = [...this.#known.values()];
    if (reader.role === 'auditor') return [...this.#unknown.values(), ...all];
    return all.filter(
      ({ about }) =>
        about !== null && (equalBytes(about.patient, reader.id) || equalBytes(about.delegate, reader.id)),
    );
  }

  /** Writes the pending changes. If the disk refuses them, they wait for the next write. */
  flush(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    if (this.#unwritten.size === 0) return;
    try {
      this.#store?.update(ROW_NAMESPACE, this.#unwritten.values());
      this.#unwritten.clear();
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
    }
  }

  /** Writes the pending changes and stops using the store. */
  close(): void {
    this.flush();
    this.#store = undefined;
  }

  #mapOf({ about }: Pick<RecordedRefusal, 'about'>): Map<string, RecordedRefusal> {
    return about === null ? this.#unknown : this.#known;
  }

  #write(entry: Pick<RecordedRefusal, 'access' | 'code' | 'about'>, value: Uint8Array | null): void {
    if (this.#store === undefined) return;
    const key = keyOf(entry);
    this.#unwritten.set(toHex(key), [key, value]);
    this.#cancel ??= this.#setTimeout(() => this.flush(), REFUSALS_WRITE_MS);
  }
}

/** The deletions of the oldest stored refusals beyond the log's limits. */
export function excessRefusalRows(rows: Pick<LedgerStore, 'range'>): PrivateRow[] {
  return [REFUSALS_UNKNOWN_MAX, REFUSALS_MAX].flatMap((max, prefix) =>
    rows
      .range(ROW_NAMESPACE, Uint8Array.of(prefix), -1)
      .flatMap(([, value]) => entryFrom(value) ?? [])
      .toSorted((a, b) => b.lastMs - a.lastMs)
      .slice(max)
      .map((entry): PrivateRow => [ROW_NAMESPACE, keyOf(entry), null]),
  );
}

const nameOf = ({ access, code }: Pick<RecordedRefusal, 'access' | 'code'>): string =>
  `${toHex(access)}/${code}`;

const keyOf = ({ access, code, about }: Pick<RecordedRefusal, 'access' | 'code' | 'about'>): Uint8Array =>
  concatBytes(Uint8Array.of(about === null ? 0 : 1), access, utf8(code));

function valueOf({ access, code, about, firstMs, lastMs, count }: RecordedRefusal): Uint8Array {
  const { grant, patient, delegate } = about ?? {};
  const ids = about === null ? null : { grant, patient, delegate };
  return encode({ access, code, about: ids, firstMs, lastMs, count });
}

/** Decodes a stored entry. A row in an unknown format is dropped rather than misread. */
function entryFrom(value: Uint8Array): RecordedRefusal | undefined {
  try {
    const fields = ['access', 'code', 'about', 'firstMs', 'lastMs', 'count'] as const;
    const map = expectMap(decode(value, ENTRY_BYTES_MAX), fields, 'refusal');
    const code = PROXY_REFUSAL_CODES.find((known) => known === map.code);
    if (code === undefined) return undefined;
    const ids = map.about === null ? null : expectMap(map.about, ['grant', 'patient', 'delegate'], 'about');
    return {
      access: expectBytes(map.access, 32, 'access'),
      code,
      about: ids && {
        grant: expectBytes(ids.grant, 32, 'grant'),
        patient: expectBytes(ids.patient, 32, 'patient'),
        delegate: expectBytes(ids.delegate, 32, 'delegate'),
      },
      firstMs: expectInteger(map.firstMs, 0, Number.MAX_SAFE_INTEGER, 'firstMs'),
      lastMs: expectInteger(map.lastMs, 0, Number.MAX_SAFE_INTEGER, 'lastMs'),
      count: expectInteger(map.count, 1, Number.MAX_SAFE_INTEGER, 'count'),
    };
  } catch (error) {
    if (error instanceof CryptoError) return undefined;
    throw error;
  }
}
