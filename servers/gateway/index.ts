/**
 * A device gateway for one patient, a ward or an institution's apps. It runs as a separate process, writes to its own lanes, and
 * reads no records.
 */
export { DiskCipher } from './queue/disk-encryption.ts';
export { Gateway, type EnrolmentEvent, type GatewayInit } from './gateway.ts';
export { GatewayClock } from './gateway-clock.ts';
export { GATEWAY_ERROR_CODES, GatewayError, type GatewayErrorCode } from './gateway-error.ts';
export { listEnrolments, openEnrolments, withdrawEnrolment } from './enrolment/enrolments.ts';
export {
  createGatewayClient,
  enrolGateway,
  openGatewayEnrolment,
  type GatewayEnrolment,
} from './enrolment/enrolment-file.ts';
export { Intake } from './intake/intake.ts';
export { answersTopic, readingsTopic } from './intake/mqtt-intake.ts';
export { EnrolmentQueue } from './queue/queue.ts';
export { QueueDatabase } from './queue/database.ts';
export { RoundRobin } from './upload/round-robin.ts';
export { SourceRateLimiter } from './intake/source-rate-limiter.ts';
export {
  DEVICE_MESSAGE_BYTES_MAX,
  flagReading,
  MESSAGE_READINGS_MAX,
  READING_AHEAD_MS_MAX,
  READING_BEHIND_MS_MAX,
} from './intake/device-reading.ts';
export { Segmenter } from './upload/segmenter.ts';
export { streamUploadRecord } from './upload/stream.ts';
export { simulateSource } from './simulated-source.ts';
export { runGatewayLoad } from './load-generator.ts';
export { SourceEpochs } from './intake/source-epochs.ts';
export {
  authenticateMqttMessage,
  DEFAULT_ENROLMENT,
  sourceAddress,
  SourceSecrets,
} from './intake/source-secrets.ts';
export { SourceIndex } from './intake/source-index.ts';
export { InstitutionGateway, type InstitutionGatewayInit } from './institution/institution-gateway.ts';
