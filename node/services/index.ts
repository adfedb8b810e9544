export { CONSULT_LIMITS, CONSULT_PROTOCOL, ConsultRelay } from './consult-relay.ts';
export {
  CERTIFICATE_ERROR_CODES,
  CertificateError,
  readCertificate,
  TLS_1_2_CIPHERS,
  certificateValidity,
} from './tls-certificate.ts';
export type {
  TlsCertificate,
  CertificateErrorCode,
  CertificateFiles,
  CertificateValidity,
} from './tls-certificate.ts';
export type { NotificationTarget } from './notification-targets.ts';
export { createNodeServices, listInstitutionIds } from './create-services.ts';
export {
  DIRECTORY_CONCURRENT_MAX,
  DIRECTORY_MESSAGE_BYTES_MAX,
  DIRECTORY_PROTOCOL,
  DirectoryService,
} from './directory-service.ts';
export {
  IDENTITY_CONCURRENT_MAX,
  IDENTITY_EVALUATIONS_MAX,
  IDENTITY_SEARCHES_PER_DAY,
  IDENTITY_EVALUATIONS_PER_HOUR,
  IDENTITY_MESSAGE_BYTES_MAX,
  IDENTITY_PROTOCOL,
  IDENTITY_REFUSAL_CODES,
  IdentityOracle,
} from './identity-oracle.ts';
export type { IdentityOracleInit, IdentityRefusalCode } from './identity-oracle.ts';
export {
  HARDENING_CONCURRENT_MAX,
  HARDENING_MESSAGE_BYTES_MAX,
  HARDENING_PROTOCOL,
  HARDENINGS_PER_HOUR,
  signHostStatement,
  PassphraseHardener,
} from './passphrase-hardening.ts';
export { collectIdentities, identityKeyStatement } from './identity-collector.ts';
export { SERVICE_ERROR_CODES, ServiceError } from './service-types.ts';
export type {
  LedgerAccount,
  CertifiedHead,
  CollectedConversions,
  DirectoryResult,
  DirectoryQuery,
  ServiceErrorDetails,
  HardeningAnswer,
  IdentityAnswers,
  IdentityKeyStatement,
  NodeServices,
  RecordedBackup,
  ServiceErrorCode,
  ServiceEvent,
  PeerBackupSource,
  StorageReceipt,
} from './service-types.ts';
export { API_ERROR_CODES, ERROR_TEXTS, HTTP_ERROR_CODES } from './error-texts.ts';
export type { ApiErrorCode, ErrorText, HttpErrorCode } from './error-texts.ts';
export { throttle } from '../runtime/throttle.ts';
