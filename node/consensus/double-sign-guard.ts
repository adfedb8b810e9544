import { equalBytes } from '#crypto';
import { quorum } from '#consensus';
import type { BlockBody, CatchUp, JournalRecord, SignedVote } from '#consensus/pbft';
import type { HeadStatements } from './head-statements.ts';
import type { VoteJournal } from './vote-journal.ts';
import type { ConsensusPorts } from './ports.ts';
import type { ValidatorIndex } from './validator-index.ts';

/**
 * After its start a node listens for so many ticks in which it hears a quorum before it signs: time for the others to
 * repeat what it said before it went down. Nothing can be decided without a quorum in reach, so nothing is held up.
 */
const LISTENING_TICKS = 2;

export interface DoubleSignGuardInit {
  readonly ports: ConsensusPorts;
  readonly validatorIndex: ValidatorIndex;
  readonly heads: HeadStatements;
  readonly catchUp: CatchUp;
  readonly votes: VoteJournal;
}

/**
 * What this node may have signed and no longer knows, and so the heights at which it stays silent: its journal is gone,
 * its ledger is older than its journal, or a peer shows a vote of its own that the journal does not hold, because the
 * whole data directory is an old copy, or a second process signs with the same key.
 */
export class DoubleSignGuard {
  readonly #init: DoubleSignGuardInit;
  #silentThrough: number | 'unknown' = 0;
  #toRemember: number | undefined;
  #listened = 0;

  constructor(init: DoubleSignGuardInit) {
    this.#init = init;
  }

  /** Own votes and locks of the height after the head. Throws what `VoteJournal.open` throws. */
  async open(): Promise<readonly JournalRecord<BlockBody>[]> {
    const { records, silentThrough } = await this.#init.votes.open();
    this.#silentThrough = silentThrough;
    return records;
  }

  tick(): void {
    if (this.#init.heads.heardFrom() >= this.#needed()) this.#listened++;
  }

  /** Must this node sign nothing for the height after its head? */
  isSilent(): boolean {
    const { height } = this.#init.ports.application.head();
    if (this.#needed() > 0 && this.#listened < LISTENING_TICKS) return true;
    if (this.#silentThrough === 'unknown') this.#learn(height);
    return this.silentThrough() !== undefined;
  }

  /** Up to which height this node signs nothing because it may have done so before; undefined while it may sign. */
  silentThrough(): number | 'unknown' | undefined {
    if (this.#silentThrough === 'unknown') return 'unknown';
    return this.#init.ports.application.head().height < this.#silentThrough ? this.#silentThrough : undefined;
  }

  /** A peer repeats a vote that carries this node's signature. True when the node did not know of it. */
  recalled({ height, ...vote }: SignedVote): boolean {
    const { ports, votes } = this.#init;
    const known = this.#silentThrough === 'unknown' || height <= this.#silentThrough;
    if (known || height <= ports.application.head().height || votes.remembers({ height, ...vote }))
      return false;
    this.#stay(height);
    ports.logger.error({ through: height }, 'own-vote-forgotten-not-voting');
    return true;
  }

  /** Is the signer of this vote, at its height, this node? */
  isOwn({ height, validator }: Pick<SignedVote, 'height' | 'validator'>): boolean {
    const { ports, validatorIndex } = this.#init;
    const id = validatorIndex.setAt(height)?.[validator]?.id;
    return id !== undefined && equalBytes(id, ports.identity.id);
  }

  get hasNews(): boolean {
    return this.#toRemember !== undefined;
  }

  /** Brings to disk until when this node stays silent, should it restart before. */
  async remember(): Promise<void> {
    const through = this.#toRemember;
    this.#toRemember = undefined;
    if (through !== undefined) await this.#init.votes.staySilentThrough(through);
  }

  #needed(): number {
    return quorum(this.#init.validatorIndex.present().length) - 1;
  }

  /**
   * Where nobody has a block, the network is new and there is nothing to forget. Else this node may have voted two
   * above what the others are sure to have: who signed for the block before its last vote may have been one behind.
   */
  #learn(height: number): void {
    const { ports, catchUp } = this.#init;
    const sure = Math.max(height, catchUp.sureHeight());
    this.#stay(sure === 0 ? 0 : sure + 2);
    if (sure > 0) ports.logger.warn({ through: sure + 2 }, 'journal-lost-not-voting');
  }

  #stay(through: number): void {
    this.#silentThrough = through;
    this.#toRemember = through;
  }
}
