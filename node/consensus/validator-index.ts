import { equalBytes, toHex } from '#crypto';
import type { ValidatorSet } from '#consensus';
import type { Seat } from '#consensus/pbft';
import type { ConsensusPorts } from './ports.ts';

/** Peers that are told apart; the network lets members in only, and every member of every time is far below this. */
const PEERS_MAX = 1_024;
const SETS_MAX = 16;

/**
 * Who is who at which height. A validator's index in votes is its place in the set of that height, and changes with the
 * set; a peer's number here stays its own for as long as the node runs.
 */
export class ValidatorIndex {
  readonly self: number;
  readonly #ports: ConsensusPorts;
  readonly #ids: Uint8Array[] = [];
  readonly #numbers = new Map<string, number>();
  /** Of the last few heights that were asked for: every vote asks, and a set that is known never changes. */
  readonly #sets = new Map<number, ValidatorSet>();
  /** The same by the very bytes and sets, which come with every vote. */
  readonly #sameIds = new WeakMap<Uint8Array, number>();
  readonly #peers = new WeakMap<ValidatorSet, readonly number[]>();

  constructor(ports: ConsensusPorts) {
    this.#ports = ports;
    this.self = this.numberOf(ports.identity.id) ?? 0;
  }

  /** The peer's number, given at first sight; undefined when there are too many to be true. */
  numberOf(id: Uint8Array): number | undefined {
    const number = this.#sameIds.get(id) ?? this.#numberOf(id);
    if (number !== undefined) this.#sameIds.set(id, number);
    return number;
  }

  #numberOf(id: Uint8Array): number | undefined {
    const name = toHex(id);
    const known = this.#numbers.get(name);
    if (known !== undefined) return known;
    if (this.#ids.length >= PEERS_MAX) return undefined;
    this.#numbers.set(name, this.#ids.length);
    this.#ids.push(id);
    return this.#ids.length - 1;
  }

  idOf(peer: number): Uint8Array | undefined {
    return this.#ids[peer];
  }

  /** The last height whose set this node knows: the one after the height it works on. */
  get knownHeight(): number {
    return this.#ports.application.head().height + 2;
  }

  /** The validators of the height that this node works on. */
  present(): ValidatorSet {
    return this.#setAt(this.#ports.application.head().height + 1);
  }

  /** The validators of `height`, or undefined for one that is not settled here yet. */
  setAt(height: number): ValidatorSet | undefined {
    return height > this.knownHeight ? undefined : this.#setAt(height);
  }

  /** The peer's index in the set of `height`; -1 when it is none of it. */
  indexAt(height: number, peer: number): number {
    const set = this.setAt(height);
    return set === undefined || peer < 0 ? -1 : this.#peersOf(set).indexOf(peer);
  }

  /** The number of the validator with this index at `height`. */
  peerAt(height: number, index: number): number | undefined {
    const validator = this.setAt(height)?.[index];
    return validator === undefined ? undefined : this.numberOf(validator.id);
  }

  /** This node's own place at `height`. It has none where its institution votes with another key. */
  seatAt(height: number): Seat {
    const [set, index] = [this.#setAt(height), this.indexAt(height, this.self)];
    const key = set[index]?.publicKey;
    return {
      self: key && equalBytes(key, this.#ports.identity.publicKey) ? index : -1,
      validatorCount: set.length,
    };
  }

  /** Numbers of those who decide the height that this node works on. */
  voters(): readonly number[] {
    return this.#peersOf(this.present());
  }

  /** -1 for one that has no number. */
  #peersOf(set: ValidatorSet): readonly number[] {
    let peers = this.#peers.get(set);
    if (peers === undefined) this.#peers.set(set, (peers = set.map(({ id }) => this.numberOf(id) ?? -1)));
    return peers;
  }

  #setAt(height: number): ValidatorSet {
    let set = this.#sets.get(height);
    if (set !== undefined) return set;
    set = this.#ports.application.validatorsAt(height);
    if (this.#sets.size >= SETS_MAX) this.#sets.clear();
    if (height <= this.knownHeight) this.#sets.set(height, set);
    return set;
  }
}
