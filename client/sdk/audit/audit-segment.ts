import { stateKeys } from '#consensus/ledger';
import { STATE_KEYS_MAX } from '#node/api';

/** Lines that one request proves, with one key left for the count. */
export const AUDIT_SEGMENT_LINES = STATE_KEYS_MAX - 1;

/** State keys that a segment proves, in the order in which they were asked. */
export function auditSegmentKeys(patient: Uint8Array, first: number, count: number): Uint8Array[] {
  const lines = Array.from({ length: count }, (_, i) => stateKeys.audit(patient, first + i));
  return first === 0 ? [stateKeys.auditCount(patient), ...lines] : lines;
}
