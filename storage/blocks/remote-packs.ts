/**
 * Where closed packs live once they have left the local disk. A pack never changes, and its name is never used again.
 *
 * Every method rejects if the place is unavailable, which changes nothing in the block store.
 */
export interface RemotePacks {
  /** Resolves when the pack is durable there. */
  write(name: string, bytes: Uint8Array): Promise<void>;
  /**
   * Reads a range, which may come back short, or the whole pack. Undefined means that the pack is certainly lost: the
   * store then forgets its blocks, so that repair fetches them again.
   */
  read(name: string, range?: { offset: number; length: number }): Promise<Uint8Array | undefined>;
  /** Succeeds if the pack is absent. */
  remove(name: string): Promise<void>;
}
