import { DOMAIN, encode, hash, type Backend } from '#crypto';
import {
  ACCESS_ITEMS_MAX,
  BLOCK_EVIDENCE_BYTES_MAX,
  EVIDENCE_BYTES_MAX,
  PROXY_PAYLOAD_BYTES_MAX,
  SIGNATURE_BYTES,
} from './bounds.ts';
import { equivocationOf, falseConversionOf, type Fault } from './evidence.ts';
import { LedgerError, type RefusalCode } from './ledger-error.ts';
import { validatorsAt } from './membership.ts';
import type { Overlay } from './overlay.ts';
import { append, type BlockContext } from './rules/rule.ts';
import { readEvidence, STATE, type EvidenceEntry, type Get, type ProxyEvidenceBody } from './schema/index.ts';
import { bytesShape, decodeShape, integerShape, listShape, oneOf, ShapeError } from './shape.ts';

/** Evidence that a node puts into a block itself. It carries the same proofs as the `evidence.*` transactions. */
export type NodeEvidence =
  | { readonly kind: 'equivocation'; readonly votes: Uint8Array }
  | ({ readonly kind: 'proxy' } & ProxyEvidenceBody);

/** A block's evidence items. The reporter is the node that proposed the block. */
export interface EvidenceOfBlock {
  readonly reporter: Uint8Array;
  readonly items: readonly Uint8Array[];
}

export const NO_EVIDENCE: EvidenceOfBlock = { reporter: new Uint8Array(32), items: [] };

const KINDS = ['equivocation', 'proxy'] as const;

/** Encodes evidence in the canonical form that blocks and gossip carry. */
export function encodeNodeEvidence(evidence: NodeEvidence): Uint8Array {
  return evidence.kind === 'equivocation'
    ? encode([evidence.kind, evidence.votes])
    : encode([evidence.kind, evidence.payload, evidence.signature, evidence.item]);
}

/** Decodes an evidence item. Returns undefined if the bytes are malformed. */
export function decodeNodeEvidence(bytes: Uint8Array): NodeEvidence | undefined {
  try {
    return decodeShape('transaction-malformed', bytes, BLOCK_EVIDENCE_BYTES_MAX, (value) => {
      const fields = listShape((field: unknown) => field, 2, 4)(value, 'evidence');
      const kind = oneOf(KINDS)(fields[0], 'kind');
      if (fields.length !== (kind === 'equivocation' ? 2 : 4)) throw new ShapeError('evidence');
      if (kind === 'equivocation')
        return { kind, votes: bytesShape(1, EVIDENCE_BYTES_MAX)(fields[1], 'votes') };
      return {
        kind,
        payload: bytesShape(1, PROXY_PAYLOAD_BYTES_MAX)(fields[1], 'payload'),
        signature: bytesShape(SIGNATURE_BYTES)(fields[2], 'signature'),
        item: integerShape(0, ACCESS_ITEMS_MAX - 1)(fields[3], 'item'),
      };
    });
  } catch (error) {
    if (error instanceof LedgerError) return undefined;
    throw error;
  }
}

/**
 * The fault that an evidence item proves in this state, or undefined if it proves none. It may still prove one later,
 * once the access request that it refers to is committed.
 */
export function faultOf(
  backend: Backend,
  get: Get,
  { chainId }: Pick<BlockContext, 'chainId'>,
  bytes: Uint8Array,
): (Fault & { readonly kind: EvidenceEntry['kind'] }) | undefined {
  const evidence = decodeNodeEvidence(bytes);
  if (evidence === undefined) return undefined;
  const fault =
    evidence.kind === 'equivocation'
      ? equivocationOf(backend, chainId, (height) => validatorsAt(get, height), evidence.votes)
      : falseConversionOf(backend, get, chainId, evidence);
  return fault && { ...fault, kind: evidence.kind };
}

/** Checks that an evidence item proves a fault that the ledger has not recorded yet. */
export function checkEvidence(
  backend: Backend,
  get: Get,
  context: Pick<BlockContext, 'chainId'>,
  bytes: Uint8Array,
): { readonly ok: true; readonly fault: Fault } | { readonly ok: false; readonly code: RefusalCode } {
  const fault = faultOf(backend, get, context, bytes);
  if (fault === undefined) return { ok: false, code: 'evidence-invalid' };
  const isKnown = readEvidence(get, fault.node, fault.slot) !== undefined;
  return isKnown ? { ok: false, code: 'evidence-known' } : { ok: true, fault };
}

/**
 * Records a block's evidence, before its transactions run. Returns the refusal code of the first invalid or known item.
 */
export function recordEvidence(
  backend: Backend,
  state: Overlay,
  context: BlockContext,
  { reporter, items }: EvidenceOfBlock,
): RefusalCode | undefined {
  for (const bytes of items) {
    const fault = faultOf(backend, state.get, context, bytes);
    if (fault === undefined) return 'evidence-invalid';
    const { node, slot, kind } = fault;
    if (readEvidence(state.get, node, slot) !== undefined) return 'evidence-known';
    const transaction = hash(DOMAIN.evidence, bytes);
    const entry = { node, kind, reporter, transaction, height: context.height };
    STATE.evidence.write(state, node, slot, entry);
    append(state, 'evidence-of', node, transaction);
  }
  return undefined;
}
