/**
 * The entry from which the package is bundled: everything in ../index.ts, with a check of each call's arguments.
 * The SDK itself, the pages, `phr` and the servers are checked by the compiler, and call the plain code.
 */
export * from '../index.ts';
export { fromHex, toHex, utf8 } from './bytes.ts';
export { connect, createAccount, createClient } from './clients.ts';
export { stateKeys } from './state-keys.ts';
export {
  auditCsv,
  auditNdjson,
  auditRange,
  blobSource,
  derivePersonKeys,
  encodeDeviceAnswer,
  encodeEnrolmentCode,
  indexedDbStore,
  inviteDevice,
  keywordsOf,
  listAttachedFiles,
  monthsBetween,
  newRecoveryCode,
  openAttached,
  openVault,
  parseCoveringLetter,
  parseLocalCodes,
  parseResource,
  readDeviceAnswer,
  readEnrolmentCode,
  readGrant,
  readPerson,
  readRecord,
  recordedBy,
  resourceRecord,
  reviewAccess,
  rootFromRecoveryCode,
  sealVault,
  studyPurpose,
  unlockAccount,
  unwrapRoot,
  updateOwner,
  verifyAudit,
  verifyAuditSegments,
  verifyEmergencyReceipt,
  verifyFalseConversion,
  verifyReceipt,
  verifyTwoCertificates,
  withFormerKeys,
  writeOwnerOnce,
} from './functions.ts';
