import {
  CryptoError,
  equalBytes,
  joinDealtShares,
  openPart,
  openShares,
  openSubShares,
  toHex,
  type Backend,
  type CID,
  type HeldPart,
  type NodeKeys,
} from '#crypto';
import {
  commitmentsOf,
  isGrant,
  lockOf,
  readEpoch,
  readInstitution,
  readSignKeysAt,
  type Held,
  type LedgerState,
} from '#consensus/ledger';
import { ProxyRefusal } from './proxy-refusal.ts';

/** Maximum grants and deposits with opened shares in memory. The sealed boxes stay in the block store. */
const OPEN_MAX = 1024;

/** Callers get copies, because `forget` may wipe a part while a request is using it. */
const copyOf = ({ shares, lock }: HeldPart): HeldPart => ({
  shares: shares.map((share) => Uint8Array.from(share)),
  lock: Uint8Array.from(lock),
});

export interface ShareStoreInit {
  backend: Backend;
  keys: NodeKeys;
  /** Keys that `keys` replaced. They are needed to open shares that have not been re-shared yet. */
  formerKeys?: readonly NodeKeys[];
  state(): LedgerState;
  fetchBlock(cid: CID, signal: AbortSignal): Promise<Uint8Array>;
}

/**
 * This node's shares of re-encryption keys and of patients' deposits. On disk they exist only in the box that
 * the issuer sealed to this node, or in one box from each dealer after a re-sharing. Opening them verifies
 * every share against the Feldman commitments on the ledger (SCHEME 5, 7).
 */
export class ShareStore {
  readonly #init: ShareStoreInit;
  readonly #open = new Map<string, { readonly since: number; readonly part: HeldPart }>();

  constructor(init: ShareStoreInit) {
    this.#init = init;
  }

  /** Share index of this node, 1..n. */
  index(): number {
    const { state, keys } = this.#init;
    const institution = readInstitution((key) => state().get(key), keys.id);
    if (institution === undefined) throw new ProxyRefusal('not-a-proxy');
    return institution.index;
  }

  /**
   * Returns the 32-byte shares f_j(i): one for each rekey of a grant or each scalar of a deposit. For a
   * deposit it also returns z.
   * @throws ProxyRefusal `no-share` if this node holds no share, `share-invalid` if its share fails
   * verification
   */
  async partOf(held: Held, signal: AbortSignal): Promise<HeldPart> {
    const key = toHex(held.id);
    const known = this.#open.get(key);
    if (known?.since === held.sharesHeight) return copyOf(known.part);
    // Shares from before a re-sharing are useless, so wipe them.
    this.forget(key);
    const part = await (held.dealers.length === 0 ? this.#issued(held, signal) : this.#dealt(held, signal));
    if (this.#open.size >= OPEN_MAX) {
      const oldest = this.#open.keys().next();
      if (!oldest.done) this.forget(oldest.value);
    }
    this.#open.set(key, { since: held.sharesHeight, part });
    return copyOf(part);
  }

  /** Wipes the opened shares of a grant or deposit (hex id) from memory. */
  forget(name: string): void {
    const part = this.#open.get(name)?.part;
    for (const bytes of part === undefined ? [] : [...part.shares, part.lock]) bytes.fill(0);
    this.#open.delete(name);
  }

  /** The validator key that a member had in the epoch of these shares. */
  #keyOf(node: Uint8Array, { epoch }: Held): Uint8Array | undefined {
    const members = readEpoch((key) => this.#init.state().get(key), epoch)?.members;
    return members?.find(({ id }) => equalBytes(id, node))?.validatorKey;
  }

  /** This node's keys to which these shares were sealed. */
  #keysFor(held: Held): NodeKeys {
    const { keys, formerKeys = [] } = this.#init;
    const then = this.#keyOf(keys.id, held);
    return formerKeys.find(({ validator }) => then && equalBytes(validator.publicKey, then)) ?? keys;
  }

  async #dealt(held: Held, signal: AbortSignal): Promise<HeldPart> {
    const { backend, fetchBlock } = this.#init;
    const keys = this.#keysFor(held);
    const boxes = held.shares.find(({ node }) => toHex(node) === toHex(keys.id))?.boxes ?? [];
    if (boxes.length !== held.dealers.length) throw new ProxyRefusal('no-share');
    const index = this.index();
    const holder = { id: keys.id, index, seal: keys.seal };
    const { id: owner, epoch } = held;
    const commitments = commitmentsOf(held);
    const count = commitments.length;
    const lock = lockOf(held);
    try {
      const dealt = await Promise.all(
        held.dealers.map(async ({ node, index: from }, i) => {
          const [cid, signPublicKey] = [boxes[i], this.#keyOf(node, held)];
          if (cid === undefined || signPublicKey === undefined) throw new ProxyRefusal('no-share');
          const dealer = { id: node, index: from, signPublicKey };
          const box = await fetchBlock(cid, signal);
          return { from, ...openSubShares(backend, { owner, epoch, dealer, holder, count, lock, box }) };
        }),
      );
      const shares = joinDealtShares(backend, { index, commitments, dealt });
      return { shares, lock: dealt[0]?.lock ?? new Uint8Array(0) };
    } catch (cause) {
      if (cause instanceof CryptoError) throw new ProxyRefusal('share-invalid', { cause });
      throw cause;
    }
  }

  async #issued(held: Held, signal: AbortSignal): Promise<HeldPart> {
    const { keys, state, fetchBlock } = this.#init;
    const ownShare = held.shares.find(({ node }) => toHex(node) === toHex(keys.id));
    // The issuer's keys may have been replaced since, so use the keys that were valid at the issuing block.
    const signKeys = readSignKeysAt((key) => state().get(key), held.issuer, held.height);
    const [link] = ownShare?.boxes ?? [];
    if (link === undefined || signKeys.length === 0) throw new ProxyRefusal('no-share');
    const box = await fetchBlock(link, signal);
    let fault: unknown;
    for (const signPublicKey of signKeys) {
      try {
        return this.#openIssued(held, signPublicKey, box);
      } catch (cause) {
        fault = cause;
      }
    }
    throw new ProxyRefusal('share-invalid', { cause: fault });
  }

  #openIssued(held: Held, signPublicKey: Uint8Array, box: Uint8Array): HeldPart {
    const { backend } = this.#init;
    const keys = this.#keysFor(held);
    const [issuer, index] = [{ id: held.issuer, signPublicKey }, this.index()];
    return isGrant(held)
      ? {
          shares: openShares(backend, {
            node: keys,
            issuer,
            grantId: held.id,
            index,
            rekeys: held.rekeys,
            box,
          }),
          lock: new Uint8Array(0),
        }
      : openPart(backend, { holder: keys, issuer, sharing: held, index, box });
  }
}
