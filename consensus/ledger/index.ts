/** The ledger: transactions, the deterministic state they make, its proofs, and the light client that checks them. */
export { applyTransactions, checkTransaction, selectTransactions } from './apply.ts';
export type { Applied, BlockRefusal, Selection } from './apply.ts';
export { approvalsNeeded } from './approvals.ts';
export { attachmentsOf, personConcerned } from './attachments.ts';
export { checkEvidence, decodeNodeEvidence, encodeNodeEvidence, faultOf } from './block-evidence.ts';
export type { EvidenceOfBlock, NodeEvidence } from './block-evidence.ts';
export * from './bounds.ts';
export {
  hasBoxSince,
  inChargeKeys,
  inChargeOf,
  needsGift,
  readerKeys,
  trustedSince,
  wasGivenKeys,
} from './readers.ts';
export { objectorKeys, objectorsOf } from './objectors.ts';
export { readRecoverable } from './recovery-phase.ts';
export type { Recoverable } from './recovery-phase.ts';
export {
  emergencyPhase,
  holdsDeposit,
  isDepositOutdated,
  isServed,
  readReleasable,
  verdictOf,
} from './emergency-phase.ts';
export type { EmergencyPhase } from './emergency-phase.ts';
export type { LedgerEvent } from './execute.ts';
export {
  chainIdOf,
  decodeGenesis,
  defaultParameters,
  encodeGenesis,
  nodesOf,
  validatorsOf,
  verifyGenesis,
} from './genesis.ts';
export type { Genesis, GenesisNode, GenesisParameters, Institution } from './genesis.ts';
export { genesisState } from './genesis-state.ts';
export { signDeviceConsent, signKeyChange, verifyDeviceConsent } from './key-change.ts';
export { LEDGER_ERROR_CODES, LedgerError, REFUSAL_CODES } from './ledger-error.ts';
export type { Facts, LedgerErrorCode, Refusal, RefusalCode } from './ledger-error.ts';
export { LedgerState, restoreState } from './ledger-state.ts';
export { StoredStates } from './stored-states.ts';
export { carryOverReads, readsOf } from './reads.ts';
export type { StateChange } from './ledger-state.ts';
export {
  provenReader,
  transactionProof,
  ValidatorHistory,
  verifyHead,
  verifyTransactionInclusion,
} from './light-client.ts';
export type { SetChange, TransactionProof } from './light-client.ts';
export {
  applicantId,
  epochAt,
  grantThresholdLeast,
  isMemberAt,
  membersAt,
  membershipMajority,
  readSchedule,
  signAdmission,
  thresholdAmong,
  validatorsAt,
  validatorsHashAt,
  validatorsOfEpoch,
  verifyAdmission,
} from './membership.ts';
export { outlineOf, piecesOf } from './map/outline.ts';
export type { Outline, Piece } from './map/outline.ts';
export { verifyProof } from './map/proof.ts';
export {
  commitmentsOf,
  DEPOSIT_THRESHOLD_LEAST,
  holdersAmong,
  isGrant,
  isLive,
  isReshareDue,
  isWindowOver as isReshareWindowOver,
  lockOf,
  reshareThreshold,
} from './resharing.ts';
export { anchoredIn, storedHashOf } from './receipt.ts';
export type { StoredRecord } from './receipt.ts';
export { identityKeyBytes } from './rules/identity.ts';
export type { BlockContext, VerifiedTransactions } from './rules/rule.ts';
export * from './schema/index.ts';
export {
  decodeTransaction,
  encodeTransaction,
  hashTransaction,
  signTransaction,
  TransactionDecoder,
} from './transaction.ts';
export type { DecodedTransaction, Transaction, TransactionOf } from './transaction.ts';
export { VerifiedCache, verifyTransaction } from './verify.ts';
