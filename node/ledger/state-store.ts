import { equalBytes } from '#crypto';
import { StoredStates, type LedgerState, type StateChange } from '#consensus/ledger';
import { StorageError, type LedgerStore, type StatePages, type StateRow } from '#storage';
import type { Logger } from '../runtime/logger.ts';

/** A state of so many bytes lies in memory as a whole, and takes eight times as much there. */
const HELD_BYTES_MAX = 32 * 1024 * 1024;
/** How much may have changed since the state was stored: it is held in memory, and found anew from the blocks at a start. */
const CHANGED_BYTES_MAX = 64 * 1024 * 1024;
/**
 * What a changed key counts for beside its value: in memory, with the page that it came from; of a state that is held, so much that
 * a start finds all of them anew within a second or two.
 */
const READ_KEY_BYTES = 6 * 1024;
const HELD_KEY_BYTES = 1024;
/** From this weight of a state on, keys no longer share the pages above theirs: each tenfold adds as much again to a key. */
const SHARING_WEIGHT_MAX = 100_000_000;
/** A running node has up to so many times the changes in memory: those being written, and the next. A start holds as many. */
const HELD_AT_START = 3;
/** Of rows that are put in order before they go into pages: neighbours share a page. */
const SORTED_BYTES_MAX = 16 * 1024 * 1024;
/** Rows that go into pages at a time. */
const STORED_ROWS = 4_000;

const LIMITS = {
  heldBytesMax: HELD_BYTES_MAX,
  changedBytesMax: CHANGED_BYTES_MAX,
  sortedBytesMax: SORTED_BYTES_MAX,
  /**
   * With a block that changed so many keys. Of a state that is held, all pages are to be written until the next time; of
   * another, a key has changed hardly more than one.
   */
  pagesWithBlock: (keys: number, isHeld: boolean): number => 10 + (isHeld ? 0.5 : 2.5) * keys,
};

const NOTHING = { keys: 0, bytes: 0 };

interface Step {
  readonly height: number;
  readonly rows: number;
}

/** What blocks up to a height have changed, by key. */
interface Changes {
  readonly newest: Map<string, StateChange>;
  bytes: number;
  height: number;
}

/** The pages are those of the store, or others that are made from its rows. */
type StateSource =
  | { readonly store: LedgerStore; readonly pages?: undefined }
  | { readonly store: Pick<LedgerStore, 'stateRows'>; readonly pages: StatePages };

interface StateStoreInit {
  readonly limits?: Partial<typeof LIMITS>;
  /** Hears how far it is when all pages are made anew, which takes a while. */
  readonly logger?: Logger;
}

/**
 * The state at the head of the chain: in pages on the disk, and in memory what changed lately. The blocks with their changes
 * are durable before; a page that is lost or late is made from them.
 */
export class StateStore {
  readonly #rows: LedgerStore['stateRows'];
  readonly #pages: StatePages;
  readonly #limits: typeof LIMITS;
  readonly #logger: Logger | undefined;
  #states: StoredStates;
  /** Since a state was last begun to be stored. */
  #changed = NOTHING;
  /** That of the state which is being written. */
  #height = 0;

  constructor({ store, pages, limits, logger }: StateSource & StateStoreInit) {
    this.#limits = { ...LIMITS, ...limits };
    this.#logger = logger;
    this.#rows = store.stateRows;
    this.#pages = pages === undefined ? store.pages() : pages;
    this.#states = this.#saved();
  }

  /** The state after the newest block, which has this root if the store is whole. */
  open(root: Uint8Array): LedgerState {
    try {
      const state = this.#catchUp();
      if (equalBytes(state.root, root)) return state;
    } catch (error) {
      if (!(error instanceof StorageError) || error.code !== 'read-failed') throw error;
    }
    // Damaged, of another chain, or of a ledger that has been replaced by an older copy.
    this.clear();
    return this.#catchUp();
  }

  /** Forgets what was stored: the chain begins. */
  clear(): void {
    this.#pages.clear();
    this.#states = this.#saved();
  }

  #saved(): StoredStates {
    return new StoredStates(this.#pages, this.#pages.saved.name, this.#limits.heldBytesMax);
  }

  /**
   * The state after a block that is durable, given as the one that was computed before. Pages are written some with each block.
   * @throws StorageError `read-failed` when a page was found damaged: the node is to start anew
   */
  advance(state: LedgerState, height: number, changes: readonly StateChange[]): LedgerState {
    // Whoever asked for such a page got an error. The next start makes all of them anew.
    if (this.#pages.isDamaged) throw new StorageError('read-failed', { facts: { height } });
    const { keys, bytes } = this.#changed;
    this.#changed = { keys: keys + changes.length, bytes: bytes + bytesOf(changes) };
    if (!this.#states.isWriting) {
      if (!this.#isMuch(this.#changed) || this.#pages.isSaving) return state;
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
      // The ledger has the block: on a full disk the state stays in memory until the next time.
      if (error instanceof StorageError && error.code === 'write-failed') return state;
      throw error;
    }
  }

  /** A state that is held anyway waits longer: each time almost every page of it is written. */
  #isMuch({ keys, bytes }: typeof NOTHING, times = 1): boolean {
    const { isHeld, weight } = this.#states;
    const tenfolds = Math.log10(Math.max(1, weight / SHARING_WEIGHT_MAX));
    const keyBytes = isHeld ? HELD_KEY_BYTES : READ_KEY_BYTES * (1 + tenfolds);
    return bytes + keys * keyBytes >= times * this.#limits.changedBytesMax;
  }

  /** The state that was stored last. */
  get stored(): LedgerState {
    return this.#states.stored;
  }

  /** Puts the rows of a whole state, in order of key, into pages that have none after them. Says after each step how many it took. */
  *storeRows(rows: Iterable<StateRow>, height: number): Generator<number> {
    for (const part of partsOf(rows, this.#limits.sortedBytesMax)) yield* this.#storing(part, 0);
    yield* this.#storing([], height);
  }

  /**
   * Puts all that the pages lack into them, from the rows of the ledger; who breaks it off goes on later about where he was. Says
   * after each step up to which height it is, 0 while that is none, and how many rows it took.
   */
  *storeAll(): Generator<Step> {
    const rest = yield* this.#storeMost();
    if (rest.newest.size > 0) yield* this.#storeChanges(rest);
  }

  /** Reads what the pages lack from the rows of the ledger: much only where there were no pages. */
  #catchUp(): LedgerState {
    const rest = resultOf(this.#storeMost());
    const { newest } = rest;
    if (!this.#states.isHeld && this.#isMuch({ keys: newest.size, bytes: rest.bytes }, HELD_AT_START))
      resultOf(this.#storeChanges(rest));
    this.#changed = { keys: newest.size, bytes: rest.bytes };
    return this.#states.open().with(newest.values());
  }

  /** Gives what the last blocks changed, which is not worth pages yet. */
  *#storeMost(): Generator<Step, Changes> {
    const { baseHeight } = this.#rows;
    if (this.#pages.saved.height < baseHeight) {
      // These pages predate the installed snapshot.
      if (this.#pages.saved.height > 0) this.clear();
      // Where it was broken off: everything up to the last key is there.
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

  /** Leaves them empty. */
  *#storeChanges(changes: Changes): Generator<Step, void> {
    const { newest, height } = changes;
    for (const rows of this.#storing(inOrder(newest), height)) yield { height, rows };
    newest.clear();
    changes.bytes = 0;
  }

  /** Stores rows, sorted by key, that make the state that of a height. Nobody else reads yet. */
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

/** Rows by their keys, one character for each byte. */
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
