/**
 * Cleans up the data that a restore or repair sets aside in the data directory. Erasure does not cover that
 * data, so it must be deleted.
 */
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { MINUTE_MS } from '#base';
import { equalBytes } from '#crypto';
import type { NodeStatus } from '#node/api';
import { DAMAGED_DATABASE_FILE, findLastBlock, type LedgerStore } from '#storage';
import { dataLayout } from '../config.ts';
import { BackgroundTask } from '../runtime/background-task.ts';
import type { Clock } from '../runtime/clock.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';

/** Matches set-aside folders, including `ledger-damaged`, which earlier manuals told operators to create. */
const FOLDERS = /^(?:before-restore|(?:ledger|journal|accounts)-damaged)(?:-\d+)?$/;
/** Matches the unfinished copies of interrupted commands. */
const LEFTOVERS = /^(?:restore-[0-9a-f]{16}|ledger-copy|ledger-repaired)$/;
const CHECK_PAGES = /^check-\d+\.pages$/;
const INTERVAL_MS = 2_000;
/**
 * Consecutive checks required, because a node that has just started can look complete before it learns that
 * it is behind.
 */
const COMPLETE_LOOKS_MIN = 3;
const RETRY_MS = 10 * MINUTE_MS;

type Reason = 'before-restore' | `${'ledger' | 'journal' | 'accounts'}-damaged`;

/** Creates a folder for data that is being replaced. */
export function createSetAsideFolder(dataDir: string, reason: Reason, nowMs: number): string {
  const folder = join(dataDir, `${reason}-${nowMs}`);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  return folder;
}

export function listSetAside(dataDir: string): string[] {
  return [
    ...entriesOf(dataDir, (name) => FOLDERS.test(name) || LEFTOVERS.test(name)),
    ...entriesOf(
      dataLayout(dataDir).ledger,
      (name) => name === DAMAGED_DATABASE_FILE || CHECK_PAGES.test(name),
    ),
  ];
}

interface SetAsideRemoverInit {
  readonly dataDir: string;
  readonly store: Pick<LedgerStore, 'blockAt'>;
  readonly status: () => NodeStatus;
  /** Whether the other members have been asked for the accounts. */
  readonly hasAskedForAccounts: () => boolean;
  /** See `ReplicaRepair.hasKnownHolders`. Also false until the missing attachments have been counted. */
  readonly hasKnownHolders: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Deletes set-aside data once the node has fully recovered. Until then, that data may include the only copy
 * of something.
 */
export class SetAsideRemover {
  readonly #init: SetAsideRemoverInit;
  readonly #task: BackgroundTask;
  #paths: string[];
  #completeChecks = 0;

  constructor(init: SetAsideRemoverInit) {
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
    this.#paths = listSetAside(init.dataDir);
  }

  get count(): number {
    return this.#paths.filter((path) => existsSync(path)).length;
  }

  start(delayMs = INTERVAL_MS): void {
    this.#paths = this.#paths.filter((path) => existsSync(path));
    if (this.#paths.length > 0) this.#task.schedule(delayMs, () => this.#check());
  }

  async stop(): Promise<void> {
    await this.#task.stop();
  }

  async #check(): Promise<void> {
    const { status, hasAskedForAccounts, hasKnownHolders, logger } = this.#init;
    try {
      this.#completeChecks = hasAskedForAccounts() && isComplete(status()) ? this.#completeChecks + 1 : 0;
      if (this.#completeChecks < COMPLETE_LOOKS_MIN || !hasKnownHolders()) return this.start();
      for (const path of this.#paths) await this.#remove(path);
    } catch (error) {
      logger.warn({ code: errorCode(error) }, 'retention-waits');
    }
    this.start(RETRY_MS);
  }

  /**
   * Deletes a set-aside folder. A ledger that contains blocks that the network abandoned is the only copy of
   * them, so it is left for the operator, as is one that cannot be read.
   */
  async #remove(path: string): Promise<void> {
    const { ledger, blocks } = dataLayout(path);
    const chain = this.#compareChain(existsSync(ledger) ? ledger : path);
    if (chain === 'ahead') return;
    const isKept = chain === 'given-up' || (chain === 'unknown' && FOLDERS.test(basename(path)));
    const unneeded = isKept ? [blocks, join(path, 'accounts')] : [path];
    for (const one of unneeded) await rm(one, { recursive: true, force: true });
    if (!isKept) this.#init.logger.info({ path }, 'set-aside-deleted');
  }

  #compareChain(directory: string): 'contained' | 'ahead' | 'given-up' | 'unknown' {
    const head = findLastBlock(directory);
    if (head === 'none') return 'contained';
    if (head === 'unknown') return head;
    const own = this.#init.store.blockAt(head.height);
    if (own === undefined) return 'ahead';
    return equalBytes(own.block, head.block) ? 'contained' : 'given-up';
  }
}

function isComplete({ condition, joining, indexing, lost, copies }: NodeStatus): boolean {
  // Missing attachments are counted only as far as retention has read the chain.
  if (indexing !== undefined) return false;
  const hasEverything = copies !== undefined && copies.short + (copies.attachments ?? 0) === 0;
  return condition === 'working' && joining === undefined && lost === undefined && hasEverything;
}

const entriesOf = (directory: string, isWanted: (name: string) => boolean): string[] =>
  (existsSync(directory) ? readdirSync(directory) : []).filter(isWanted).map((name) => join(directory, name));
