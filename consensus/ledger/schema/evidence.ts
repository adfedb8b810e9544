/** Evidence that a node misbehaved. */
import {
  ACCESS_ITEMS_MAX,
  EVIDENCE_BYTES_MAX,
  KEY_REQUEST_ITEMS_MAX,
  PROXY_PAYLOAD_BYTES_MAX,
} from '../bounds.ts';
import { bytesShape, idShape, integerShape, oneOf } from '../shape.ts';
import { at, type EntryOf } from './entry.ts';
import { heightShape, signatureShape, type Id } from './field.ts';
import { kind, type BodyOf } from './kind.ts';
import { PERSON_ROLES } from './person.ts';
import { RULES } from './rule-versions.ts';

const by = ['doctor', 'researcher', 'administrator', 'auditor'] as const;

export const EVIDENCE_KINDS = {
  /** `votes`: canonical `[vote, vote]` as validators exchange them. */
  'evidence.equivocation': kind({ by, body: { votes: bytesShape(1, EVIDENCE_BYTES_MAX) } }),
  /** A proxy's signed answer as it was received, and the index of the invalid item. */
  'evidence.proxy': kind({
    by,
    body: {
      payload: bytesShape(1, PROXY_PAYLOAD_BYTES_MAX),
      signature: signatureShape,
      item: integerShape(0, ACCESS_ITEMS_MAX - 1),
    },
  }),
  /** A node's signed answer to the sender's key request, whose proof fails. */
  'evidence.unlock': kind({
    by: PERSON_ROLES,
    since: RULES.networkKey,
    body: {
      request: idShape,
      node: idShape,
      answer: bytesShape(1, 64 + 32 * KEY_REQUEST_ITEMS_MAX),
      signature: signatureShape,
    },
  }),
};
export type ProxyEvidenceBody = BodyOf<(typeof EVIDENCE_KINDS)['evidence.proxy']>;

export const EVIDENCE_STATE = {
  /**
   * A node's fault; `slot` identifies the incident. `transaction` is the hash of the transaction that holds the proof,
   * or of an evidence item in a block. In the second case the reporter is the node that proposed the block.
   */
  evidence: at<[node: Id, slot: Id]>('evidence', 2).holds(512, {
    node: idShape,
    kind: oneOf(['equivocation', 'proxy']),
    reporter: idShape,
    transaction: idShape,
    height: heightShape,
  }),
};
export type EvidenceEntry = EntryOf<typeof EVIDENCE_STATE.evidence>;
export const readEvidence = EVIDENCE_STATE.evidence.read;
