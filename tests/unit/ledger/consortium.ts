import {
  deriveNodeKeys,
  derivePersonKeys,
  DOMAIN,
  linkOf,
  recordIdOf,
  sha256,
  signTagged,
  toHex,
  utf8,
  type CID,
  type NodeKeys,
  type PersonKeys,
} from '#crypto';
import { createNativeBackend } from '#crypto/native';
import {
  applyTransactions,
  chainIdOf,
  decodeGenesis,
  defaultParameters,
  encodeGenesis,
  genesisState,
  nodesOf,
  hasNeverHadKeys,
  readKitSerial,
  readNextSequence,
  readNonce,
  readRunningGrant,
  RECOVERY_WINDOW_MS,
  signAdmission,
  signDeviceConsent,
  signKeyChange,
  signTransaction,
  storedHashOf,
  TransactionDecoder,
  epochAt,
  OBJECTION_WINDOW_MS,
  RULES,
  rulesAt,
  type Applied,
  type BlockContext,
  type Bodies,
  type Genesis,
  type LedgerState,
  type PersonRole,
  type StoredRecord,
  type Transaction,
  type TransactionKind,
} from '#consensus/ledger';
import { Overlay } from '../../../consensus/ledger/overlay.ts';
import { depositBody } from './deposit-body.ts';

/** A test consortium of four institutions with a ledger. Actors have names, and each transaction gets its own block. */
export const backend = await createNativeBackend();
export const INSTITUTIONS = ['north', 'east', 'south', 'west'] as const;
export type InstitutionName = (typeof INSTITUTIONS)[number];
export const GRANT_NONCE = 1;
export const START_MS = 1_790_000_000_000;
export const DAY_MS = 24 * 3_600_000;

// A backend without randomness, so that proofs of possession are the same in every run.
const steady = { ...backend, random: (length: number) => new Uint8Array(length) };
const people = new Map<string, PersonKeys>();
const nodes = new Map<string, NodeKeys>();

/** An actor's keys, derived deterministically from the name. */
export function person(name: string): PersonKeys {
  if (!people.has(name)) people.set(name, derivePersonKeys(steady, sha256(utf8(`person ${name}`))));
  return people.get(name)!;
}

/** Lets a name stand for an account whose id does not come from its keys, such as a patient who was enrolled with a card. */
export function nameAccount(name: string, id: Uint8Array): Uint8Array {
  people.set(name, { ...person(name), id });
  return id;
}

export function node(name: string): NodeKeys {
  const known = nodes.get(name) ?? deriveNodeKeys(backend, sha256(utf8(`node ${name}`)));
  nodes.set(name, known);
  return known;
}

export const id32 = (name: string): Uint8Array => sha256(utf8(name));
/**
 * Returns the id of a record that `anchor` created. For the standard records, `writer` and `patient` default
 * to the right people.
 */
export const recordId = (
  name: string,
  writer = { r2: 'gateway', t1: 'tom' }[name] ?? 'alice',
  patient = name === 't1' ? 'tom' : 'maria',
): Uint8Array => recordIdOf(person(patient).id, person(writer).id, id32(name));
/** The record ids and headers that an honest node signs a receipt for. */
export const storedOf = (
  records: readonly { nonce: Uint8Array; header: CID }[],
  sender: string,
  patient: string,
): StoredRecord[] =>
  records.map(({ nonce, header }) => ({
    recordId: recordIdOf(person(patient).id, person(sender).id, nonce),
    header,
  }));
export const tag16 = (name: string): Uint8Array => id32(`tag ${name}`).slice(0, 16);
/** A tag as it appears in an anchor. A name that begins with `~` gives a short tag. */
const shown = (name: string): Uint8Array => (name.startsWith('~') ? tag16(name).slice(0, 8) : tag16(name));
export const link = (name: string): CID => linkOf('dag-cbor', utf8(name));

export function genesisOf(name = 'test', version = 1, founders: readonly string[] = INSTITUTIONS): Genesis {
  const institutions = founders.map((institution) => {
    const { id, validator, seal } = node(institution);
    return {
      id,
      name: institution,
      validatorKey: validator.publicKey,
      sealKey: seal.publicKey,
      peerId: `peer-${institution}`,
      addresses: ['/ip4/127.0.0.1/tcp/4001'],
      administrators: [
        person(`${institution}-admin-1`).publicKeys,
        person(`${institution}-admin-2`).publicKeys,
      ],
    };
  });
  return decodeGenesis(
    encodeGenesis({
      version,
      name,
      timeMs: START_MS,
      parameters: defaultParameters(founders.length),
      institutions,
    }),
  );
}

/** A chain that grows by one block for each transaction that applies. */
export class Consortium {
  readonly genesis: Genesis;
  readonly chainId: Uint8Array;
  state: LedgerState;
  height = 0;
  timeMs = START_MS;
  lastFacts: object = {};
  last: Applied | undefined;
  readonly #decoder = new TransactionDecoder();

  constructor(genesis: Genesis = genesisOf()) {
    this.genesis = genesis;
    this.chainId = chainIdOf(genesis);
    this.state = genesisState(genesis);
  }

  readonly get = (key: Uint8Array): Uint8Array | undefined => this.state.get(key);

  /** The version of the rules for the next block. */
  get rules(): number {
    return rulesAt(this.get, this.height + 1);
  }

  fork(): Consortium {
    const copy = new Consortium(this.genesis);
    copy.state = this.state;
    copy.height = this.height;
    copy.timeMs = this.timeMs;
    return copy;
  }

  context(): BlockContext {
    return {
      chainId: this.chainId,
      genesis: this.genesis,
      height: this.height + 1,
      timeMs: this.timeMs + 1000,
    };
  }

  nonce(name: string): number {
    return readNonce(this.get, person(name).id);
  }

  /** Checks a transaction as a mempool would, using this node's cache of verified transactions. */
  check(wire: Uint8Array, verified: NonNullable<BlockContext['verified']>): string {
    const decode = (bytes: Uint8Array) => this.#decoder.decode(bytes);
    const applied = applyTransactions(backend, this.state, { ...this.context(), verified, decode }, [wire]);
    return applied.ok ? 'ok' : applied.code;
  }

  sign<K extends TransactionKind>(
    sender: string,
    kind: K,
    body: Bodies[K],
    changed: Partial<Transaction> = {},
  ): Uint8Array {
    const keys = person(sender);
    const transaction = {
      version: 1,
      chainId: this.chainId,
      sender: keys.id,
      nonce: readNonce(this.get, keys.id),
      expiresAtHeight: this.height + 100,
      kind,
      body,
      ...changed,
    } as Transaction;
    return signTransaction(backend, transaction, keys.sign.secretKey);
  }

  /** Applies wire transactions as one block. Returns 'ok', or a refusal code, in which case nothing changes. */
  apply(...transactions: Uint8Array[]): string {
    const context = this.context();
    const applied = applyTransactions(backend, this.state, context, transactions);
    if (!applied.ok) {
      this.lastFacts = applied.facts;
      return applied.code;
    }
    this.state = applied.state;
    this.height = context.height;
    this.timeMs = context.timeMs;
    this.last = applied;
    return 'ok';
  }

  send<K extends TransactionKind>(
    sender: string,
    kind: K,
    body: Bodies[K],
    changed: Partial<Transaction> = {},
  ): string {
    return this.apply(this.sign(sender, kind, body, changed));
  }

  /** Like `send`, but throws on a refusal. Returns the transaction's hash. */
  must<K extends TransactionKind>(sender: string, kind: K, body: Bodies[K]): Uint8Array {
    const result = this.send(sender, kind, body);
    if (result !== 'ok') throw new Error(`${kind} by ${sender}: ${result} ${JSON.stringify(this.lastFacts)}`);
    const event = this.last?.events[0];
    if (event === undefined) throw new Error('no event');
    return event.transaction;
  }

  register(name: string, role: PersonRole, home: InstitutionName): void {
    this.must(name, 'person.register', {
      role,
      home: node(home).id,
      keys: person(name).publicKeys,
      profile: null,
    });
  }

  /** Registers a person, and has as many administrators approve her as her role needs. */
  admit(name: string, role: PersonRole, home: InstitutionName): void {
    this.register(name, role, home);
    const needed = ['doctor', 'staff', 'administrator'].includes(role) ? 2 : 1;
    for (let i = 1; i <= needed; i++) {
      this.must(`${home}-admin-${i}`, 'person.approve', { person: person(name).id, reason: null });
    }
  }

  /** Signs a transaction of the kind that an institution's node sends. */
  signAsNode<K extends TransactionKind>(name: string, kind: K, body: Bodies[K]): Uint8Array {
    const { id: sender, validator } = node(name);
    const envelope = {
      version: 1,
      chainId: this.chainId,
      sender,
      nonce: readNonce(this.get, sender),
      expiresAtHeight: this.height + 100,
    };
    return signTransaction(backend, { ...envelope, kind, body } as Transaction, validator.secretKey);
  }

  /** Signs a node's report that it has no shares left to move. */
  finishResharing(name: string): Uint8Array {
    return this.signAsNode(name, 'reshare.finish', { epoch: epochAt(this.get, this.height + 1).number });
  }

  /** Erases a patient's account, after the wait that the rules in force ask of her. */
  eraseAccount(name: string): void {
    const patient = person(name).id;
    if (this.rules >= RULES.erasuresWait) {
      this.must(name, 'erasure.request', { patient, records: null });
      this.timeMs += OBJECTION_WINDOW_MS;
    }
    this.must(name, 'person.erase', { patient });
  }

  /** Makes a doctor a custodian of a patient. */
  assign(patient: string, doctor: string, home: InstitutionName): void {
    const body = { patient: person(patient).id, doctor: person(doctor).id };
    this.must(`${home}-admin-1`, 'assignment.create', body);
    this.must(patient, 'assignment.accept', body);
  }

  receipts(
    patient: Uint8Array,
    records: readonly StoredRecord[],
    by: readonly InstitutionName[] = ['north', 'south'],
  ) {
    const stored = storedHashOf(this.chainId, patient, records);
    return by.map((name) => ({
      node: node(name).id,
      signature: signTagged(backend, DOMAIN.receipt, stored, node(name).validator.secretKey),
    }));
  }

  /** An anchor of named records with their tags, at the next sequence numbers of the sender's lane. */
  anchor(sender: string, patient: string, records: Record<string, string[]>): Bodies['record.anchor'] {
    const patientId = person(patient).id;
    const next = readNextSequence(this.get, patientId, person(sender).id);
    const anchored = Object.entries(records).map(([name, tags], i) => ({
      nonce: id32(name),
      header: link(`header ${name}`),
      sequence: next + i,
      previous: null,
      tags: tags.map(shown),
    }));
    return {
      patient: patientId,
      records: anchored,
      receipts: this.receipts(patientId, storedOf(anchored, sender, patient)),
      kitSerial: readKitSerial(this.get, patientId),
    };
  }

  /** A person's new keys, derived from `newName`, with the new key's signature. */
  keyChange(name: string, newName: string): Bodies['person.rotate-keys'] {
    const { publicKeys, sign } = person(newName);
    const signature = signKeyChange(backend, this.chainId, person(name).id, publicKeys, sign.secretKey);
    return { keys: publicKeys, signature };
  }

  /** The enrolment of a named device, with its consent to belong to this patient. */
  device(patient: string, name: string): Bodies['device.enrol'] {
    const { publicKeys: keys, sign } = person(name);
    return {
      keys,
      signature: signDeviceConsent(backend, this.chainId, person(patient).id, keys, sign.secretKey),
    };
  }

  /** An emergency deposit. Its boxes are placeholders, because the ledger never sees their content. */
  deposit(patient: string, nonce = 1): Bodies['emergency.share'] {
    const shares = nodesOf(this.genesis).map(({ id }) => ({ node: id, box: link(`part ${toHex(id)}`) }));
    return depositBody(person(patient).id, nonce, shares);
  }

  /** A recovery deposit, which secret-shares a single scalar. */
  recoveryDeposit(patient: string, nonce = 1): Bodies['recovery.share'] {
    const body = this.deposit(patient, nonce);
    return { ...body, commitments: body.commitments.slice(0, 1) };
  }

  /** The application of a new institution, with two administrators of its own. */
  application(
    name: string,
    fromHeight = this.height + 50,
    lifetimeMs = 40 * DAY_MS,
    sealKey = node(name).seal.publicKey,
  ): Bodies['membership.admit'] {
    const { validator } = node(name);
    const applicant = {
      name,
      validatorKey: validator.publicKey,
      sealKey,
      peerId: `peer-${name}`,
      addresses: ['/ip4/127.0.0.1/tcp/4005'],
      administrators: [person(`${name}-admin-1`).publicKeys, person(`${name}-admin-2`).publicKeys],
      expiresAtMs: this.timeMs + lifetimeMs,
    };
    const signature = signAdmission(backend, this.chainId, applicant, validator.secretKey);
    return { ...applicant, signature, fromHeight };
  }

  /** Has both administrators of each named institution vote for a proposal. */
  agree(proposal: Uint8Array, ...institutions: string[]): void {
    for (const name of institutions) {
      for (const i of [1, 2]) {
        const result = this.send(`${name}-admin-${i}`, 'membership.vote', { proposal });
        if (result !== 'ok' && result !== 'already-decided-by-sender' && result !== 'proposal-over')
          throw new Error(`vote of ${name}-admin-${i}: ${result}`);
      }
    }
  }

  /**
   * Admits one institution and removes another, with the votes of all the remaining members. Returns the
   * first height at which the removed institution is no longer a member.
   */
  exchange(joiner: string, leaver: InstitutionName): number {
    const voices = INSTITUTIONS.filter((name) => name !== leaver);
    const by = `${voices[0]}-admin-1`;
    const joining = this.height + 20;
    this.agree(this.must(by, 'membership.admit', this.application(joiner, joining)), ...voices);
    this.advance(joining);
    const fromHeight = this.height + 20;
    const institution = node(leaver).id;
    this.agree(this.must(by, 'membership.remove', { institution, fromHeight }), ...voices, joiner);
    return fromHeight;
  }

  /** Changes fields of a state entry directly, to reach a state that is costly or impossible to build. */
  patch(entry, key: readonly unknown[], fields: object): void {
    const writes = new Overlay(this.get);
    entry.write(writes, ...key, { ...entry.read(this.get, ...key), ...fields });
    this.state = this.state.with(writes.changes());
  }

  /** Advances the chain to `height`, as if by empty blocks. */
  advance(height: number): void {
    this.timeMs += 1000 * (height - this.height);
    this.height = height;
  }

  emergency(patient: string): Bodies['emergency.request'] {
    const textCommitment = id32('why');
    const lifetimeMs = 3_600_000;
    return { patient: person(patient).id, reason: 'ETREAT', text: null, textCommitment, lifetimeMs };
  }

  grant(patient: string, delegate: string, nonce = 1): Bodies['grant.create'] {
    return {
      patient: person(patient).id,
      delegate: person(delegate).id,
      nonce: new Uint8Array(16).fill(nonce),
      threshold: 3,
      rekeys: [0, 1].map((i) => ({
        X: id32(`X ${i}`),
        commitments: [0, 1, 2].map((k) => id32(`C ${i} ${k}`)),
      })),
      shares: nodesOf(this.genesis).map(({ id }) => ({ node: id, box: link(`share ${toHex(id)}`) })),
      terms: link('terms'),
      termsCommitment: id32('terms'),
      expiresAtMs: this.timeMs + 30 * DAY_MS,
      request: null,
    };
  }

  /**
   * A running grant that starts at the current key generation. Each round of it consists of `parts` grants.
   */
  runningGrant(patient: string, delegate: string, nonce: number, parts = 1): Bodies['grant.create'] {
    const serial = readKitSerial(this.get, person(patient).id);
    return {
      ...this.grant(patient, delegate, nonce),
      running: { condition: link('condition'), serial, parts },
    };
  }

  /** The next extension of a running grant. */
  extension(patient: string, delegate: string, grant: Uint8Array): Bodies['grant.extend'] {
    const position = readRunningGrant(this.get, grant)?.extensions.length ?? 0;
    const { expiresAtMs: _expiry, request: _request, ...sealed } = this.grant(patient, delegate);
    return { ...sealed, grant, position, nonce: id32(`${toHex(grant)} ${position}`).slice(0, 16) };
  }

  /** The patient's keys, sealed to people by name. */
  keyring(patient: string, ...recipients: string[]): Bodies['keyring.update'] {
    const entries = recipients.map((name) => ({ recipient: person(name).id, box: link(`box of ${name}`) }));
    return { patient: person(patient).id, entries };
  }

  /** The patient's next committed generation, sealed to people by name. */
  generation(patient: string, ...recipients: string[]): Bodies['keyring.start'] {
    const { id } = person(patient);
    const kitSerial = hasNeverHadKeys(this.get, id) ? 0 : readKitSerial(this.get, id) + 1;
    const commitments = { full: id32(`full ${kitSerial}`), summary: id32(`summary ${kitSerial}`) };
    return {
      ...this.keyring(patient, ...recipients),
      kitSerial,
      commitments,
      backLinks: [],
      locked: [],
      supplement: null,
    };
  }

  /** A `keyring.give` body that seals the patient's keys to the recipient's key set named `keys`. */
  gift(patient: string, recipient: string, keys = recipient): Bodies['keyring.give'] {
    return {
      patient: person(patient).id,
      recipient: person(recipient).id,
      recipientKey: person(keys).publicKeys.sign,
      box: link(`gift to ${recipient}`),
      kitSerial: readKitSerial(this.get, person(patient).id),
    };
  }

  /**
   * A `recovery.prove` body for the account `name`, in which the key set `former` signs the key set
   * `present`.
   */
  recoveryProof(name: string, present: string, former = name): Bodies['recovery.prove'] {
    const { secretKey } = person(former).sign;
    return {
      signature: signKeyChange(backend, this.chainId, person(name).id, person(present).publicKeys, secretKey),
    };
  }

  /** Signs a transaction for the account `name` with its replacement key set, named `keys`. */
  signWith<K extends TransactionKind>(keys: string, name: string, kind: K, body: Bodies[K]): Uint8Array {
    return this.sign(keys, kind, body, { sender: person(name).id, nonce: this.nonce(name) });
  }

  /** Has both home administrators recover an account to the keys named `keys`, with no objection. */
  recover(name: string, keys: string, home: InstitutionName = 'north'): void {
    const account = { person: person(name).id };
    this.must(`${home}-admin-1`, 'recovery.start', { ...account, ...this.keyChange(name, keys) });
    this.timeMs += RECOVERY_WINDOW_MS;
    this.must(`${home}-admin-2`, 'recovery.finish', account);
  }
}

let standard: Consortium | undefined;

/**
 * Patients maria (north) and tom (east); doctors alice (north, maria's custodian), bob (east) and carol (north);
 * researcher rita (south); auditor ada (north); maria's device `gateway`; records r1 (alice) and r2 (gateway) of maria,
 * t1 of tom; a grant of alice to bob over maria's records. A fresh copy each time.
 */
export function standardConsortium(): Consortium {
  standard ??= addStandardActors(new Consortium());
  return standard.fork();
}

/** Adds the people, records and grant of `standardConsortium` to a chain. */
export function addStandardActors(chain: Consortium): Consortium {
  chain.admit('maria', 'patient', 'north');
  chain.admit('tom', 'patient', 'east');
  chain.admit('alice', 'doctor', 'north');
  chain.admit('bob', 'doctor', 'east');
  chain.admit('carol', 'doctor', 'north');
  chain.admit('rita', 'researcher', 'south');
  chain.admit('ada', 'auditor', 'north');
  chain.assign('maria', 'alice', 'north');
  chain.must('maria', 'device.enrol', chain.device('maria', 'gateway'));
  chain.must('alice', 'record.anchor', chain.anchor('alice', 'maria', { r1: ['a', 'b'] }));
  chain.must('gateway', 'record.anchor', chain.anchor('gateway', 'maria', { r2: ['a'] }));
  chain.must('tom', 'record.anchor', chain.anchor('tom', 'tom', { t1: ['a'] }));
  chain.must('alice', 'grant.create', chain.grant('maria', 'bob', GRANT_NONCE));
  return chain;
}
