import { compareBytes, decode, encode, toHex } from '#crypto';
import { asArray, asBytes, asHash, asInteger, ConsensusError, type Block } from '#consensus';
import { isWithin } from '#consensus/pbft';
import { HEIGHT_MAX, STATE_VALUE_BYTES_MAX, type StateChange } from '#consensus/ledger';
import type { LedgerStore } from '#storage';
import type { Clock } from '../runtime/clock.ts';
import type { LedgerApplication } from '../ledger/ledger-application.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';

/** Closer to the head a node executes every block, as those did who certified it. */
export const STATE_DIFF_LAG_MIN = 16;
export const STATE_DIFF_REQUEST_BYTES_MAX = 16;
/** An answer stops before so many bytes of keys and values, except that it always has its first block: more holds up who answers. */
const CHANGES_BYTES_MAX = 512 * 1024;
const CHANGES_BLOCKS_MAX = 256;
const CHANGES_KEYS_MAX = 65_536;
export const STATE_DIFF_RESPONSE_BYTES_MAX = 8 * 1024 * 1024;
/** Who gave nothing in time, or what is not true, is asked again after this long. */
const PEER_BAN_MS = 60_000;

/** What successive blocks changed, from a height on. */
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
  /** The height that the network has surely reached. */
  newest(): number;
  /** Members in reach. */
  peers(): readonly Uint8Array[];
  /** Bytes of `serveStateDiffs`; rejects when the peer has none to give. */
  ask(peer: Uint8Array, request: Uint8Array): Promise<Uint8Array>;
}

/**
 * What the blocks before a node that is far behind do to the state, as other nodes have it on their disks. The root after each is
 * in its certified header: so nothing can be left out, added or changed, and the block need not be executed here.
 */
export class StateDiffSync {
  readonly #init: StateDiffSyncInit;
  readonly #shunnedAtMs = new Map<string, number>();
  #turn = 0;
  #batch = NOTHING;
  /** The next one, on its way while this one is used. */
  #prefetched = Promise.resolve(NOTHING);

  constructor(init: StateDiffSyncInit) {
    this.#init = init;
  }

  /** Whether the application knows the state after this certified block now, and has not to execute it. */
  async prefetchDiff(block: Block): Promise<boolean> {
    const { application, logger } = this.#init;
    const { height } = block.header;
    if (!this.#isFar(height)) {
      [this.#batch, this.#prefetched] = [NOTHING, Promise.resolve(NOTHING)];
      return false;
    }
    const changes = changesAt(this.#batch, height) ?? changesAt(await this.#next(height), height);
    if (changes === undefined) return false;
    if (application.takeChanges(block, changes)) return true;
    const { by } = this.#batch;
    const code = 'state-root';
    logger.warn({ peer: toHex(by), code, height }, 'message-refused');
    this.#shun(by, code);
    this.#batch = NOTHING;
    return false;
  }

  /** The first block brings the genesis to the disk, and is executed by everybody. */
  #isFar(height: number): boolean {
    return height > 1 && this.#init.newest() - height >= STATE_DIFF_LAG_MIN;
  }

  async #next(height: number): Promise<Batch> {
    const prefetched = await this.#prefetched;
    this.#batch = changesAt(prefetched, height) === undefined ? await this.#fetch(height) : prefetched;
    const next = this.#batch.from + this.#batch.blocks.length;
    this.#prefetched = next > height && this.#isFar(next) ? this.#fetch(next) : Promise.resolve(NOTHING);
    return this.#batch;
  }

  async #fetch(from: number): Promise<Batch> {
    const { peers, ask, clock } = this.#init;
    const nowMs = clock.now();
    const willing = peers().filter((peer) => {
      const atMs = this.#shunnedAtMs.get(toHex(peer));
      return atMs === undefined || !isWithin(PEER_BAN_MS, atMs, nowMs);
    });
    this.#turn += 1;
    for (const step of willing.keys()) {
      const by = willing[(this.#turn + step) % willing.length];
      if (by === undefined) break;
      try {
        const blocks = decodeChanges(await ask(by, encode(from)));
        if (blocks.length > 0) return { from, by, blocks };
        this.#shun(by, 'none');
      } catch (error) {
        this.#shun(by, errorCode(error));
      }
    }
    return NOTHING;
  }

  #shun(peer: Uint8Array, code: string): void {
    const { clock, logger } = this.#init;
    this.#shunnedAtMs.set(toHex(peer), clock.now());
    logger.debug({ peer: toHex(peer), code }, 'changes-not-taken');
  }
}

const changesAt = ({ from, blocks }: Batch, height: number): StateChange[] | undefined =>
  blocks[height - from];

/** What blocks changed from the height on that a peer asks for: for each a list of keys and values, null where a key was removed. */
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

/** Keys and values by turns, null where a key was removed, as they are in a message. @throws ConsensusError */
export function decodeStateRows(value: unknown): StateChange[] {
  const parts = asArray(value, 0, 2 * CHANGES_KEYS_MAX, 'rows');
  const rows: StateChange[] = [];
  for (let i = 0; i < parts.length; i += 2) {
    const [key, row] = [asHash(parts[i], 'key'), parts[i + 1]];
    const before = rows.at(-1)?.[0];
    // The tree takes each key once.
    if (before !== undefined && compareBytes(before, key) >= 0)
      throw new ConsensusError('malformed', 'order');
    rows.push([key, row === null ? null : asBytes(row, 0, STATE_VALUE_BYTES_MAX, 'value')]);
  }
  return rows;
}
