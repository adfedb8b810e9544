import { BoundedMap } from '#base';
import { equalBytes, toHex } from '#crypto';
import type { ValidatorSet } from '#consensus';
import type { Seat } from '#consensus/pbft';
import type { ConsensusPorts } from './ports.ts';

/**
 * Maximum number of distinct peers. Only members can connect, and there are far fewer past and present
 * members than this.
 */
const PEERS_MAX = 1_024;
const SETS_MAX = 16;

/**
 * Maps between peers and validators at each height. A validator's index in votes is its position in that
 * height's set, and changes with the set. A peer's number stays the same for as long as the node runs.
 */
export class ValidatorIndex {
  readonly self: number;
  readonly #ports: ConsensusPorts;
  readonly #ids: Uint8Array[] = [];
  readonly #numbers = new Map<string, number>();
  /** Cached sets of recently requested heights. Every vote needs one, and a known set never changes. */
  readonly #sets = new BoundedMap<number, ValidatorSet>(SETS_MAX);
  /** Caches keyed by object identity, since every vote comes with the same id and set objects. */
  readonly #sameIds = new WeakMap<Uint8Array, number>();
  readonly #peers = new WeakMap<ValidatorSet, readonly number[]>();

  constructor(ports: ConsensusPorts) {
    this.#ports = ports;
    this.self = this.numberOf(ports.identity.id) ?? 0;
  }

  /** The peer's number, assigned on first use; undefined if there are already `PEERS_MAX` peers. */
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

  /** The last height whose validators this node knows, which is two above its head. */
  get knownHeight(): number {
    return this.#ports.application.head().height + 2;
  }

  /** The validators of the height that this node is deciding. */
  present(): ValidatorSet {
    return this.#setAt(this.#ports.application.head().height + 1);
  }

  /** The validators of `height`; undefined if this node does not know them yet. */
  setAt(height: number): ValidatorSet | undefined {
    return height > this.knownHeight ? undefined : this.#setAt(height);
  }

  /** The peer's index in the set of `height`; -1 if it is not in that set. */
  indexAt(height: number, peer: number): number {
    const set = this.setAt(height);
    return set === undefined || peer < 0 ? -1 : this.#peersOf(set).indexOf(peer);
  }

  /** The peer number of the validator with this index at `height`. */
  peerAt(height: number, index: number): number | undefined {
    const validator = this.setAt(height)?.[index];
    return validator === undefined ? undefined : this.numberOf(validator.id);
  }

  /**
   * This node's seat at `height`. It has no seat if the validator set lists a different key for its
   * institution.
   */
  seatAt(height: number): Seat {
    const [set, index] = [this.#setAt(height), this.indexAt(height, this.self)];
    const key = set[index]?.publicKey;
    return {
      self: key && equalBytes(key, this.#ports.identity.publicKey) ? index : -1,
      validatorCount: set.length,
    };
  }

  /** The peer numbers of the validators of the height that this node is deciding. */
  voters(): readonly number[] {
    return this.#peersOf(this.present());
  }

  /** The peer numbers of a set, with -1 for a validator that has none. */
  #peersOf(set: ValidatorSet): readonly number[] {
    let peers = this.#peers.get(set);
    if (peers === undefined) this.#peers.set(set, (peers = set.map(({ id }) => this.numberOf(id) ?? -1)));
    return peers;
  }

  #setAt(height: number): ValidatorSet {
    let set = this.#sets.get(height);
    if (set !== undefined) return set;
    set = this.#ports.application.validatorsAt(height);
    if (height <= this.knownHeight) this.#sets.set(height, set);
    return set;
  }
}
