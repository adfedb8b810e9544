import { decode, encode, equalBytes } from '#crypto';
import { asArray, asHash, asInteger, ConsensusError, HEIGHT_MAX, TERM_MAX, termOf } from '#consensus';
import {
  decodeRecord,
  encodeRecord,
  heightOf,
  type BlockBody,
  type JournalRecord,
  type SignedVote,
} from '#consensus/pbft';
import type { ConsensusPorts } from './ports.ts';

/** Old heights are dropped from the journal when it has grown beyond this. */
export const JOURNAL_COMPACT_BYTES = 8 * 1024 * 1024;
const OPENING_BYTES_MAX = 256;

/** The state recovered from the journal, which limits what a node may sign after a restart. */
export interface RecoveredVoteState {
  /** Votes and locks of the height after the head. */
  readonly records: readonly JournalRecord<BlockBody>[];
  /**
   * The node must not vote at or below this height. It is 'unknown' if the journal was lost, so that only the
   * network can tell how far the node may have voted.
   */
  readonly silentThrough: number | 'unknown';
}

/**
 * The newest restart that this node has joined. Above `height`, the node rejects everything from earlier
 * terms.
 */
interface JoinedRestart {
  readonly term: number;
  readonly height: number;
}

interface Opening {
  readonly silentThrough: number;
  readonly headThen: number;
  readonly id: Uint8Array | undefined;
  readonly restart: JoinedRestart;
}

/**
 * Stores consensus records in the node's journal. The first record names the chain and the node, so that
 * another node's journal is rejected and a lost journal is noticed. A node without its journal may have cast
 * votes that it has forgotten, whether or not it still has its blocks. The first record also names the head
 * at the time of writing, which reveals a ledger that was replaced by an older copy.
 */
export class VoteJournal {
  readonly #ports: ConsensusPorts;
  /** This node's votes above the head, by slot. */
  #cast = new Map<string, SignedVote>();
  #silentThrough = 0;
  #restart: JoinedRestart = { term: 0, height: 0 };
  #id: Uint8Array | undefined;
  #dirty = false;

  constructor(ports: ConsensusPorts) {
    this.#ports = ports;
  }

  /** A random id, regenerated whenever the journal is lost. Undefined before `open`. */
  get id(): Uint8Array | undefined {
    return this.#id;
  }

  /** The term in which this node decides the height after its head. */
  term(): number {
    const { height, certificate } = this.#ports.application.head();
    const joined = height >= this.#restart.height ? this.#restart.term : 0;
    return Math.max(joined, termOf(certificate?.round ?? 0));
  }

  /** The highest term in which this node may have voted. It is above `term` while an old ledger catches up. */
  highestTerm(): number {
    return Math.max(this.term(), this.#restart.term);
  }

  /** Replays the journal. Throws `journal-foreign`, or the journal's own error if it is damaged. */
  async open(): Promise<RecoveredVoteState> {
    const { backend, journal, application, isNewKey = false } = this.#ports;
    const { height: head } = application.head();
    const [opening, ...rest] = [...journal.replay()];
    if (opening === undefined) {
      // No votes can have been lost with a new key, and a sole validator has no other node to conflict with.
      const lost = !isNewKey && application.validatorsAt(head + 1).length > 1;
      this.#id = backend.random(32);
      this.#silentThrough = lost ? HEIGHT_MAX : 0;
      await journal.rewrite([this.#opening()]);
      return { records: [], silentThrough: lost ? 'unknown' : 0 };
    }
    const { silentThrough, headThen, id, restart } = this.#checkOpening(opening);
    this.#id = id ?? backend.random(32);
    this.#restart = restart;
    // Every height up to `headThen` was decided, but the older ledger no longer has those blocks.
    this.#silentThrough = headThen > head ? Math.max(silentThrough, headThen) : silentThrough;
    const records = rest.map(decodeRecord);
    for (const record of records) {
      // Votes beyond the next height mean that the ledger was restored to an earlier state.
      if (heightOf(record) > head + 1) this.#silentThrough = Math.max(this.#silentThrough, heightOf(record));
    }
    const kept = records.filter((record) => heightOf(record) > head);
    for (const record of kept) this.#note(record);
    await journal.rewrite([this.#opening(), ...kept.map(encodeRecord)]);
    return {
      records: kept,
      silentThrough: this.#silentThrough === HEIGHT_MAX ? 'unknown' : this.#silentThrough,
    };
  }

  append(record: JournalRecord<BlockBody>): void {
    this.#note(record);
    this.#ports.journal.append(encodeRecord(record));
    this.#dirty = true;
  }

  /** Whether the journal has this vote, which carries this node's signature. */
  remembers(vote: SignedVote): boolean {
    const cast = this.#cast.get(slotOf(vote));
    return cast !== undefined && cast.hash === vote.hash && cast.preparedRound === vote.preparedRound;
  }

  get isDirty(): boolean {
    return this.#dirty;
  }

  /** Resolves when all appended records are on disk. After a disk failure, it always rejects. */
  async sync(): Promise<void> {
    this.#dirty = false;
    await this.#ports.journal.sync();
  }

  /** Saves the height through which this node must stay silent, in case it restarts before passing it. */
  async staySilentThrough(height: number): Promise<void> {
    this.#silentThrough = height;
    await this.#ports.journal.rewrite([this.#opening()]);
  }

  /** Joins a restart from the current head, and drops the votes of the old term. */
  async joinRestart(term: number, endsSilence: boolean): Promise<void> {
    this.#restart = { term, height: this.#ports.application.head().height };
    this.#cast = new Map();
    if (endsSilence) this.#silentThrough = 0;
    await this.#ports.journal.rewrite([this.#opening()]);
  }

  /** Whether this node has joined a restart whose first block it does not have yet. */
  get isRestartPending(): boolean {
    return this.#restart.term > 0 && this.#restart.height === this.#ports.application.head().height;
  }

  /**
   * Whether this node can still leave the restart, which is true while no certificate of the new term can
   * contain its signature.
   */
  get mayLeaveRestart(): boolean {
    return this.isRestartPending && ![...this.#cast.values()].some(({ kind }) => kind === 'commit');
  }

  /** Starts over as if the journal had been lost, since joining dropped the votes of the old term. */
  async leaveRestart(): Promise<void> {
    this.#restart = { term: 0, height: 0 };
    this.#cast = new Map();
    this.#id = this.#ports.backend.random(32);
    await this.staySilentThrough(HEIGHT_MAX);
  }

  /**
   * Called after a commit, which makes the old records obsolete. Truncating the journal costs two syncs, so
   * it is done only when the journal is large.
   */
  async committed(): Promise<void> {
    this.#cast = new Map();
    if (this.#ports.journal.bytes > JOURNAL_COMPACT_BYTES) {
      await this.#ports.journal.rewrite([this.#opening()]);
    }
  }

  #note(record: JournalRecord<BlockBody>): void {
    if (record.kind === 'cast') this.#cast.set(slotOf(record.message.vote), record.message.vote);
  }

  #opening(): Uint8Array {
    const { application, chainId, identity } = this.#ports;
    const { term, height } = this.#restart;
    return encode([
      1,
      chainId,
      identity.id,
      this.#silentThrough,
      application.head().height,
      this.#id,
      term,
      height,
    ]);
  }

  #checkOpening(bytes: Uint8Array): Opening {
    // Earlier releases wrote only the first four or five fields.
    const fields = asArray(decode(bytes, OPENING_BYTES_MAX), 4, 8, 'journal opening');
    asInteger(fields[0], 1, 1, 'journal version');
    const mine =
      equalBytes(asHash(fields[1], 'journal chain'), this.#ports.chainId) &&
      equalBytes(asHash(fields[2], 'journal node'), this.#ports.identity.id);
    if (!mine) throw new ConsensusError('journal-foreign', 'the journal belongs to another node or chain');
    return {
      silentThrough: asInteger(fields[3], 0, HEIGHT_MAX, 'journal silence'),
      headThen: asInteger(fields[4] ?? 0, 0, HEIGHT_MAX, 'journal head'),
      id: fields[5] === undefined ? undefined : asHash(fields[5], 'journal id'),
      restart: {
        term: asInteger(fields[6] ?? 0, 0, TERM_MAX, 'journal term'),
        height: asInteger(fields[7] ?? 0, 0, HEIGHT_MAX, 'journal restart height'),
      },
    };
  }
}

function slotOf({ kind, height, round }: SignedVote): string {
  return `${kind}/${height}/${round}`;
}
