/** The segments in which an audit list is read and exported. `audit-file.ts` verifies them. */
import { encode } from '#crypto';
import { stateKeys, type AuditLine, type SetChange } from '#consensus/ledger';
import { auditActKeys } from './audit-acts.ts';
import { grantSegmentToCbor, type GrantSegment } from './audit-grants.ts';
import { encodeCborPreamble } from './cbor-stream.ts';
import { setChangesField, STATE_KEYS_MAX, type StateEvidence } from '#node/api';

/** Proof of one segment of a patient's audit list, under one certified head. */
export interface AuditSegment extends StateEvidence {
  /** Lines `first` to `first + count - 1`; the first segment also proves the length of the whole list. */
  readonly first: number;
  readonly count: number;
}

/**
 * Maximum number of acts that a segment proves besides its lines. Verifiers of release 0.3.0 ignore these
 * extra proof keys.
 */
const SEGMENT_ACTS_MAX = 63;
/**
 * Number of audit lines proven per request. The remaining state keys are reserved for the line count and the
 * actions.
 */
export const AUDIT_SEGMENT_LINES = STATE_KEYS_MAX - 1 - SEGMENT_ACTS_MAX;

export const segmentActKeys = (lines: readonly AuditLine[]): Uint8Array[] =>
  auditActKeys(lines).slice(0, SEGMENT_ACTS_MAX);

/**
 * Encodes the start of an audit file. The file is self-contained canonical DAG-CBOR with the chain id, the
 * patient, the grant segments and the line segments. The preamble has everything except the line segments;
 * append `init.segments` of them from `encodeAuditSegment`.
 */
export function encodeAuditPreamble(init: {
  readonly chainId: Uint8Array;
  readonly patient: Uint8Array;
  readonly grants: readonly GrantSegment[];
  readonly changes: readonly SetChange[];
  readonly segments: number;
}): Uint8Array {
  const { chainId, patient, changes } = init;
  const grants = init.grants.map(grantSegmentToCbor);
  const members = {
    format: 'phr-mesh-audit',
    version: 2,
    chainId,
    patient,
    grants,
    ...setChangesField(changes),
  };
  return encodeCborPreamble(members, 'segments', init.segments);
}

export const encodeAuditSegment = ({ header, certificate, proof, first, count }: AuditSegment): Uint8Array =>
  encode({ header, certificate, proof, first, count });

/** The state keys that a segment proves, in request order. */
export function auditSegmentKeys(patient: Uint8Array, first: number, count: number): Uint8Array[] {
  const lines = Array.from({ length: count }, (_, i) => stateKeys.audit(patient, first + i));
  return first === 0 ? [stateKeys.auditCount(patient), ...lines] : lines;
}
