/**
 * Remote storage for closed packs. A pack never changes, and its name is never reused. Every method rejects
 * if the storage is unavailable, which leaves the block store unchanged.
 */
export interface RemotePacks {
  /** Resolves when the pack is durably stored. */
  write(name: string, bytes: Uint8Array): Promise<void>;
  /**
   * Reads a range, which may return fewer bytes than requested, or the whole pack. Undefined means that the
   * pack is definitely lost: the store then drops its blocks, so that repair fetches them again.
   */
  read(name: string, range?: { offset: number; length: number }): Promise<Uint8Array | undefined>;
  /** Succeeds if the pack is absent. */
  remove(name: string): Promise<void>;
}
