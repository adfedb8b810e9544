import { expectMap } from '#crypto';
import { provenReader, verifyProof, type Get, type ValidatorHistory } from '#consensus/ledger';
import { expectProofBytes } from './assert-proof.ts';

/** Prepares state evidence for encoding as canonical DAG-CBOR. */
export const stateEvidenceToCbor = ({ header, certificate, proof }: StateEvidence): object => ({
  header,
  certificate,
  proof,
});

/** Checks only the shape. @throws CryptoError `encoding`, ClientError `proof-invalid` */
export function parseStateEvidence(value: unknown): StateEvidence {
  const map = expectMap(value, ['header', 'certificate', 'proof'], 'state');
  return {
    header: expectProofBytes(map.header),
    certificate: expectProofBytes(map.certificate),
    proof: expectProofBytes(map.proof),
  };
}

/**
 * Verifies that a quorum certified the header, and returns a reader of its state. `entries` throws for a key
 * that the proof does not cover.
 * @throws LedgerError
 */
export function verifyStateEvidence(
  history: ValidatorHistory,
  { header, certificate, proof }: StateEvidence,
): { readonly height: number; entries(keys: readonly Uint8Array[]): Get } {
  const { height, stateRoot } = history.verifyHead(header, certificate);
  return { height, entries: (keys) => provenReader(verifyProof(stateRoot, proof, keys)) };
}

/** A state proof with its certified header. Anybody who has the genesis file can verify it. */
export interface StateEvidence {
  readonly header: Uint8Array;
  readonly certificate: Uint8Array;
  readonly proof: Uint8Array;
}
