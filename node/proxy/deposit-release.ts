import { DOMAIN, sealRelease, signTagged, toHex, type NodeKeys, type ReleaseCapsule } from '#crypto';
import { readEmergency, readRecoverySharing } from '#consensus/ledger';
import { encodeReleaseAnswer, type ReleaseItem, type ReleaseRequest } from '#node/api';
import {
  loadAnchoredHeader,
  prefetchHeaders,
  type HeaderSource,
  type VerifiedHeaderCache,
} from './anchored-header.ts';
import { waitForFreshView, type CommittedView } from './ledger-freshness.ts';
import { ProxyRefusal } from './proxy-refusal.ts';
import {
  authorizeEmergencyRelease,
  authorizeRecoveryRelease,
  type ReleaseAuthorization,
} from './release-authorization.ts';
import { ShareStore } from './share-store.ts';

export type DepositReleaserInit = CommittedView &
  HeaderSource & { keys: NodeKeys; verified: VerifiedHeaderCache };

/**
 * Releases this node's part of a deposit (SCHEME 7), only to the person whom the ledger names and only while
 * the newest certified block allows it. The answer contains the node's share of the key to the sealed block,
 * that block, and partial decryptions of the requested records. It is sealed to the requester, so the nodes
 * that relay it cannot read it.
 */
export class DepositReleaser {
  readonly #init: DepositReleaserInit;
  readonly #shareStore: ShareStore;

  constructor(init: DepositReleaserInit) {
    this.#init = init;
    this.#shareStore = new ShareStore({ ...init, state: () => init.head().state });
  }

  /** @throws ProxyRefusal */
  async answer(request: ReleaseRequest, signal: AbortSignal): Promise<Uint8Array> {
    const { backend, chainId, keys } = this.#init;
    await waitForFreshView(this.#init, signal);
    const before = this.#ground(request);
    const part = await this.#shareStore.partOf(before.sharing, signal);
    const sealed = await this.#init.fetchBlock(before.sharing.sealed, signal);
    await prefetchHeaders(this.#init, request.items, before.patient, signal);
    const capsules: ReleaseCapsule[] = [];
    for (const item of request.items) {
      signal.throwIfAborted();
      capsules.push(await this.#capsule(item, before.patient, signal));
    }
    // Check again: the emergency may have ended, or the patient opted out, while the blocks were fetched.
    await waitForFreshView(this.#init, signal);
    const { requester, accessId, height, sharing } = this.#ground(request);
    if (toHex(sharing.id) !== toHex(before.sharing.id)) throw new ProxyRefusal('sharing-off');
    // The deposit was re-shared meanwhile, so this share is outdated. A retry gets the new one.
    if (sharing.sharesHeight !== before.sharing.sharesHeight) throw new ProxyRefusal('stale-view');
    const index = this.#shareStore.index();
    const view = this.#init.head();
    const box = sealRelease(backend, {
      holder: { id: keys.id, index, secretKey: keys.validator.secretKey },
      part,
      sealed,
      context: { chainId, sharingId: sharing.id, requester: requester.id, accessId, height },
      requesterSeal: requester.seal,
      capsules,
    });
    const statement = {
      node: keys.id,
      index,
      height,
      sharesHeight: sharing.sharesHeight,
      view: { height: view.height, hash: view.hash },
    };
    return encodeReleaseAnswer({ ...request, ...statement, box }, (payload) =>
      signTagged(backend, DOMAIN.releaseAnswer, payload, keys.validator.secretKey),
    );
  }

  /** Wipes the opened shares of a deposit that has ended. */
  forget(sharing: Uint8Array): void {
    this.#shareStore.forget(toHex(sharing));
  }

  /** The deposit and the people that a refusal concerns; null if the request is not on the ledger. */
  concerned({
    ground,
    id,
  }: ReleaseRequest): { grant: Uint8Array; patient: Uint8Array; delegate: Uint8Array } | null {
    const { state } = this.#init.head();
    const get = (key: Uint8Array): Uint8Array | undefined => state.get(key);
    if (ground === 'recovery') {
      const sharing = readRecoverySharing(get, id);
      return sharing === undefined ? null : { grant: sharing.id, patient: id, delegate: id };
    }
    const emergency = readEmergency(get, id);
    return emergency === undefined
      ? null
      : { grant: emergency.sharing, patient: emergency.patient, delegate: emergency.doctor };
  }

  #ground({ ground, id }: ReleaseRequest): ReleaseAuthorization {
    const { head, fresh } = this.#init;
    if (!fresh()) throw new ProxyRefusal('stale-view');
    const { state, timeMs, height } = head();
    const get = (key: Uint8Array): Uint8Array | undefined => state.get(key);
    return ground === 'recovery'
      ? authorizeRecoveryRelease(get, id)
      : authorizeEmergencyRelease(get, id, { timeMs, height });
  }

  async #capsule(
    { record, slot }: ReleaseItem,
    patient: Uint8Array,
    signal: AbortSignal,
  ): Promise<ReleaseCapsule> {
    const header = await loadAnchoredHeader(this.#init, record, patient, signal);
    const found = header.slots[slot];
    if (found === undefined) throw new ProxyRefusal('slot-unknown');
    return { E: found.E, recordId: record, slot };
  }
}
