export { CONSULT_LIMITS, CONSULT_PROTOCOL, ConsultRelay } from './consult-relay.ts';
export {
  CERTIFICATE_ERROR_CODES,
  CertificateError,
  certificateValidity,
  readCertificate,
  TLS_1_2_CIPHERS,
  type CertificateErrorCode,
  type CertificateFiles,
  type CertificateValidity,
  type TlsCertificate,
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
  IDENTITY_EVALUATIONS_PER_HOUR,
  IDENTITY_MESSAGE_BYTES_MAX,
  IDENTITY_PROTOCOL,
  IDENTITY_REFUSAL_CODES,
  IDENTITY_SEARCHES_PER_DAY,
  IdentityOracle,
  type IdentityOracleInit,
  type IdentityRefusalCode,
} from './identity-oracle.ts';
export {
  HARDENING_CONCURRENT_MAX,
  HARDENING_MESSAGE_BYTES_MAX,
  HARDENING_PROTOCOL,
  HARDENINGS_PER_HOUR,
  PassphraseHardener,
  signHostStatement,
} from './passphrase-hardening.ts';
export { collectIdentities, identityKeyStatement } from './identity-collector.ts';
export {
  SERVICE_ERROR_CODES,
  ServiceError,
  type CertifiedHead,
  type CollectedConversions,
  type DirectoryQuery,
  type DirectoryResult,
  type HardeningAnswer,
  type IdentityAnswers,
  type IdentityKeyStatement,
  type LedgerAccount,
  type NodeServices,
  type PeerBackupSource,
  type RecordedBackup,
  type ServiceErrorCode,
  type ServiceErrorDetails,
  type ServiceEvent,
  type StorageReceipt,
} from './service-types.ts';
export {
  API_ERROR_CODES,
  ERROR_TEXTS,
  HTTP_ERROR_CODES,
  type ApiErrorCode,
  type ErrorText,
  type HttpErrorCode,
} from './error-texts.ts';
export { throttle } from '../runtime/throttle.ts';
