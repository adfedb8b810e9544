/**
 * `#storage`: everything that must survive a crash. Only one process may use a data directory (see
 * `lockDirectory`).
 */
export {
  accountsFolderFiles,
  asAccountsDamage,
  prepareAccountsDatabase,
  salvageAccounts,
  UNVERIFIED_ADDRESS,
  verifyAccountsFile,
} from './accounts-database.ts';
export { checkDatabaseIntegrity, copyDatabase, copyLedger, readLedgerHead } from './ledger/backup.ts';
export {
  copyBlocks,
  countBlocks,
  deleteBlocks,
  forEachBlock,
  type BlockCount,
  type CopyOptions,
} from './blocks/block-copy.ts';
export { PackBucket, type PackBucketOptions } from './bucket/pack-bucket.ts';
export { BucketError, isAbsence } from './bucket/s3-client.ts';
export { findChainFile } from './ledger/chain-file.ts';
export {
  damageBehind,
  DAMAGED_PARTS,
  DamageError,
  describeDamage,
  type Damage,
  type DamageListener,
} from './damage.ts';
export {
  isLedgerOutdated,
  openLedgerReader,
  verifyLedgerFiles,
  type LedgerReader,
} from './ledger/ledger-reader.ts';
export { DAMAGED_DATABASE_FILE, rebuildLedgerDatabase } from './ledger/ledger-rebuild.ts';
export { findLastBlock, salvageLedger, salvageRows } from './ledger/ledger-salvage.ts';
export { createRowVerifier, maintainChecksums, RowDamage } from './sqlite/table-checksums.ts';
export { compactDatabase } from './ledger/compaction.ts';
export { replaceFile, replaceFileNow, syncDirectoryNow } from './files/durable-file.ts';
export { copyFileDurably, hashFile } from './files/copy-file.ts';
export { LOCK_FILE, lockDirectory, lockHolderPid } from './files/directory-lock.ts';
export { DISK_RESERVE_BYTES, DiskSpace } from './files/disk-space.ts';
export {
  DurableBlockstore,
  isBlockstoreEmpty,
  openBlockstore,
  type DurableBlockstore as BlockStore,
} from './blocks/durable-blockstore.ts';
export {
  JOURNAL_RECORD_BYTES_MAX,
  openJournal,
  readJournal,
  type Journal,
  type JournalDisk,
} from './journal/journal.ts';
export {
  COMPACTED_FILE,
  DATABASE_FILE,
  isMaintenanceHeight,
  LEDGER_SCHEMA_VERSION,
} from './ledger/ledger-schema.ts';
export {
  openLedgerStore,
  type LedgerCommit,
  type LedgerStore,
  type StoredBlock,
} from './ledger/ledger-store.ts';
export { BLOCK_BYTES_MAX } from './blocks/pack-format.ts';
export { PACK_INDEX_FILE } from './blocks/pack-index.ts';
export { placement } from './blocks/placement.ts';
export { PinnedRows } from './ledger/pinned-rows.ts';
export { linkBlockstore, listPackFiles } from './blocks/linked-copy.ts';
export { isCopyComplete } from './ledger/row-copy.ts';
export type { PrivateRow } from './ledger/row-log.ts';
export { openStatePages, PAGES_BYTES_MIN, PAGES_FILE, type StatePages } from './ledger/state-pages.ts';
export type { StateRow } from './ledger/state-rows.ts';
export { SubmissionLog } from './journal/submission-log.ts';
export {
  absentIfUnreadable,
  STORAGE_ERROR_CODES,
  StorageError,
  type StorageErrorCode,
  type StorageFacts,
} from './storage-error.ts';
