import type { SignedVote } from '#consensus/pbft';
import type { Trace } from './trace.ts';

/** The blocks that any node has committed, and the votes that any has sent. */
export class Chain {
  /** The height of the newest block. */
  height = 0;
  /** Called with the id of a member that has signed two conflicting votes. */
  equivocated: (id: string) => void = () => undefined;
  readonly #hashes = new Map<number, string>();
  /** What each validator has voted for, by its number, the kind of vote, the height and the round. */
  readonly #votes = new Map<string, Set<string>>();
  readonly #trace: Trace;

  constructor(trace: Trace) {
    this.#trace = trace;
  }

  committed(node: string, { height, hash, round }: { height: number; hash: string; round: number }): void {
    if (!this.#hashes.has(height)) {
      this.#hashes.set(height, hash);
      this.#trace.note(node, `block ${height} in round ${round}: ${hash.slice(0, 8)}`);
      this.#trace.count('work', 'blocks');
    }
    if (this.#hashes.get(height) !== hash)
      this.#trace.fail('agreement', `${node} has another block ${height}`);
    this.height = Math.max(this.height, height);
  }

  /** @returns whether the vote is new, in which case its sender has signed it */
  voted(sender: string, { validator, kind, height, round, hash, preparedRound }: SignedVote): boolean {
    const slot = `${validator} ${kind} ${height}/${round}`;
    const cast = this.#votes.get(slot) ?? new Set();
    const value = `${hash} ${preparedRound}`;
    if (cast.has(value)) return false;
    this.#votes.set(slot, cast.add(value));
    if (cast.size > 1) {
      this.#trace.note('VOTE', `a second one by validator ${slot}`);
      this.equivocated(sender);
    }
    return true;
  }

  /** Gives up the blocks after a restart point. */
  rewind(point: number): void {
    for (const height of this.#hashes.keys()) if (height > point) this.#hashes.delete(height);
    this.height = point;
  }
}
