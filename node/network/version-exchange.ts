import { decode, encode, equalBytes, toHex } from '#crypto';
import type { Network } from './network.ts';
import type { Clock } from '../runtime/clock.ts';
import type { RosterPeer } from './roster.ts';

export const VERSION_EXCHANGE_PROTOCOL = '/phr/rules/1.0.0';
const VERSION_MESSAGE_BYTES_MAX = 256;
export const VERSION_EXCHANGE_LIMITS = {
  requestBytesMax: VERSION_MESSAGE_BYTES_MAX,
  responseBytesMax: VERSION_MESSAGE_BYTES_MAX,
  concurrentMax: 64,
};
/** Interval between polls, which detect when a member has been upgraded. */
const POLL_INTERVAL_MS = 30_000;
/** The shorter interval while some member has not answered. */
const POLL_SOON_MS = 2_000;
const ANSWER_TIMEOUT_MS = 5_000;
const VERSION_MAX = 65_535;
const RELEASE = /^[0-9A-Za-z.+-]{1,64}$/;

/** What a node reports about its software: the newest rules version that it supports, and its release. */
export interface PeerVersion {
  readonly rules: number;
  readonly release: string;
}

export interface VersionExchangeInit {
  readonly self: Uint8Array;
  readonly chainId: Uint8Array;
  readonly own: PeerVersion;
  readonly network: Pick<Network, 'connected' | 'request'>;
  readonly peers: () => readonly Pick<RosterPeer, 'id'>[];
  readonly clock: Clock;
}

/**
 * Nodes report which versions of the ledger rules they support, so that administrators can see who is not
 * ready before they vote.
 *
 * Nodes also report their chain ids. A connection depends only on node keys, so it succeeds between members
 * that were given different genesis files.
 */
export class VersionExchange {
  readonly #init: VersionExchangeInit;
  readonly #peerVersions = new Map<string, PeerVersion>();
  readonly #withOtherGenesis = new Set<string>();
  readonly #aborter = new AbortController();
  #cancel: (() => void) | undefined;

  constructor(init: VersionExchangeInit) {
    this.#init = init;
    this.#peerVersions.set(toHex(init.self), init.own);
  }

  start(): void {
    this.#cancel = this.#init.clock.setTimeout(() => void this.#round(), 0);
  }

  stop(): void {
    this.#cancel?.();
    this.#aborter.abort();
  }

  answer(): Uint8Array {
    const { rules, release } = this.#init.own;
    return encode([rules, release, this.#init.chainId]);
  }

  /** A node's latest report since this node started; undefined if there is none. */
  heard(node: Uint8Array): PeerVersion | undefined {
    return this.#peerVersions.get(toHex(node));
  }

  /** Whether a node's latest report named another chain. */
  hasOtherGenesis(node: Uint8Array): boolean {
    return this.#withOtherGenesis.has(toHex(node));
  }

  async #round(): Promise<void> {
    const { network, clock, self } = this.#init;
    const near = network.connected().filter((node) => toHex(node) !== toHex(self));
    await Promise.all(near.map((node) => this.#ask(node)));
    if (this.#aborter.signal.aborted) return;
    const isComplete = this.#init.peers().every(({ id }) => this.#peerVersions.has(toHex(id)));
    this.#cancel = clock.setTimeout(() => void this.#round(), isComplete ? POLL_INTERVAL_MS : POLL_SOON_MS);
  }

  async #ask(node: Uint8Array): Promise<void> {
    const { signal } = this.#aborter;
    const options = { signal, bytesMax: VERSION_MESSAGE_BYTES_MAX, timeoutMs: ANSWER_TIMEOUT_MS };
    try {
      const report = decodeReport(
        await this.#init.network.request(node, VERSION_EXCHANGE_PROTOCOL, encode([]), options),
      );
      if (report === undefined) return;
      const { chainId, ...version } = report;
      this.#forget(node);
      if (equalBytes(chainId, this.#init.chainId)) this.#peerVersions.set(toHex(node), version);
      else this.#withOtherGenesis.add(toHex(node));
    } catch {
      // A member that is offline keeps its last report.
    }
  }

  #forget(node: Uint8Array): void {
    this.#peerVersions.delete(toHex(node));
    this.#withOtherGenesis.delete(toHex(node));
  }
}

function decodeReport(bytes: Uint8Array): (PeerVersion & { chainId: Uint8Array }) | undefined {
  try {
    const value = decode(bytes, VERSION_MESSAGE_BYTES_MAX);
    const [rules, release, chainId]: unknown[] = Array.isArray(value) ? value : [];
    const isVersion = Number.isInteger(rules) && Number(rules) >= 1 && Number(rules) <= VERSION_MAX;
    if (!isVersion || typeof release !== 'string' || !RELEASE.test(release)) return undefined;
    return chainId instanceof Uint8Array ? { rules: Number(rules), release, chainId } : undefined;
  } catch {
    return undefined;
  }
}
