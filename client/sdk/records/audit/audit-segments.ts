/** The segments in which an audit list is read and exported. `audit-file.ts` encodes and verifies them. */
import { stateKeys, type AuditLine } from '#consensus/ledger';
import { auditActKeys } from './audit-acts.ts';
import { STATE_KEYS_MAX, type StateEvidence } from '#node/api';

/** Proof of one segment of a patient's audit list, under one certified head. */
export interface AuditSegment extends StateEvidence {
  /** Lines `first` to `first + count - 1`; the first segment also proves the length of the whole list. */
  readonly first: number;
  readonly count: number;
}

/** Maximum number of acts that a segment proves besides its lines. */
const SEGMENT_ACTS_MAX = 63;
/**
 * Number of audit lines proven per request. The remaining state keys are reserved for the line count and the
 * actions.
 */
export const AUDIT_SEGMENT_LINES = STATE_KEYS_MAX - 1 - SEGMENT_ACTS_MAX;

export const segmentActKeys = (lines: readonly AuditLine[]): Uint8Array[] =>
  auditActKeys(lines).slice(0, SEGMENT_ACTS_MAX);

/** The state keys that a segment proves, in request order. */
export function auditSegmentKeys(patient: Uint8Array, first: number, count: number): Uint8Array[] {
  const lines = Array.from({ length: count }, (_, i) => stateKeys.audit(patient, first + i));
  return first === 0 ? [stateKeys.auditCount(patient), ...lines] : lines;
}
