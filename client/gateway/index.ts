/** `#node/gateway`: a device gateway for one patient or a ward. A process of its own that writes into lanes of its own and reads nothing. */
export { DiskSeal } from './queue/disk-encryption.ts';
export { Gateway } from './gateway.ts';
export type { EnrolmentEvent, GatewayInit, GatewayStatus } from './gateway.ts';
export { GatewayClock } from './gateway-clock.ts';
export type { ClockSources } from './gateway-clock.ts';
export { GATEWAY_ERROR_CODES, GatewayError } from './gateway-error.ts';
export type { GatewayErrorCode } from './gateway-error.ts';
export { listEnrolments, openEnrolments, withdrawEnrolment } from './enrolment/enrolments.ts';
export { clientOf, enrolGateway, openGatewayHome } from './enrolment/enrolment-file.ts';
export type { GatewayHome } from './enrolment/enrolment-file.ts';
export { Intake } from './intake/intake.ts';
export { answersTopic, readingsTopic } from './intake/mqtt-intake.ts';
export { Queue } from './queue/queue.ts';
export { QueueFile } from './queue/database.ts';
export { SendLine } from './upload/round-robin.ts';
export { SourceLimits } from './intake/source-rate-limiter.ts';
export type { QueuedObject } from './queue/queue.ts';
export {
  AHEAD_MS_MAX,
  BEHIND_MS_MAX,
  judge,
  MESSAGE_BYTES_MAX,
  MESSAGE_READINGS_MAX,
} from './intake/device-reading.ts';
export type { Reading } from './intake/device-reading.ts';
export { Segmenter } from './upload/segmenter.ts';
export { Sender } from './upload/uploader.ts';
export { recordOf } from './upload/stream.ts';
export { simulateSource } from './simulated-source.ts';
export type { SimulatedMessage } from './simulated-source.ts';
export { runLoad } from './load-generator.ts';
export type { LoadInit, LoadReport } from './load-generator.ts';
export { SourceEpochs } from './intake/source-epochs.ts';
export {
  addressOf,
  FIRST_ENROLMENT,
  isSourceName,
  sealMessage,
  SourceSecrets,
} from './intake/source-secrets.ts';
