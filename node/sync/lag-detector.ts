import { HOUR_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import { bodyMatchesHeader, ConsensusError, decodeBlock, encodeHeader, type Header } from '#consensus';
import type { LedgerStore, StoredBlock } from '#storage';
import type { Clock } from '../runtime/clock.ts';
import type { SnapshotOffer, SnapshotSync } from './snapshot-sync.ts';
import type { LedgerApplication } from '../ledger/ledger-application.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';
import { BackgroundTask } from '../runtime/background-task.ts';

const WATCH_MS = 500;
/** Delay after an attempt that installed nothing. It doubles each time. */
const RETRY_MS = 10_000;
const RETRY_MS_MAX = HOUR_MS;
/** Number of points among the missed blocks at which their size is sampled. */
const SAMPLES = 3;
/** Disk space for a state's rows and pages, as a multiple of its weight. */
const DISK_BYTES_PER_WEIGHT = 4;

/**
 * Costs of replaying blocks and of installing a snapshot on the reference machine
 * (`tests/bench/ledger/snapshot-sync.ts`). Only their ratio matters.
 */
const COSTS = {
  blockMs: 4,
  /** Cost per byte of a block, as a proxy for the number of keys that the block changes. */
  blockByteMs: 0.001,
  /** Upper bound on the estimated cost of one block. */
  blockMsMax: 500,
  stateByteMs: 0.0002,
  /** Fixed cost of a snapshot: consensus restarts, and waits to hear from peers before it signs. */
  installMs: 5_000,
  /** A smaller lag is always replayed, since a node in a busy network sometimes falls this far behind. */
  blocksMin: 64,
};

export interface LagDetectorInit {
  readonly application: Pick<LedgerApplication, 'height' | 'head' | 'state' | 'knowsRules'>;
  readonly store: Pick<LedgerStore, 'stagedSnapshot'>;
  readonly snapshotSync: Pick<SnapshotSync, 'findOffers' | 'install'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly costs?: Partial<typeof COSTS>;
  /** A height that the network is known to have reached; 0 if unknown. */
  readonly newest: () => number;
  /** Fetches blocks from a peer, starting at `height`. */
  readonly blocksFrom: (peer: Uint8Array, height: number) => Promise<readonly StoredBlock[]>;
  /** Rejects if the disk has no room for this many more bytes. */
  readonly requireDisk: (bytes: number) => Promise<void>;
  /** Runs `work` while the node signs, commits and serves nothing. */
  readonly whilePaused: (work: () => Promise<void>) => Promise<void>;
}

interface Listeners {
  readonly onSnapshotInstalled: () => void;
  /** Called after a fatal error. */
  readonly onFailure: (cause: unknown) => void;
}

/**
 * Notices that this node is far behind, after a start or an outage, and installs a snapshot if that is quicker than replaying
 * the missed blocks. Until then, and whenever that fails, the node replays them one by one.
 */
export class LagDetector {
  readonly #init: LagDetectorInit;
  readonly #task: BackgroundTask;
  readonly #costs: typeof COSTS;
  #retryMs = RETRY_MS;
  /** Whether an attempt, possibly before this start, may have left a partial snapshot on disk. */
  #mayHaveStaged = true;

  constructor(init: LagDetectorInit) {
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
    this.#costs = { ...COSTS, ...init.costs };
  }

  start(listeners: Listeners, delayMs = WATCH_MS): void {
    this.#task.schedule(delayMs, () =>
      this.#watch(listeners).then((ms) => this.start(listeners, ms), listeners.onFailure),
    );
  }

  async stop(): Promise<void> {
    await this.#task.stop();
  }

  /** Checks the lag, and returns the delay until the next check. */
  async #watch({ onSnapshotInstalled }: Listeners): Promise<number> {
    const { application, newest } = this.#init;
    const { blocksMin, blockMsMax } = this.#costs;
    const behind = newest() - application.height;
    // The state rarely shrinks. If a snapshot the size of our own state would be too slow, do not ask peers
    // for offers.
    const ownWeight = (): number => application.state.tree?.weight ?? 0;
    if (behind < blocksMin || behind * blockMsMax < this.#stateMs(ownWeight()) || !application.knowsRules()) {
      if (newest() > 0) this.#discardStaged();
      this.#retryMs = RETRY_MS;
      return WATCH_MS;
    }
    if (await this.installSnapshot()) {
      onSnapshotInstalled();
      return WATCH_MS;
    }
    this.#discardStaged();
    const waitMs = this.#retryMs;
    this.#retryMs = Math.min(2 * waitMs, RETRY_MS_MAX);
    return waitMs;
  }

  /**
   * Installs the first valid snapshot that is faster than replaying the missed blocks.
   * @throws as `SnapshotSync.install`
   */
  async installSnapshot(): Promise<boolean> {
    const { snapshotSync, whilePaused } = this.#init;
    const outcome = { isTaken: false };
    for (const offer of await snapshotSync.findOffers()) {
      if (this.#task.isStopped || !(await this.#isWorthFetching(offer))) continue;
      this.#mayHaveStaged = true;
      await whilePaused(async () => void (outcome.isTaken = await snapshotSync.install(offer)));
      if (outcome.isTaken) break;
    }
    return outcome.isTaken;
  }

  async #isWorthFetching(offer: SnapshotOffer): Promise<boolean> {
    const { application, logger, requireDisk } = this.#init;
    const { blocksMin, blockMs, blockByteMs } = this.#costs;
    const { height, hash } = application.head();
    const behind = offer.head.height - height;
    if (behind < blocksMin) return false;
    try {
      let bytes = 0;
      for (let i = 0; i < SAMPLES; i += 1) {
        const sample = await this.#sample(offer, height + 1 + Math.floor((i * behind) / SAMPLES));
        // If this node is on another branch, installing a snapshot would overwrite the evidence. Replay
        // instead, which raises the fork alarm.
        if (i === 0 && !equalBytes(sample.first.parentHash, hash))
          throw new ConsensusError('malformed', 'another parent');
        bytes += sample.bytes / SAMPLES;
      }
      if (behind * (blockMs + bytes * blockByteMs) < this.#stateMs(offer.weight)) return false;
      await requireDisk(offer.weight * DISK_BYTES_PER_WEIGHT);
      return true;
    } catch (error) {
      logger.warn({ peer: toHex(offer.by), code: errorCode(error) }, 'state-not-taken');
      return false;
    }
  }

  /**
   * Returns the certified header at `height`, and the mean size of the blocks that the peer sends from there.
   */
  async #sample({ by, history }: SnapshotOffer, height: number): Promise<{ first: Header; bytes: number }> {
    const blocks = await this.#init.blocksFrom(by, height);
    const [{ block, certificate } = { block: new Uint8Array(0), certificate: new Uint8Array(0) }] = blocks;
    const decoded = decodeBlock(block);
    const first = history.verifyHead(encodeHeader(decoded.header), certificate);
    if (first.height !== height || !bodyMatchesHeader(decoded))
      throw new ConsensusError('malformed', 'missed block');
    return { first, bytes: blocks.reduce((sum, one) => sum + one.block.length, 0) / blocks.length };
  }

  #stateMs(weight: number): number {
    return this.#costs.installMs + weight * this.#costs.stateByteMs;
  }

  #discardStaged(): void {
    // When stopping, keep the staged rows so that the next start can reuse them.
    if (!this.#mayHaveStaged || this.#task.isStopped) return;
    this.#mayHaveStaged = false;
    try {
      this.#init.store.stagedSnapshot.drop();
    } catch (error) {
      this.#init.logger.debug({ code: errorCode(error) }, 'state-not-dropped');
    }
  }
}
