export * from '#node/api';
export { Account, ACCOUNT_NAME_LENGTH_MAX, type CredentialInfo } from './account/account.ts';
export { unlockAccount, type AccountNode, type Unlock } from './account/unlock.ts';
export { Audit, recordedBy, type AuditList, type NumberedAuditLine } from './audit/audit.ts';
export {
  AUDIT_FILE_BYTES_MAX,
  verifyAudit,
  verifyAuditSegments,
  verifyPartialAudit,
  type AuditFileSegment,
  type AuditFileSummary,
  type VerifiedAudit,
} from './audit/audit-file.ts';
export type { AuditByteSource } from './audit/cbor-stream.ts';
export {
  auditCsv,
  auditLinesInRange,
  auditNdjson,
  auditRange,
  auditTable,
  resolveHeightRange,
  type AuditRange,
  type HeightRange,
} from './audit/audit-table.ts';
export type { StoredBlock } from './transport/block-client.ts';
export type { ConsultNote } from './sharing/consults.ts';
export { Care, type EnrolDeviceInit, type KeyringReader } from './care/care.ts';
export {
  LETTER_MESSAGE_LENGTH_MAX,
  parseCoveringLetter,
  type CoveringLetter,
} from './sharing/covering-letter.ts';
export { Chain } from './ledger/chain.ts';
export { decodeCertifiedTransaction, type CertifiedBlock } from './ledger/certified-blocks.ts';
export {
  ChainReplay,
  REPLAY_EVENTS_MAX,
  type ReplayedEvent,
  type ReplayReport,
} from './ledger/chain-replay.ts';
export type { EventRange, LedgerEventPage } from './directory/event-pages.ts';
export type { LedgerEventSummary } from './directory/ledger-events.ts';
export type { Directory } from './directory/directory.ts';
export { createClient, type PhrClient } from './client.ts';
export { createAccount } from './create-account.ts';
export { connect, type ConnectInit } from './connect.ts';
export type { ConnectionInit } from './connection.ts';
export type { KeyringCache } from './keyring/open-keyring.ts';
export type { ReportStore } from './audit/report-queue.ts';
export { mapConcurrently } from './transport/concurrency.ts';
export { Consortium, type ConsortiumView } from './consortium/consortium.ts';
export type { DepartureImpact } from './consortium/departure-impact.ts';
export { genesisRoster, type RosterEntry } from './consortium/roster.ts';
export type { RecordContent } from './records/content.ts';
export {
  deviceAnswer,
  encodeDeviceAnswer,
  encodeEnrolmentCode,
  ENROLMENT_TIMEOUT_MS,
  inviteDevice,
  readDeviceAnswer,
  readEnrolmentCode,
  type EnrolmentCode,
} from './care/device-enrolment.ts';
export { isLoopback, isSecureOrigin } from './transport/secure-origin.ts';
export {
  CALL_TIMEOUT_MS,
  type CallOptions,
  type KnownValue,
  type Progress,
} from './transport/call-options.ts';
export { Emergencies } from './emergency/emergency.ts';
export { mayReview, type EmergencyNotice } from './emergency/notices.ts';
export type { NewestItems } from './ledger/counted-list.ts';
export type { EmergencyOpening } from './emergency/open-records.ts';
export type { SummaryStatus } from './emergency/summary-status.ts';
export { SUMMARY_KEYWORD } from './emergency/summary-document.ts';
export type { EmergencyReasonText } from './emergency/reason.ts';
export {
  emergencyFacts,
  verifyEmergencyReceipt,
  type VerifiedEmergency,
} from './evidence/emergency-receipt.ts';
export { Erasure } from './records/erasure.ts';
export {
  listAttachedFiles,
  openAttached,
  type AttachedFile,
  type AttachedFiles,
} from './files/attachments.ts';
export { blobSource, FILE_BYTES_MAX, FILE_PART_BYTES, fileInUrl, type FileSource } from './files/manifest.ts';
export type { FileLocation, Files, StoredFile } from './files/files.ts';
export type { FileProgress, FileUpload, UploadedFile } from './files/upload.ts';
export { keysUnderId } from './key-rotation/former-keys.ts';
export { reviewAccess, type AccessReview } from './key-rotation/access-review.ts';
export { withFormerKeys } from './key-rotation/former-roots.ts';
export {
  newRecoveryCode,
  type ReplacedKeys,
  type ReplaceKeysInit,
  type ReplacementObstacle,
} from './key-rotation/key-replacement.ts';
export type { Resealing } from './key-rotation/resealing.ts';
export { accountPatient, knownPatients } from './people/patient-lookup.ts';
export { isOwner, OWNER_RECORD, ownerResource, writeOwnerOnce } from './people/owner-resource.ts';
export { Guardians } from './care/guardians.ts';
export {
  Identities,
  type IdentityCheck,
  type IdentityMatch,
  type IdentitySearch,
} from './people/identity-matching.ts';
export { identityInputs, nameWords, type Identity, type IdentityBasis } from './people/identity-input.ts';
export { MEMBERS_TRUST_MS, TRUST_NODE, type MemberTrust } from './ledger/member-history.ts';
export { provisionalFrom } from './records/lane-counters.ts';
export type { OpenedRecord } from './records/open-record.ts';
export { People, type RegisterInit } from './people/people.ts';
export { emptyProfile, Profiles, profileSchema, type Profile } from './people/profile.ts';
export type { ProvenValues } from './ledger/proven-state.ts';
export { verifyReceipt, type VerifiedReceipt } from './evidence/access-receipt.ts';
export { verifyFalseConversion, type FalseConversion } from './evidence/false-conversion.ts';
export { Recoveries, type Resealed } from './account/recovery.ts';
export type { FalseRelease } from './threshold/collect-releases.ts';
export { Records, type RecordSelection } from './records/records.ts';
export { resourceRecord } from './records/resource-record.ts';
export { Rotation } from './key-rotation/rotation.ts';
export { purposeCommitment } from './sharing/sealed-note.ts';
export type { SearchGap } from './search/search-gaps.ts';
export type { Hit, SearchResult } from './search/search.ts';
export type { FaultyProxy, SharedOpening } from './sharing/open-shared.ts';
export { Sharing, type GrantInit } from './sharing/sharing.ts';
export type { GrantPart, ReceivedGrant } from './sharing/received-grant.ts';
export { monthsUntil } from './sharing/grant-issuer.ts';
export type { Submitted } from './ledger/submission.ts';
export { isLabel, type UploadedRecord, type UploadRecord } from './records/seal-and-upload.ts';
export { buildNextVersion, restoreWithdrawn, withdrawImported } from './records/withdrawal.ts';
export {
  emptyVault,
  openVault,
  sealedVaultSchema,
  sealVault,
  type SealedVault,
  type Vault,
  type VaultGrant,
  type VaultKeyring,
} from './account/vault.ts';
