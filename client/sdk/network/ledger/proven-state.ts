import { BoundedMap } from '#base';
import { equalBytes, fromBase64Url, fromHex, toHex, type Backend } from '#crypto';
import {
  decodeCertificate,
  decodeHeader,
  hashHeader,
  termOf,
  type Header,
  type ValidatorSet,
} from '#consensus';
import {
  genesisState,
  LedgerError,
  readNetworkRestarts,
  stateKeys,
  verifyProof,
  type Genesis,
  type Get,
  type NetworkRestart,
  type SetChange,
} from '#consensus/ledger';
import {
  certifiedHeadSchema,
  ClientError,
  encodeTwoCertificates,
  provenStateSchema,
  STATE_KEYS_MAX,
  unnamedSigners,
  verifyTwoCertificates,
  type EncodedHead,
  type ForkHeads,
  type StateEvidence,
} from '#node/api';
import type { CallOptions } from '../transport/call-options.ts';
import { mapConcurrently } from '../transport/concurrency.ts';
import { ReadBatcher } from '../transport/read-batcher.ts';
import type { ClientEvidenceStore } from './evidence-store.ts';
import type { MemberHistory } from './member-history.ts';
import { ProvenViews, withoutView, type Answer } from './proven-view.ts';
import { isAbandoned } from './position.ts';
import type { NodeHttpClient } from '../transport/http-client.ts';
import type { Vault } from '../vault/vault.ts';
import { chunks } from '../collections.ts';

/** Number of certified heads that are cached, to detect two certificates for one height. */
const HEADS_REMEMBERED = 256;

/** Values (or proven absences) of state keys under a head that a quorum certified. */
export interface ProvenValues {
  /** The lowest height among the answer's heads. 0 means the genesis state, which needs no proof. */
  readonly height: number;
  /** The newest head of this answer; null at height 0. */
  readonly header: Header | null;
  /** The values, by hex key. */
  readonly values: ReadonlyMap<string, Uint8Array | undefined>;
  /**
   * A getter for the ledger's readers. It throws for a key that was not requested, so that it is never
   * mistaken for absent.
   */
  readonly get: Get;
}

/** The state key and the decoder for one kind of entry. */
export interface EntryKind<Id, T> {
  readonly key: (id: Id) => Uint8Array;
  readonly read: (get: Get, id: Id) => T | undefined;
}

interface ProvenStateParts {
  readonly api: NodeHttpClient;
  readonly backend: Backend;
  readonly genesis: Genesis;
  readonly evidence: ClientEvidenceStore;
  readonly history: MemberHistory;
  readonly vault: Vault;
  /** Awaited before an answer from a restarted network is used. Resolves to true when the answer may be outdated. */
  readonly afterRestart: (term: number, options: CallOptions) => Promise<boolean>;
  /** Awaited before each answer is used, because the answer shows that the node is reachable. */
  readonly whenReachable: (options: CallOptions) => Promise<void> | undefined;
}

const getter =
  (values: ReadonlyMap<string, Uint8Array | undefined>): Get =>
  (key) => {
    const name = toHex(key);
    if (!values.has(name)) throw new ClientError('input-invalid', { what: 'a foreign state key' });
    return values.get(name);
  };

/**
 * Reads the ledger's state through one node without trusting it. Certificates are checked against the
 * validator set of their height, followed from the genesis, and values against inclusion and exclusion
 * proofs. A head that is older than one seen before is refused.
 */
export class ProvenState {
  readonly views = new ProvenViews();
  readonly #parts: ProvenStateParts;
  readonly #heads = new BoundedMap<number, EncodedHead & { readonly hash: Uint8Array }>(HEADS_REMEMBERED);
  /** The head that was verified last, or is being verified. */
  #last: (EncodedHead & { readonly verified: Promise<Header> }) | undefined;
  readonly #reads = new ReadBatcher((names, options) => this.#readAll(names, options));
  #newestHeight: number;
  #forkedAt: number | undefined;
  #term: number;
  #restarts: readonly NetworkRestart[] | undefined;

  constructor(parts: ProvenStateParts) {
    this.#parts = parts;
    this.#newestHeight = parts.vault.newestHeight;
    this.#term = parts.vault.term ?? 0;
  }

  /** The term that everything verified here belongs to: 0 until the network's first restart. */
  get term(): number {
    return this.#term;
  }

  /**
   * Whether the network has restarted since this object was first used. If so, it refuses to verify anything.
   */
  get isOutlived(): boolean {
    return (this.#parts.vault.term ?? 0) > this.#term;
  }

  /** The network's restarts, oldest first (proven). */
  async restarts(options: CallOptions): Promise<readonly NetworkRestart[]> {
    return readNetworkRestarts((await this.read([stateKeys.networkRestarts()], options)).get);
  }

  /** The highest certified height seen; an older answer is refused. */
  get newestHeight(): number {
    return this.#newestHeight;
  }

  /** The validator set at a height, according to the changes followed so far. */
  validatorsAt(height: number): ValidatorSet {
    return this.#parts.history.validatorsAt(height);
  }

  /** The membership changes so far. With the genesis, they let others verify this network's heads. */
  get changes(): readonly SetChange[] {
    return this.#parts.history.changes;
  }

  /**
   * Verifies and remembers the head of a response about the current state. Responses can arrive out of order,
   * so the head need only be as new as the newest one seen when the request was sent.
   *
   * @throws ClientError `proof-invalid`, `stale-head`, `ledger-forked`, `network-restarted`,
   * `members-unconfirmed`
   */
  async acceptHead(
    headerBytes: Uint8Array,
    certificate: Uint8Array,
    options: CallOptions,
    askedAtHeight: number,
  ): Promise<Header> {
    const header = await this.#certifiedHead(headerBytes, certificate, options);
    const isOfEarlierTerm = termOf(decodeCertificate(certificate).round) < this.#term;
    // A restart may have lowered the newest height since the request was sent.
    if (isOfEarlierTerm || header.height < Math.min(askedAtHeight, this.#newestHeight)) {
      throw new ClientError('stale-head', { height: header.height, newestHeight: askedAtHeight });
    }
    this.#newestHeight = Math.max(this.#newestHeight, header.height);
    return header;
  }

  /** The newest head that the node shows, verified. It needs no session. @throws ClientError as `acceptHead` */
  async fetchHead(options: CallOptions): Promise<Header> {
    const askedAtHeight = this.#newestHeight;
    const answer = await this.#parts.api.get('/head', certifiedHeadSchema, options, 'no-session');
    const header = await this.acceptHead(
      fromBase64Url(answer.header),
      fromBase64Url(answer.certificate),
      options,
      askedAtHeight,
    );
    if (this.#term > 0) await this.#parts.afterRestart(this.#term, options);
    return header;
  }

  /**
   * Verifies and stores a node's proof that two blocks at one height are certified.
   *
   * @throws ClientError `ledger-forked`, or `proof-invalid` if the proof is invalid
   */
  async acceptFork(file: Uint8Array, genesisBytes: Uint8Array): Promise<never> {
    const { height } = verifyTwoCertificates(this.#parts.backend, genesisBytes, file);
    if (this.#forkedAt === undefined) this.#parts.evidence.keep(file);
    this.#forkedAt ??= height;
    throw new ClientError('ledger-forked', { height });
  }

  /**
   * Verifies a certified head of any height. Two certificates for one height mean that more than f validators
   * signed twice, so the network cannot be trusted until people have investigated. In that case the evidence
   * is kept and this client stops working.
   *
   * @throws ClientError `proof-invalid`, `ledger-forked`, `members-unconfirmed`
   */
  async verifiedHead(
    headerBytes: Uint8Array,
    certificate: Uint8Array,
    options: CallOptions,
  ): Promise<Header> {
    const header = await this.#certifiedHead(headerBytes, certificate, options);
    if (this.#term === 0) return header;
    const position = { term: termOf(decodeCertificate(certificate).round), height: header.height };
    // An abandoned block keeps its certificate, and a node could show it in place of the block that replaced it.
    if (
      position.term < this.#term &&
      isAbandoned(position, (this.#restarts ??= await this.restarts(options)))
    )
      throw new ClientError('proof-invalid', { what: 'an abandoned block', height: header.height });
    return header;
  }

  async #certifiedHead(
    headerBytes: Uint8Array,
    certificate: Uint8Array,
    options: CallOptions,
  ): Promise<Header> {
    if (this.#forkedAt !== undefined) throw new ClientError('ledger-forked', { height: this.#forkedAt });
    if (this.isOutlived) throw new ClientError('network-restarted');
    // Many responses, including concurrent ones, share a head. The same bytes are verified only once.
    const last = this.#last;
    if (last && equalBytes(last.header, headerBytes) && equalBytes(last.certificate, certificate)) {
      try {
        return await last.verified;
      } catch {
        // The first caller may have aborted, so verify again.
      }
    }
    const verified = this.#verify(headerBytes, certificate, options);
    this.#last = { header: headerBytes, certificate, verified };
    try {
      return await verified;
    } catch (error) {
      this.#last = undefined;
      throw error;
    }
  }

  async #verify(headerBytes: Uint8Array, certificate: Uint8Array, options: CallOptions): Promise<Header> {
    const header = await this.#knownHead(headerBytes, certificate, options);
    const term = termOf(decodeCertificate(certificate).round);
    if (term > (this.#parts.vault.term ?? 0)) this.#enterTerm(term, header.height);
    if (this.isOutlived) throw new ClientError('network-restarted');
    // Blocks of different terms are not a fork.
    if (term < this.#term) return header;
    const head = { header: headerBytes, certificate, hash: hashHeader(header) };
    const known = this.#heads.get(header.height);
    if (known && !equalBytes(known.hash, head.hash)) return await this.#forked(known, head, options);
    if (!known) this.#heads.set(header.height, head);
    return header;
  }

  /**
   * A certificate of a later term proves that the members restarted the network, which may have abandoned
   * blocks that this device has seen. The vault drops what came from the ledger. A connection in use has
   * further caches, so it must be replaced.
   */
  #enterTerm(term: number, height: number): void {
    const { vault } = this.#parts;
    const isUnused = this.#heads.size === 0 && !this.isOutlived;
    vault.term = term;
    vault.newestHeight = this.#newestHeight = height;
    if (isUnused) this.#term = term;
    else vault.keyrings = [];
    // Reset the keyrings in place, because a caller that is waiting for this head may hold a reference to
    // one.
    for (const keyring of vault.keyrings)
      Object.assign(keyring, { boxes: [], seeds: [], kits: [], devices: [], isPublished: true });
  }

  /** The certificate of a recently verified head. */
  certificateAt(height: number): Uint8Array | undefined {
    return this.#heads.get(height)?.certificate;
  }

  /** See `MemberHistory.expect`. */
  async expect(heads: readonly EncodedHead[]): Promise<void> {
    await this.#parts.history.expect(heads);
  }

  /**
   * It is also a fork if an epoch's last block is certified but announces another validator set than the one
   * that followed.
   */
  async #knownHead(header: Uint8Array, certificate: Uint8Array, options: CallOptions): Promise<Header> {
    try {
      return await this.#parts.history.verifiedHead(header, certificate, options);
    } catch (error) {
      const cause = error instanceof ClientError ? error.cause : undefined;
      if (!(cause instanceof LedgerError && cause.facts['field'] === 'nextValidatorsHash')) throw error;
      const { height } = decodeHeader(header);
      const change = this.changes.find((one) => decodeHeader(one.header).height === height);
      const known = this.#heads.get(height) ?? change;
      if (known === undefined) throw error;
      return await this.#forked(known, { header, certificate }, options);
    }
  }

  /** @throws ClientError `ledger-forked`; `proof-invalid` when these are not two certified heads of one height. */
  async #forked(known: EncodedHead, head: EncodedHead, options: CallOptions): Promise<never> {
    const { height } = decodeHeader(head.header);
    const context = { changes: this.changes };
    const file = encodeTwoCertificates(this.#parts.backend, this.#parts.genesis, [known, head], context);
    if (this.#forkedAt === undefined) {
      this.#forkedAt = height;
      this.#parts.evidence.keep((await this.#namedFile([known, head], options)) ?? file);
    }
    throw new ClientError('ledger-forked', { height });
  }

  /**
   * The evidence file with the names of the double signers that joined after the genesis, if there are any
   * and the node proves them.
   */
  async #namedFile(heads: ForkHeads, options: CallOptions): Promise<Uint8Array | undefined> {
    const { backend, genesis } = this.#parts;
    const { changes } = this;
    const joined = unnamedSigners(backend, genesis, heads, changes);
    if (joined.length === 0) return undefined;
    try {
      const { patienceMs: _, ...once } = options;
      const names = await this.#stateOf(joined.map(stateKeys.institution), once);
      return encodeTwoCertificates(backend, genesis, heads, { changes, names });
    } catch {
      // Without a valid response, the file identifies the signers only by id. The proof is just as valid.
      return undefined;
    }
  }

  /** The node's unverified response for these keys. */
  async #stateOf(keys: readonly Uint8Array[], options: CallOptions): Promise<StateEvidence> {
    const asked = keys.map(toHex).toSorted();
    const answer = await this.#parts.api.post('/state', { keys: asked }, provenStateSchema, options);
    return decodeStateEvidence(answer);
  }

  /** Reads at most STATE_KEYS_MAX keys under one head, and also returns the proof for others to verify. */
  async readWithEvidence(
    keys: readonly Uint8Array[],
    options: CallOptions,
  ): Promise<{ header: Header; values: Map<string, Uint8Array | undefined>; evidence: StateEvidence }> {
    const askedAtHeight = this.#newestHeight;
    const evidence = await this.#stateOf(keys, options);
    const answer = await this.acceptProof(evidence, keys, options, askedAtHeight);
    return answer
      ? { header: answer.header, values: answer.values, evidence }
      : await this.readWithEvidence(keys, options);
  }

  /** Verifies a node's proof of these keys. Undefined if a restart may have outdated it. @throws ClientError as `acceptHead` */
  async acceptProof(
    evidence: StateEvidence,
    keys: readonly Uint8Array[],
    options: CallOptions,
    askedAtHeight: number,
  ): Promise<{ height: number; header: Header; values: Map<string, Uint8Array | undefined> } | undefined> {
    // These steps may read and write themselves, and must not wait for the view that this proof is about to fill.
    const own = withoutView(options);
    const header = await this.acceptHead(evidence.header, evidence.certificate, own, askedAtHeight);
    if (this.#term > 0 && (await this.#parts.afterRestart(this.#term, own))) return undefined;
    await this.#parts.whenReachable(own);
    const values = checkProof(header, evidence.proof, keys);
    this.views.compare(values);
    return { height: header.height, header, values };
  }

  /**
   * Reads any number of keys, in requests of up to STATE_KEYS_MAX. The keys are hashes and are sent sorted,
   * because the order in which a search derives them would tell the node the category and month of each.
   *
   * @throws ClientError
   */
  async read(keys: readonly Uint8Array[], options: CallOptions = {}): Promise<ProvenValues> {
    const names = keys.map(toHex);
    const { known } = options;
    if (this.isOutlived || this.#forkedAt !== undefined) this.views.invalidate();
    const prove = (missing: readonly string[]): Promise<Answer> => this.#reads.read(missing, options);
    const { values: all, ...head } = await (names.length === 0
      ? this.#readAll(new Set(), options)
      : known
        ? this.views.read(known, names, prove)
        : prove(names));
    const values = new Map(names.map((name) => [name, all.get(name)]));
    return { ...head, values, get: getter(values) };
  }

  /** One entry of the state, such as `STATE.person`; undefined when it is proven absent. */
  async entry<Id, T>(kind: EntryKind<Id, T>, id: Id, options: CallOptions): Promise<T | undefined> {
    const { get } = await this.read([kind.key(id)], options);
    return kind.read(get, id);
  }

  /** The entries that exist, in the order of the ids. */
  async entries<Id, T>(kind: EntryKind<Id, T>, ids: readonly Id[], options: CallOptions): Promise<T[]> {
    if (ids.length === 0) return [];
    const { get } = await this.read(
      ids.map((id) => kind.key(id)),
      options,
    );
    return ids.map((id) => kind.read(get, id)).filter((entry) => entry !== undefined);
  }

  async #readAll(names: ReadonlySet<string>, options: CallOptions): Promise<Answer> {
    const unique = [...names].toSorted().map(fromHex);
    const values = new Map<string, Uint8Array | undefined>();
    let height = Number.POSITIVE_INFINITY;
    let header: Header | null = null;
    const readPart = async (part: readonly Uint8Array[]): Promise<void> => {
      try {
        const answer = await this.readWithEvidence(part, options);
        for (const [key, value] of answer.values) values.set(key, value);
        height = Math.min(height, answer.header.height);
        if (header === null || answer.header.height > header.height) header = answer.header;
      } catch (error) {
        if (part.length > 1 && isTooLarge(error)) {
          for (const half of chunks(part, Math.ceil(part.length / 2))) await readPart(half);
          return;
        }
        if (!this.#isBeforeFirstBlock(error)) throw error;
        // Before the first block, the state follows from the genesis alone.
        const state = genesisState(this.#parts.genesis);
        for (const key of part) values.set(toHex(key), state.get(key));
        height = 0;
      }
    };
    await mapConcurrently(chunks(unique, STATE_KEYS_MAX), readPart);
    return { height: Number.isFinite(height) ? height : this.#newestHeight, header, values };
  }

  /** A node has no certified head before block 1; the state is then the genesis state, which everybody can compute. */
  #isBeforeFirstBlock(error: unknown): boolean {
    if (this.#newestHeight > 0 || !(error instanceof ClientError)) return false;
    return error.api?.facts?.['reason'] === 'no-certified-block-yet';
  }
}

export function decodeStateEvidence(answer: Readonly<Record<keyof StateEvidence, string>>): StateEvidence {
  return {
    header: fromBase64Url(answer.header),
    certificate: fromBase64Url(answer.certificate),
    proof: fromBase64Url(answer.proof),
  };
}

function checkProof(
  header: Header,
  proof: Uint8Array,
  keys: readonly Uint8Array[],
): Map<string, Uint8Array | undefined> {
  try {
    const proven = verifyProof(header.stateRoot, proof, [...keys]);
    const values = new Map<string, Uint8Array | undefined>();
    for (const key of keys) {
      const name = toHex(key);
      if (!proven.has(name)) throw new ClientError('proof-invalid', { what: 'a key is not covered' });
      values.set(name, proven.get(name));
    }
    return values;
  } catch (cause) {
    throw cause instanceof ClientError
      ? cause
      : new ClientError('proof-invalid', { what: 'state' }, { cause });
  }
}

/** Whether the values did not fit into one answer or proof. Grants grow with the number of members. */
export function isTooLarge(error: unknown): boolean {
  if (!(error instanceof ClientError)) return false;
  const { cause, facts } = error;
  return facts['what'] === 'too-large' || (cause instanceof LedgerError && cause.facts['field'] === 'size');
}
