/**
 * Converts HL7 v2 to FHIR. This is a separate entry point, so that the parser is loaded only where it is
 * needed.
 */
export { alsoSent } from './also-sent.ts';
export { applyMessage, originalKey } from './apply-message.ts';
export { continuesFile, readAttachments, storedFileText } from './attachments.ts';
export { ChartDraft, CONFLICT_TEXTS, Hl7Conflict } from './chart-draft.ts';
export { Concern } from './concern.ts';
export { HL7_CONDITIONS, Hl7Error } from './hl7-error.ts';
export { parseMessage, type Hl7Settings, type PatientMessage } from './message.ts';
export { noteMissedCorrections, reconvert } from './reconvert.ts';
export { findRestricted, labelRestricted, mayRestrict } from './restrictions.ts';
export { originalBytes } from '../codes/hl7-names.ts';
export { hasCriticalFlag } from './observation-value.ts';
export { habitsOf, senderOf } from './sender.ts';
export { observedTimeOf } from './stored-report.ts';
export { decodeSegments, MESSAGE_BYTES_MAX, peekHeader, type Segment } from './segments.ts';
