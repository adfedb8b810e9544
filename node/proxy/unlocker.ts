import {
  answerUnlock,
  concatBytes,
  innerKeyFromSeed,
  encode,
  equalBytes,
  sealUnlockAnswer,
  type CID,
} from '#crypto';
import {
  EMERGENCY_READER,
  isUnlockable,
  readKeyRequest,
  readNetworkKey,
  readPerson,
  readsOf,
  unlockContextOf,
  type KeyRequest,
} from '#consensus/ledger';
import { waitForFreshView, type CommittedView } from './ledger-freshness.ts';
import { NetworkKeyShares, type NetworkKeySharesInit } from './network-key-shares.ts';
import { ProxyRefusal } from './proxy-refusal.ts';
import type { RecordedRefusal } from './refusal-log.ts';

/** Timeout for fetching a box, so that an unavailable one does not hold up the other items. */
const BOX_TIMEOUT_MS = 3_000;

interface UnlockerInit extends CommittedView, NetworkKeySharesInit {
  chainId: Uint8Array;
  fetchBlock(cid: CID, signal: AbortSignal): Promise<Uint8Array>;
}

export type UnlockQuery = Pick<KeyRequest, 'id' | 'height'>;

/** Encodes the proxy protocol message that requests a holder's answer. */
export const encodeUnlockQuery = ({ id, height }: UnlockQuery): Uint8Array => encode({ unlock: id, height });

/** Answers committed key requests with this node's share of the network key (SCHEME 12). */
export class Unlocker {
  readonly #init: UnlockerInit;
  readonly #shares: NetworkKeyShares;

  constructor(init: UnlockerInit) {
    this.#init = init;
    this.#shares = new NetworkKeyShares(init);
  }

  /** Returns this node's id, followed by a box that only the requester can open. @throws ProxyRefusal */
  async answer({ id, height }: UnlockQuery, signal: AbortSignal): Promise<Uint8Array> {
    const { backend, chainId, keys, head, fresh } = this.#init;
    // A holder that is one block behind waits to catch up instead of refusing. Otherwise the requesting node
    // might have to wait for an offline holder.
    await waitForFreshView({ ...this.#init, fresh: () => fresh() && head().height >= height }, signal);
    const boxes = await this.#fetchEmergencyBoxes(this.#authorize(id).request, signal);
    // The requester may have lost access while the boxes were fetched. Nothing is awaited after this second
    // check.
    await waitForFreshView(this.#init, signal);
    const { request, key, requester, own } = this.#authorize(id);
    const innerKeys = request.items.map(({ label }, item) => {
      const box = boxes[item];
      return box === undefined ? null : innerKeyFromSeed(own.seed, label, box);
    });
    const context = unlockContextOf(chainId, request, key);
    const answer = { ...answerUnlock(backend, context, own.index, own.share), innerKeys };
    const sender = { id: keys.id, secretKey: keys.validator.secretKey };
    return concatBytes(keys.id, sealUnlockAnswer(backend, context, answer, sender, requester.keys.seal));
  }

  /** The people that a refusal concerns; null if the request is unknown or names several patients. */
  concerned(id: Uint8Array): RecordedRefusal['about'] {
    const request = readKeyRequest(readsOf(this.#init.head().state), id);
    const patient = request?.items[0]?.patient;
    if (request === undefined || patient === undefined) return null;
    const isOnePatient = request.items.every((item) => equalBytes(item.patient, patient));
    return isOnePatient ? { grant: id, patient, delegate: request.requester } : null;
  }

  #authorize(id: Uint8Array) {
    const head = this.#init.head();
    const get = readsOf(head.state);
    const request = readKeyRequest(get, id);
    if (request === undefined) throw new ProxyRefusal('access-unknown');
    const requester = readPerson(get, request.requester);
    if (requester === undefined || !isUnlockable(get, request, head))
      throw new ProxyRefusal('not-unlockable');
    const key = readNetworkKey(get, request.networkKey);
    const own = key && this.#shares.of(get, key);
    if (key === undefined || own === undefined) throw new ProxyRefusal('no-share');
    return { request, key, requester, own };
  }

  /** One entry for each item: undefined for another reader's box, and for a box that cannot be fetched. */
  async #fetchEmergencyBoxes(
    { items }: KeyRequest,
    signal: AbortSignal,
  ): Promise<(Uint8Array | undefined)[]> {
    const { clock, fetchBlock } = this.#init;
    const timeout = new AbortController();
    const cancel = clock.setTimeout(() => timeout.abort(), BOX_TIMEOUT_MS);
    const boxes = await Promise.all(
      items.map(async ({ reader, box }) =>
        equalBytes(reader, EMERGENCY_READER)
          ? await fetchBlock(box, AbortSignal.any([signal, timeout.signal])).catch(() => undefined)
          : undefined,
      ),
    );
    cancel();
    signal.throwIfAborted();
    return boxes;
  }
}
