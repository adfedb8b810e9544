import { decode, encode, equalBytes, expectList, expectMap, toHex, type Backend } from '#crypto';
import {
  INSTITUTIONS_MAX,
  LedgerError,
  provenReader,
  readEmergency,
  readPerson,
  readSharing,
  readSignKeysAt,
  stateKeys,
  type Emergency,
  type EmergencyReason,
  type EmergencySharing,
  type Genesis,
  type Get,
  type Person,
  type SetChange,
  type ValidatorHistory,
} from '#consensus/ledger';
import {
  assertProof,
  assertThresholdAnswers,
  buildValidatorHistory,
  committedTransactionFields,
  decodeReleasePayload,
  encodeProofEnvelope,
  parseCommittedTransaction,
  parseSetChanges,
  parseStateEvidence,
  PROOF_FILE_BYTES_MAX,
  resolveInstitutionName,
  setChangesField,
  setChangesFieldKeys,
  stateEvidenceToCbor,
  verifyProofEnvelope,
  verifyReleaseAnswer,
  verifyStateEvidence,
  type CommittedTransaction,
  type ProofFacts,
  type StateEvidence,
  type UnverifiedRelease,
} from '#node/api';
import {
  fetchInclusionProof,
  isSignedBy,
  verifyInclusionProof,
} from '../../network/ledger/inclusion-proof.ts';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import {
  joinedHolders,
  shareHoldersOf,
  type HolderInstitution,
} from '../../keys/threshold/verify-conversion.ts';
import { uniqueIds } from '../../network/collections.ts';
/** The facts that an emergency receipt proves to anybody who has the genesis. */
export interface VerifiedEmergency {
  /** The id of the request's transaction, which identifies its line in the patient's audit log. */
  readonly emergency: Uint8Array;
  readonly patient: Uint8Array;
  readonly doctor: Uint8Array;
  readonly reason: EmergencyReason;
  readonly countersignedBy: Uint8Array;
  /** The block of the countersignature, and its time. */
  readonly height: number;
  readonly timeMs: number;
  readonly expiresAtMs: number;
  /** The records whose keys were released. Empty if only the index key was. */
  readonly records: readonly Uint8Array[];
  /** The institutions that signed a release of exactly these records. */
  readonly nodes: readonly Uint8Array[];
  /** The institutions' names. They come from the genesis or, for later members, from proofs in the file. */
  readonly nodeNames: readonly string[];
}

/** The committed request and countersignature, with the state entries that confirm them. */
export interface EmergencyProof {
  readonly request: CommittedTransaction;
  readonly countersignature: CommittedTransaction;
  readonly state: StateEvidence;
  /** The validator set changes from the genesis up to the heads in this proof. */
  readonly changes: readonly SetChange[];
}

function stateKeysOf(
  { id, patient, doctor, countersignedBy }: Emergency,
  joined: readonly Uint8Array[],
): Uint8Array[] {
  return [
    stateKeys.emergency(id),
    stateKeys.sharing(patient),
    stateKeys.person(doctor),
    stateKeys.person(countersignedBy ?? new Uint8Array(32)),
    ...[doctor, countersignedBy ?? new Uint8Array(32)].map(stateKeys.keyHistory),
    ...joined.map((node) => stateKeys.institution(node)),
  ];
}

/**
 * Fetches the proof of an open emergency. `joined` lists the deposit's holders that joined after the genesis.
 * The returned `sharesHeight` is the deposit's in the proven state. If `joined` was read for another one, the
 * proof does not cover the right holders.
 *
 * @throws ClientError `proof-invalid`
 */
export async function fetchEmergencyProof(
  connection: Connection,
  emergency: Emergency,
  joined: readonly Uint8Array[],
  options: CallOptions,
): Promise<{ proof: EmergencyProof; sharesHeight: number }> {
  const { id, height, countersignedHeight } = emergency;
  const request = await fetchInclusionProof(connection, height, ({ hash }) => equalBytes(hash, id), options);
  const countersignature = await fetchInclusionProof(
    connection,
    countersignedHeight ?? 0,
    ({ transaction: { kind, body } }) =>
      kind === 'emergency.countersign' && 'emergency' in body && equalBytes(body.emergency, id),
    options,
  );
  const { state } = connection;
  const { evidence, values } = await state.readWithEvidence(stateKeysOf(emergency, joined), options);
  const proof = { request, countersignature, state: evidence, changes: state.changes };
  return {
    proof,
    sharesHeight: readSharing(provenReader(values), emergency.patient)?.sharesHeight ?? 0,
  };
}

/** Encodes the receipt file. @throws ClientError `proof-invalid` if the inputs do not make a valid receipt */
export function encodeEmergencyReceipt(
  backend: Backend,
  genesis: Genesis,
  proof: EmergencyProof,
  answers: readonly UnverifiedRelease[],
): Uint8Array {
  const bytes = encode({
    request: committedTransactionFields(proof.request),
    countersignature: committedTransactionFields(proof.countersignature),
    state: stateEvidenceToCbor(proof.state),
    answers: answers.map(({ payload, signature }) => [payload, signature]),
    ...setChangesField(proof.changes),
  });
  return encodeProofEnvelope(
    'phr-mesh-emergency-receipt',
    checkEmergencyReceipt(backend, genesis, bytes).facts,
    bytes,
  );
}

/** Verifies the receipt of an emergency offline. @throws ClientError `input-invalid`, `proof-invalid`. */
export function verifyEmergencyReceipt(
  backend: Backend,
  genesis: Uint8Array,
  file: Uint8Array,
): VerifiedEmergency {
  return verifyProofEnvelope('phr-mesh-emergency-receipt', { genesis, file }, (known, proof) =>
    checkEmergencyReceipt(backend, known, proof),
  );
}

function checkEmergencyReceipt(
  backend: Backend,
  genesis: Genesis,
  proof: Uint8Array,
): { value: VerifiedEmergency; facts: ProofFacts; proof: Uint8Array } {
  const content = decode(proof, PROOF_FILE_BYTES_MAX);
  const fields = ['request', 'countersignature', 'state', 'answers', ...setChangesFieldKeys(content)];
  const map: Readonly<Record<string, unknown>> = expectMap(content, fields, 'receipt');
  const history = buildValidatorHistory(backend, genesis, parseSetChanges(content));
  const { emergency, sharing, block, holders } = checkLedger(backend, history, map);
  const answers = checkAnswers(backend, { emergency, sharing, holders }, map['answers']);
  const [first] = answers;
  assertProof(first !== undefined, 'an answer');
  const { id, patient, doctor, reason, countersignedBy, expiresAtMs } = emergency;
  assertProof(countersignedBy !== null && expiresAtMs !== null, 'a countersignature');
  const value: VerifiedEmergency = {
    emergency: id,
    patient,
    doctor,
    reason,
    countersignedBy,
    height: block.height,
    timeMs: block.time,
    expiresAtMs,
    records: uniqueIds(first.items.map(({ record }) => record)),
    nodes: answers.map(({ node }) => node),
    nodeNames: answers.map(({ node }) => resolveInstitutionName(genesis, node, holders)),
  };
  return { value, facts: { network: genesis.name, ...emergencyFacts(value) }, proof };
}

/**
 * Reads people's former keys, if the file proves them. Files of release 0.1.0 do not, so their signatures
 * must match the keys in the proven state.
 *
 * @throws LedgerError
 */
function formerKeysIfProven(formerKeys: () => Get): Get | undefined {
  try {
    return formerKeys();
  } catch (error) {
    if (error instanceof LedgerError && error.code === 'proof-invalid') return undefined;
    throw error;
  }
}

/**
 * Verifies that the doctor's request and another person's countersignature are both committed, and that the
 * state agrees.
 */
function checkLedger(backend: Backend, history: ValidatorHistory, map: Readonly<Record<string, unknown>>) {
  const asked = verifyInclusionProof(history, parseCommittedTransaction(map['request']));
  const countersigned = verifyInclusionProof(history, parseCommittedTransaction(map['countersignature']));
  const { transaction: request, hash: id } = asked.decoded;
  const { transaction: approval } = countersigned.decoded;
  assertProof(request.kind === 'emergency.request', 'not a request');
  assertProof(
    approval.kind === 'emergency.countersign' && equalBytes(approval.body.emergency, id),
    'not its countersignature',
  );
  const state = verifyStateEvidence(history, parseStateEvidence(map['state']));
  assertProof(state.height >= countersigned.block.height, 'a state before the countersignature');
  const { patient } = request.body;
  const keys = [
    stateKeys.emergency(id),
    stateKeys.sharing(patient),
    stateKeys.person(request.sender),
    stateKeys.person(approval.sender),
  ];
  const entries = (more: readonly Uint8Array[]): Get => state.entries([...keys, ...more]);
  const get = entries([]);
  const [emergency, sharing] = [readEmergency(get, id), readSharing(get, patient)];
  const [doctor, second] = [readPerson(get, request.sender), readPerson(get, approval.sender)];
  assertProof(emergency !== undefined && sharing !== undefined, 'absent from the state');
  assertProof(doctor !== undefined && second !== undefined, 'absent from the state');
  const then = formerKeysIfProven(() => entries([doctor, second].map(({ id }) => stateKeys.keyHistory(id))));
  const isSigned = ({ block, decoded }: typeof asked, { id, keys }: Person): boolean =>
    (then === undefined ? [keys.sign] : readSignKeysAt(then, id, block.height)).some((key) =>
      isSignedBy(backend, decoded, key),
    );
  assertProof(isSigned(asked, doctor), 'the doctor’s signature');
  assertProof(isSigned(countersigned, second), 'the countersigner’s signature');
  const { countersignedBy, countersignedHeight, height } = emergency;
  assertProof(equalBytes(emergency.doctor, doctor.id) && height === asked.block.height, 'the request');
  assertProof(
    countersignedBy !== null &&
      equalBytes(countersignedBy, second.id) &&
      countersignedHeight === countersigned.block.height &&
      !equalBytes(second.id, doctor.id) &&
      equalBytes(second.home, doctor.home),
    'the countersignature',
  );
  assertProof(equalBytes(sharing.id, emergency.sharing), 'the deposit');
  const joined = joinedHolders(history.genesis, sharing);
  const holders = shareHoldersOf(
    history.genesis,
    sharing,
    entries(joined.map(stateKeys.institution)),
    history.changes,
  );
  return { emergency, sharing, block: countersigned.block, holders };
}

function checkAnswers(
  backend: Backend,
  {
    emergency,
    sharing,
    holders,
  }: { emergency: Emergency; sharing: EmergencySharing; holders: readonly HolderInstitution[] },
  value: unknown,
): UnverifiedRelease[] {
  const answers = expectList(value, 1, INSTITUTIONS_MAX, 'answers').map((one) => {
    const [payload, signature] = expectList(one, 2, 2, 'answer');
    const answer = decodeReleasePayload(payload, signature);
    const node = holders.find(({ id }) => equalBytes(id, answer.node));
    assertProof(node !== undefined && node.index === answer.index, 'a node');
    assertProof(
      verifyReleaseAnswer(backend, answer, node.validatorKey),
      'an answer that its node did not sign',
    );
    assertProof(answer.ground === 'emergency' && equalBytes(answer.id, emergency.id), 'another emergency');
    assertProof(answer.height === emergency.countersignedHeight, 'the height');
    assertProof(answer.sharesHeight === sharing.sharesHeight, 'another share');
    assertProof(answer.view.height >= answer.height, 'a release before the countersignature');
    return answer;
  });
  const itemsOf = ({ items }: UnverifiedRelease): string =>
    items.map(({ record, slot }) => `${toHex(record)}/${slot}`).join();
  const [first] = answers;
  const areSame = answers.every((answer) => first !== undefined && itemsOf(answer) === itemsOf(first));
  assertProof(areSame, 'releases of different records');
  assertThresholdAnswers(answers, sharing);
  return answers;
}

/** A human-readable summary of what a receipt proves. */
export function emergencyFacts(receipt: VerifiedEmergency): ProofFacts {
  return {
    emergency: toHex(receipt.emergency),
    reason: receipt.reason,
    height: receipt.height,
    time: new Date(receipt.timeMs).toISOString(),
    until: new Date(receipt.expiresAtMs).toISOString(),
    patient: toHex(receipt.patient),
    doctor: toHex(receipt.doctor),
    countersignedBy: toHex(receipt.countersignedBy),
    records: receipt.records.map(toHex),
    institutions: [...receipt.nodeNames],
  };
}
