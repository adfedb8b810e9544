import { randomBytes } from 'node:crypto';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  deriveNodeKeys,
  derivePersonKeys,
  DOMAIN,
  linkOf,
  recordIdOf,
  sha256,
  signTagged,
  utf8,
  type Backend,
  type CID,
  type NodeKeys,
  type PersonKeys,
} from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { bitmapOf, hashHeader, quorum, voteBytes, type Block, type CommitCertificate } from '#consensus';
import {
  chainIdOf,
  decodeGenesis,
  readNextSequence,
  signTransaction,
  storedHashOf,
  type Bodies,
  type Transaction,
  type TransactionKind,
} from '#consensus/ledger';
import { LedgerApplication } from '../../../node/ledger/ledger-application.ts';
import { openLedgerStore } from '#storage';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import type { DevnetPlan } from '../../../scripts/devnet/plan.ts';
import { genesisFile, prepareDevnet } from '../../../scripts/devnet/prepare.ts';
import { seededNodeRoot, seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';

const PATIENTS = 64;
/** The padded number of tags of a vital sign. */
const TAGS = 24;
const RECEIPTS = 2;
const LIFETIME_HEIGHTS = 50_000;
export const silent = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
};

/**
 * The headers of a patient's first two records. In the absent-node scenario, the first record is erased
 * during the absence.
 */
export const FIRST_HEADERS = [utf8('erased'), utf8('kept')] as const;

/**
 * Prepares devnet data from `makeChain` for every node except the first, which has no ledger. With `absence`,
 * the second node gets the ledger as it was before its absence. Returns the height.
 */
export async function prepareJoin(
  dataDir: string,
  plan: DevnetPlan,
  ledger: Pick<ChainInit, 'records' | 'together' | 'absence'>,
): Promise<number> {
  await prepareDevnet(dataDir, plan);
  const backend = await createNativeBackend();
  const genesis = new Uint8Array(readFileSync(genesisFile(dataDir)));
  const [, absent = '', directory = '', ...others] = plan.nodes.map(({ name }) =>
    join(nodeFiles(dataDir, name).data, 'ledger'),
  );
  const copyTo = (other: string): void => cpSync(directory, other, { recursive: true });
  const height = await makeChain({
    backend,
    plan,
    genesis,
    directory,
    ...ledger,
    leave: () => copyTo(absent),
  });
  for (const other of ledger.absence ? others : [absent, ...others]) copyTo(other);
  return height;
}

interface ChainInit {
  readonly backend: Backend;
  readonly plan: DevnetPlan;
  readonly genesis: Uint8Array;
  /** The directory to create for the ledger. */
  readonly directory: string;
  readonly records: number;
  /** Records per transaction; each block has one transaction from every patient. */
  readonly together: number;
  /** The blocks that an absent node misses: this many records, mixed with this many empty blocks. */
  readonly absence?: { readonly records: number; readonly idleBlocks: number };
  /** Called when the absence begins. */
  readonly leave?: () => void;
  /** Returns the header of the next record. By default, records link to nothing. */
  readonly nextHeader?: () => CID;
  readonly afterBlock?: () => Promise<void>;
}

/**
 * Builds a devnet's ledger as if its people had anchored this many records. Every signature is valid, but the
 * records themselves are not stored, which saves the time for encryption, replication and voting.
 */
export async function makeChain(init: ChainInit): Promise<number> {
  const { backend, plan, together } = init;
  const genesis = decodeGenesis(init.genesis);
  const chainId = chainIdOf(genesis);
  const nodes = plan.nodes.map(({ name }) => deriveNodeKeys(backend, seededNodeRoot(plan.seed, name)));
  const store = openLedgerStore(init.directory);
  let nowMs = genesis.timeMs;
  const application = new LedgerApplication({
    // All signatures are made here, so they need no verification.
    backend: { ...backend, signatures: { ...backend.signatures, verify: () => true } },
    genesis,
    chainId,
    store,
    now: () => nowMs,
    logger: silent,
    rulesKnownBy: () => undefined,
  });
  const nonces = new Map<PersonKeys, number>();

  const submit = <K extends TransactionKind>(keys: PersonKeys, kind: K, body: Bodies[K]): void => {
    const nonce = nonces.get(keys) ?? 0;
    nonces.set(keys, nonce + 1);
    const expiresAtHeight = application.height + LIFETIME_HEIGHTS;
    const transaction = {
      version: 1,
      chainId,
      sender: keys.id,
      nonce,
      expiresAtHeight,
      kind,
      body,
    } as Transaction;
    const wire = signTransaction(backend, transaction, keys.sign.secretKey);
    const admission = application.mempool.admit(wire, true);
    if (admission.kind !== 'new') throw new Error(JSON.stringify(admission));
  };

  const commit = async (): Promise<void> => {
    nowMs += 1000;
    const { height, hash, time, certificate } = application.head();
    const args = { height: height + 1, parentHash: hash, proposer: 0, lastCommit: certificate };
    const block = application.build({ ...args, time: Math.max(nowMs, time + 1) });
    await application.commit(block, certify(backend, nodes, application, block));
    await init.afterBlock?.();
  };

  const named: Uint8Array[] = [];
  const anchor = (patient: PersonKeys): void => {
    const next = readNextSequence((key) => application.state.get(key), patient.id, patient.id);
    const records = Array.from({ length: together }, (_, i) => ({
      nonce: new Uint8Array(randomBytes(32)),
      header:
        init.nextHeader?.() ??
        linkOf('dag-cbor', (named.length === 0 ? FIRST_HEADERS[i] : undefined) ?? randomBytes(32)),
      sequence: next + i,
      previous: null,
      tags: Array.from({ length: TAGS }, () => new Uint8Array(randomBytes(8))),
    }));
    if (named.length === 0) named.push(recordIdOf(patient.id, patient.id, records[0]?.nonce ?? patient.id));
    const stored = storedHashOf(
      chainId,
      patient.id,
      records.map(({ nonce, header }) => ({ recordId: recordIdOf(patient.id, patient.id, nonce), header })),
    );
    const receipts = nodes.slice(0, RECEIPTS).map(({ id, validator }) => ({
      node: id,
      signature: signTagged(backend, DOMAIN.receipt, stored, validator.secretKey),
    }));
    submit(patient, 'record.anchor', { patient: patient.id, records, receipts, kitSerial: 0 });
  };

  const patients = Array.from({ length: PATIENTS }, (_, i) =>
    derivePersonKeys(backend, sha256(utf8(`patient ${i}`))),
  );
  const [home] = nodes;
  const [administrator] = plan.nodes[0]?.administrators ?? [];
  if (home === undefined || administrator === undefined) throw new Error('no institution');
  const keys = seededPersonKeys(backend, plan.seed, administrator);
  nonces.set(keys, 1);
  for (const patient of patients)
    submit(patient, 'person.register', {
      role: 'patient',
      home: home.id,
      keys: patient.publicKeys,
      profile: null,
    });
  await commit();
  for (const { id } of patients) submit(keys, 'person.approve', { person: id, reason: null });
  await commit();
  let done = 0;
  const anchorUpTo = async (records: number): Promise<void> => {
    for (; done < records; done += PATIENTS * together) {
      for (const patient of patients) anchor(patient);
      await commit();
    }
  };
  const { absence } = init;
  await anchorUpTo(init.records - (absence?.records ?? 0));
  if (absence) init.leave?.();
  const [left, idleBlocks] = [done, absence?.idleBlocks ?? 0];
  for (let i = 0; i < idleBlocks; i += 1) {
    await anchorUpTo(left + ((init.records - left) * i) / idleBlocks);
    await commit();
  }
  await anchorUpTo(init.records);
  const [first = keys] = patients;
  if (absence) submit(first, 'record.erase', { patient: first.id, records: named });
  if (absence) await commit();
  store.close();
  return application.height;
}

/** Signs a block as a quorum of its validators would. */
export function certify(
  backend: Backend,
  nodes: readonly NodeKeys[],
  application: LedgerApplication,
  { header }: Block,
): CommitCertificate {
  const { chainId, height } = header;
  const blockHash = hashHeader(header);
  const message = voteBytes(chainId, 'commit', height, 0, blockHash);
  const signers = application.validatorsAt(height).slice(0, quorum(nodes.length));
  const signatures = signers.map(({ id }) => {
    const keys = nodes.find((node) => Buffer.from(node.id).equals(id));
    if (keys === undefined) throw new Error('a validator of another network');
    return signTagged(backend, DOMAIN.vote, message, keys.validator.secretKey);
  });
  const bitmap = bitmapOf([...signers.keys()], nodes.length);
  return { height, round: 0, blockHash, scheme: 1, bitmap, signatures };
}
