/** `#node/gateway`: a device gateway for one patient or a ward. A process of its own that writes into lanes of its own and reads nothing. */
export { DiskCipher } from './queue/disk-encryption.ts';
export { Gateway } from './gateway.ts';
export type { EnrolmentEvent, GatewayInit, GatewayStatus } from './gateway.ts';
export { GatewayClock } from './gateway-clock.ts';
export type { ClockSources } from './gateway-clock.ts';
export { GATEWAY_ERROR_CODES, GatewayError } from './gateway-error.ts';
export type { GatewayErrorCode } from './gateway-error.ts';
export { listEnrolments, openEnrolments, withdrawEnrolment } from './enrolment/enrolments.ts';
export { createGatewayClient, enrolGateway, openGatewayEnrolment } from './enrolment/enrolment-file.ts';
export type { GatewayEnrolment } from './enrolment/enrolment-file.ts';
export { Intake } from './intake/intake.ts';
export { answersTopic, readingsTopic } from './intake/mqtt-intake.ts';
export { EnrolmentQueue } from './queue/queue.ts';
export { QueueDatabase } from './queue/database.ts';
export { RoundRobin } from './upload/round-robin.ts';
export { SourceRateLimiter } from './intake/source-rate-limiter.ts';
export type { QueuedObject } from './queue/queue.ts';
export {
  READING_AHEAD_MS_MAX,
  READING_BEHIND_MS_MAX,
  flagReading,
  DEVICE_MESSAGE_BYTES_MAX,
  MESSAGE_READINGS_MAX,
} from './intake/device-reading.ts';
export type { DeviceReading } from './intake/device-reading.ts';
export { Segmenter } from './upload/segmenter.ts';
export { QueueUploader } from './upload/uploader.ts';
export { streamUploadRecord } from './upload/stream.ts';
export { simulateSource } from './simulated-source.ts';
export type { SimulatedMessage } from './simulated-source.ts';
export { runGatewayLoad } from './load-generator.ts';
export type { GatewayLoadInit, GatewayLoadReport } from './load-generator.ts';
export { SourceEpochs } from './intake/source-epochs.ts';
export {
  sourceAddress,
  DEFAULT_ENROLMENT,
  isSourceName,
  authenticateMqttMessage,
  SourceSecrets,
} from './intake/source-secrets.ts';
