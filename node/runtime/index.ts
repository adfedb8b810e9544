/** #node/runtime: effects to the world: clock, log, mempool, ledger on disk, consensus driver. */
export { noteBackup, readBackupLog } from '../backup/backup-log.ts';
export type { BackupLine } from '../backup/backup-log.ts';
export { AttachmentKeeper } from '../replication/attachment-fetcher.ts';
export { BlockLinks } from '../retention/block-references.ts';
export { BlockRetention } from '../retention/block-retention.ts';
export {
  answerChanges,
  CHANGES_ANSWER_BYTES_MAX,
  CHANGES_REQUEST_BYTES_MAX,
  ChangesAhead,
} from '../sync/state-diff-sync.ts';
export { beginSlice, inSlices, systemClock } from './clock.ts';
export type { Clock } from './clock.ts';
export { createConsensusDriver } from '../consensus/driver.ts';
export { CLOCK_OFFSET_MS_MAX } from '../consensus/head-statements.ts';
export type { ConsensusDriver, ConsensusPorts } from '../consensus/ports.ts';
export { WIRE_BYTES_MAX } from '../consensus/messages.ts';
export { DirectoryLists } from '../indexes/directory-lists.ts';
export type { DirectoryVersion } from '../indexes/directory-lists.ts';
export type { Fork } from '../evidence/fork-detector.ts';
export { Joining } from '../sync/snapshot-sync.ts';
export { LedgerApplication } from '../ledger/ledger-application.ts';
export type { CommittedBlock } from '../ledger/ledger-application.ts';
export { createLogger, errorCode, LOG_LEVELS } from './logger.ts';
export type { Logger, LogLevel } from './logger.ts';
export { Mempool } from '../mempool/mempool.ts';
export type { Admission, MempoolLedger, Settlement } from '../mempool/mempool.ts';
export { blockIn, withBlocks } from '../ledger/block-cache.ts';
export type { ChainReaderStore } from '../ledger/block-cache.ts';
export { answerPast, PAST_PROTOCOL, PAST_REQUEST_BYTES_MAX, PastBlocks, readPast } from '../sync/backfill.ts';
export { RecordLog } from '../indexes/record-log.ts';
export { RestingDriver } from '../consensus/restartable-driver.ts';
export { Returning } from '../sync/lag-detector.ts';
export { TagIndex } from '../indexes/tag-index.ts';
export type { RulesGate } from '../ledger/rules-version-gate.ts';
export { retentionsOf } from '../retention/retention-rules.ts';
export { ServingGate } from '../retention/serving-gate.ts';
export { setChanges } from '../ledger/validator-set-changes.ts';
export { Gathering } from '../mempool/batch-linger.ts';
export { judgingInParts } from '../ledger/time-sliced-validation.ts';
export { START_REFUSED_CODES, StartRefused } from './start-refused.ts';
export type { StartRefusedCode } from './start-refused.ts';
export { StateKeeper } from '../ledger/state-store.ts';
export {
  STATE_ANSWER_BYTES_MAX,
  STATE_PROTOCOL,
  STATE_REQUEST_BYTES_MAX,
  StateOffers,
} from '../sync/snapshot-server.ts';
export { TransactionRelay, TRANSACTIONS_TOPIC } from '../mempool/transaction-relay.ts';
export { UNFINISHED_BYTES_MAX, UNFINISHED_KEPT_MS, UnfinishedBlocks } from '../retention/pending-uploads.ts';
