/** Appends a clinic's ordinary work to a stopped node, one transaction a block, with valid signatures and made-up records. */
import { randomBytes } from 'node:crypto';
import {
  decode,
  decodeRecordHeader,
  deriveCompartment,
  deriveNodeKeys,
  DOMAIN,
  encode,
  linkOf,
  recordIdOf,
  sealRecord,
  signTagged,
  writerKit,
  type Backend,
  type CID,
  type PersonKeys,
} from '#crypto';
import {
  chainIdOf,
  decodeGenesis,
  readNextSequence,
  readNonce,
  signTransaction,
  storedHashOf,
  type Bodies,
  type Transaction,
  type TransactionKind,
} from '#consensus/ledger';
import { dataLayout } from '#node/config';
import { LedgerApplication } from '#node/ledger/ledger-application.ts';
import { openBlockstore, openLedgerStore } from '#storage';
import type { DevnetPlan } from '../../../scripts/devnet/plan.ts';
import { seededNodeRoot, seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';
import { certify, silent } from '../ledger/long-chain.ts';

const PATIENTS = 8;
/** The records that each of the six access reports of an opening names. */
const OPENING = [0, 0, 1, 13, 64, 6];

interface Clinic {
  readonly backend: Backend;
  readonly plan: DevnetPlan;
  readonly genesis: Uint8Array;
  readonly dataDir: string;
}

const random = (bytes: number): Uint8Array => new Uint8Array(randomBytes(bytes));
const many = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));

/** Every second opening saves a note, and every seventh brings ten results and a checkpoint. Returns the height. */
export async function addOpenings(clinic: Clinic, openings: number): Promise<number> {
  const { backend, plan } = clinic;
  const genesis = decodeGenesis(clinic.genesis);
  const chainId = chainIdOf(genesis);
  const nodes = plan.nodes.map(({ name }) => deriveNodeKeys(backend, seededNodeRoot(plan.seed, name)));
  const store = openLedgerStore(dataLayout(clinic.dataDir).ledger);
  const application = new LedgerApplication({
    backend: { ...backend, signatures: { ...backend.signatures, verify: () => true } },
    genesis,
    chainId,
    store,
    now: Date.now,
    logger: silent,
    rulesKnownBy: () => undefined,
  });
  const get = (key: Uint8Array) => application.state.get(key);
  const send = async <K extends TransactionKind>(keys: PersonKeys, kind: K, body: Bodies[K]) => {
    const { height, hash, time, certificate } = application.head();
    const envelope = { version: 1, chainId, sender: keys.id, nonce: readNonce(get, keys.id) };
    const transaction = { ...envelope, expiresAtHeight: height + 1000, kind, body } as Transaction;
    const admission = application.mempool.admit(
      signTransaction(backend, transaction, keys.sign.secretKey),
      true,
    );
    if (admission.kind !== 'new') throw new Error(JSON.stringify(admission));
    const next = { height: height + 1, parentHash: hash, proposer: 0, lastCommit: certificate };
    const block = application.build({ ...next, time: time + 1 });
    await application.commit(block, certify(backend, nodes, application, block));
  };
  const blocks: { cid: CID; bytes: Uint8Array }[] = [];
  const put = (codec: 'raw' | 'dag-cbor', bytes: Uint8Array): CID => {
    blocks.push({ cid: linkOf(codec, bytes), bytes });
    return blocks.at(-1)!.cid;
  };
  const administrator = seededPersonKeys(backend, plan.seed, plan.nodes[0]!.administrators[0]!);
  const { template, bodyLength } = await sampleHeader(backend, administrator);
  const report = (keys: PersonKeys, count: number) =>
    send(keys, 'access.report', {
      patient: keys.id,
      records: many(count, () => random(32)),
      action: count > 0 ? 'open' : 'search',
    });
  const save = async (keys: PersonKeys, entries: number) => {
    const patient = keys.id;
    for (const count of [entries, 1]) {
      const records = many(count, (i) => ({
        nonce: random(32),
        header: put('dag-cbor', encode({ ...template, body: put('raw', random(bodyLength)) })),
        sequence: readNextSequence(get, patient, patient) + i,
        previous: null,
        tags: [random(16), ...many(15, () => random(8))],
      }));
      const ids = records.map(({ nonce, header }) => ({
        recordId: recordIdOf(patient, patient, nonce),
        header,
      }));
      const receipts = nodes.slice(0, 3).map(({ id, validator }) => ({
        node: id,
        signature: signTagged(
          backend,
          DOMAIN.receipt,
          storedHashOf(chainId, patient, ids),
          validator.secretKey,
        ),
      }));
      await send(keys, 'record.anchor', { patient, records, receipts, kitSerial: 0 });
    }
    await report(keys, 0);
  };

  const patients = many(PATIENTS, (i) => seededPersonKeys(backend, plan.seed, `patient ${i}`));
  for (const keys of application.height === 0 ? patients : []) {
    await send(keys, 'person.register', {
      role: 'patient',
      home: nodes[0]!.id,
      keys: keys.publicKeys,
      profile: null,
    });
    await send(administrator, 'person.approve', { person: keys.id, reason: null });
  }
  for (let i = 0; i < openings; i += 1) {
    const keys = patients[i % PATIENTS]!;
    for (const count of OPENING) await report(keys, count);
    if (i % 2 === 0) await save(keys, 2);
    if (i % 7 !== 0) continue;
    await save(keys, 10);
    await send(keys, 'checkpoint.set', {
      patient: keys.id,
      kitSerial: 0,
      erasures: 0,
      block: put('raw', random(8000)),
    });
  }
  store.close();
  await using packs = await openBlockstore(dataLayout(clinic.dataDir).blocks);
  await packs.putBatch(blocks);
  return application.height;
}

async function sampleHeader(backend: Backend, { id, sign }: PersonKeys) {
  const compartment = deriveCompartment(backend, id, {
    category: 'laboratory',
    generation: 0,
    period: '2026-01',
  });
  const { header } = await sealRecord(backend, {
    chainId: id,
    recordId: id,
    patient: id,
    sequence: 0,
    previous: null,
    writer: { id, secretKey: sign.secretKey },
    slots: [writerKit(backend, compartment, id, 0)],
    plaintext: new Uint8Array(1500),
  });
  return {
    template: decode(header, header.length) as object,
    bodyLength: decodeRecordHeader(header).bodyLength,
  };
}
