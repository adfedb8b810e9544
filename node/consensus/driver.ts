import { ConsensusError, quorum, roundInTerm, termOf, type Block, type CommitCertificate } from '#consensus';
import {
  blockHashOf,
  CatchUp,
  commitCertificateOf,
  encodeEvidence,
  PbftCore,
  qbftRules,
  votesOf,
  type BlockBody,
  type Certificate,
  type Effect,
  type Event,
  type Outward,
  type Proposal,
  type Rules,
  type Seat,
} from '#consensus/pbft';
import { fromHex, toHex } from '#crypto';
import { yieldToEventLoop } from '../runtime/clock.ts';
import { HeadStatements } from './head-statements.ts';
import { DriverInbox, type DriverInput } from './inbox.ts';
import { VoteJournal } from './vote-journal.ts';
import { ConsensusPeers } from './peers.ts';
import type { ConsensusDriver, ConsensusPorts, DriverStatus, HeadFreshness, OpenBlock } from './ports.ts';
import { buildProposal, validateProposal } from './proposals.ts';
import { ValidatorIndex } from './validator-index.ts';
import { BlockGossip, type GossipedBlock } from './block-gossip.ts';
import { ANSWER_INTERVAL_MS, verifyCertifiedBlock, type CertifiedBlock } from './block-server.ts';
import { encodeCertified, type CertifiedBytes } from './messages.ts';
import type { GossipVerdict } from '../network/network.ts';
import { ForkDetector, type Fork } from '../evidence/fork-detector.ts';
import { errorCode } from '../runtime/logger.ts';
import { DoubleSignGuard } from './double-sign-guard.ts';
import { VoteSigning } from './vote-signing.ts';

/** The round timer's base timeout (T0), and the first delay before messages are resent. */
export const ROUND_TIMEOUT_MS = 1_000;
export const RESEND_MS = 500;
/** Interval between head statements and clock checks. */
export const HEARTBEAT_TICK_MS = 1_000;

/** Creates a node's consensus driver. It does nothing until `start`. */
export function createConsensusDriver(ports: ConsensusPorts): ConsensusDriver {
  return new Driver(ports);
}

/**
 * Turns the core's effects into I/O, in a single loop. Each pass processes all pending inputs, writes the
 * votes to disk with one fsync, and only then sends anything. Inputs that arrive during the fsync form the
 * next batch.
 */
class Driver implements ConsensusDriver {
  readonly failure: Promise<unknown>;
  readonly #ports: ConsensusPorts;
  readonly #validatorIndex: ValidatorIndex;
  readonly #rules: Rules;
  readonly #heads: HeadStatements;
  readonly #catchUp: CatchUp;
  readonly #votes: VoteJournal;
  readonly #doubleSignGuard: DoubleSignGuard;
  readonly #signing: VoteSigning;
  readonly #inbox = new DriverInbox();
  readonly #timers = new Map<string, () => void>();
  readonly #onCommit: ((block: Block, certificate: CommitCertificate) => void)[] = [];
  readonly #onLock: ((block: Block) => void)[] = [];
  readonly #forks: ForkDetector;
  readonly #gossip: BlockGossip;
  readonly #onEvidence: ((evidence: Uint8Array, validator: Uint8Array) => void)[] = [];
  #fail: (cause: unknown) => void = () => undefined;
  #core: PbftCore<BlockBody> | undefined;
  #peers: ConsensusPeers | undefined;
  #outbox: Outward<BlockBody>[] = [];
  #looping = false;
  #running: Promise<void> | undefined;
  #isOutdated = false;
  #isRestartCheckDue = false;
  #ticksSinceCommit = 0;
  /**
   * Blocks of the old term that made a restart fail. This node applies them once it has left that restart.
   */
  #overtaking: { readonly from: number; readonly blocks: readonly CertifiedBytes[] } | undefined;
  /** The newest proposal whose validation was deferred because the clock was not trusted. */
  #deferred: (Effect<BlockBody> & { kind: 'validate' }) | undefined;
  #state: 'new' | 'running' | 'stopped' = 'new';

  constructor(ports: ConsensusPorts) {
    const { roundTimeoutMs = ROUND_TIMEOUT_MS } = ports;
    this.#ports = ports;
    this.#validatorIndex = new ValidatorIndex(ports);
    this.#rules = qbftRules({ roundTimeoutMs, resendMs: RESEND_MS });
    this.#heads = new HeadStatements(ports, this.#validatorIndex);
    this.#forks = new ForkDetector(ports);
    this.#catchUp = new CatchUp(this.#validatorIndex.self, this.#validatorIndex.voters());
    this.#votes = new VoteJournal(ports);
    this.#signing = new VoteSigning(ports);
    const parts = { ports, validatorIndex: this.#validatorIndex, heads: this.#heads };
    this.#doubleSignGuard = new DoubleSignGuard({ ...parts, votes: this.#votes });
    this.#gossip = new BlockGossip({
      ports,
      knownHeight: () => this.#validatorIndex.knownHeight,
      term: () => this.#votes.term(),
      proposed: (height, hash) => this.#core?.bodyOf(height, blockHashOf(hash)),
      deliver: (block) => this.#push({ kind: 'gossip', block }),
    });
    this.failure = new Promise((resolve) => (this.#fail = resolve));
  }

  async start(): Promise<void> {
    const { application, clock, transport } = this.#ports;
    if (this.#state !== 'new') throw new ConsensusError('stopped', 'the driver has already been started');
    const records = await this.#doubleSignGuard.open();
    this.#state = 'running';
    const { height, hash } = application.head();
    const head = { height, hash: blockHashOf(hash) };
    this.#core = new PbftCore(this.#rules, { ...this.#nextSeat(), head, records });
    this.#peers = new ConsensusPeers({
      ports: this.#ports,
      validatorIndex: this.#validatorIndex,
      rules: this.#rules,
      core: this.#core,
      heads: this.#heads,
      forks: this.#forks,
      catchUp: this.#catchUp,
      doubleSignGuard: this.#doubleSignGuard,
      signing: this.#signing,
      timers: this.#timers,
      step: (event) => this.#step(event),
      look: () => this.#checkSyncState(),
      takeRange: (from, blocks) => this.#takeRange(from, blocks),
      queueRange: (from, blocks) => this.#push({ kind: 'range', from, blocks }),
    });
    this.#catchUp.reached(height, clock.now());
    transport.onMessage((id, bytes) => {
      const from = this.#validatorIndex.numberOf(id);
      if (from !== undefined && from !== this.#validatorIndex.self) this.#push({ kind: 'wire', from, bytes });
    });
    this.#push({ kind: 'tick' });
    this.#push({ kind: 'event', event: { kind: 'start' } });
  }

  async stop(): Promise<void> {
    this.#state = 'stopped';
    this.#inbox.clear();
    await this.#running;
    // Cancel the timers last: a commit in progress may have set one, which would send on a stopped network.
    for (const cancel of this.#timers.values()) cancel();
  }

  notifyWork(from?: Uint8Array): void {
    if (from !== undefined) this.#peers?.waits(from);
    if (this.#peers?.hasWork()) this.#event({ kind: 'work' });
  }

  receiveGossip(id: Uint8Array, message: Uint8Array): GossipVerdict {
    const from = this.#validatorIndex.numberOf(id);
    if (this.#state !== 'running' || from === undefined) return 'ignore';
    const verdict = this.#gossip.receive(from, message);
    if (verdict === 'reject') this.#peers?.refuse(from, 'unverified');
    return verdict;
  }

  status(): DriverStatus {
    const core = this.#core?.status();
    return {
      height: this.#ports.application.head().height,
      term: this.#votes.highestTerm(),
      round: roundInTerm(core?.round ?? 0),
      phase: core?.phase ?? 'idle',
      syncing: this.#catchUp.isBehind(),
      abstains: core?.abstains ?? true,
      recalls: this.#doubleSignGuard.silentThrough() !== undefined,
      journal: this.#votes.id,
      sinceCommitMs: this.#ticksSinceCommit * HEARTBEAT_TICK_MS,
      othersAheadMs: this.#heads.clockOffsetMs(),
      lastSeen: this.#heads.lastSeen(),
    };
  }

  freshness(): HeadFreshness {
    return this.#heads.freshness();
  }

  openBlock(): OpenBlock | undefined {
    const core = this.#core?.status();
    if (core === undefined || core.abstains || roundInTerm(core.round) > 0) return undefined;
    const height = core.phase === 'idle' || core.phase === 'proposing' ? core.height : core.height + 1;
    const validators = this.#validatorIndex.setAt(height);
    const proposer = validators?.[this.#rules.proposerOf(height, 0, validators.length)];
    return proposer && { height, proposer: proposer.id, isNear: core.phase !== 'preparing' };
  }

  onLock(listener: (block: Block) => void): void {
    this.#onLock.push(listener);
  }

  onCommit(listener: (block: Block, certificate: CommitCertificate) => void): void {
    this.#onCommit.push(listener);
  }

  onEvidence(listener: (evidence: Uint8Array, validator: Uint8Array) => void): void {
    this.#onEvidence.push(listener);
  }

  onFork(listener: (fork: Fork) => void): void {
    this.#forks.onFork(listener);
  }

  #push(input: DriverInput): void {
    if (this.#state !== 'running') return;
    this.#inbox.push(input);
    if (this.#looping) return;
    this.#looping = true;
    this.#running = this.#run();
  }

  async #run(): Promise<void> {
    try {
      while (this.#state === 'running' && (!this.#inbox.isEmpty || this.#outbox.length > 0)) {
        this.#stepWaiting();
        if (this.#doubleSignGuard.hasNews) await this.#doubleSignGuard.remember();
        if (this.#votes.isDirty) await this.#votes.sync();
        if (this.#overtaking !== undefined)
          await this.#leaveFailedRestart(this.#overtaking.from, this.#overtaking.blocks);
        if (this.#isRestartCheckDue && !this.#isDeciding()) await this.#joinAgreedRestart();
        const outward = this.#outbox;
        this.#outbox = [];
        for (const effect of outward) {
          if (this.#isStopped()) return;
          const pending = this.#perform(effect);
          if (pending !== undefined) await pending;
        }
      }
    } catch (error) {
      // The disk has failed, or a quorum disagrees with this node, so the node must never sign again.
      this.#state = 'stopped';
      for (const cancel of this.#timers.values()) cancel();
      this.#ports.logger.error({ code: errorCode(error) }, 'consensus-stopped');
      this.#fail(error);
    } finally {
      this.#looping = false;
    }
  }

  /**
   * Joins an agreed restart. It is written to disk before the core is told, and the core acts on it only with
   * the next input.
   */
  async #joinAgreedRestart(): Promise<void> {
    this.#isRestartCheckDue = false;
    const approvals = this.#ports.application.agreedRestart();
    if (approvals.length === 0 || !(await this.#doubleSignGuard.joinRestart(approvals))) return;
    this.#step({ kind: 'restart', term: this.#votes.term() });
  }

  async #leaveFailedRestart(from: number, blocks: readonly CertifiedBytes[]): Promise<void> {
    this.#overtaking = undefined;
    if (this.#isDeciding() || !(await this.#doubleSignGuard.leaveRestart())) return;
    this.#step({ kind: 'abstain', on: true });
    this.#step({ kind: 'restart', term: this.#votes.term() });
    this.#takeRange(from, blocks);
  }

  /** This node's seat and term at the next height. */
  #nextSeat(): Seat {
    const height = this.#ports.application.head().height + 1;
    return { ...this.#validatorIndex.seatAt(height), term: this.#votes.term() };
  }

  #isStopped(): boolean {
    return this.#state === 'stopped';
  }

  /** Processes pending inputs, but stops at a decided block, which must be on disk before any later input. */
  #stepWaiting(): void {
    while (!this.#isDeciding()) {
      const input = this.#inbox.shift();
      if (input === undefined) return;
      if (input.kind === 'event') this.#step(input.event);
      else if (input.kind === 'tick') this.#tick();
      else if (input.kind === 'range') this.#takeRange(input.from, input.blocks);
      else if (input.kind === 'gossip') this.#takeGossip(input.block);
      else this.#peers?.receive(input.from, input.bytes);
    }
  }

  #isDeciding(): boolean {
    return this.#outbox.some((effect) => effect.kind === 'decided');
  }

  #step(event: Event<BlockBody>): void {
    for (const effect of this.#core?.step(event) ?? []) {
      if (effect.kind === 'persist') this.#votes.append(effect.record);
      else if (effect.kind === 'sign')
        this.#step({ kind: 'signed', message: this.#signing.sign(effect.draft) });
      else this.#outbox.push(effect);
    }
  }

  /** Performs an effect. Returns a promise only if the effect is asynchronous. */
  #perform(effect: Outward<BlockBody>): Promise<void> | void {
    switch (effect.kind) {
      case 'send': {
        const { kind, height, hash } = effect.message.vote;
        const locked = kind === 'commit' && hash !== null ? this.#core?.bodyOf(height, hash) : undefined;
        // Notify before voting, so that forwarded transactions reach the next proposer before this block is
        // decided.
        if (locked !== undefined) for (const listener of this.#onLock) listener(locked.body.block);
        return this.#peers?.vote(effect.to, effect.message);
      }
      case 'timer':
        return this.#setTimer(effect);
      case 'build':
        return this.#build(effect);
      case 'validate':
        return this.#validate(effect);
      case 'needBlock':
        return this.#peers?.send('all', { kind: 'need', height: effect.height, hash: fromHex(effect.hash) });
      case 'decided':
        return this.#commit(effect.block, effect.certificate);
      case 'evidence': {
        const { height, validator } = effect.first;
        const accused = this.#validatorIndex.setAt(height)?.[validator]?.id ?? new Uint8Array(32);
        this.#ports.logger.warn({ validator: toHex(accused), vote: effect.first.kind }, 'equivocation');
        const evidence = encodeEvidence(effect.first, effect.second);
        for (const listener of this.#onEvidence) listener(evidence, accused);
        return;
      }
      case 'answer': {
        const to = this.#validatorIndex.peerAt(effect.height, effect.validator);
        return to === undefined ? undefined : this.#peers?.answer(to, effect.height, 1);
      }
      case 'syncFrom': {
        const peer = this.#validatorIndex.peerAt(effect.height, effect.validator);
        if (peer !== undefined) this.#catchUp.claim(peer, effect.height - 1);
        this.#checkSyncState();
      }
    }
  }

  async #build({ height, round }: Effect<BlockBody> & { kind: 'build' }): Promise<void> {
    const block = this.#peers?.hasWork(round) ? await buildProposal(this.#ports) : null;
    this.#event({ kind: 'built', height, round, block: this.#isPaused() ? null : block });
  }

  async #validate(effect: Effect<BlockBody> & { kind: 'validate' }): Promise<void> {
    const { hash, height, body } = effect.block;
    const proposer = this.#rules.proposerOf(
      height,
      effect.round,
      this.#validatorIndex.seatAt(height).validatorCount,
    );
    const roundMs = this.#rules.roundTimeoutMs(effect.round);
    const fresh = effect.fresh ? { proposer, roundMs, term: termOf(effect.round) } : undefined;
    const verdict = await validateProposal(this.#ports, body.block, fresh);
    // Defer validation: the core caches verdicts, and would act on this one as soon as the pause ends.
    if (this.#isPaused()) {
      this.#deferred = effect;
      return;
    }
    if (!verdict.ok) this.#ports.logger.warn({ height, code: verdict.code }, 'proposal-refused');
    this.#event({ kind: 'validated', height, hash, ok: verdict.ok });
  }

  async #commit(proposal: Proposal<BlockBody>, certificate: Certificate): Promise<void> {
    const { application, clock } = this.#ports;
    const { block, bytes } = proposal.body;
    // This release cannot validate a block under unknown rules, so it leaves its disk unchanged.
    if (!application.knowsRules()) return;
    const verdict = await application.validate(block, true);
    if (!verdict.ok) throw new ConsensusError('state-diverged', `height ${proposal.height}: ${verdict.code}`);
    const n = this.#validatorIndex.seatAt(proposal.height).validatorCount;
    const commitCertificate = commitCertificateOf(certificate, n, quorum(n));
    await application.commit(block, commitCertificate, bytes);
    await this.#votes.committed();
    this.#catchUp.reached(proposal.height, clock.now());
    this.#catchUp.setVoters(this.#validatorIndex.voters());
    this.#ticksSinceCommit = 0;
    const next = this.#nextSeat();
    // Abstain before the core starts the next height, since it may have buffered votes that it would respond
    // to immediately.
    if (!application.knowsRules()) this.#step({ kind: 'abstain', on: true });
    this.#step({ kind: 'committed', height: proposal.height, hash: proposal.hash, next });
    this.#checkSyncState();
    if (this.#peers?.hasWork()) this.#step({ kind: 'work' });
    for (const listener of this.#onCommit) listener(block, commitCertificate);
    await this.#peers?.committed(proposal.height, certificate.round);
    this.#publish(certificate);
    this.#gossip.committed();
    if (this.#inbox.isInRange) await yieldToEventLoop(clock);
  }

  /**
   * Publishes a decided block by gossip. Only the proposer of the deciding round does this, because
   * certificates differ between nodes and each would count as a new message.
   */
  #publish({ height, round }: Certificate): void {
    const { application, logger, publishBlock } = this.#ports;
    const { self, validatorCount } = this.#validatorIndex.seatAt(height);
    if (self !== this.#rules.proposerOf(height, round, validatorCount) || this.#catchUp.isBehind()) return;
    const item = application.blockAt(height);
    if (item === undefined) return;
    publishBlock?.(encodeCertified(item)).catch((error: unknown) =>
      logger.debug({ height, code: errorCode(error) }, 'block-not-published'),
    );
  }

  #event(event: Event<BlockBody>): void {
    this.#push({ kind: 'event', event });
  }

  #setTimer(effect: Effect<BlockBody> & { kind: 'timer' }): void {
    const { height, round } = effect;
    const event: Event<BlockBody> =
      effect.name === 'round'
        ? { kind: 'timeout', height, round }
        : { kind: 'resend', height, round, count: effect.count };
    this.#timers.get(effect.name)?.();
    this.#timers.set(
      effect.name,
      this.#ports.clock.setTimeout(() => this.#event(event), effect.afterMs),
    );
  }

  /** Announces this node's head, and checks whether it is behind or a heartbeat block is due. */
  #tick(): void {
    this.#peers?.announce();
    this.#doubleSignGuard.tick();
    this.#ticksSinceCommit += 1;
    this.#isRestartCheckDue = true;
    this.#checkClock();
    this.#checkSyncState();
    if (this.#peers?.hasWork()) this.#step({ kind: 'work' });
    this.#timers.set(
      'tick',
      this.#ports.clock.setTimeout(() => this.#push({ kind: 'tick' }), HEARTBEAT_TICK_MS),
    );
  }

  #checkClock(): void {
    const { application, clockGuard } = this.#ports;
    this.#heads.compareClocks();
    clockGuard?.compare(this.#heads.peerClocks(), quorum(this.#validatorIndex.present().length));
    if (this.#deferred === undefined || this.#isPaused()) return;
    if (this.#deferred.block.height === application.head().height + 1) this.#outbox.push(this.#deferred);
    this.#deferred = undefined;
  }

  #isPaused(): boolean {
    return this.#ports.clockGuard?.isPaused() === true;
  }

  /** Decides whether this node must abstain, and requests blocks if it is behind. */
  #checkSyncState(): void {
    const { application, clock } = this.#ports;
    if (!application.knowsRules()) return this.#waitForRelease();
    const on = this.#doubleSignGuard.isSilent() || this.#catchUp.isBehind() || this.#isPaused();
    this.#step({ kind: 'abstain', on });
    // Send no request while a range is being applied, because it would fetch the same blocks again.
    const request = this.#inbox.isInRange ? undefined : this.#catchUp.next(clock.now());
    if (request !== undefined) this.#peers?.send(request.validator, { kind: 'sync', from: request.from });
  }

  /**
   * Stops voting and syncing because the network uses rules that this release does not know, and logs that
   * once.
   */
  #waitForRelease(): void {
    this.#step({ kind: 'abstain', on: true });
    if (this.#isOutdated) return;
    this.#isOutdated = true;
    this.#ports.logger.error({ height: this.#ports.application.head().height }, 'rules-unknown-not-voting');
  }

  /** Applies a range block by block. Each is verified only after the previous one is committed. */
  #takeRange(from: number, blocks: readonly CertifiedBytes[]): void {
    for (const [position, item] of blocks.entries()) {
      if (this.#isDeciding()) {
        this.#inbox.requeue({ kind: 'range', from, blocks: blocks.slice(position) });
        return;
      }
      const certified = verifyCertifiedBlock(this.#ports, item);
      if (certified === 'held') continue;
      const { height, hash } = this.#ports.application.head();
      if (certified !== undefined && certified.proposal.height <= height) {
        this.#forks.compare(item, certified);
        continue;
      }
      const isChild =
        certified?.proposal.height === height + 1 && certified.proposal.parent === blockHashOf(hash);
      if (!isChild || termOf(certified.certificate.round) < this.#votes.term()) {
        if (isChild && this.#doubleSignGuard.overtakenBy(from))
          this.#overtaking = { from, blocks: blocks.slice(position) };
        this.#peers?.refuse(from, 'sync-refused');
        if (certified !== undefined) this.#askAboutFork(from);
        return this.#catchUp.failed(from, this.#ports.clock.now());
      }
      this.#decide(certified);
    }
  }

  /**
   * Handles a gossiped block. Unlike a range, it never cancels a restart, because peers forward blocks that
   * they have not committed.
   */
  #takeGossip(block: GossipedBlock): void {
    const { application } = this.#ports;
    const { height, hash } = application.head();
    if (block.proposal.hash === blockHashOf(hash) || !application.knowsRules()) return;
    if (block.proposal.height <= height) this.#forks.compare(block.item, block);
    else if (block.proposal.parent === blockHashOf(hash)) this.#decide(block);
    else this.#askAboutFork(block.from);
  }

  #decide({ proposal, certificate }: CertifiedBlock): void {
    const { validatorCount } = this.#validatorIndex.seatAt(proposal.height);
    this.#step({ kind: 'certified', block: proposal, certificate: votesOf(certificate, validatorCount) });
  }

  /**
   * Requests a peer's block to locate a fork. The peer has sent a certified block whose parent is not our
   * head, so the fork is at our height or below.
   */
  #askAboutFork(peer: number): void {
    const at = this.#forks.ask(peer, this.#ports.application.head().height);
    if (at === undefined || at === 0) return;
    // The peer has only just answered, and on a fast line would ignore a request that is sent at once.
    const ask = (): void => this.#peers?.send(peer, { kind: 'sync', from: at });
    this.#timers.get(`fork/${peer}`)?.();
    this.#timers.set(`fork/${peer}`, this.#ports.clock.setTimeout(ask, 2 * ANSWER_INTERVAL_MS));
  }
}
