import {
  decode,
  DOMAIN,
  encode,
  equalBytes,
  signTagged,
  verifyTagged,
  type Backend,
  type NodeKeys,
} from '#crypto';
import { quorum, type ValidatorSet } from '#consensus';
import {
  decodeListHead,
  decodePersonEvent,
  type PersonEvent,
  DIRECTORY_LINES_MAX,
  directoryRootBytes,
} from '#node/api';
import { sleep, type Clock } from '../runtime/clock.ts';
import { VERSIONS_MAX, type DirectoryLists, type DirectoryVersion } from '../indexes/directory-lists.ts';
import { ServiceError, type DirectoryQuery, type DirectoryResult } from './service-types.ts';
import type { Network } from '../network/network.ts';

export const DIRECTORY_PROTOCOL = '/phr/directory/1.0.0';
const DIRECTORY_MESSAGE_BYTES_MAX = 128;
export const DIRECTORY_LIMITS = {
  requestBytesMax: DIRECTORY_MESSAGE_BYTES_MAX,
  responseBytesMax: DIRECTORY_MESSAGE_BYTES_MAX,
  concurrentMax: 16,
};
const TIMEOUT_MS = 3_000;
/** How long to wait for a block, which reaches different nodes at slightly different times. */
const WAIT_MS = 2_000;
const POLL_MS = 25;

export interface DirectoryServiceInit {
  readonly backend: Backend;
  readonly keys: NodeKeys;
  readonly clock: Clock;
  readonly lists: Pick<DirectoryLists, 'newest' | 'at' | 'read'>;
  validatorsAt(height: number): ValidatorSet;
  certifiedHead(): { header: Uint8Array; certificate: Uint8Array; decoded: { height: number } } | undefined;
  request: Network['request'];
}

/** A version of the lists that a quorum of validators has signed. */
interface Signed extends DirectoryVersion {
  readonly header: Uint8Array;
  readonly certificate: Uint8Array;
  readonly signatures: readonly { node: Uint8Array; signature: Uint8Array }[];
}

/**
 * Serves the directory's lists with proofs that they are complete. The other validators sign the root of all
 * lists, so they do not learn which list is being read.
 */
export class DirectoryService {
  readonly #init: DirectoryServiceInit;
  #signed: { readonly height: number; readonly version: Promise<Signed> } | undefined;

  constructor(init: DirectoryServiceInit) {
    this.#init = init;
  }

  /** Answers a member with this node's signature for a height, or with no bytes if it lacks that version. */
  async answer(question: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    const { clock, lists } = this.#init;
    const height = decode(question, DIRECTORY_MESSAGE_BYTES_MAX);
    if (typeof height !== 'number') return new Uint8Array();
    const until = clock.now() + WAIT_MS;
    for (;;) {
      const version = lists.at(height);
      if (version !== undefined) return this.#sign(version);
      const ahead = height - (lists.newest()?.height ?? 0);
      const isComing = ahead > 0 && ahead <= VERSIONS_MAX;
      if (!isComing || signal.aborted || clock.now() >= until) return new Uint8Array();
      await sleep(clock, POLL_MS);
    }
  }

  /** @throws ServiceError `unavailable` while the lists are being built, or if too few nodes confirm them */
  async read(question: DirectoryQuery): Promise<DirectoryResult> {
    const { lists } = this.#init;
    const fresh = question.lists.filter(({ before }) => before === undefined).map(({ list }) => list);
    const signed = fresh.length === 0 ? undefined : await this.#newest();
    const lines = Math.min(question.lines, Math.floor(DIRECTORY_LINES_MAX / question.lists.length));
    return {
      ...(signed && { ends: { ...signed, root: signed.ends.root, proof: signed.ends.prove(fresh) } }),
      lists: question.lists.map(({ list, before }) => {
        const end = before ?? countOf(signed, list);
        return lists.read(list, Math.max(0, end - lines), end);
      }),
    };
  }

  /** The senders of a whole list, for this node's own use. Undefined while the lists are being built. */
  senders(list: Uint8Array): Uint8Array[] | undefined {
    return this.#events(list)?.map(({ sender }) => sender);
  }

  /** Like `senders`, for the people whom the events are about. */
  subjects(list: Uint8Array): Uint8Array[] | undefined {
    return this.#events(list)?.map(({ about, sender }) => about[0] ?? sender);
  }

  #events(list: Uint8Array): PersonEvent[] | undefined {
    const { lists } = this.#init;
    if (lists.newest() === undefined) return undefined;
    return lists.read(list, 0, Infinity).lines.map((line) => decodePersonEvent(line));
  }

  /** The newest signed version. Signatures are collected once for each block. */
  async #newest(): Promise<Signed> {
    const { lists, certifiedHead } = this.#init;
    const version = lists.newest();
    const head = certifiedHead();
    if (version === undefined || head?.decoded.height !== version.height)
      throw new ServiceError('unavailable', { reason: 'directory-not-written-yet' });
    if (this.#signed?.height === version.height) return await this.#signed.version;
    const { header, certificate } = head;
    const gathered = this.#gather(version).then((signatures) => ({
      ...version,
      header,
      certificate,
      signatures,
    }));
    const own = { height: version.height, version: gathered };
    this.#signed = own;
    try {
      return await gathered;
    } catch (error) {
      if (this.#signed === own) this.#signed = undefined;
      throw error;
    }
  }

  async #gather(version: DirectoryVersion): Promise<Signed['signatures']> {
    const { backend, keys, request, validatorsAt } = this.#init;
    const validators = validatorsAt(version.height);
    const needed = quorum(validators.length);
    const signatures: { node: Uint8Array; signature: Uint8Array }[] = [];
    const enough = new AbortController();
    const options = { signal: enough.signal, bytesMax: DIRECTORY_MESSAGE_BYTES_MAX, timeoutMs: TIMEOUT_MS };
    const statement = directoryRootBytes(version.blockHash, version.ends.root);
    await Promise.all(
      validators.map(async ({ id, publicKey }) => {
        const isSelf = equalBytes(id, keys.id);
        // A member may be offline or have different lists. Any quorum is enough.
        const signature = isSelf
          ? this.#sign(version)
          : await request(id, DIRECTORY_PROTOCOL, encode(version.height), options).catch(
              () => new Uint8Array(),
            );
        if (!verifyTagged(backend, DOMAIN.listRoot, statement, signature, publicKey)) return;
        if (signatures.push({ node: id, signature }) >= needed) enough.abort();
      }),
    );
    if (signatures.length < needed)
      throw new ServiceError('unavailable', { reason: 'directory-not-confirmed', nodes: signatures.length });
    return signatures.slice(0, needed);
  }

  #sign({ blockHash, ends }: DirectoryVersion): Uint8Array {
    const { backend, keys } = this.#init;
    const statement = directoryRootBytes(blockHash, ends.root);
    return signTagged(backend, DOMAIN.listRoot, statement, keys.validator.secretKey);
  }
}

/** The number of entries in a list; 0 if it does not exist. */
function countOf(signed: Signed | undefined, list: Uint8Array): number {
  const end = signed?.ends.get(list);
  return end === undefined ? 0 : decodeListHead(end).count;
}
