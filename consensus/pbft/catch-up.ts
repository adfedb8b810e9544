import { faultBound } from '../block.ts';

/** An unanswered request goes to another peer after this long. */
export const SYNC_REQUEST_TIMEOUT_MS = 3_000;
/** How long a peer is avoided after a timeout or a bad answer. It is asked sooner if no other peer has the blocks. */
export const SYNC_BAN_MS = 60_000;
/** How long a node may be one block behind before it asks for the block. A shorter lag is normal while votes arrive. */
export const SYNC_RETRY_MS = 1_000;

export interface SyncRequest {
  readonly validator: number;
  /** First height wanted. */
  readonly from: number;
}

/**
 * Decides which peer to ask for blocks, and whether this node is too far behind to vote. Peers' heights are
 * unverified claims. One claim is enough to request blocks, but this node abstains only if f+1 of its current
 * voters make the claim, so that at least one of them is honest. Peers keep their numbers when the set of
 * voters changes.
 */
export class CatchUp {
  /** Claimed heights by peer number; 0 if a peer has made no claim. */
  readonly #claims: number[] = [];
  #voters: readonly number[];
  readonly #self: number;
  #head = 0;
  #headSinceMs = 0;
  /** The request in flight. */
  #asked: { readonly validator: number; readonly atMs: number } | undefined;
  /**
   * The peer to try first. Peers are asked in round-robin order, so a slow peer delays this node only once in
   * each rotation.
   */
  #cursor = 0;
  /** When each peer last failed. */
  readonly #bannedAtMs = new Map<number, number>();

  /** `voters` are the numbers of the peers that decide the next height. They may or may not include this node. */
  constructor(self: number, voters: readonly number[]) {
    this.#self = self;
    this.#voters = voters;
  }

  /** Switches to another set of voters. Their earlier claims still count. */
  setVoters(voters: readonly number[]): void {
    this.#voters = voters;
  }

  /**
   * Records that `peer` claims to have committed `height`, either directly or by voting at the next height.
   */
  claim(peer: number, height: number): void {
    if (peer === this.#self || !Number.isInteger(peer) || peer < 0) return;
    while (this.#claims.length <= peer) this.#claims.push(0);
    this.#claims[peer] = height;
  }

  /** Records that this node has committed `height`. */
  reached(height: number, nowMs: number): void {
    if (height === this.#head) return;
    this.#head = height;
    this.#headSinceMs = nowMs;
    this.#asked = undefined;
  }

  /** The highest height that f+1 other voters claim, so that at least one honest node has reached it. */
  honestHeight(): number {
    const claims = this.#voters.map((voter) => this.#claims[voter] ?? 0);
    return claims.toSorted((a, b) => b - a)[faultBound(this.#voters.length)] ?? 0;
  }

  /** Whether the network has certainly passed the height that this node is working on. If so, it must not vote. */
  isBehind(): boolean {
    return this.honestHeight() > this.#head + 1;
  }

  /** Records that the peer that was asked returned nothing useful, so that the next one is asked at once. */
  failed(validator: number, nowMs: number): void {
    if (validator !== this.#asked?.validator) return;
    this.#asked = undefined;
    this.#bannedAtMs.set(validator, nowMs);
  }

  /** The request to send now, if any. The caller must send exactly this request. */
  next(nowMs: number): SyncRequest | undefined {
    if (this.#asked !== undefined) {
      if (isWithin(SYNC_REQUEST_TIMEOUT_MS, this.#asked.atMs, nowMs)) return undefined;
      this.failed(this.#asked.validator, nowMs);
    }
    const patient = isWithin(SYNC_RETRY_MS, this.#headSinceMs, nowMs);
    const ahead = this.#inTurn().filter((peer) => {
      const lag = (this.#claims[peer] ?? 0) - this.#head;
      return lag > 1 || (lag === 1 && !patient);
    });
    const validator = ahead.find((peer) => !this.#isBanned(peer, nowMs)) ?? ahead[0];
    if (validator === undefined) return undefined;
    this.#cursor = validator + 1;
    this.#asked = { validator, atMs: nowMs };
    return { validator, from: this.#head + 1 };
  }

  #inTurn(): number[] {
    const n = this.#claims.length;
    return this.#claims.map((_, step) => (this.#cursor + step) % n);
  }

  #isBanned(peer: number, nowMs: number): boolean {
    const atMs = this.#bannedAtMs.get(peer);
    return atMs !== undefined && isWithin(SYNC_BAN_MS, atMs, nowMs);
  }
}

/**
 * Whether less than `ms` has passed since `sinceMs`. It is false if the clock was set back, so that no wait is
 * prolonged.
 */
export function isWithin(ms: number, sinceMs: number, nowMs: number): boolean {
  return nowMs >= sinceMs && nowMs - sinceMs < ms;
}
