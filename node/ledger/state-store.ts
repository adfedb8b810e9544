import { equalBytes } from '#crypto';
import { StoredStates, type LedgerState, type StateChange } from '#consensus/ledger';
import { StorageError, type LedgerStore, type StatePages, type StateRow } from '#storage';
import type { Logger } from '../runtime/logger.ts';

/** A state up to this size is held entirely in memory, where it takes about eight times as much space. */
const HELD_BYTES_MAX = 32 * 1024 * 1024;
/**
 * Maximum changes since the state was last stored. They stay in memory, and are replayed from the blocks at
 * start-up.
 */
const CHANGED_BYTES_MAX = 64 * 1024 * 1024;
/**
 * Overhead per changed key, in addition to its value. `READ_KEY_BYTES` covers the page that the key keeps in
 * memory. `HELD_KEY_BYTES` applies to an in-memory state, and is chosen so that start-up replays all changes
 * in a second or two.
 */
const READ_KEY_BYTES = 6 * 1024;
const HELD_KEY_BYTES = 1024;
/**
 * Above this state weight, changed keys no longer share the upper pages of the tree, so each tenfold growth
 * adds `READ_KEY_BYTES` to the estimated memory per key.
 */
const SHARING_WEIGHT_MAX = 100_000_000;
/**
 * The multiple of `CHANGED_BYTES_MAX` that start-up may hold in memory. A running node can hold as much,
 * counting both the changes being written and newer ones.
 */
const HELD_AT_START = 3;
/** Maximum bytes of rows that are sorted before they are written, so that neighbouring keys share a page. */
const SORTED_BYTES_MAX = 16 * 1024 * 1024;
/** Rows written to pages in one step. */
const STORED_ROWS = 4_000;

const LIMITS = {
  heldBytesMax: HELD_BYTES_MAX,
  changedBytesMax: CHANGED_BYTES_MAX,
  sortedBytesMax: SORTED_BYTES_MAX,
  /**
   * The number of pages to write along with a block that changed `keys` keys. An in-memory state must have
   * written all its pages before the next save. In an on-disk state, each key changes slightly more than one
   * page.
   */
  pagesWithBlock: (keys: number, isHeld: boolean): number => 10 + (isHeld ? 0.5 : 2.5) * keys,
};

const NOTHING = { keys: 0, bytes: 0 };

interface Step {
  readonly height: number;
  readonly rows: number;
}

/** The newest change to each key in the blocks up to `height`. */
interface Changes {
  readonly newest: Map<string, StateChange>;
  bytes: number;
  height: number;
}

/** The source of the pages: the store's own, or a separate set that is built from its rows. */
type StateSource =
  | { readonly store: LedgerStore; readonly pages?: undefined }
  | { readonly store: Pick<LedgerStore, 'stateRows'>; readonly pages: StatePages };

interface StateStoreInit {
  readonly limits?: Partial<typeof LIMITS>;
  /** Receives progress while all pages are rebuilt, which takes a while. */
  readonly logger?: Logger;
}

/**
 * The state at the head of the chain: pages on disk, with recent changes in memory. Blocks and their changes
 * are made durable first, so a lost or outdated page can be rebuilt from them.
 */
export class StateStore {
  readonly #rows: LedgerStore['stateRows'];
  readonly #pages: StatePages;
  readonly #limits: typeof LIMITS;
  readonly #logger: Logger | undefined;
  #states: StoredStates;
  /** The changes since the last write of the state began. */
  #changed = NOTHING;
  /** The height of the state that is being written. */
  #height = 0;
  /** The result of `load`, until `open` takes it. */
  #loaded: LedgerState | undefined;

  constructor({ store, pages, limits, logger }: StateSource & StateStoreInit) {
    this.#limits = { ...LIMITS, ...limits };
    this.#logger = logger;
    this.#rows = store.stateRows;
    this.#pages = pages === undefined ? store.pages() : pages;
    this.#states = this.#saved();
  }

  /** Opens the state after the newest block. If the store is intact, that state has the given root. */
  open(root: Uint8Array): LedgerState {
    const state = this.#loaded ?? resultOf(this.#opening(root));
    this.#loaded = undefined;
    return state;
  }

  /** Does the work of the next `open` in short steps. */
  *load(root: Uint8Array): Generator<Step> {
    this.#loaded = yield* this.#opening(root);
  }

  *#opening(root: Uint8Array): Generator<Step, LedgerState> {
    try {
      const state = yield* this.#catchUp();
      if (equalBytes(state.root, root)) return state;
    } catch (error) {
      if (!(error instanceof StorageError) || error.code !== 'read-failed') throw error;
    }
    // The pages are damaged, belong to another chain, or are newer than a ledger restored from an older copy.
    this.clear();
    return yield* this.#catchUp();
  }

  /** Discards all stored pages. */
  clear(): void {
    this.#pages.clear();
    this.#states = this.#saved();
  }

  #saved(): StoredStates {
    return new StoredStates(this.#pages, this.#pages.saved.name, this.#limits.heldBytesMax);
  }

  /**
   * Advances to the state after a durable block, given the state that executing it computed. A few pages are
   * written with each block.
   * @throws StorageError `read-failed` if a page was found damaged; the node must then restart
   */
  advance(state: LedgerState, height: number, changes: readonly StateChange[]): LedgerState {
    // Fail if an earlier read found a damaged page. The next start rebuilds all pages.
    if (this.#pages.isDamaged) throw new StorageError('read-failed', { facts: { height } });
    const { keys, bytes } = this.#changed;
    this.#changed = { keys: keys + changes.length, bytes: bytes + bytesOf(changes) };
    if (!this.#states.isWriting) {
      if (!this.#isWorthStoring(this.#changed) || this.#pages.isSaving) return state;
      this.#states.begin(state);
      [this.#height, this.#changed] = [height, NOTHING];
    }
    try {
      const stored = this.#states.write(this.#limits.pagesWithBlock(changes.length, this.#states.isHeld));
      if (stored === undefined) return state;
      const reader = this.#states.isHeld ? undefined : new WeakRef(state.reader);
      this.#pages.save({ height: this.#height, ...stored, reader });
      return this.#states.renew(state);
    } catch (error) {
      // The block is already stored, so on a full disk the state stays in memory until the next attempt.
      if (error instanceof StorageError && error.code === 'write-failed') return state;
      throw error;
    }
  }

  /**
   * Whether enough has changed to write the state. An in-memory state is written less often, since almost all
   * its pages change.
   */
  #isWorthStoring({ keys, bytes }: typeof NOTHING, times = 1): boolean {
    const { isHeld, weight } = this.#states;
    const magnitude = Math.log10(Math.max(1, weight / SHARING_WEIGHT_MAX));
    const keyBytes = isHeld ? HELD_KEY_BYTES : READ_KEY_BYTES * (1 + magnitude);
    return bytes + keys * keyBytes >= times * this.#limits.changedBytesMax;
  }

  /** The state that was stored last. */
  get stored(): LedgerState {
    return this.#states.stored;
  }

  /**
   * Appends the rows of a whole state, in key order, to pages with no later keys. Yields each step's row
   * count.
   */
  *storeRows(rows: Iterable<StateRow>, height: number): Generator<number> {
    for (const part of partsOf(rows, this.#limits.sortedBytesMax)) yield* this.#storing(part, 0);
    yield* this.#storing([], height);
  }

  /**
   * Brings the pages up to date from the ledger's rows. An interrupted run resumes near where it stopped.
   * Each step yields the height reached (0 before the first) and the number of rows written.
   */
  *storeAll(): Generator<Step> {
    const rest = yield* this.#storeOlderChanges();
    if (rest.newest.size > 0) yield* this.#storeChanges(rest);
  }

  /**
   * Replays the changes that the pages lack from the ledger's rows. That is slow only if there were no pages.
   */
  *#catchUp(): Generator<Step, LedgerState> {
    const rest = yield* this.#storeOlderChanges();
    const { newest } = rest;
    if (!this.#states.isHeld && this.#isWorthStoring({ keys: newest.size, bytes: rest.bytes }, HELD_AT_START))
      yield* this.#storeChanges(rest);
    this.#changed = { keys: newest.size, bytes: rest.bytes };
    return this.#states.open().with(newest.values());
  }

  /**
   * Stores the older changes, and returns the most recent ones, which are too few to be worth writing yet.
   */
  *#storeOlderChanges(): Generator<Step, Changes> {
    const { baseHeight } = this.#rows;
    if (this.#pages.saved.height < baseHeight) {
      // These pages predate the installed snapshot.
      if (this.#pages.saved.height > 0) this.clear();
      // Resume after an interruption: everything up to the last key is already stored.
      const base = this.#rows.base(this.stored.lastKey() ?? new Uint8Array(0));
      for (const rows of this.storeRows(base, baseHeight)) yield { height: 0, rows };
    }
    const changes: Changes = { newest: new Map(), bytes: 0, height: 0 };
    for (const { height, rows } of this.#rows.after(this.#pages.saved.height)) {
      for (const row of rows) changes.newest.set(Buffer.from(row[0]).toString('latin1'), [...row]);
      changes.bytes += bytesOf(rows);
      changes.height = height;
      if (changes.bytes >= this.#limits.sortedBytesMax) yield* this.#storeChanges(changes);
      else yield { height, rows: 0 };
    }
    return changes;
  }

  /** Writes the changes to pages and empties `changes`. */
  *#storeChanges(changes: Changes): Generator<Step, void> {
    const { newest, height } = changes;
    for (const rows of this.#storing(inOrder(newest), height)) yield { height, rows };
    newest.clear();
    changes.bytes = 0;
  }

  /** Stores rows, sorted by key, that bring the state to `height`. There must be no other readers yet. */
  *#storing(rows: readonly StateChange[], height: number): Generator<number> {
    const obsolete: number[] = [];
    let name = this.#pages.saved.name;
    for (let at = 0; at < rows.length; at += STORED_ROWS) {
      this.#states.begin(this.#states.stored.with(rows.slice(at, at + STORED_ROWS)));
      const next = this.#states.write(Number.POSITIVE_INFINITY);
      if (next === undefined) continue;
      obsolete.push(...next.obsolete);
      ({ name } = next);
      yield Math.min(STORED_ROWS, rows.length - at);
    }
    this.#pages.saveNow({ height, name, obsolete });
    this.#logger?.debug({ height, keys: rows.length }, 'state-stored');
  }
}

function resultOf<T>(steps: Generator<unknown, T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

const bytesOf = (changes: readonly StateRow[]): number =>
  changes.reduce((sum, [key, value]) => sum + 2 * key.length + (value?.length ?? 0), 0);

/** Sorts rows by their keys, which are strings with one character for each byte. */
const inOrder = (rows: ReadonlyMap<string, StateChange>): StateChange[] =>
  [...rows].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row);

function* partsOf(rows: Iterable<StateRow>, bytesMax: number): Generator<StateChange[]> {
  let part: StateChange[] = [];
  let bytes = 0;
  for (const row of rows) {
    part.push([...row]);
    bytes += bytesOf([row]);
    if (bytes < bytesMax) continue;
    yield part;
    [part, bytes] = [[], 0];
  }
  yield part;
}
