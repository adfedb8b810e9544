import { decode, encode, type Backend } from '#crypto';
import { decodeBlock, encodeHeader } from '#consensus';
import { encodeNodeEvidence, readAccess, stateKeys, type Genesis, type SetChange } from '#consensus/ledger';
import {
  decodeProxyAnswer,
  encodeTwoCertificates,
  unnamedSigners,
  verifyTwoCertificates,
  type ForkHeads,
  type StateEvidence,
} from '#node/api';
import type { Fork } from './fork-detector.ts';
import type { LedgerApplication } from '../ledger/ledger-application.ts';
import type { Logger } from '../runtime/logger.ts';
import type { LedgerStore } from '#storage';

export const EVIDENCE_TOPIC = 'phr/evidence/1';
/**
 * Maximum message size, which must fit a fork proof: two headers certified by 64 validators, and the
 * validator changes since the genesis (about 50 changes with 64 members, or 400 with five).
 */
const MESSAGE_BYTES_MAX = 768 * 1024;
const ROW_NAMESPACE = 'alarms';
const FORK = new Uint8Array([1]);

export interface EvidenceRelayInit {
  backend: Backend;
  genesis: Genesis;
  genesisBytes: Uint8Array;
  application: Pick<LedgerApplication, 'certifiedHead' | 'changes' | 'state'> & {
    evidence: Pick<LedgerApplication['evidence'], 'admit'>;
  };
  store: Pick<LedgerStore, 'get' | 'put'>;
  logger: Logger;
  publish(bytes: Uint8Array): Promise<void>;
  /** Signals that new evidence is waiting for a block. */
  notifyWork(): void;
}

/**
 * Gossips the misbehaviour that this node detects or receives from peers. Evidence of equivocation and of
 * invalid conversions circulates until a block includes it. Two certificates for one height raise an alarm,
 * which survives restarts.
 */
export class EvidenceRelay {
  readonly #init: EvidenceRelayInit;
  readonly #onAlarm: (() => void)[] = [];
  #fork: { height: number; file: Uint8Array } | undefined;

  constructor(init: EvidenceRelayInit) {
    this.#init = init;
    const stored = init.store.get(ROW_NAMESPACE, FORK);
    if (stored !== undefined) this.#fork = this.#checked(stored);
  }

  /** The proof of two certified blocks at one height; undefined if no fork is known. */
  get fork(): { height: number; file: Uint8Array } | undefined {
    return this.#fork;
  }

  onAlarm(listener: () => void): void {
    this.#onAlarm.push(listener);
  }

  /** Reports two conflicting votes, encoded by `encodeEvidence`. */
  equivocation(votes: Uint8Array): void {
    this.#found(encodeNodeEvidence({ kind: 'equivocation', votes }));
  }

  /**
   * Spot-checks one conversion, chosen by `pick`, in every proxy answer that passes through this node.
   * Clients check all conversions, but an invalid one should be reported even if the client does not report
   * it.
   */
  answers(answers: readonly Uint8Array[], pick: (items: number) => number): void {
    for (const bytes of answers) {
      const item = this.#sampleOf(bytes, pick);
      if (item !== undefined) this.#found(item);
    }
  }

  forked({ own, other }: Fork): void {
    const headOf = ({
      block,
      certificate,
    }: Fork['own']): { header: Uint8Array; certificate: Uint8Array } => ({
      header: encodeHeader(decodeBlock(block).header),
      certificate,
    });
    const { application, backend, genesis } = this.#init;
    const heads: ForkHeads = [headOf(own), headOf(other)];
    const changes = application.changes();
    this.#raise(
      this.#namedFile(heads, changes) ?? encodeTwoCertificates(backend, genesis, heads, { changes }),
    );
  }

  /**
   * Builds a fork proof that also names the double signers who joined after the genesis. Returns undefined if
   * there are none, or if this node cannot prove their names.
   */
  #namedFile(heads: ForkHeads, changes: readonly SetChange[]): Uint8Array | undefined {
    const { backend, genesis } = this.#init;
    const joined = unnamedSigners(backend, genesis, heads, changes);
    const names = joined.length === 0 ? undefined : this.#namesOf(joined);
    try {
      return names && encodeTwoCertificates(backend, genesis, heads, { changes, names });
    } catch {
      return undefined;
    }
  }

  /** Proves the institutions' entries against this node's newest state. */
  #namesOf(institutions: readonly Uint8Array[]): StateEvidence | undefined {
    const { application } = this.#init;
    const head = application.certifiedHead();
    const proof = application.state.prove(institutions.map(stateKeys.institution));
    return head && { header: head.header, certificate: head.certificate, proof };
  }

  /** Handles a peer's message. The result decides whether gossip forwards it. */
  receive(bytes: Uint8Array): 'accept' | 'ignore' | 'reject' {
    const message = messageOf(bytes);
    if (message === undefined) return 'reject';
    if (message.kind === 'fork') return this.#raise(message.bytes) ? 'accept' : 'ignore';
    const admission = this.#init.application.evidence.admit(message.bytes);
    if (admission === 'new') this.#init.notifyWork();
    // Invalid evidence is ignored, not rejected: the access request that it concerns may not have arrived
    // yet.
    return admission === 'new' ? 'accept' : 'ignore';
  }

  #found(bytes: Uint8Array): void {
    if (this.#init.application.evidence.admit(bytes) !== 'new') return;
    this.#init.logger.warn({}, 'evidence-found');
    this.#send('evidence', bytes);
    this.#init.notifyWork();
  }

  #sampleOf(bytes: Uint8Array, pick: (items: number) => number): Uint8Array | undefined {
    try {
      const { items, payload, signature, access } = decodeProxyAnswer(bytes);
      const { state } = this.#init.application;
      const wanted = readAccess((key) => state.get(key), access)?.items.length ?? 0;
      const chosen = items[pick(items.length)];
      if (chosen === undefined || wanted === 0) return undefined;
      return encodeNodeEvidence({ kind: 'proxy', payload, signature, item: chosen.item });
    } catch {
      // A malformed answer is not evidence. The client notices it and asks another proxy.
      return undefined;
    }
  }

  /** Raises the alarm. Returns true if the proof is valid and no fork was known before. */
  #raise(file: Uint8Array): boolean {
    if (this.#fork !== undefined) return false;
    this.#fork = this.#checked(file);
    if (this.#fork === undefined) return false;
    const { height } = this.#fork;
    this.#init.logger.error({ height }, 'ledger-forked');
    try {
      this.#init.store.put(ROW_NAMESPACE, FORK, file);
    } finally {
      // A fork is reported only once, so a full disk must not keep it from the others.
      this.#send('fork', file);
      for (const listener of this.#onAlarm) listener();
    }
    return true;
  }

  #checked(file: Uint8Array): { height: number; file: Uint8Array } | undefined {
    try {
      const { height } = verifyTwoCertificates(this.#init.backend, this.#init.genesisBytes, file);
      return { height, file };
    } catch {
      return undefined;
    }
  }

  #send(kind: 'evidence' | 'fork', bytes: Uint8Array): void {
    void this.#init.publish(encode([kind, bytes])).catch(() => undefined);
  }
}

function messageOf(bytes: Uint8Array): { kind: 'evidence' | 'fork'; bytes: Uint8Array } | undefined {
  try {
    const value = decode(bytes, MESSAGE_BYTES_MAX);
    if (!Array.isArray(value) || value.length !== 2 || !(value[1] instanceof Uint8Array)) return undefined;
    const kind: unknown = value[0];
    return kind === 'evidence' || kind === 'fork' ? { kind, bytes: value[1] } : undefined;
  } catch {
    return undefined;
  }
}
