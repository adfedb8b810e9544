import { LedgerState } from './ledger-state.ts';
import { folded, Folder } from './map/fold.ts';
import { StoredPage } from './map/page-tree.ts';
import { PageCache, type PageStore } from './map/page-cache.ts';
import { bytesToText, KEY_BYTES, textToBytes } from './map/tree.ts';
import { setWords, wordsToBytes } from './map/tree-hash.ts';

/**
 * Size of a stored state's name: root page number (8, float) | weight (8, float) | hash (32) | any key (32). The empty
 * state has an empty name.
 */
const NAME_BYTES = 48 + KEY_BYTES;

/**
 * Stores a chain's states as pages: the last stored state, and the next one while it is being written. A small state is
 * also held in memory. For a large one, only the changes since the last write are in memory, and it and its successors
 * read the rest on demand.
 */
export class StoredStates {
  readonly #pages: PageCache;
  readonly #heldWeightMax: number;
  #top: StoredPage | null = null;
  #isHeld = true;
  #folder: Folder | undefined;

  /**
   * @param name the last stored state, as `write` returned it; empty if there is none
   * @param heldWeightMax states below this weight (roughly their size in bytes) are held in memory entirely
   */
  constructor(store: PageStore, name: Uint8Array, heldWeightMax: number) {
    this.#pages = new PageCache(store);
    this.#heldWeightMax = heldWeightMax;
    if (name.length !== NAME_BYTES) return;
    const view = new DataView(name.buffer, name.byteOffset);
    const sample = bytesToText(name.subarray(48));
    this.#top = new StoredPage(this.#pages, view.getFloat64(0), view.getFloat64(8), sample);
    setWords(this.#top, name, 16);
    this.#isHeld = this.#top.weight < heldWeightMax;
  }

  /** The last stored state, with its pages read on demand. */
  get stored(): LedgerState {
    return new LedgerState(this.#top);
  }

  /** Opens the last stored state as the base for further blocks, loading all of it if it is small enough. */
  open(): LedgerState {
    return this.#isHeld && this.#top !== null ? new LedgerState(this.#top.whole()) : this.stored;
  }

  /**
   * Whether states are held in memory entirely, so that no pages are read. Once false, it stays false until a restart.
   */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** The approximate size of the last stored state, in bytes. */
  get weight(): number {
    return this.#top?.weight ?? 0;
  }

  get isWriting(): boolean {
    return this.#folder !== undefined;
  }

  /** Starts storing a successor of the last stored state. Later states may be derived from it while it is written. */
  begin({ tree }: LedgerState): void {
    this.#folder = new Folder(this.#pages, tree);
  }

  /**
   * Writes up to `pagesMax` pages of the state that is being stored.
   * @returns once all pages are written, the state's name and the numbers of the pages that only earlier states need
   */
  write(pagesMax: number): { readonly name: Uint8Array; readonly obsolete: readonly number[] } | undefined {
    const folder = this.#folder;
    if (folder?.write(pagesMax) !== true) return undefined;
    const obsolete = this.#top === null ? [] : folder.obsoleteOf(this.#top);
    this.#top = folder.top;
    this.#folder = undefined;
    this.#isHeld &&= this.#top === null || this.#top.weight < this.#heldWeightMax;
    return { name: this.#top === null ? new Uint8Array(0) : nameOf(this.#top), obsolete };
  }

  /**
   * After a write, returns the same state with its stored subtrees dropped from memory and a new `reader` token. A
   * state that is held in memory is returned unchanged.
   */
  renew(state: LedgerState): LedgerState {
    return this.#isHeld || state.tree === null ? state : new LedgerState(folded(state.tree));
  }
}

function nameOf(top: StoredPage): Uint8Array {
  const name = new Uint8Array(NAME_BYTES);
  const view = new DataView(name.buffer);
  view.setFloat64(0, top.number);
  view.setFloat64(8, top.weight);
  name.set(wordsToBytes(top), 16);
  name.set(textToBytes(top.sample), 48);
  return name;
}
