import type { VoteKind } from '../block.ts';
import { sameVote, type Message, type SignedVote } from './message.ts';

/** The result of `Ballots.put`. */
export type Put =
  | { readonly kind: 'new' }
  | { readonly kind: 'known' }
  | { readonly kind: 'conflict'; readonly first: SignedVote };

/**
 * The messages of one height, with one slot for each (kind, validator, round). At most `keptOf(kind)` rounds are kept
 * for each kind and validator, so a validator can evict only its own lower rounds. The first vote in a slot is kept,
 * and a different second one is returned as a conflict (equivocation).
 */
export class Ballots<B> {
  readonly #roundsMaxOf: (kind: VoteKind) => number;
  readonly #slots = new Map<VoteKind, Map<number, Map<number, Message<B>>>>();

  constructor(keptOf: (kind: VoteKind) => number) {
    this.#roundsMaxOf = keptOf;
  }

  put(message: Message<B>): Put {
    const { kind, validator, round } = message.vote;
    let validators = this.#slots.get(kind);
    if (validators === undefined) this.#slots.set(kind, (validators = new Map()));
    let rounds = validators.get(validator);
    if (rounds === undefined) validators.set(validator, (rounds = new Map()));
    const earlier = rounds.get(round);
    if (earlier !== undefined) {
      return sameVote(earlier.vote, message.vote)
        ? { kind: 'known' }
        : { kind: 'conflict', first: earlier.vote };
    }
    rounds.set(round, message);
    if (rounds.size > this.#roundsMaxOf(kind)) rounds.delete(Math.min(...rounds.keys()));
    return { kind: 'new' };
  }

  /** The messages of a kind for exactly this round. */
  at(kind: VoteKind, round: number): Message<B>[] {
    const found: Message<B>[] = [];
    for (const rounds of this.#slots.get(kind)?.values() ?? []) {
      const message = rounds.get(round);
      if (message !== undefined) found.push(message);
    }
    return found;
  }

  /** All stored messages from one validator. */
  of(validator: number): Message<B>[] {
    return [...this.#slots.values()].flatMap((validators) => [
      ...(validators.get(validator)?.values() ?? []),
    ]);
  }

  /** The stored votes of one kind, from all rounds. */
  votes(kind: VoteKind): SignedVote[] {
    const found: SignedVote[] = [];
    for (const rounds of this.#slots.get(kind)?.values() ?? []) {
      for (const message of rounds.values()) found.push(message.vote);
    }
    return found;
  }

  /** Each validator's highest round with a message of this kind, in descending order. */
  highestRounds(kind: VoteKind): number[] {
    const highest: number[] = [];
    for (const rounds of this.#slots.get(kind)?.values() ?? []) highest.push(Math.max(...rounds.keys()));
    return highest.toSorted((a, b) => b - a);
  }

  /** The number of validators that have sent any message in `round` or a later one. */
  presentAt(round: number): number {
    const present = new Set<number>();
    for (const validators of this.#slots.values()) {
      for (const [validator, rounds] of validators) {
        if (Math.max(...rounds.keys()) >= round) present.add(validator);
      }
    }
    return present.size;
  }

  /** Every message, grouped by kind. */
  *all(): Iterable<Message<B>> {
    for (const validators of this.#slots.values()) {
      for (const rounds of validators.values()) yield* rounds.values();
    }
  }

  get size(): number {
    let size = 0;
    for (const validators of this.#slots.values())
      for (const rounds of validators.values()) size += rounds.size;
    return size;
  }
}
