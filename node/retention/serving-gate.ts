/**
 * Decides whether this node serves blocks to others. After a start, the gate stays closed until a quorum has
 * confirmed the node's view and retention has applied the whole chain. The node may have been offline or
 * restored from a backup, and so may still hold erased blocks.
 */
export class ServingGate {
  readonly #isFresh: () => boolean;
  #retention: { settled(): boolean } | undefined;
  #open = false;

  constructor(isFresh: () => boolean) {
    this.#isFresh = isFresh;
  }

  watch(retention: { settled(): boolean }): void {
    this.#retention = retention;
  }

  /** Closes the gate again when the node has fallen behind the others. */
  close(): void {
    this.#open = false;
  }

  isOpen(): boolean {
    this.#open ||= this.#retention?.settled() === true && this.#isFresh();
    return this.#open;
  }
}
