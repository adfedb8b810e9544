import { equalBytes, fromBase64Url, toBase64Url, toHex, utf8 } from '#crypto';
import { decodeGenesis, type Genesis } from '#consensus/ledger';
import { assertProof } from './assert-proof.ts';
import { ClientError, toProofError } from '../client-error.ts';

/** The kinds of proof file. Anybody who has the genesis can verify one. */
export const PROOF_FORMATS = [
  /** One delegated access: who opened what and when, under which grant, and the proxies' answers. */
  'phr-mesh-receipt',
  /** One emergency: who requested it, who countersigned it, and which institutions released what to whom. */
  'phr-mesh-emergency-receipt',
  /** A proxy's signed answer with an invalid conversion proof. */
  'phr-mesh-false-conversion',
  /** Two certified blocks at the same height. */
  'phr-mesh-two-certificates',
] as const;
export type ProofFormat = (typeof PROOF_FORMATS)[number];

/** A file's human-readable summary. The verifier recomputes it from the proof. */
export type ProofFacts = Readonly<Record<string, string | number | readonly string[]>>;

/**
 * Maximum size of a proof file: enough for an access request's 64 items with their headers, a proof and 64
 * proxies' answers, in base64url.
 */
export const PROOF_FILE_BYTES_MAX = 8 * 1024 * 1024;

/** Encodes a proof file deterministically, as one line of JSON. `proof` is canonical DAG-CBOR. */
export function encodeProofEnvelope(format: ProofFormat, facts: ProofFacts, proof: Uint8Array): Uint8Array {
  return utf8(`${JSON.stringify({ format, version: 1, facts, proof: toBase64Url(proof) })}\n`);
}

/** Reads a file's format and proof without verifying them. @throws ClientError `input-invalid` */
export function readProofFile(file: Uint8Array): { format: ProofFormat; proof: Uint8Array } {
  try {
    if (file.length > PROOF_FILE_BYTES_MAX) throw new RangeError('too large');
    const value: unknown = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(file));
    if (typeof value === 'object' && value !== null && 'format' in value && 'proof' in value) {
      const format = PROOF_FORMATS.find((known) => known === value.format);
      if (format && typeof value.proof === 'string') return { format, proof: fromBase64Url(value.proof) };
    }
  } catch (cause) {
    throw new ClientError('input-invalid', { what: 'not a proof file' }, { cause });
  }
  throw new ClientError('input-invalid', { what: 'not a proof file' });
}

/**
 * Verifies a proof file of the given format. `check` verifies the proof and returns its facts. The file must
 * then equal their encoding byte for byte, so that it contains nothing unverified.
 * @throws ClientError `input-invalid` if it is not a file of this format, `proof-invalid`
 */
export function verifyProofEnvelope<T>(
  format: ProofFormat,
  init: { genesis: Uint8Array; file: Uint8Array },
  check: (genesis: Genesis, proof: Uint8Array) => { value: T; facts: ProofFacts; proof: Uint8Array },
): T {
  const read = readProofFile(init.file);
  if (read.format !== format) throw new ClientError('input-invalid', { what: 'another kind of file' });
  const genesis = decodeGenesis(init.genesis);
  let checked: ReturnType<typeof check>;
  try {
    checked = check(genesis, read.proof);
  } catch (cause) {
    throw toProofError(format, cause);
  }
  if (!equalBytes(encodeProofEnvelope(format, checked.facts, checked.proof), init.file))
    throw new ClientError('proof-invalid', { what: 'the file says something else than its proof' });
  return checked.value;
}

/**
 * Requires a threshold of answers in strictly increasing order of share index, so that a proof is canonical.
 */
export function assertThresholdAnswers(
  answers: readonly { readonly index: number }[],
  { threshold }: { readonly threshold: number },
): void {
  const isOrdered = answers.every(({ index }, i) => i === 0 || index > (answers[i - 1]?.index ?? 0));
  assertProof(isOrdered, 'order of the answers');
  assertProof(answers.length >= threshold, 'fewer institutions than the threshold');
}

/** Looks up an institution's name in the genesis and in `holders`. Falls back to its id in hex. */
export function resolveInstitutionName(
  genesis: Genesis,
  node: Uint8Array,
  holders: readonly { readonly id: Uint8Array; readonly name: string }[] = [],
): string {
  return [...genesis.institutions, ...holders].find(({ id }) => equalBytes(id, node))?.name ?? toHex(node);
}

export interface CheckedProof<T> {
  readonly value: T;
  readonly facts: ProofFacts;
  readonly proof: Uint8Array;
}
