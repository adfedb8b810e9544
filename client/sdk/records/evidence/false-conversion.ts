import { decode, encode, expectInteger, expectMap, toHex, type Backend } from '#crypto';
import { ACCESS_ITEMS_MAX, type Genesis } from '#consensus/ledger';
import {
  assertProof,
  encodeProofEnvelope,
  expectProofBytes,
  PROOF_FILE_BYTES_MAX,
  resolveInstitutionName,
  verifyProofEnvelope,
  type CheckedProof,
} from '#node/api';
import { authenticateProxyAnswer, judgeProxyAnswer } from '../../keys/threshold/verify-conversion.ts';
import { accessProofToCbor, parseAccessProof, verifyAccessProof, type AccessProof } from './access-proof.ts';

/**
 * Evidence that a node signed a conversion with an invalid proof, in response to a committed access request.
 */
export interface FalseConversion {
  readonly node: Uint8Array;
  /** The node's name. It comes from the genesis or, for a later member, from a proof in the file. */
  readonly nodeName: string;
  readonly access: Uint8Array;
  /** The index of the first item of the access request whose conversion is false. */
  readonly item: number;
  readonly height: number;
}

/**
 * Encodes the evidence file for a false conversion.
 * @throws ClientError `proof-invalid` if the answer is not provably false
 */
export function encodeFalseConversion(
  backend: Backend,
  genesis: Genesis,
  access: AccessProof,
  answer: Uint8Array,
): Uint8Array {
  const { access: converted } = verifyAccessProof(backend, genesis, access);
  const signed = authenticateProxyAnswer(backend, converted, answer);
  const verdict = signed === undefined ? undefined : judgeProxyAnswer(backend, converted, signed);
  assertProof(verdict?.kind === 'false', 'no lie');
  const proof = encode({ access: accessProofToCbor(access), answer, item: verdict.item });
  const { facts } = checkFalseConversion(backend, genesis, proof);
  return encodeProofEnvelope('phr-mesh-false-conversion', facts, proof);
}

/**
 * Verifies, offline, the evidence that a node signed a false conversion.
 * @throws ClientError `input-invalid`, `proof-invalid`.
 */
export function verifyFalseConversion(
  backend: Backend,
  genesis: Uint8Array,
  file: Uint8Array,
): FalseConversion {
  return verifyProofEnvelope('phr-mesh-false-conversion', { genesis, file }, (known, proof) =>
    checkFalseConversion(backend, known, proof),
  );
}

function checkFalseConversion(
  backend: Backend,
  genesis: Genesis,
  proof: Uint8Array,
): CheckedProof<FalseConversion> {
  const map = expectMap(decode(proof, PROOF_FILE_BYTES_MAX), ['access', 'answer', 'item'], 'evidence');
  const { access, block } = verifyAccessProof(backend, genesis, parseAccessProof(map.access));
  const answer = authenticateProxyAnswer(backend, access, expectProofBytes(map.answer));
  assertProof(answer !== undefined, 'an answer that its proxy did not sign');
  const verdict = judgeProxyAnswer(backend, access, answer);
  const item = expectInteger(map.item, 0, ACCESS_ITEMS_MAX - 1, 'item');
  assertProof(verdict.kind === 'false' && verdict.item === item, 'no lie');
  const nodeName = resolveInstitutionName(genesis, answer.node, access.holders);
  const value = { node: answer.node, nodeName, access: access.id, item, height: block.height };
  const facts = {
    network: genesis.name,
    proxy: nodeName,
    access: toHex(access.id),
    item,
    height: block.height,
    time: new Date(block.time).toISOString(),
  };
  return { value, facts, proof };
}
