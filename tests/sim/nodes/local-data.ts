/**
 * A model of the data that the chain cannot restore at one node: consultation notes, refused requests and
 * credentials. It follows which copies exist, and so knows what the node must still have. Each exception is one that
 * docs/reference/DISASTERS.md makes.
 */
import { loop } from './platform/event-loop.ts';
import type { Trace } from './trace.ts';

/** The time in which a healthy network copies a change of credentials to the other members. */
const REPLICATION_MS = 3_000;
/** How long the network must have been healthy for that, because a failed copy waits for the next round. */
const CALM_MS = 20_000;

/** A row of the ledger's database, or the latest change to a credential. */
export interface LocalItem {
  /** Bytes that are part of the key of every row that it needs; undefined for a credential. */
  readonly key: Uint8Array | undefined;
  readonly sinceMs: number;
  /** Whether the node must have it. */
  isAtNode: boolean;
  isInBackup: boolean;
  isAtPeers: boolean;
}

export class LocalData {
  /** How often data was lost. An answer that overlaps a loss promises nothing. */
  losses = 0;
  readonly #trace: Trace;
  readonly #rows: LocalItem[] = [];
  readonly #credentials: LocalItem[] = [];
  /** Set from damage to a database until the next start, because new rows may land in the damaged place. */
  readonly #atRisk = new Set<'ledger' | 'accounts'>();
  #lastBackupMs = 0;

  constructor(trace: Trace) {
    this.#trace = trace;
  }

  /** Whether the backup has rows that the node may have lost. */
  get needsRestore(): boolean {
    return this.#rows.some(({ isAtNode, isInBackup }) => isInBackup && !isAtNode);
  }

  addRow(key: Uint8Array): LocalItem {
    return this.#add(this.#rows, key, !this.#atRisk.has('ledger'));
  }

  changeCredential(): LocalItem {
    return this.#add(this.#credentials, undefined, !this.#atRisk.has('accounts'));
  }

  started(): void {
    this.#atRisk.clear();
  }

  /** An update has whatever the node had when the update before it ended. */
  backedUp(nowMs: number): void {
    for (const item of this.#all()) item.isInBackup ||= item.isAtNode && item.sinceMs < this.#lastBackupMs;
    this.#lastBackupMs = nowMs;
  }

  /** Call this while every member is healthy. */
  replicate(calmSinceMs: number): void {
    for (const item of this.#credentials)
      item.isAtPeers ||=
        item.isAtNode && loop.nowMs > Math.max(item.sinceMs + REPLICATION_MS, calmSinceMs + CALM_MS);
  }

  /** "Its consultation notes and list of refused requests come back only from a backup." */
  loseLedger(): void {
    this.losses += 1;
    for (const item of this.#rows) this.#excuse(item, 'row lost with its ledger');
  }

  /** "A consultation note or refused request in the damaged place", whose keys are `lost` if they are known. */
  damageLedger(lost?: readonly Buffer[]): void {
    this.losses += 1;
    this.#atRisk.add('ledger');
    for (const item of this.#rows)
      if (lost === undefined) this.#excuse(item, 'row with a damaged log, or damaged twice');
      else if (lost.some((key) => key.includes(item.key!))) this.#excuse(item, 'row in a damaged place');
  }

  /** "A change that had not reached the others yet, even a removal." */
  loseAccounts(): void {
    this.losses += 1;
    for (const item of this.#credentials)
      if (!item.isAtPeers) this.#excuse(item, 'credential not yet copied');
  }

  damageAccounts(): void {
    this.#atRisk.add('accounts');
    this.loseAccounts();
  }

  losePeers(): void {
    for (const item of this.#credentials) item.isAtPeers = false;
  }

  loseBackup(): void {
    for (const item of this.#all()) item.isInBackup = false;
  }

  /** A restore replaces the accounts, but "also keeps those [rows] that it can read in the ledger that it replaces". */
  restored(): void {
    this.loseAccounts();
    for (const item of this.#all()) item.isAtNode ||= item.isInBackup;
  }

  #all(): LocalItem[] {
    return [...this.#rows, ...this.#credentials];
  }

  #add(list: LocalItem[], key: Uint8Array | undefined, isAtNode: boolean): LocalItem {
    const item = { key, sinceMs: loop.nowMs, isAtNode, isInBackup: false, isAtPeers: false };
    list.push(item);
    return item;
  }

  #excuse(item: LocalItem, reason: string): void {
    if (item.isAtNode) this.#trace.count('exceptions', reason);
    item.isAtNode = false;
  }
}
