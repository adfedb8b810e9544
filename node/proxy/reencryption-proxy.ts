import { MINUTE_MS } from '#base';
import {
  converter,
  CryptoError,
  decode,
  DOMAIN,
  encode,
  equalBytes,
  expectBytes,
  expectInteger,
  expectMap,
  signTagged,
  toHex,
  type NodeKeys,
} from '#crypto';
import {
  isServed,
  isWithheldFrom,
  readAccess,
  readGrant,
  readPerson,
  type Access,
  type Grant,
} from '#consensus/ledger';
import {
  decodeReleaseRequest,
  encodeProxyAnswer,
  RELEASE_REQUEST_BYTES_MAX,
  type ProxyAnswerItem,
  type ReleaseRequest,
} from '#node/api';
import {
  loadAnchoredHeader,
  prefetchHeaders,
  VerifiedHeaderCache,
  type HeaderSource,
} from './anchored-header.ts';
import { waitForFreshView, type CommittedView } from './ledger-freshness.ts';
import { ProxyRefusal } from './proxy-refusal.ts';
import { RefusalLog, type RecordedRefusal, type RefusalStore } from './refusal-log.ts';
import { DepositReleaser } from './deposit-release.ts';
import { ShareStore } from './share-store.ts';
import { Unlocker, type UnlockQuery } from './unlocker.ts';

export const PROXY_PROTOCOL = '/phr/proxy/1.0.0';
export const PROXY_RESPONSE_BYTES_MAX = 64 * 1024;
export const PROXY_LIMITS = {
  requestBytesMax: RELEASE_REQUEST_BYTES_MAX,
  responseBytesMax: PROXY_RESPONSE_BYTES_MAX,
  concurrentMax: 32,
};

/** Minimum lifetime of an access request. On a busy network, its blocks can pass in a few round trips. */
const ACCESS_WINDOW_MS_MIN = MINUTE_MS;

export interface ReencryptionProxyInit extends CommittedView, HeaderSource {
  keys: NodeKeys;
  formerKeys?: readonly NodeKeys[];
  head: CommittedView['head'];
  /**
   * Number of blocks for which a committed access request is valid (SCHEME 5), so that requests cannot be
   * stockpiled. See also `ACCESS_WINDOW_MS_MIN`.
   */
  accessWindowHeights: number;
  /** Durable storage for refusals. Without it, they are kept only in memory. */
  refusalStore?: RefusalStore;
}

type ProxyRequest =
  | { readonly kind: 'access'; readonly id: Uint8Array }
  | ({ readonly kind: 'unlock' } & UnlockQuery)
  | { readonly kind: 'release'; readonly id: Uint8Array; readonly request: ReleaseRequest };

/**
 * The re-encryption proxy. It converts only the records that a committed access request names, under a grant
 * that is active at this node's newest certified block, so every conversion has an audit entry (SCHEME 5). It
 * sees curve points and pseudonyms, but no condition, keyword or plaintext.
 */
export class ReencryptionProxy {
  readonly #init: ReencryptionProxyInit & { verified: VerifiedHeaderCache };
  readonly #shareStore: ShareStore;
  readonly #releases: DepositReleaser;
  readonly #unlocker: Unlocker;
  readonly #refusals: RefusalLog;

  constructor(init: ReencryptionProxyInit) {
    this.#init = { ...init, verified: new VerifiedHeaderCache() };
    this.#shareStore = new ShareStore({ ...init, state: () => init.head().state });
    this.#releases = new DepositReleaser(this.#init);
    this.#unlocker = new Unlocker(init);
    const { clock, refusalStore: store } = init;
    const setTimeout = (fn: () => void, ms: number): (() => void) => clock.setTimeout(fn, ms);
    this.#refusals = new RefusalLog(store === undefined ? {} : { store, setTimeout });
  }

  /** Encodes a request for the conversions of one access. */
  static request(access: Uint8Array): Uint8Array {
    return encode({ access });
  }

  /** Answers a request from a member: canonical `{ answer }` signed by this node, or `{ refused: code }`. */
  async answer(request: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    let asked: ProxyRequest | undefined;
    try {
      asked = decodeProxyRequest(request);
      if (asked.kind === 'unlock') return encode({ answer: await this.#unlocker.answer(asked, signal) });
      const answer =
        asked.kind === 'access'
          ? await this.#answer(asked.id, signal)
          : await this.#releases.answer(asked.request, signal);
      return encode({ answer });
    } catch (error) {
      if (!(error instanceof ProxyRefusal)) throw error;
      if (asked !== undefined) this.#record(asked, error);
      return encode({ refused: error.code });
    }
  }

  /** The refusals that `reader` may see. See `RefusalLog`. */
  refusals(reader: { id: Uint8Array; role: string }): RecordedRefusal[] {
    return this.#refusals.readBy(reader);
  }

  #record(asked: ProxyRequest, { code }: ProxyRefusal): void {
    // The other holders answer a key request that fails for this node's own reasons, so nobody was blocked.
    const about = asked.kind === 'unlock' && code !== 'not-unlockable' ? null : this.#concerned(asked);
    this.#refusals.record({ access: asked.id, code, about }, this.#init.clock.now());
  }

  #concerned(asked: ProxyRequest): RecordedRefusal['about'] {
    if (asked.kind === 'release') return this.#releases.concerned(asked.request);
    if (asked.kind === 'unlock') return this.#unlocker.concerned(asked.id);
    const { state } = this.#init.head();
    const access = readAccess((key) => state.get(key), asked.id);
    return access === undefined
      ? null
      : { grant: access.grant, patient: access.patient, delegate: access.delegate };
  }

  /** Flushes the refusal log. Call it before the store is closed. */
  stop(): void {
    this.#refusals.close();
  }

  /** Wipes the shares of a revoked grant. */
  revoked(grantId: Uint8Array): void {
    this.#shareStore.forget(toHex(grantId));
  }

  /** Wipes the opened shares of a grant or deposit (32-byte id) whose blocks were deleted. */
  released(owner: Uint8Array): void {
    this.#shareStore.forget(toHex(owner));
    this.#releases.forget(owner);
  }

  async #answer(accessId: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    await waitForFreshView(this.#init, signal);
    const { access, grant } = this.#authorize(accessId);
    const { shares } = await this.#shareStore.partOf(grant, signal);
    const items = await this.#convert(access, grant, shares, signal);
    // Check again: the grant may have been revoked while the blocks were fetched.
    await waitForFreshView(this.#init, signal);
    this.#authorize(accessId);
    const { backend, keys } = this.#init;
    const payload = {
      access: accessId,
      node: keys.id,
      index: this.#shareStore.index(),
      height: access.height,
      items,
    };
    return encodeProxyAnswer(payload, (bytes) =>
      signTagged(backend, DOMAIN.proxyResponse, bytes, keys.validator.secretKey),
    );
  }

  /** Checks every condition of SCHEME 5 that depends only on the ledger. @throws ProxyRefusal */
  #authorize(accessId: Uint8Array): { access: Access; grant: Grant } {
    const { head, fresh, clock, accessWindowHeights } = this.#init;
    if (!fresh()) throw new ProxyRefusal('stale-view');
    const { state, height } = head();
    const get = (key: Uint8Array): Uint8Array | undefined => state.get(key);
    const access = readAccess(get, accessId);
    if (access === undefined) throw new ProxyRefusal('access-unknown');
    const grant = readGrant(get, access.grant);
    if (grant === undefined || !equalBytes(grant.delegate, access.delegate))
      throw new ProxyRefusal('grant-unknown');
    if (grant.revokedHeight !== null) throw new ProxyRefusal('grant-revoked');
    if (grant.expiresAtMs <= clock.now()) throw new ProxyRefusal('grant-expired');
    const hasExpired =
      height - access.height > accessWindowHeights && clock.now() - access.timeMs >= ACCESS_WINDOW_MS_MIN;
    // A conversion is verified against the shares at its access's height, so re-sharing voids earlier
    // requests.
    if (hasExpired || access.height < grant.sharesHeight) throw new ProxyRefusal('access-too-old');
    const isActive = readPerson(get, access.delegate)?.status === 'active';
    if (!isActive || !isServed(get, access.delegate, height)) throw new ProxyRefusal('delegate-not-active');
    if (access.items.some(({ record }) => isWithheldFrom(get, grant, record)))
      throw new ProxyRefusal('record-withheld');
    return { access, grant };
  }

  async #convert(
    access: Access,
    grant: Grant,
    shares: readonly Uint8Array[],
    signal: AbortSignal,
  ): Promise<ProxyAnswerItem[]> {
    const { backend, chainId } = this.#init;
    const index = this.#shareStore.index();
    const request = {
      chainId,
      grantId: grant.id,
      delegate: access.delegate,
      accessId: access.id,
      height: access.height,
    };
    const converters: ReturnType<typeof converter>[] = [];
    const items: ProxyAnswerItem[] = [];
    await prefetchHeaders(this.#init, access.items, grant.patient, signal);
    for (const [item, { record, slot, rekey }] of access.items.entries()) {
      signal.throwIfAborted();
      const share = shares[rekey];
      if (share === undefined) throw new ProxyRefusal('rekey-unknown');
      const header = await loadAnchoredHeader(this.#init, record, grant.patient, signal);
      const E = header.slots[slot]?.E;
      if (E === undefined) throw new ProxyRefusal('slot-unknown');
      const convert = (converters[rekey] ??= converter(backend, { share, index }));
      const { point, proof } = convert({ E, context: { ...request, rekey, recordId: record, slot } });
      items.push({ item, E, point, proof });
    }
    return items;
  }
}

/** Decodes a proxy's reply into the signed answer or the reason for refusing. */
export function decodeProxyReply(reply: Uint8Array): { answer: Uint8Array } | { refused: string } {
  const value = decode(reply, PROXY_RESPONSE_BYTES_MAX);
  if (typeof value === 'object' && value !== null) {
    if ('answer' in value && value.answer instanceof Uint8Array) return { answer: value.answer };
    if ('refused' in value && typeof value.refused === 'string')
      return { refused: value.refused.slice(0, 40) };
  }
  return { refused: 'malformed' };
}

/**
 * Tells requests apart by their fields: `access` for conversions, `unlock` for keys, and otherwise a release.
 */
function decodeProxyRequest(request: Uint8Array): ProxyRequest {
  try {
    const value = decode(request, RELEASE_REQUEST_BYTES_MAX);
    if (typeof value === 'object' && value !== null && 'access' in value) {
      const { access } = value;
      if (access instanceof Uint8Array && access.length === 32) return { kind: 'access', id: access };
      throw new ProxyRefusal('malformed');
    }
    if (typeof value === 'object' && value !== null && 'unlock' in value) {
      const { unlock, height } = expectMap(value, ['unlock', 'height'], 'request');
      return {
        kind: 'unlock',
        id: expectBytes(unlock, 32, 'unlock'),
        height: expectInteger(height, 0, Number.MAX_SAFE_INTEGER, 'height'),
      };
    }
    const release = decodeReleaseRequest(request);
    return { kind: 'release', id: release.id, request: release };
  } catch (cause) {
    if (cause instanceof CryptoError) throw new ProxyRefusal('malformed', { cause });
    throw cause;
  }
}
