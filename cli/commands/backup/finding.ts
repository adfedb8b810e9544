import type { Backend } from '#crypto';
import type { Genesis } from '#consensus/ledger';
import type { BlockCount } from '#storage';
import type { BlockSet } from './block-set.ts';
import type { BackupManifest, Missing } from './manifest.ts';

/** A backup, and what is needed to verify it. */
export interface BackupVerification {
  readonly directory: string;
  /** Undefined if the manifest is lost or damaged. */
  readonly list: BackupManifest | undefined;
  readonly genesis: Genesis;
  readonly backend: Backend;
  /** Collects the blocks that the ledger of a continuous backup or its copy needs. */
  readonly needed?: BlockSet | undefined;
}

export interface BackupFinding {
  part: 'files' | 'chain' | 'ledger' | 'blocks' | 'state' | 'records' | 'accounts';
  state: 'ok' | 'warning' | 'failed';
  text: string;
  /**
   * How a restore handles this failure: by repairing it, or by continuing without the data. If unset, the
   * restore is refused.
   */
  restore?: 'repairs' | 'omits';
  /** The intact encrypted blocks. */
  blocks?: BlockCount;
  missing?: Missing;
  /** The ids of the first missing records, and the CIDs of missing keyrings and key shares. */
  missingIds?: string[];
}

export const INTACT_FILES: BackupFinding = {
  part: 'files',
  state: 'ok',
  text: 'the databases match their checksums',
};

export const isGood = (findings: readonly BackupFinding[]): boolean =>
  findings.every(({ state }) => state !== 'failed');

export const isRestorable = (findings: readonly BackupFinding[]): boolean =>
  findings.every(({ state, restore }) => state !== 'failed' || restore !== undefined);
