import { LedgerState } from './ledger-state.ts';
import { folded, Folder } from './map/fold.ts';
import { StoredPage } from './map/page-tree.ts';
import { PageCache, type PageStore } from './map/page-cache.ts';
import { bytesToText, KEY_BYTES, textToBytes } from './map/tree.ts';
import { setWords, wordsToBytes } from './map/tree-hash.ts';

/** Number of the page with the top (8, float) | weight (8, float) | hash (32) | any key (32); nothing for the empty state. */
const NAME_BYTES = 48 + KEY_BYTES;

/**
 * The states of a chain in pages: the one that was stored last, and the next while it is written. A small state is in memory as
 * well. Of a large one only what changed since is: the rest is read when it is needed, by it and by those that follow from it.
 */
export class StoredStates {
  readonly #pages: PageCache;
  readonly #heldWeightMax: number;
  #top: StoredPage | null = null;
  #isHeld = true;
  #folder: Folder | undefined;

  /**
   * @param name of the state that was stored last, as `write` gave it; empty for none
   * @param heldWeightMax a state that weighs less, which is about its bytes, lies in memory as a whole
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

  /** The state that was stored last, read when it is needed. */
  get stored(): LedgerState {
    return new LedgerState(this.#top);
  }

  /** The state that was stored last, as those that follow from it are to be. */
  open(): LedgerState {
    return this.#isHeld && this.#top !== null ? new LedgerState(this.#top.whole()) : this.stored;
  }

  /** Are states in memory as a whole? Then nobody reads their pages. A state that was too large once is not until the next start. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Of the state that was stored last: about its bytes. */
  get weight(): number {
    return this.#top?.weight ?? 0;
  }

  get isWriting(): boolean {
    return this.#folder !== undefined;
  }

  /** Begins to store a state that followed from the last; those that follow from it may come meanwhile. */
  begin({ tree }: LedgerState): void {
    this.#folder = new Folder(this.#pages, tree);
  }

  /**
   * Writes up to so many pages of it.
   * @returns once all are there, what the state is called, and the numbers of pages that only those before it need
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

  /** The same state once one is stored: in memory only as far as no page has it, if it is not held, and as `reader` apart. */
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
