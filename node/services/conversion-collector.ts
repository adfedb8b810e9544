import { equalBytes } from '#crypto';
import {
  readAccess,
  readEmergency,
  readGrant,
  readKeyRequest,
  readNetworkKey,
  readRecoverySharing,
  readSharing,
  type EmergencySharing,
  type LedgerState,
} from '#consensus/ledger';
import { encodeReleaseRequest, type ReleaseRequest } from '#node/api';
import {
  decodeProxyReply,
  PROXY_PROTOCOL,
  PROXY_RESPONSE_BYTES_MAX,
  ReencryptionProxy,
} from '../proxy/reencryption-proxy.ts';
import { encodeUnlockQuery } from '../proxy/unlocker.ts';
import { ServiceError, type CollectedConversions } from './service-types.ts';
import type { Network } from '../network/network.ts';

/**
 * How long to wait for more answers after the threshold is reached, so that an invalid one can be replaced.
 */
const STRAGGLERS_MS = 250;
const PROXY_TIMEOUT_MS = 10_000;
/** Delay before the node's own spot check, so that the client does not wait for it. */
const AFTERWARDS_MS = 100;

export interface ConversionCollectorInit {
  nodeId: Uint8Array;
  proxy: ReencryptionProxy;
  state(): LedgerState;
  request: Network['request'];
  setTimeout(fn: () => void, ms: number): () => void;
  /** Called with the signed answers that were relayed, after they were returned to the client. */
  converted?(answers: readonly Uint8Array[]): void;
}

/**
 * Asks all of a grant's proxies, including this node, for their conversions concurrently. It returns when all
 * have replied, or shortly after a threshold has, counting the earlier answers from `without`. The client
 * verifies and combines the answers.
 *
 * @throws ServiceError `not-found` unless the access is committed and belongs to the requester
 */
export async function collectConversions(
  init: ConversionCollectorInit,
  args: { access: Uint8Array; requester: Uint8Array; without: readonly Uint8Array[] },
  signal: AbortSignal,
): Promise<CollectedConversions> {
  const get = (key: Uint8Array): Uint8Array | undefined => init.state().get(key);
  const access = readAccess(get, args.access);
  if (access === undefined || !equalBytes(access.delegate, args.requester))
    throw new ServiceError('not-found');
  const grant = readGrant(get, access.grant);
  if (grant === undefined) throw new ServiceError('not-found');
  return await askHolders(init, ReencryptionProxy.request(args.access), grant, args.without, signal);
}

/**
 * Asks every holder of a deposit, including this node, for its release; otherwise like `collectConversions`.
 * The answers are sealed to the person whom the ledger names, so nobody else can use them.
 * @throws ServiceError `not-found` unless the emergency or recovery is the requester's own
 */
export async function collectReleases(
  init: ConversionCollectorInit,
  args: { request: ReleaseRequest; requester: Uint8Array; without: readonly Uint8Array[] },
  signal: AbortSignal,
): Promise<CollectedConversions> {
  const get = (key: Uint8Array): Uint8Array | undefined => init.state().get(key);
  const { request, requester, without } = args;
  const sharing = sharingFor(get, request, requester);
  if (sharing === undefined) throw new ServiceError('not-found');
  return await askHolders(init, encodeReleaseRequest(request), sharing, without, signal);
}

/**
 * Asks every holder of the network key for its sealed answer to a key request; otherwise like `collectConversions`.
 *
 * @throws ServiceError `not-found` unless the request is committed and belongs to the requester
 */
export async function collectKeyAnswers(
  init: ConversionCollectorInit,
  args: { request: Uint8Array; requester: Uint8Array; without: readonly Uint8Array[] },
  signal: AbortSignal,
): Promise<CollectedConversions> {
  const get = (key: Uint8Array): Uint8Array | undefined => init.state().get(key);
  const request = readKeyRequest(get, args.request);
  const key = request && readNetworkKey(get, request.networkKey);
  if (!request || !key || !equalBytes(request.requester, args.requester)) throw new ServiceError('not-found');
  const sharing = { shares: key.holders.map((node) => ({ node })), threshold: key.threshold };
  return await askHolders(init, encodeUnlockQuery(request), sharing, args.without, signal);
}

/** Returns the deposit that a request refers to, if the request belongs to the requester. */
function sharingFor(
  get: (key: Uint8Array) => Uint8Array | undefined,
  { ground, id }: ReleaseRequest,
  requester: Uint8Array,
): EmergencySharing | undefined {
  if (ground === 'recovery') return equalBytes(id, requester) ? readRecoverySharing(get, id) : undefined;
  const emergency = readEmergency(get, id);
  if (emergency === undefined || !equalBytes(emergency.doctor, requester)) return undefined;
  return readSharing(get, emergency.patient);
}

async function askHolders(
  init: ConversionCollectorInit,
  request: Uint8Array,
  { shares, threshold }: { shares: readonly { node: Uint8Array }[]; threshold: number },
  without: readonly Uint8Array[],
  signal: AbortSignal,
): Promise<CollectedConversions> {
  const result: CollectedConversions = { answers: [], refusals: [] };
  const ask = async (node: Uint8Array): Promise<void> => {
    try {
      const reply = equalBytes(node, init.nodeId)
        ? await init.proxy.answer(request, signal)
        : await init.request(node, PROXY_PROTOCOL, request, {
            signal,
            bytesMax: PROXY_RESPONSE_BYTES_MAX,
            timeoutMs: PROXY_TIMEOUT_MS,
          });
      const decoded = decodeProxyReply(reply);
      if ('answer' in decoded) result.answers.push(decoded.answer);
      else result.refusals.push({ node, code: decoded.refused });
    } catch (error) {
      result.refusals.push({ node, code: reasonOf(error) });
    }
  };
  const isLeftOut = (node: Uint8Array): boolean => without.some((other) => equalBytes(other, node));
  const asked = shares.map(({ node }) => node).filter((node) => !isLeftOut(node));
  await settled(
    asked.map((node) => ask(node)),
    () => result.answers.length + without.length >= threshold,
    init.setTimeout,
  );
  const { answers, refusals } = { answers: [...result.answers], refusals: [...result.refusals] };
  init.setTimeout(() => init.converted?.(answers), AFTERWARDS_MS);
  return { answers, refusals };
}

/** Resolves when all promises have settled, or `STRAGGLERS_MS` after `enough` first returns true. */
async function settled(
  asked: Promise<void>[],
  enough: () => boolean,
  setTimeout: ConversionCollectorInit['setTimeout'],
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let cancel: (() => void) | undefined;
  for (const one of asked) {
    void one.then(() => {
      if (enough()) cancel ??= setTimeout(resolve, STRAGGLERS_MS);
    });
  }
  void Promise.all(asked).then(() => resolve());
  await promise;
  cancel?.();
}

function reasonOf(error: unknown): string {
  const code: unknown = error instanceof Error && 'code' in error ? error.code : undefined;
  return typeof code === 'string' ? code : 'unavailable';
}
