import { equalBytes, fromBase64Url, toBase64Url, toHex, utf8 } from '#crypto';
import { decodeGenesis, type Genesis } from '#consensus/ledger';
import { assertProof } from './assert-proof.ts';
import { ClientError, toProofError } from '../client-error.ts';

/** What a file shows to anybody who has the genesis. */
export const PROOF_FORMATS = [
  /** One delegated access: who, what, when, under which grant, and what the proxies did for it. */
  'phr-mesh-receipt',
  /** One emergency: who asked, who vouched, and which institutions released what to whom. */
  'phr-mesh-emergency-receipt',
  /** A proxy's signed answer that its own proof does not support. */
  'phr-mesh-false-conversion',
  /** Two certified blocks of one height. */
  'phr-mesh-two-certificates',
] as const;
export type ProofFormat = (typeof PROOF_FORMATS)[number];

/** What the file says of itself in words: computed again from the proof by whoever verifies. */
export type ProofFacts = Readonly<Record<string, string | number | readonly string[]>>;

/** 64 items of an access request with their headers, a proof, and the answers of 64 proxies, in base64url. */
export const PROOF_FILE_BYTES_MAX = 8 * 1024 * 1024;

/** The file: one line of JSON, the same bytes for the same facts and proof. `proof` is canonical DAG-CBOR. */
export function encodeProofEnvelope(format: ProofFormat, facts: ProofFacts, proof: Uint8Array): Uint8Array {
  return utf8(`${JSON.stringify({ format, version: 1, facts, proof: toBase64Url(proof) })}\n`);
}

/** Format and proof of a file; says nothing of its truth. @throws ClientError `input-invalid` */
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
 * Verifies a file of one format. The proof is checked by `check`, which also says what it shows; the file must then be,
 * byte for byte, the one that frames exactly that: no byte of it is without a meaning.
 * @throws ClientError `input-invalid` for something else than such a file, `proof-invalid`.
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

/** Answers of enough institutions, each once: in the order of their share indices, so that a proof has one form. */
export function assertThresholdAnswers(
  answers: readonly { readonly index: number }[],
  { threshold }: { readonly threshold: number },
): void {
  const isOrdered = answers.every(({ index }, i) => i === 0 || index > (answers[i - 1]?.index ?? 0));
  assertProof(isOrdered, 'order of the answers');
  assertProof(answers.length >= threshold, 'fewer institutions than the threshold');
}

/** Name of an institution, of the genesis or of the holders given; its id when it is neither. */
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
