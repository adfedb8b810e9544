export * from './wire/api.ts';
export * from './wire/api-records.ts';
export * from './wire/api-accounts.ts';
export * from './wire/api-advice.ts';
export * from './wire/api-mail.ts';
export { Account, ACCOUNT_NAME_LENGTH_MAX, unlockAccount } from './account/account.ts';
export type { AccountNode, Unlock, WrapLine } from './account/account.ts';
export { credentialChangeDigest } from './account/credential-change.ts';
export { Audit, recordedBy } from './audit/audit.ts';
export type { AuditList, PlacedLine } from './audit/audit.ts';
export { AUDIT_FILE_BYTES_MAX, auditBegun, auditStretches, verifyAudit } from './audit/audit-file.ts';
export type { AuditFacts, AuditStretch, VerifiedAudit } from './audit/audit-file.ts';
export type { ByteSource } from './audit/audit-layout.ts';
export { auditCsv, auditNdjson, auditRange, auditTable, heightsIn, linesIn } from './audit/audit-lines.ts';
export type { AuditRange, HeightRange } from './audit/audit-lines.ts';
export type { StoredBlock } from './wire/block-exchange.ts';
export type { AdviceNote, AdviceThread } from './sharing/advice.ts';
export { Care } from './sharing/care.ts';
export { letterIn, LETTER_MESSAGE_LENGTH_MAX } from './sharing/covering-letter.ts';
export type { CoveringLetter } from './sharing/covering-letter.ts';
export type { EnrolDeviceInit, Reader } from './sharing/care.ts';
export { Chain } from './proven/chain.ts';
export { decodeCertified } from './proven/certified-blocks.ts';
export type { CertifiedBlock } from './proven/certified-blocks.ts';
export { ChainReplay, REPLAY_EVENTS_MAX } from './proven/chain-replay.ts';
export type { ReplayedEvent, ReplayReport } from './proven/chain-replay.ts';
export { decodeEnd, encodeEnd, linesOf, NO_LINES, withLine } from './directory/acts.ts';
export type { Act, Topic } from './directory/acts.ts';
export type { EventRange, EventStretch } from './directory/event-stretch.ts';
export type { LedgerLine } from './directory/events.ts';
export type { Directory } from './directory/directory.ts';
export { directoryRootBytes } from './directory/signed-ends.ts';
export { createClient } from './client.ts';
export type { PhrClient } from './client.ts';
export { CLIENT_ERROR_CODES, ClientError, isLedgerRefusal, ledgerRefusalOf } from './wire/client-error.ts';
export type { ClientErrorCode, ClientFacts } from './wire/client-error.ts';
export { connect } from './connect.ts';
export type { ConnectInit } from './connect.ts';
export type { ConnectionInit } from './wire/connection.ts';
export type { KeptKeyrings } from './keyring/keyring-box.ts';
export type { ReportStore } from './records/report-queue.ts';
export { mapConcurrently } from './wire/concurrency.ts';
export { Consortium } from './institutions/consortium.ts';
export type { Departure } from './institutions/departure.ts';
export type { ConsortiumView } from './institutions/consortium.ts';
export { firstRoster, rosterKeys } from './institutions/roster.ts';
export type { RosterEntry } from './institutions/roster.ts';
export type { RecordContent } from './records/content.ts';
export {
  answerOf,
  deviceAnswer,
  encodeEnrolmentCode,
  ENROLMENT_TIMEOUT_MS,
  inviteDevice,
  readAnswer,
  readEnrolmentCode,
} from './sharing/device-enrolment.ts';
export type { EnrolmentCode } from './sharing/device-enrolment.ts';
export { isLoopback, isPrivateWay } from './wire/node-origin.ts';
export { CALL_TIMEOUT_MS } from './wire/deadline.ts';
export type { CallOptions, KnownValue, Progress } from './wire/deadline.ts';
export { Emergencies } from './emergency/emergency.ts';
export { mayReview } from './emergency/emergency-notices.ts';
export type { Newest } from './proven/newest.ts';
export type { EmergencyNotice } from './emergency/emergency-notices.ts';
export type { EmergencyOpening } from './emergency/emergency-opening.ts';
export type { SummaryStatus } from './emergency/summary-status.ts';
export { SUMMARY_KEYWORD } from './emergency/summary-document.ts';
export type { EmergencyReasonText } from './emergency/emergency-reason.ts';
export { emergencyFacts, verifyEmergencyReceipt } from './emergency/emergency-receipt.ts';
export type { VerifiedEmergency } from './emergency/emergency-receipt.ts';
export { Erasure } from './records/erasure.ts';
export { filesIn, openAttached } from './records/attached-files.ts';
export type { AttachedFile, AttachedFiles } from './records/attached-files.ts';
export { blobSource, FILE_BYTES_MAX, FILE_PART_BYTES, fileInUrl } from './records/file-manifest.ts';
export type { FileSource } from './records/file-manifest.ts';
export type { Files } from './records/files.ts';
export type { FilePlace, StoredFile } from './records/files.ts';
export type { FileProgress, FileUpload, UploadedFile } from './records/file-upload.ts';
export { keysUnderId } from './account/former-keys.ts';
export { reviewAccess } from './account/access-review.ts';
export type { AccessReview } from './account/access-review.ts';
export { withFormerKeys } from './account/former-roots.ts';
export { newRecoveryCode } from './account/key-replacement.ts';
export type { ReplacedKeys, ReplaceKeysInit, ReplacementObstacle } from './account/key-replacement.ts';
export type { Resealing } from './account/resealing.ts';
export { accountPatient, knownPatients } from './account/known-patients.ts';
export { isOwner, OWNER_RECORD, ownerResource } from './account/owner.ts';
export { writeOwnerOnce } from './account/owner-writing.ts';
export { Guardians } from './sharing/guardians.ts';
export { Identities } from './account/identity.ts';
export type { IdentityCheck, IdentityMatch, IdentitySearch } from './account/identity.ts';
export { identityInputs, nameWords } from './account/identity-input.ts';
export type { Identity, IdentityBasis } from './account/identity-input.ts';
export { MEMBERS_TRUST_MS, TRUST_NODE } from './proven/member-history.ts';
export type { MemberTrust } from './proven/member-history.ts';
export { changesField, changesFrom } from './proven/set-changes.ts';
export { provisionalFrom } from './records/provisional.ts';
export type { OpenedRecord } from './records/opening.ts';
export { People } from './account/people.ts';
export type { RegisterInit } from './account/people.ts';
export { emptyProfile } from './account/empty-profile.ts';
export { Profiles, profileSchema } from './account/profile.ts';
export type { Profile } from './account/profile.ts';
export type { ProvenValues, StateEvidence } from './proven/proven-state.ts';
export {
  decodeProxyAnswer,
  encodeProxyAnswer,
  PROXY_ANSWER_BYTES_MAX,
  verifyProxyAnswer,
} from './sharing/proxy-answer.ts';
export type { ProxyAnswer, ProxyAnswerItem, UnverifiedProxyAnswer } from './sharing/proxy-answer.ts';
export { verifyReceipt } from './audit/receipt.ts';
export type { VerifiedReceipt } from './audit/receipt.ts';
export {
  encodeTwoCertificates,
  unnamedSigners,
  verifyFalseConversion,
  verifyTwoCertificates,
} from './audit/receipt-evidence.ts';
export type { ForkHeads } from './audit/receipt-evidence.ts';
export type { FalseConversion, TwoCertificates } from './audit/receipt-evidence.ts';
export { readProofFile } from './audit/receipt-file.ts';
export type { ProofFormat } from './audit/receipt-file.ts';
export { Recoveries } from './account/recovery.ts';
export type { Resealed } from './account/recovery.ts';
export {
  decodeReleaseAnswer,
  decodeReleaseRequest,
  encodeReleaseAnswer,
  encodeReleaseRequest,
  RELEASE_REQUEST_BYTES_MAX,
  verifyReleaseAnswer,
} from './sharing/release-answer.ts';
export type { ReleaseItem, ReleaseRequest } from './sharing/release-answer.ts';
export type { FalseRelease } from './sharing/release-gathering.ts';
export { Records } from './records/records.ts';
export type { Selection } from './records/records.ts';
export { Rotation } from './institutions/rotation.ts';
export { purposeCommitment } from './account/sealed-note.ts';
export type { SearchGap } from './search/search-gaps.ts';
export type { Hit, SearchResult } from './search/search.ts';
export type { Liar, SharedOpening } from './sharing/shared-opening.ts';
export { Sharing } from './sharing/sharing.ts';
export type { GrantPart, ReceivedGrant } from './sharing/received-grant.ts';
export type { GrantInit } from './sharing/sharing.ts';
export { monthsUntil } from './sharing/grant-issue.ts';
export type { Submitted } from './wire/submission.ts';
export { committedFields, committedFrom } from './proven/committed-form.ts';
export {
  DIRECTORY_LINES_MAX,
  DIRECTORY_LISTS_MAX,
  directoryRequestSchema,
  directorySchema,
} from './wire/directory-request.ts';
export {
  LOG_ANSWER_BYTES_MAX,
  LOG_BYTES_MAX,
  logRequestSchema,
  tagsFoundSchema,
  tagsRequestSchema,
} from './wire/log-request.ts';
export { TagTable } from './search/tag-table.ts';
export { ERASURES, erasurePlace } from './search/erasures.ts';
export type { LaneStretch } from './search/lane-log.ts';
export { isLabel } from './records/upload.ts';
export { restore, versionOf, withdraw } from './records/withdrawal.ts';
export type { UploadedRecord, UploadRecord } from './records/upload.ts';
export * as wire from './wire/wire-shape.ts';
export { emptyVault, openVault, sealedVaultSchema, sealVault } from './account/vault.ts';
export type { SealedVault, Vault, VaultGrant, VaultKeyring } from './account/vault.ts';
