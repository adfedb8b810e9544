import { decode, encode, expectList, expectMap, toHex, type Backend } from '#crypto';
import { INSTITUTIONS_MAX, type Genesis } from '#consensus/ledger';
import {
  authenticateProxyAnswer,
  isSameAccess,
  judgeProxyAnswer,
  type ConvertedAccess,
} from '../../keys/threshold/verify-conversion.ts';
import {
  assertProof,
  assertThresholdAnswers,
  encodeProofEnvelope,
  expectProofBytes,
  PROOF_FILE_BYTES_MAX,
  resolveInstitutionName,
  verifyProofEnvelope,
  type ProofFacts,
} from '#node/api';
import {
  accessProofToCbor,
  parseAccessProof,
  requestedRecordIds,
  verifyAccessProof,
  type AccessProof,
} from './access-proof.ts';

/**
 * The facts that a receipt proves to anybody who has the genesis: a delegate's access, and the nodes that
 * served it.
 */
export interface VerifiedReceipt {
  /** The id of the access request's transaction, which identifies its line in the patient's audit log. */
  readonly access: Uint8Array;
  /** The block that contains the request. `timeMs` is that block's time. */
  readonly height: number;
  readonly timeMs: number;
  readonly grant: Uint8Array;
  readonly patient: Uint8Array;
  readonly delegate: Uint8Array;
  readonly records: readonly Uint8Array[];
  /** The nodes whose conversions are in the receipt, each with a valid proof. */
  readonly proxies: readonly Uint8Array[];
  /** The nodes' names. They come from the genesis or, for later members, from proofs in the file. */
  readonly proxyNames: readonly string[];
  /** The height of the state which proves that the grant had not been revoked at the time of the access. */
  readonly provenAtHeight: number;
}

/**
 * Encodes the receipt of one access. It contains the request, its certificate and Merkle path, the grant, the
 * record headers, and a threshold of signed proxy answers ordered by share index.
 *
 * @param honest answers whose conversions the caller has verified under `access`. They are not verified again
 * if the proof is for that same access.
 * @throws ClientError `proof-invalid` if the inputs do not make a valid receipt
 */
export function encodeAccessReceipt(
  backend: Backend,
  genesis: Genesis,
  access: AccessProof,
  honest: { readonly access: ConvertedAccess; readonly answers: readonly Uint8Array[] },
): Uint8Array {
  const proof = encode({ access: accessProofToCbor(access), answers: [...honest.answers] });
  return encodeProofEnvelope(
    'phr-mesh-receipt',
    checkReceipt(backend, genesis, proof, honest.access).facts,
    proof,
  );
}

/**
 * Verifies the receipt of an access under a grant, offline.
 * @throws ClientError `input-invalid`, `proof-invalid`.
 */
export function verifyReceipt(backend: Backend, genesis: Uint8Array, file: Uint8Array): VerifiedReceipt {
  return verifyProofEnvelope('phr-mesh-receipt', { genesis, file }, (known, proof) =>
    checkReceipt(backend, known, proof),
  );
}

function checkReceipt(
  backend: Backend,
  genesis: Genesis,
  proof: Uint8Array,
  judgedUnder?: ConvertedAccess,
): { value: VerifiedReceipt; facts: ProofFacts; proof: Uint8Array } {
  const map = expectMap(decode(proof, PROOF_FILE_BYTES_MAX), ['access', 'answers'], 'receipt');
  const { access, block, provenAtHeight } = verifyAccessProof(backend, genesis, parseAccessProof(map.access));
  const isJudged = judgedUnder !== undefined && isSameAccess(judgedUnder, access);
  const answers = expectList(map.answers, 1, INSTITUTIONS_MAX, 'answers').map((value) => {
    const answer = authenticateProxyAnswer(backend, access, expectProofBytes(value));
    assertProof(answer !== undefined, 'an answer that its proxy did not sign');
    assertProof(
      isJudged || judgeProxyAnswer(backend, access, answer).kind === 'honest',
      'a conversion that is none',
    );
    return answer;
  });
  assertThresholdAnswers(answers, access.grant);
  const value: VerifiedReceipt = {
    access: access.id,
    height: block.height,
    timeMs: block.time,
    grant: access.grant.id,
    patient: access.grant.patient,
    delegate: access.grant.delegate,
    records: requestedRecordIds(access),
    proxies: answers.map(({ node }) => node),
    proxyNames: answers.map(({ node }) => resolveInstitutionName(genesis, node, access.holders)),
    provenAtHeight,
  };
  return { value, facts: receiptFacts(genesis, value), proof };
}

function receiptFacts(genesis: Genesis, receipt: VerifiedReceipt): ProofFacts {
  return {
    network: genesis.name,
    access: toHex(receipt.access),
    height: receipt.height,
    time: new Date(receipt.timeMs).toISOString(),
    patient: toHex(receipt.patient),
    delegate: toHex(receipt.delegate),
    grant: toHex(receipt.grant),
    records: receipt.records.map(toHex),
    proxies: [...receipt.proxyNames],
  };
}
