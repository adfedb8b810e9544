export * from '#node/api';
export { Account, ACCOUNT_NAME_LENGTH_MAX, unlockAccount } from './account/account.ts';
export type { AccountNode, Unlock, CredentialInfo } from './account/account.ts';
export { credentialChangeDigest } from './account/credential-change.ts';
export { Audit, recordedBy } from './audit/audit.ts';
export type { AuditList, NumberedAuditLine } from './audit/audit.ts';
export {
  AUDIT_FILE_BYTES_MAX,
  verifyPartialAudit,
  verifyAuditSegments,
  verifyAudit,
} from './audit/audit-file.ts';
export type { AuditFileSummary, AuditFileSegment, VerifiedAudit } from './audit/audit-file.ts';
export type { AuditByteSource } from './audit/cbor-stream.ts';
export {
  auditCsv,
  auditNdjson,
  auditRange,
  auditTable,
  resolveHeightRange,
  auditLinesInRange,
} from './audit/audit-table.ts';
export type { AuditRange, HeightRange } from './audit/audit-table.ts';
export type { StoredBlock } from './transport/block-client.ts';
export type { ConsultNote, ConsultThread } from './sharing/consults.ts';
export { Care } from './care/care.ts';
export { parseCoveringLetter, LETTER_MESSAGE_LENGTH_MAX } from './sharing/covering-letter.ts';
export type { CoveringLetter } from './sharing/covering-letter.ts';
export type { EnrolDeviceInit, KeyringReader } from './care/care.ts';
export { Chain } from './ledger/chain.ts';
export { decodeCertifiedTransaction } from './ledger/certified-blocks.ts';
export type { CertifiedBlock } from './ledger/certified-blocks.ts';
export { ChainReplay, REPLAY_EVENTS_MAX } from './ledger/chain-replay.ts';
export type { ReplayedEvent, ReplayReport } from './ledger/chain-replay.ts';
export type { EventRange, LedgerEventPage } from './directory/event-pages.ts';
export type { LedgerEventSummary } from './directory/ledger-events.ts';
export type { Directory } from './directory/directory.ts';
export { directoryRootBytes } from './directory/list-head-verifier.ts';
export { createClient } from './client.ts';
export type { PhrClient } from './client.ts';
export { connect } from './connect.ts';
export type { ConnectInit } from './connect.ts';
export type { ConnectionInit } from './connection.ts';
export type { KeyringCache } from './keyring/open-keyring.ts';
export type { ReportStore } from './audit/report-queue.ts';
export { mapConcurrently } from './transport/concurrency.ts';
export { Consortium } from './consortium/consortium.ts';
export type { DepartureImpact } from './consortium/departure-impact.ts';
export type { ConsortiumView } from './consortium/consortium.ts';
export { genesisRoster, rosterKeys } from './consortium/roster.ts';
export type { RosterEntry } from './consortium/roster.ts';
export type { RecordContent } from './records/content.ts';
export {
  encodeDeviceAnswer,
  deviceAnswer,
  encodeEnrolmentCode,
  ENROLMENT_TIMEOUT_MS,
  inviteDevice,
  readDeviceAnswer,
  readEnrolmentCode,
} from './care/device-enrolment.ts';
export type { EnrolmentCode } from './care/device-enrolment.ts';
export { isLoopback, isSecureOrigin } from './transport/secure-origin.ts';
export { CALL_TIMEOUT_MS } from './transport/call-options.ts';
export type { CallOptions, KnownValue, Progress } from './transport/call-options.ts';
export { Emergencies } from './emergency/emergency.ts';
export { mayReview } from './emergency/notices.ts';
export type { NewestItems } from './ledger/newest-items.ts';
export type { EmergencyNotice } from './emergency/notices.ts';
export type { EmergencyOpening } from './emergency/open-records.ts';
export type { SummaryStatus } from './emergency/summary-status.ts';
export { SUMMARY_KEYWORD } from './emergency/summary-document.ts';
export type { EmergencyReasonText } from './emergency/reason.ts';
export { emergencyFacts, verifyEmergencyReceipt } from './evidence/emergency-receipt.ts';
export type { VerifiedEmergency } from './evidence/emergency-receipt.ts';
export { Erasure } from './records/erasure.ts';
export { listAttachedFiles, openAttached } from './files/attachments.ts';
export type { AttachedFile, AttachedFiles } from './files/attachments.ts';
export { blobSource, FILE_BYTES_MAX, FILE_PART_BYTES, fileInUrl } from './files/manifest.ts';
export type { FileSource } from './files/manifest.ts';
export type { Files } from './files/files.ts';
export type { FileLocation, StoredFile } from './files/files.ts';
export type { FileProgress, FileUpload, UploadedFile } from './files/upload.ts';
export { keysUnderId } from './key-rotation/former-keys.ts';
export { reviewAccess } from './key-rotation/access-review.ts';
export type { AccessReview } from './key-rotation/access-review.ts';
export { withFormerKeys } from './key-rotation/former-roots.ts';
export { newRecoveryCode } from './key-rotation/key-replacement.ts';
export type { ReplacedKeys, ReplaceKeysInit, ReplacementObstacle } from './key-rotation/key-replacement.ts';
export type { Resealing } from './key-rotation/resealing.ts';
export { accountPatient, knownPatients } from './people/patient-lookup.ts';
export { isOwner, OWNER_RECORD, ownerResource } from './people/owner-resource.ts';
export { writeOwnerOnce } from './people/write-owner.ts';
export { Guardians } from './care/guardians.ts';
export { Identities } from './people/identity-matching.ts';
export type { IdentityCheck, IdentityMatch, IdentitySearch } from './people/identity-matching.ts';
export { identityInputs, nameWords } from './people/identity-input.ts';
export type { Identity, IdentityBasis } from './people/identity-input.ts';
export { MEMBERS_TRUST_MS, TRUST_NODE } from './ledger/member-history.ts';
export type { MemberTrust } from './ledger/member-history.ts';
export { provisionalFrom } from './records/provisional.ts';
export type { OpenedRecord } from './records/open-record.ts';
export { People } from './people/people.ts';
export type { RegisterInit } from './people/people.ts';
export { emptyProfile } from './people/empty-profile.ts';
export { Profiles, profileSchema } from './people/profile.ts';
export type { Profile } from './people/profile.ts';
export type { ProvenValues, StateEvidence } from './ledger/proven-state.ts';
export { verifyReceipt } from './evidence/access-receipt.ts';
export type { VerifiedReceipt } from './evidence/access-receipt.ts';
export {
  encodeTwoCertificates,
  unnamedSigners,
  verifyFalseConversion,
  verifyTwoCertificates,
} from './evidence/false-conversion.ts';
export type { ForkHeads } from './evidence/false-conversion.ts';
export type { FalseConversion, TwoCertificates } from './evidence/false-conversion.ts';
export { Recoveries } from './account/recovery.ts';
export type { Resealed } from './account/recovery.ts';
export type { FalseRelease } from './threshold/collect-releases.ts';
export { Records } from './records/records.ts';
export type { RecordSelection } from './records/records.ts';
export { Rotation } from './key-rotation/rotation.ts';
export { purposeCommitment } from './sharing/sealed-note.ts';
export type { SearchGap } from './search/search-gaps.ts';
export type { Hit, SearchResult } from './search/search.ts';
export type { FaultyProxy, SharedOpening } from './sharing/open-shared.ts';
export { Sharing } from './sharing/sharing.ts';
export type { GrantPart, ReceivedGrant } from './sharing/received-grant.ts';
export type { GrantInit } from './sharing/sharing.ts';
export { monthsUntil } from './sharing/grant-issuer.ts';
export type { Submitted } from './ledger/submission.ts';
export { ERASURE_LANE, erasurePosition } from './search/erasure-tracker.ts';
export type { LaneRange } from './search/lane-log.ts';
export { isLabel } from './records/seal-and-upload.ts';
export { restoreWithdrawn, buildNextVersion, withdrawImported } from './records/withdrawal.ts';
export type { UploadedRecord, UploadRecord } from './records/seal-and-upload.ts';
export * as wire from '#node/api/wire-shape.ts';
export { emptyVault, openVault, sealedVaultSchema, sealVault } from './account/vault.ts';
export type { SealedVault, Vault, VaultGrant, VaultKeyring } from './account/vault.ts';
