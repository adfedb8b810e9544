/** #node/runtime: effects to the world: clock, log, mempool, ledger on disk, consensus driver. */
export { noteBackup, readBackupLog } from './backup-log.ts';
export type { BackupLine } from './backup-log.ts';
export { AttachmentKeeper } from './attachment-keeper.ts';
export { BlockLinks } from './block-links.ts';
export { BlockRetention } from './block-retention.ts';
export {
  answerChanges,
  CHANGES_ANSWER_BYTES_MAX,
  CHANGES_REQUEST_BYTES_MAX,
  ChangesAhead,
} from './changes-ahead.ts';
export { beginSlice, inSlices, systemClock } from './clock.ts';
export type { Clock } from './clock.ts';
export { createConsensusDriver } from './consensus-driver.ts';
export { CLOCK_OFFSET_MS_MAX } from './consensus-heads.ts';
export type { ConsensusDriver, ConsensusPorts } from './consensus-ports.ts';
export { WIRE_BYTES_MAX } from './consensus-wire.ts';
export { DirectoryLists } from './directory/directory-lists.ts';
export type { DirectoryVersion } from './directory/directory-lists.ts';
export type { Fork } from './fork-watch.ts';
export { Joining } from './joining.ts';
export { LedgerApplication } from './ledger-application.ts';
export type { CommittedBlock } from './ledger-application.ts';
export { createLogger, errorCode, LOG_LEVELS } from './logger.ts';
export type { Logger, LogLevel } from './logger.ts';
export { Mempool } from './mempool.ts';
export type { Admission, MempoolLedger, Settlement } from './mempool.ts';
export { blockIn, withBlocks } from './newest-blocks.ts';
export type { ChainReaderStore } from './newest-blocks.ts';
export { answerPast, PAST_PROTOCOL, PAST_REQUEST_BYTES_MAX, PastBlocks, readPast } from './past-blocks.ts';
export { RecordLog } from './record-log.ts';
export { RestingDriver } from './resting-driver.ts';
export { Returning } from './returning.ts';
export { TagIndex } from './tag-index.ts';
export type { RulesGate } from './rules-gate.ts';
export { retentionsOf } from './retention-rules.ts';
export { ServingGate } from './serving-gate.ts';
export { setChanges } from './set-changes.ts';
export { Gathering } from './gathering.ts';
export { judgingInParts } from './signatures-ahead.ts';
export { START_REFUSED_CODES, StartRefused } from './start-refused.ts';
export type { StartRefusedCode } from './start-refused.ts';
export { StateKeeper } from './state-keeper.ts';
export {
  STATE_ANSWER_BYTES_MAX,
  STATE_PROTOCOL,
  STATE_REQUEST_BYTES_MAX,
  StateOffers,
} from './state-offers.ts';
export { TransactionRelay, TRANSACTIONS_TOPIC } from './transaction-relay.ts';
export { UNFINISHED_BYTES_MAX, UNFINISHED_KEPT_MS, UnfinishedBlocks } from './unfinished-blocks.ts';
