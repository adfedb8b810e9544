import { CryptoError, toHex } from '#crypto';
import { bodyMatchesHeader, ConsensusError, decodeCertificate, roundInTerm } from '#consensus';
import {
  blockHashOf,
  decodeMessage,
  decodeProposal,
  encodeMessage,
  isWithin,
  verifyMessage,
  type BlockBody,
  type CatchUp,
  type Event,
  type Message,
  type PbftCore,
  type Rules,
  type SignedVote,
} from '#consensus/pbft';
import type { HeadStatements } from './head-statements.ts';
import type { ConsensusPorts } from './ports.ts';
import { STANDBY_BLOCK_BYTES_MAX, StandbyValidators } from './standby-validators.ts';
import type { DoubleSignGuard } from './double-sign-guard.ts';
import type { ValidatorIndex } from './validator-index.ts';
import { ANSWER_INTERVAL_MS, BlockServer } from './block-server.ts';
import type { ForkDetector } from '../evidence/fork-detector.ts';
import { decodePeerMessage, encodePeerMessage, type CertifiedBytes, type PeerMessage } from './messages.ts';
import { errorCode } from '../runtime/logger.ts';
import type { VoteSigning } from './vote-signing.ts';

/** A validator that was silent for longer than this is immediately sent the messages that it missed. */
const SILENT_MS = 3_000;
/**
 * How long to wait before sending a decided block to a validator that voted on it late. That validator
 * usually gets the block by itself a moment later, so the block is sent only if it has not advanced after one
 * to two of these intervals.
 */
const LATE_VOTER_MS = 50;

/**
 * Minimum interval between a member's requests for empty blocks, so that no member can keep the others busy.
 */
const REQUEST_INTERVAL_MS = 60_000;

/**
 * Maximum number of blocks above the network's head that a silent node may have to wait for (see
 * `DoubleSignGuard`).
 */
const AHEAD_MAX = 2;

/** The last vote that was dropped because it arrived too early. */
interface Dropped {
  readonly from: number;
  readonly height: number;
}

export interface ConsensusPeersInit {
  readonly ports: ConsensusPorts;
  readonly validatorIndex: ValidatorIndex;
  readonly rules: Rules;
  readonly core: PbftCore<BlockBody>;
  readonly heads: HeadStatements;
  readonly catchUp: CatchUp;
  readonly forks: ForkDetector;
  readonly doubleSignGuard: DoubleSignGuard;
  readonly signing: VoteSigning;
  /** The driver's timers, which it cancels when it stops. */
  readonly timers: Map<string, () => void>;
  /** Passes a verified event to the core. */
  step(event: Event<BlockBody>): void;
  /** Reacts to the heights that peers have claimed. */
  look(): void;
  /** Verifies and commits blocks one by one. */
  takeRange(from: number, blocks: readonly CertifiedBytes[]): void;
  /** Like `takeRange`, but queued behind the pending inputs. */
  queueRange(from: number, blocks: readonly CertifiedBytes[]): void;
}

/**
 * Exchanges messages with peers, identified by number. It turns their bytes into verified events, and answers
 * their requests.
 */
export class ConsensusPeers {
  readonly #init: ConsensusPeersInit;
  readonly #server: BlockServer;
  readonly #emptyBlocks: EmptyBlockRequests;
  readonly #standby: StandbyValidators;
  /** Blocks that arrived before their parent, at most one from each peer. */
  readonly #early = new Map<number, { readonly height: number; readonly block: CertifiedBytes }>();
  #dropped: Dropped = { from: 0, height: 0 };
  readonly #refused = new Map<number, number>();
  /**
   * Peers that voted on the newest block after this node had decided it, and have not voted at the next
   * height yet.
   */
  readonly #late = new Map<number, { readonly height: number; readonly hasWaited: boolean }>();

  constructor(init: ConsensusPeersInit) {
    this.#init = init;
    this.#server = new BlockServer(init.ports);
    this.#emptyBlocks = new EmptyBlockRequests(init.ports);
    this.#standby = new StandbyValidators({
      ...init,
      clock: init.ports.clock,
      send: (to, bytes) => this.#post(to, bytes),
    });
  }

  /** Whether a block is needed, even an empty one. Always true after round 0. */
  hasWork(round = 0): boolean {
    return roundInTerm(round) > 0 || this.#emptyBlocks.hasWork();
  }

  /** Announces this node's head and, if the node is abstaining, the height above which it will vote again. */
  announce(): void {
    const { heads, doubleSignGuard, ports, validatorIndex } = this.#init;
    if (validatorIndex.seatAt(ports.application.head().height + 1).self < 0) return;
    const height = doubleSignGuard.silentThrough();
    const statement = heads.own();
    // Check after taking the timestamp, so that a time from after a jump is always marked as paused.
    const isPaused = ports.clockGuard?.isPaused() === true;
    this.send('all', { kind: 'head', statement, isSilent: doubleSignGuard.hasLostVotes(), isPaused });
    if (typeof height === 'number') this.send('all', { kind: 'await', height });
  }

  send(to: number | 'all', message: PeerMessage): void {
    const bytes = encodePeerMessage(message);
    if (to === 'all') this.#init.ports.transport.broadcast(bytes);
    else this.#post(to, bytes);
  }

  /** Sends a message from the core. `to` is a validator's index at the vote's height. */
  vote(to: number | 'all', message: Message<BlockBody>): void {
    const { ports, validatorIndex } = this.#init;
    const { vote } = message;
    const wire = { kind: 'vote', message: encodeMessage(message) } as const;
    if (to !== 'all') return this.#post(validatorIndex.peerAt(vote.height, to), encodePeerMessage(wire));
    const standby =
      message.kind === 'pre-prepare' ? this.#standby.choose(vote, message.block.body.bytes.length) : [];
    const bytes = encodePeerMessage({ ...wire, standby });
    const left = this.#standby.withhold(vote, bytes).map((peer) => validatorIndex.idOf(peer));
    ports.transport.broadcast(
      bytes,
      left.filter((id) => id !== undefined),
    );
  }

  /** Records that a member has forwarded a transaction and is waiting for the block that includes it. */
  waits(id: Uint8Array): void {
    const peer = this.#init.validatorIndex.numberOf(id);
    if (peer !== undefined) this.#standby.waits(peer);
  }

  /** Called when the newest block, decided in `round`, is on disk. */
  async committed(height: number, round: number): Promise<void> {
    if (this.#dropped.height === height + 1) this.#askLater(this.#dropped);
    for (const [from, early] of this.#early) {
      if (early.height > height + 1) continue;
      this.#early.delete(from);
      this.#init.queueRange(from, [early.block]);
    }
    const standby = this.#standby.decided(height, round);
    const block = standby.length === 0 ? undefined : this.#init.ports.application.blockAt(height);
    if (block === undefined) return;
    // Yield first, so that this node's own waiting clients get their responses before the block is sent.
    await new Promise((resolve) => process.nextTick(resolve));
    for (const peer of standby) this.send(peer, { kind: 'range', blocks: [block] });
  }

  /**
   * Requests the block for a vote that was dropped for arriving too early. That vote is not resent, so the
   * node would otherwise wait for the next tick.
   */
  #askLater({ from, height }: Dropped): void {
    const { core, ports, timers } = this.#init;
    const ask = (): void => {
      if (core.status().height === height) this.send(from, { kind: 'sync', from: height });
    };
    timers.get('dropped')?.();
    timers.set('dropped', ports.clock.setTimeout(ask, ANSWER_INTERVAL_MS));
  }

  /**
   * Handles a range of blocks. A standby validator is sent blocks unrequested, so they may arrive out of
   * order.
   */
  #takeRange(from: number, blocks: readonly CertifiedBytes[]): void {
    const { catchUp, core, takeRange } = this.#init;
    const [block] = blocks;
    if (block === undefined || blocks.length > 1 || block.block.length > STANDBY_BLOCK_BYTES_MAX)
      return takeRange(from, blocks);
    const { height } = decodeCertificate(block.certificate);
    if (height <= core.status().height) return takeRange(from, blocks);
    catchUp.claim(from, height);
    this.#early.set(from, { height, block });
  }

  #post(to: number | undefined, bytes: Uint8Array): void {
    const { ports, validatorIndex } = this.#init;
    const id = to === undefined ? undefined : validatorIndex.idOf(to);
    if (id === undefined) return;
    try {
      ports.transport.send(id, bytes);
    } catch (error) {
      // Ignore a peer that has just left the network: it needs no response, and the error must not stop this
      // node.
      if (errorCode(error) !== 'unknown-peer') throw error;
    }
  }

  /** Sends up to `count` certified blocks to a peer that is still working on `height`. */
  answer(to: number, height: number, count: number): void {
    const id = this.#init.validatorIndex.idOf(to);
    // A peer asks again every few seconds. On a slow line, the earlier answer is still on its way.
    if (id !== undefined && this.#init.ports.transport.isCongested?.(id)) return;
    const blocks = this.#server.range(to, height, count);
    if (blocks !== undefined) this.send(to, { kind: 'range', blocks });
  }

  /**
   * Sends the block only if the peer is still at that height after a short delay. Almost every block gets a
   * late vote, and the sender rarely lacks the block.
   */
  #answerLater(from: number, height: number): void {
    const { ports, timers } = this.#init;
    this.#late.set(from, { height, hasWaited: false });
    if (timers.has('late')) return;
    const look = (): void => {
      timers.delete('late');
      for (const [peer, { height: missed, hasWaited }] of this.#late) {
        if (!hasWaited) this.#late.set(peer, { height: missed, hasWaited: true });
        else if (this.#late.delete(peer)) this.answer(peer, missed, 1);
      }
      if (this.#late.size > 0) timers.set('late', ports.clock.setTimeout(look, LATE_VOTER_MS));
    };
    timers.set('late', ports.clock.setTimeout(look, LATE_VOTER_MS));
  }

  /** Handles a peer's message. A malformed or unverifiable one is dropped and counted in the log. */
  receive(from: number, bytes: Uint8Array): void {
    try {
      this.#take(from, decodePeerMessage(bytes));
    } catch (error) {
      // Only errors caused by the message are handled here. A journal failure must stop the node.
      if (!(error instanceof ConsensusError || error instanceof CryptoError)) throw error;
      if (error.code === 'branch-abandoned') throw error;
      this.refuse(from, error.code);
    }
  }

  #take(from: number, message: PeerMessage): void {
    const { heads, catchUp, forks, step } = this.#init;
    switch (message.kind) {
      case 'vote':
        return this.#takeVote(from, message.message, message.standby);
      case 'head': {
        const silentMs = heads.receive(from, message.statement, message);
        const validator = this.#init.validatorIndex.indexAt(this.#init.core.status().height, from);
        // A node that is far behind does not yet know that a newer member is a validator, but can still sync
        // from it.
        if (silentMs === undefined && validator >= 0) {
          // A node can also sync from a validator whose new key it has not learned yet.
          const { height } = message.statement;
          if (height >= this.#init.validatorIndex.knownHeight) catchUp.claim(from, height);
          return;
        }
        catchUp.claim(from, message.statement.height);
        const doubtful = forks.heard(from, message.statement);
        if (doubtful !== undefined) this.send(from, { kind: 'sync', from: doubtful });
        if (silentMs !== undefined && silentMs > SILENT_MS && validator >= 0)
          step({ kind: 'returned', validator });
        return;
      }
      case 'sync':
        return this.answer(from, message.from, Number.POSITIVE_INFINITY);
      case 'range':
        return this.#takeRange(from, message.blocks);
      case 'need':
        return this.#sendBody(from, message.height, message.hash);
      case 'body': {
        const block = decodeProposal(message.block);
        if (bodyMatchesHeader(block.body.block)) step({ kind: 'block', block });
        return;
      }
      case 'await': {
        if (this.#init.validatorIndex.indexAt(this.#init.core.status().height, from) < 0) return;
        this.#emptyBlocks.request(from, message.height);
        if (this.hasWork()) step({ kind: 'work' });
      }
    }
  }

  /**
   * Handles a vote. It counts only if it comes from its signer, except that any peer may repeat this node's
   * own votes. A vote for a committed height is answered with the block, without being verified.
   */
  #takeVote(from: number, bytes: Uint8Array, standby?: readonly number[]): void {
    const { core, doubleSignGuard, validatorIndex, signing, step } = this.#init;
    const message = decodeMessage(bytes);
    const { height, validator } = message.vote;
    const behind = core.status().height - height;
    if (behind > 1) return this.answer(from, height, 1);
    if (behind === 1) return this.#answerLater(from, height);
    this.#late.delete(from);
    const set = validatorIndex.setAt(height);
    if (set === undefined) return this.#takeFarVote(from, message.vote);
    const own = doubleSignGuard.isOwn(message.vote);
    if (validatorIndex.indexAt(height, from) !== validator && !own) return;
    const verified = verifyMessage(message, signing.verifier(set));
    if (verified === undefined) return this.refuse(from, 'unverified');
    if (own) return this.#checkPastVote(verified.vote);
    if (standby !== undefined) this.#standby.follow(verified.vote, standby);
    step({ kind: 'message', message: verified });
  }

  #checkPastVote(vote: SignedVote): void {
    if (this.#init.doubleSignGuard.recalled(vote)) this.#init.step({ kind: 'abstain', on: true });
  }

  /**
   * Handles a vote for a height whose validators are not known yet. It shows that the sender claims to be
   * ahead, and may be one of this node's own forgotten votes.
   */
  #takeFarVote(from: number, vote: SignedVote): void {
    const { catchUp, ports, signing } = this.#init;
    catchUp.claim(from, vote.height - 1);
    this.#dropped = { from, height: vote.height };
    if (signing.isSignedBy(vote, ports.identity.publicKey)) this.#checkPastVote(vote);
    this.#init.look();
  }

  /** Logs refusals each time their count doubles, so that a flooding peer cannot fill the disk. */
  refuse(from: number, code: string): void {
    const count = (this.#refused.get(from) ?? 0) + 1;
    this.#refused.set(from, count);
    const peer = this.#init.validatorIndex.idOf(from);
    if (peer === undefined || !Number.isInteger(Math.log2(count))) return;
    this.#init.ports.logger.warn({ peer: toHex(peer), code, count }, 'message-refused');
  }

  #sendBody(to: number, height: number, hash: Uint8Array): void {
    const { core, ports } = this.#init;
    if (!this.#server.mayAnswer(`${to}/body`)) return;
    const held =
      core.bodyOf(height, blockHashOf(hash))?.body.bytes ?? ports.application.blockAt(height)?.block;
    if (held !== undefined) this.send(to, { kind: 'body', block: held });
  }
}

/**
 * Requests for empty blocks from a member that has lost its votes and can vote again only above a certain
 * height. The blocks are produced at once instead of at the next heartbeats, because the network has less
 * tolerance for faults until that member votes.
 */
class EmptyBlockRequests {
  readonly #ports: ConsensusPorts;
  readonly #lastSeenAtMs = new Map<number, number>();
  #through = 0;

  constructor(ports: ConsensusPorts) {
    this.#ports = ports;
  }

  request(peer: number, height: number): void {
    const { application, clock } = this.#ports;
    const { height: head } = application.head();
    const [lastSeenAtMs, nowMs] = [this.#lastSeenAtMs.get(peer), clock.now()];
    if (height <= head || height > head + AHEAD_MAX) return;
    if (lastSeenAtMs !== undefined && isWithin(REQUEST_INTERVAL_MS, lastSeenAtMs, nowMs)) return;
    this.#lastSeenAtMs.set(peer, nowMs);
    this.#through = Math.max(this.#through, height);
  }

  /** Whether a block is needed, including an empty block that a member has requested. */
  hasWork(): boolean {
    const { application } = this.#ports;
    return application.hasWork() || application.head().height < this.#through;
  }
}
