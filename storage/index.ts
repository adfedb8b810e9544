/** #storage: everything that must survive a crash. One process per data directory (`lockDirectory`). */
export {
  accountsFolderFiles,
  asAccountsDamage,
  prepareAccountsDatabase,
  salvageAccounts,
  UNVERIFIED_ADDRESS,
  verifyAccountsFile,
} from './accounts-database.ts';
export { checkDatabaseIntegrity, copyDatabase, copyLedger, hashFile, readLedgerHead } from './backup.ts';
export {
  copyBlocks,
  countBlocks,
  deleteBlocks,
  forEachBlock,
  type BlockCount,
  type CopyOptions,
} from './block-copy.ts';
export { PackBucket, type PackBucketOptions } from './bucket/pack-bucket.ts';
export { BucketError, isAbsence } from './bucket/s3-client.ts';
export { findChainFile } from './chain-file.ts';
export {
  damageBehind,
  DAMAGED_PARTS,
  DamageError,
  describeDamage,
  type Damage,
  type DamageListener,
} from './damage.ts';
export { isLedgerOutdated, openLedgerReader, verifyLedgerFiles, type LedgerReader } from './ledger-reader.ts';
export { DAMAGED_DATABASE_FILE, rebuildLedgerDatabase } from './ledger-rebuild.ts';
export { salvageLedger } from './ledger-salvage.ts';
export { createRowVerifier, maintainChecksums, RowDamage } from './table-checksums.ts';
export { compactDatabase } from './compaction.ts';
export { replaceFile, syncDirectoryNow } from './durable-file.ts';
export { lockDirectory, lockHolderPid } from './directory-lock.ts';
export { DISK_RESERVE_BYTES, DiskSpace } from './disk-space.ts';
export {
  DurableBlockstore,
  isBlockstoreEmpty,
  openBlockstore,
  type DurableBlockstore as BlockStore,
} from './durable-blockstore.ts';
export {
  JOURNAL_RECORD_BYTES_MAX,
  openJournal,
  readJournal,
  type Journal,
  type JournalDisk,
} from './journal.ts';
export {
  COMPACTED_FILE,
  DATABASE_FILE,
  isMaintenanceHeight,
  LEDGER_SCHEMA_VERSION,
} from './ledger-schema.ts';
export { openLedgerStore, type LedgerCommit, type LedgerStore, type StoredBlock } from './ledger-store.ts';
export { BLOCK_BYTES_MAX } from './pack-format.ts';
export { PACK_INDEX_FILE } from './pack-index.ts';
export { placement } from './placement.ts';
export { isCopyComplete } from './row-copy.ts';
export type { PrivateRow } from './row-log.ts';
export { openStatePages, PAGES_BYTES_MIN, PAGES_FILE, type StatePages } from './state-pages.ts';
export type { StateRow } from './state-rows.ts';
export { SubmissionLog } from './submission-log.ts';
export {
  absentIfUnreadable,
  STORAGE_ERROR_CODES,
  StorageError,
  type StorageErrorCode,
  type StorageFacts,
} from './storage-error.ts';
