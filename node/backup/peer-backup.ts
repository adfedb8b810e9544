import { compareBytes, concatBytes, toHex, uint64, utf8, type Backend, type NodeKeys } from '#crypto';
import { errorCode, type Logger } from '../runtime/logger.ts';
import type { Clock } from '../runtime/clock.ts';
import type { PeerBackupSource } from '../services/service-types.ts';
import type { LedgerStore } from '#storage';
import { createSelfSealer, type SelfSealer } from './self-sealed-box.ts';
import {
  decodeBackupPage,
  decodePeerBackupRequest,
  decodeRevisions,
  encodePeerBackupMessage,
  PEER_BACKUP_PAGES,
  type PeerBackupRequest,
} from './peer-backup-messages.ts';
import { BackgroundTask } from '../runtime/background-task.ts';

/** node | page -> u64 revision | box. The pages that this node stores for other members. */
const ROW_NAMESPACE = 'kept-for';
/** node -> u64. The number of times that the member had replaced its key when it sent the stored pages. */
const KEY_NAMESPACE = 'kept-for-key';
const CONTEXT = utf8('safekeeping');
const ROUND_MS = 60_000;
/** Delay after a change. Changes tend to come in bursts, for example when a passphrase is replaced. */
const SETTLE_MS = 1_000;

export interface PeerBackupInit {
  readonly backend: Backend;
  readonly keys: NodeKeys;
  readonly rows: Pick<LedgerStore, 'get' | 'write'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly connected: () => readonly Uint8Array[];
  /** How many times a member has replaced its node key. */
  readonly keyChangesOf: (node: Uint8Array) => number;
  /** Number of members that must answer before a page that none of them has is treated as new. */
  readonly othersNeeded: () => number;
  /** Sends one request of the peer backup protocol. It fails once the transfer makes no progress. */
  readonly ask: (node: Uint8Array, request: PeerBackupRequest, signal: AbortSignal) => Promise<Uint8Array>;
  /** Rejects if the disk has no room for this many bytes. */
  readonly require: (bytes: number) => Promise<void>;
}

/**
 * Backs up this node's local-only data to the other institutions, sealed to its own key, and stores their
 * backups in return.
 */
export class PeerBackup {
  readonly #init: PeerBackupInit;
  readonly #task: BackgroundTask;
  /** This node signs its pages, so a peer can return an old page but cannot forge one. */
  readonly #boxes: SelfSealer;
  #source: PeerBackupSource | undefined;
  #isSettled = false;
  #hasRestored = false;
  /** Whether the source has changed since the last round began. */
  #hasChanged = false;

  constructor(init: PeerBackupInit) {
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
    this.#boxes = createSelfSealer(init);
  }

  /** Whether enough members have been asked for the pages that this node may have lost. */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  /** Whether enough members have been asked, and at least one page was restored. */
  get hasRestored(): boolean {
    return this.#isSettled && this.#hasRestored;
  }

  /** Starts backing up `source`. Call `changed` after each change, and `end` before closing it. */
  keep(source: PeerBackupSource): { changed(): void; end(): void } {
    this.#source = source;
    this.#after(0);
    return { changed: () => this.#changed(), end: () => void (this.#source = undefined) };
  }

  /** Call this when a member connects. Users may be waiting for accounts that the member has backed up. */
  wake(): void {
    if (this.#source !== undefined && !this.#isSettled) this.#after(0);
  }

  async stop(): Promise<void> {
    await this.#task.stop();
  }

  /** Answers a member. @throws NetworkError `malformed` */
  async answer(from: Uint8Array, bytes: Uint8Array): Promise<Uint8Array> {
    const request = decodePeerBackupRequest(bytes);
    const { rows } = this.#init;
    this.#dropPagesOfFormerKey(from);
    switch (request.kind) {
      case 'revisions': {
        const kept = Array.from({ length: PEER_BACKUP_PAGES }, (_, page) => {
          return rows.get(ROW_NAMESPACE, keyOf(from, page))?.slice(0, 8) ?? uint64(0);
        });
        return encodePeerBackupMessage({ revisions: concatBytes(...kept) });
      }
      case 'give':
        return encodePeerBackupMessage({
          box: rows.get(ROW_NAMESPACE, keyOf(from, request.page))?.slice(8) ?? new Uint8Array(0),
        });
      case 'keep': {
        const { page, revision, box } = request;
        await this.#init.require(box.length);
        rows.write([[ROW_NAMESPACE, keyOf(from, page), concatBytes(uint64(revision), box)]]);
        return encodePeerBackupMessage({});
      }
    }
  }

  /**
   * Deletes the pages that a member sent before it replaced its key, since anybody who stole the old key
   * could read or forge them. The member then sends new pages.
   */
  #dropPagesOfFormerKey(node: Uint8Array): void {
    const { rows, keyChangesOf } = this.#init;
    const changes = uint64(keyChangesOf(node));
    if (compareBytes(changes, rows.get(KEY_NAMESPACE, node) ?? uint64(0)) <= 0) return;
    const pages = Array.from({ length: PEER_BACKUP_PAGES }, (_, page) => keyOf(node, page));
    rows.write([...pages.map((key) => [ROW_NAMESPACE, key, null] as const), [KEY_NAMESPACE, node, changes]]);
  }

  #changed(): void {
    if (!this.#hasChanged) this.#after(SETTLE_MS);
    this.#hasChanged = true;
  }

  #after(ms: number): void {
    this.#task.schedule(ms, () => this.#work());
  }

  async #work(): Promise<void> {
    const { connected, othersNeeded } = this.#init;
    this.#hasChanged = false;
    const asked = await Promise.all(connected().map(async (node) => this.#compare(node)));
    if (this.#task.isStopped) return;
    if (!this.#isSettled && asked.filter(Boolean).length >= othersNeeded()) this.#settle();
    else this.#after(this.#isSettled && !this.#hasChanged ? ROUND_MS : SETTLE_MS);
  }

  /** Settling writes to the disk, which may be full. */
  #settle(): void {
    try {
      this.#source?.settle();
      this.#isSettled = true;
    } catch (error) {
      this.#init.logger.warn({ code: errorCode(error) }, 'accounts-wait');
    }
    this.#after(this.#isSettled ? 0 : SETTLE_MS);
  }

  /**
   * Syncs pages with a member, in both directions, keeping the newer revision of each. Returns whether the
   * member answered.
   */
  async #compare(node: Uint8Array): Promise<boolean> {
    const { ask, logger } = this.#init;
    const signal = this.#task.signal();
    try {
      const peerRevisions = decodeRevisions(await ask(node, { kind: 'revisions' }, signal));
      let taken = 0;
      for (const [page, revision] of peerRevisions.entries()) {
        const own = this.#source?.revisionOf(page);
        if (own === undefined || this.#source === undefined) return false;
        if (revision > own) {
          const box = decodeBackupPage(await ask(node, { kind: 'give', page }, signal));
          // Another member may have supplied a newer revision in the meantime.
          if (revision <= (this.#source?.revisionOf(page) ?? Infinity)) continue;
          this.#source?.merge(page, revision, this.#boxes.open(contextOf(page, revision), box));
          this.#hasRestored = true;
          taken += 1;
        } else if (own > revision && this.#isSettled) {
          await ask(
            node,
            {
              kind: 'keep',
              page,
              revision: own,
              box: this.#boxes.seal(contextOf(page, own), this.#source.read(page)),
            },
            signal,
          );
        }
      }
      if (taken > 0) logger.warn({ peer: toHex(node), pages: taken }, 'accounts-restored');
      return true;
    } catch (error) {
      if (this.#task.isStopped) return false;
      logger.warn({ peer: toHex(node), code: errorCode(error) }, 'accounts-wait');
      return false;
    }
  }
}

const keyOf = (node: Uint8Array, page: number): Uint8Array => concatBytes(node, Uint8Array.of(page));

const contextOf = (page: number, revision: number): Uint8Array =>
  concatBytes(CONTEXT, Uint8Array.of(page), uint64(revision));
