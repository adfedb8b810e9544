/**
 * Fork evidence: a file that proves that two blocks were certified at one height. Anybody who has the genesis
 * can verify it.
 */
import { decode, encode, equalBytes, expectList, expectMap, toHex, type Backend } from '#crypto';
import { decodeCertificate, decodeHeader, hashHeader, signersOf, termOf } from '#consensus';
import {
  readInstitution,
  stateKeys,
  verifyHead,
  type Genesis,
  type SetChange,
  type ValidatorHistory,
} from '#consensus/ledger';
import { assertProof, expectProofBytes } from './assert-proof.ts';
import {
  buildValidatorHistory,
  parseSetChanges,
  setChangesField,
  setChangesFieldKeys,
} from './validator-set-changes.ts';
import {
  encodeProofEnvelope,
  PROOF_FILE_BYTES_MAX,
  resolveInstitutionName,
  verifyProofEnvelope,
  type CheckedProof,
} from './proof-file.ts';
import {
  parseStateEvidence,
  stateEvidenceToCbor,
  verifyStateEvidence,
  type StateEvidence,
} from './state-evidence.ts';

/** Evidence that two blocks were certified at the same height. */
export interface TwoCertificates {
  readonly height: number;
  /** Hashes of the two blocks. */
  readonly blocks: readonly [Uint8Array, Uint8Array];
  /**
   * The validators that signed both blocks. Their number exceeds the number of faults that the network
   * tolerates.
   */
  readonly signedBoth: readonly Uint8Array[];
  /**
   * Their names, in the same order. A name comes from the genesis, or from a proof in the file for a member
   * that joined later; without either, it is the id in hex. Only the ids are bound by the signatures. A name
   * comes from certified state, which a quorum that signs two blocks could have falsified.
   */
  readonly signedBothNames: readonly string[];
}

/** A block's header and certificate, as a node encodes them. */
export interface EncodedHead {
  readonly header: Uint8Array;
  readonly certificate: Uint8Array;
}

/** Two certified heads at the same height. */
export type ForkHeads = readonly [EncodedHead, EncodedHead];

/** The supporting data in a fork proof. */
export interface ForkContext {
  /** The validator changes from the genesis to the heads. */
  readonly changes?: readonly SetChange[];
  /** A state proof of the institutions that `unnamedSigners` returns, in the same order. */
  readonly names?: StateEvidence;
}

/**
 * The signers of both heads that are not in the genesis. `ForkContext.names` must prove their names.
 * @throws ClientError `proof-invalid`
 */
export function unnamedSigners(
  backend: Backend,
  genesis: Genesis,
  heads: ForkHeads,
  changes: readonly SetChange[],
): Uint8Array[] {
  const { value } = checkTwoCertificates(backend, genesis, forkProof(heads, { changes }));
  return nonGenesisIds(genesis, value.signedBoth);
}

function forkProof(heads: ForkHeads, { changes = [], names }: ForkContext): Uint8Array {
  return encode({
    heads: heads.map(({ header, certificate }) => ({ header, certificate })),
    ...setChangesField(changes),
    ...(names && { names: stateEvidenceToCbor(names) }),
  });
}

/**
 * Encodes the proof of a fork.
 * @throws ClientError `proof-invalid` unless the heads are two certified blocks at one height
 */
export function encodeTwoCertificates(
  backend: Backend,
  genesis: Genesis,
  heads: ForkHeads,
  context: ForkContext = {},
): Uint8Array {
  const proof = forkProof(heads, context);
  const { facts } = checkTwoCertificates(backend, genesis, proof);
  return encodeProofEnvelope('phr-mesh-two-certificates', facts, proof);
}

/**
 * Verifies, offline, the evidence that two blocks of one height were certified.
 * @throws ClientError `input-invalid`, `proof-invalid`.
 */
export function verifyTwoCertificates(
  backend: Backend,
  genesis: Uint8Array,
  file: Uint8Array,
): TwoCertificates {
  return verifyProofEnvelope('phr-mesh-two-certificates', { genesis, file }, (known, proof) =>
    checkTwoCertificates(backend, known, proof),
  );
}

function checkTwoCertificates(
  backend: Backend,
  genesis: Genesis,
  proof: Uint8Array,
): CheckedProof<TwoCertificates> {
  const decoded = decode(proof, PROOF_FILE_BYTES_MAX);
  const map: Readonly<Record<string, unknown>> = expectMap(
    decoded,
    ['heads', ...setChangesFieldKeys(decoded), ...namesFieldKeys(decoded)],
    'evidence',
  );
  const changes = parseSetChanges(decoded);
  const heads = expectList(map['heads'], 2, 2, 'heads').map((value) => {
    const head = expectMap(value, ['header', 'certificate'], 'head');
    const [bytes, certificate] = [expectProofBytes(head.header), expectProofBytes(head.certificate)];
    // Ignore later changes: a forked block at a set's last height may name a different next set.
    const { height } = decodeHeader(bytes);
    const before = changes.filter((change) => decodeHeader(change.header).height < height);
    const header = verifyHead(backend, genesis, bytes, certificate, before);
    return { header, hash: hashHeader(header), certificate: decodeCertificate(certificate) };
  });
  const [first, second] = heads;
  assertProof(first !== undefined && second !== undefined, 'two heads');
  assertProof(first.header.height === second.header.height, 'two heights');
  assertProof(!equalBytes(first.hash, second.hash), 'one block twice');
  // After a restart by agreement, honest validators certify the abandoned heights again in a later term.
  assertProof(termOf(first.certificate.round) === termOf(second.certificate.round), 'two terms');
  const history = buildValidatorHistory(backend, genesis, changes);
  const validators = history.setAt(first.header.height);
  const others = new Set(signersOf(second.certificate.bitmap, validators.length));
  const both = (signersOf(first.certificate.bitmap, validators.length) ?? [])
    .filter((index) => others.has(index))
    .flatMap((index) => validators[index]?.id ?? []);
  const named = provenInstitutionNames(history, nonGenesisIds(genesis, both), map['names']);
  const names = both.map((id) => resolveInstitutionName(genesis, id, named));
  const value: TwoCertificates = {
    height: first.header.height,
    blocks: [first.hash, second.hash],
    signedBoth: both,
    signedBothNames: names,
  };
  const facts = {
    network: genesis.name,
    height: value.height,
    blocks: value.blocks.map(toHex),
    signedBoth: names,
  };
  return { value, facts, proof };
}

const namesFieldKeys = (value: unknown): string[] =>
  typeof value === 'object' && value !== null && 'names' in value ? ['names'] : [];

const nonGenesisIds = (genesis: Genesis, ids: readonly Uint8Array[]): Uint8Array[] =>
  ids.filter((id) => !genesis.institutions.some((institution) => equalBytes(institution.id, id)));

/** Reads the institutions from the file's state proof. Returns none if the file has no such proof. */
function provenInstitutionNames(
  history: ValidatorHistory,
  joined: readonly Uint8Array[],
  names: unknown,
): { id: Uint8Array; name: string }[] {
  if (names === undefined) return [];
  assertProof(joined.length > 0, 'names of nobody');
  const get = verifyStateEvidence(history, parseStateEvidence(names)).entries(
    joined.map(stateKeys.institution),
  );
  return joined.map((id) => {
    const institution = readInstitution(get, id);
    assertProof(institution !== undefined, 'a name');
    return institution;
  });
}
