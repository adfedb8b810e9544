import { compareBytes, decode, encode, toHex } from '#crypto';
import { asArray, asBytes, asHash, asInteger, ConsensusError, type Block } from '#consensus';
import { isWithin } from '#consensus/pbft';
import { HEIGHT_MAX, STATE_VALUE_BYTES_MAX, type StateChange } from '#consensus/ledger';
import type { LedgerStore } from '#storage';
import type { Clock } from '../runtime/clock.ts';
import type { LedgerApplication } from '../ledger/ledger-application.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';

/**
 * Minimum lag for using state diffs. Closer to the head, a node executes every block as the validators did.
 */
export const STATE_DIFF_LAG_MIN = 16;
export const STATE_DIFF_REQUEST_BYTES_MAX = 16;
/**
 * Maximum bytes of keys and values in an answer, so that serving it is quick. The first block is always
 * included.
 */
const CHANGES_BYTES_MAX = 512 * 1024;
const CHANGES_BLOCKS_MAX = 256;
const CHANGES_KEYS_MAX = 65_536;
export const STATE_DIFF_RESPONSE_BYTES_MAX = 8 * 1024 * 1024;
/** How long a peer is skipped after a late, empty or invalid answer. */
const PEER_BAN_MS = 60_000;

/** The state changes of consecutive blocks, starting at `from`. */
interface Batch {
  readonly from: number;
  readonly by: Uint8Array;
  readonly blocks: readonly StateChange[][];
}
const NOTHING: Batch = { from: 0, by: new Uint8Array(0), blocks: [] };

export interface StateDiffSyncInit {
  readonly application: Pick<LedgerApplication, 'takeChanges'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** A height that the network is known to have reached. */
  newest(): number;
  /** The reachable members. */
  peers(): readonly Uint8Array[];
  /** Requests a `serveStateDiffs` response. Rejects if the peer cannot answer. */
  ask(peer: Uint8Array, request: Uint8Array): Promise<Uint8Array>;
}

/**
 * Lets a node that is far behind fetch each block's state changes from its peers instead of executing the
 * block. The certified header contains the resulting state root, so a peer cannot omit, add or alter a
 * change.
 */
export class StateDiffSync {
  readonly #init: StateDiffSyncInit;
  readonly #bannedAtMs = new Map<string, number>();
  #turn = 0;
  #batch = NOTHING;
  /** The next batch, which is fetched while the current one is applied. */
  #prefetched = Promise.resolve(NOTHING);

  constructor(init: StateDiffSyncInit) {
    this.#init = init;
  }

  /**
   * Returns true if the application now has the state after this certified block, and need not execute it.
   */
  async prefetchDiff(block: Block): Promise<boolean> {
    const { application, logger } = this.#init;
    const { height } = block.header;
    if (!this.#isFarBehind(height)) {
      [this.#batch, this.#prefetched] = [NOTHING, Promise.resolve(NOTHING)];
      return false;
    }
    const changes = changesAt(this.#batch, height) ?? changesAt(await this.#next(height), height);
    if (changes === undefined) return false;
    if (application.takeChanges(block, changes)) return true;
    const { by } = this.#batch;
    const code = 'state-root';
    logger.warn({ peer: toHex(by), code, height }, 'message-refused');
    this.#ban(by, code);
    this.#batch = NOTHING;
    return false;
  }

  /** Block 1 is always executed, because it writes the genesis state to disk. */
  #isFarBehind(height: number): boolean {
    return height > 1 && this.#init.newest() - height >= STATE_DIFF_LAG_MIN;
  }

  async #next(height: number): Promise<Batch> {
    const prefetched = await this.#prefetched;
    this.#batch = changesAt(prefetched, height) === undefined ? await this.#fetch(height) : prefetched;
    const next = this.#batch.from + this.#batch.blocks.length;
    this.#prefetched =
      next > height && this.#isFarBehind(next) ? this.#fetch(next) : Promise.resolve(NOTHING);
    return this.#batch;
  }

  async #fetch(from: number): Promise<Batch> {
    const { peers, ask, clock } = this.#init;
    const nowMs = clock.now();
    const eligible = peers().filter((peer) => {
      const atMs = this.#bannedAtMs.get(toHex(peer));
      return atMs === undefined || !isWithin(PEER_BAN_MS, atMs, nowMs);
    });
    this.#turn += 1;
    for (const step of eligible.keys()) {
      const by = eligible[(this.#turn + step) % eligible.length];
      if (by === undefined) break;
      try {
        const blocks = decodeChanges(await ask(by, encode(from)));
        if (blocks.length > 0) return { from, by, blocks };
        this.#ban(by, 'none');
      } catch (error) {
        this.#ban(by, errorCode(error));
      }
    }
    return NOTHING;
  }

  #ban(peer: Uint8Array, code: string): void {
    const { clock, logger } = this.#init;
    this.#bannedAtMs.set(toHex(peer), clock.now());
    logger.debug({ peer: toHex(peer), code }, 'changes-not-taken');
  }
}

const changesAt = ({ from, blocks }: Batch, height: number): StateChange[] | undefined =>
  blocks[height - from];

/**
 * Answers with the state changes of the blocks from the requested height: for each block, a list of keys and
 * values, with null for a removed key.
 */
export function serveStateDiffs(rows: LedgerStore['stateRows'], request: Uint8Array): Uint8Array {
  const from = asInteger(decode(request, STATE_DIFF_REQUEST_BYTES_MAX), 2, HEIGHT_MAX, 'height');
  const blocks: (Uint8Array | null)[][] = [];
  let bytes = 0;
  while (blocks.length < CHANGES_BLOCKS_MAX) {
    const changes = rows.at(from + blocks.length);
    if (changes === undefined) break;
    bytes += changes.reduce((sum, [key, value]) => sum + key.length + (value?.length ?? 0), 0);
    if (blocks.length > 0 && bytes > CHANGES_BYTES_MAX) break;
    blocks.push(changes.flat());
  }
  return encode(blocks);
}

/** Inverse of `serveStateDiffs`. @throws ConsensusError, CryptoError */
function decodeChanges(bytes: Uint8Array): StateChange[][] {
  const blocks = asArray(decode(bytes, STATE_DIFF_RESPONSE_BYTES_MAX), 0, CHANGES_BLOCKS_MAX, 'changes');
  return blocks.map(decodeStateRows);
}

/** Decodes alternating keys and values, with null for a removed key. @throws ConsensusError */
export function decodeStateRows(value: unknown): StateChange[] {
  const parts = asArray(value, 0, 2 * CHANGES_KEYS_MAX, 'rows');
  const rows: StateChange[] = [];
  for (let i = 0; i < parts.length; i += 2) {
    const [key, row] = [asHash(parts[i], 'key'), parts[i + 1]];
    const before = rows.at(-1)?.[0];
    // Strict ordering rules out duplicate keys, which the tree does not accept.
    if (before !== undefined && compareBytes(before, key) >= 0)
      throw new ConsensusError('malformed', 'order');
    rows.push([key, row === null ? null : asBytes(row, 0, STATE_VALUE_BYTES_MAX, 'value')]);
  }
  return rows;
}
