/** #node/runtime: effects to the world: clock, log, mempool, ledger on disk, consensus driver. */
export { readBackupLog, recordBackup, type BackupLogEntry } from '../backup/backup-log.ts';
export { AttachmentFetcher } from '../replication/attachment-fetcher.ts';
export { BlockReferences } from '../retention/block-references.ts';
export { BlockRetention } from '../retention/block-retention.ts';
export {
  serveStateDiffs,
  STATE_DIFF_REQUEST_BYTES_MAX,
  STATE_DIFF_RESPONSE_BYTES_MAX,
  StateDiffSync,
} from '../sync/state-diff-sync.ts';
export { createTimeSlicer, startTimeSlice, systemClock, type Clock } from './clock.ts';
export { createConsensusDriver } from '../consensus/driver.ts';
export { CLOCK_OFFSET_MS_MAX } from '../consensus/head-statements.ts';
export type { ConsensusDriver, ConsensusPorts } from '../consensus/ports.ts';
export { PEER_MESSAGE_BYTES_MAX } from '../consensus/messages.ts';
export { DirectoryLists, type DirectoryVersion } from '../indexes/directory-lists.ts';
export type { Fork } from '../evidence/fork-detector.ts';
export { SnapshotSync } from '../sync/snapshot-sync.ts';
export { LedgerApplication, type CommittedBlock } from '../ledger/ledger-application.ts';
export { createLogger, errorCode, LOG_LEVELS, type Logger, type LogLevel } from './logger.ts';
export {
  Mempool,
  type MempoolAdmission,
  type MempoolLedger,
  type TransactionOutcome,
} from '../mempool/mempool.ts';
export { decodeBlockCached, withBlockSource, type ChainReaderStore } from '../ledger/block-cache.ts';
export {
  Backfill,
  BACKFILL_PROTOCOL,
  BACKFILL_REQUEST_BYTES_MAX,
  readBackfillProgress,
  serveBackfill,
} from '../sync/backfill.ts';
export { RecordLog } from '../indexes/record-log.ts';
export { RestartableDriver } from '../consensus/restartable-driver.ts';
export { LagDetector } from '../sync/lag-detector.ts';
export { TagIndex } from '../indexes/tag-index.ts';
export type { RulesVersionGate } from '../ledger/rules-version-gate.ts';
export { retentionEffects } from '../retention/retention-rules.ts';
export { ServingGate } from '../retention/serving-gate.ts';
export { readValidatorSetChanges } from '../ledger/validator-set-changes.ts';
export { BatchLinger } from '../mempool/batch-linger.ts';
export { withTimeSlicedValidation } from '../ledger/time-sliced-validation.ts';
export { START_REFUSED_CODES, StartRefused, type StartRefusedCode } from './start-refused.ts';
export { StateStore } from '../ledger/state-store.ts';
export {
  SNAPSHOT_PROTOCOL,
  SNAPSHOT_REQUEST_BYTES_MAX,
  SNAPSHOT_RESPONSE_BYTES_MAX,
  SnapshotServer,
} from '../sync/snapshot-server.ts';
export { TransactionRelay, TRANSACTIONS_TOPIC } from '../mempool/transaction-relay.ts';
export {
  PENDING_UPLOAD_BYTES_MAX,
  PENDING_UPLOAD_TTL_MS,
  PendingUploads,
} from '../retention/pending-uploads.ts';
