import {
  concatBytes,
  CryptoError,
  decode,
  DOMAIN,
  encode,
  equalBytes,
  expectBytes,
  expectList,
  expectMap,
  signTagged,
  toHex,
  utf8,
  type Backend,
  type NodeKeys,
} from '#crypto';
import { evaluateIdentities, type IdentityKeys } from '#crypto/identity';
import { hardeningKeyStatement } from '#node/api';
import { HourlyRateLimit } from './hourly-rate-limit.ts';
import type { HardeningAnswer, HardeningQuery } from './service-types.ts';
import type { Network } from '../network/network.ts';

export const HARDENING_PROTOCOL = '/phr/hardening/1.0.0';
const HARDENING_MESSAGE_BYTES_MAX = 2048;
/**
 * Maximum replaced keys that a node still evaluates with, for passphrases that have not been used since the
 * replacement.
 */
const FORMER_KEYS_MAX = 4;
export const HARDENING_LIMITS = {
  requestBytesMax: HARDENING_MESSAGE_BYTES_MAX,
  responseBytesMax: HARDENING_MESSAGE_BYTES_MAX,
  concurrentMax: 16,
};
/**
 * Maximum evaluations per hour for one institution's accounts. That is more than its users need, and limits
 * an attacker to about 90 million guesses a year. The web app rejects any passphrase that could be found
 * within 10 billion guesses.
 */
export const HARDENINGS_PER_HOUR = 10_000;
/**
 * The number of institutions that a sign-in asks first. The oldest members are chosen, since most accounts
 * have wraps hardened by them.
 */
export const HARDENERS_ASKED = 3;
const TIMEOUT_MS = 3_000;
/** One answer may not open an account, because that member may have been away when the passphrase was set. */
const ANSWERS_WANTED = 2;
/** How long to wait for further answers after those. */
const GRACE_MS = 200;

interface PassphraseHardenerInit {
  readonly backend: Backend;
  readonly chainId: Uint8Array;
  readonly keys: NodeKeys;
  readonly hardeningKeys: IdentityKeys;
  readonly formerHardeningKeys?: readonly IdentityKeys[];
  readonly clock: { now(): number };
}

/**
 * Evaluates blinded passphrases for other institutions (SCHEME 7). It learns only random points and their
 * number.
 */
export class PassphraseHardener {
  readonly #init: PassphraseHardenerInit;
  readonly #limit: HourlyRateLimit;
  /** The current key comes first. */
  readonly #keys: readonly { readonly pair: IdentityKeys; readonly signature: Uint8Array }[];

  constructor(init: PassphraseHardenerInit) {
    this.#init = init;
    this.#limit = new HourlyRateLimit(HARDENINGS_PER_HOUR, init.clock);
    const { backend, chainId, keys, hardeningKeys, formerHardeningKeys = [] } = init;
    this.#keys = [hardeningKeys, ...formerHardeningKeys.slice(-FORMER_KEYS_MAX)].map((pair, i) => {
      const keyStatement = hardeningKeyStatement(chainId, keys.id, pair.publicKey, { isReplaced: i > 0 });
      return {
        pair,
        signature: signTagged(backend, DOMAIN.hardeningKey, keyStatement, keys.validator.secretKey),
      };
    });
  }

  /**
   * Answers a member: canonical `{ evaluated, proof, publicKey, signature }`, a list of these if the node has replaced keys,
   * or `{}` when it refuses.
   */
  answer(from: Uint8Array, blinded: Uint8Array): Uint8Array {
    if (!this.#limit.take(toHex(from), 1)) return encode({});
    try {
      const answers = this.#keys.map(({ pair, signature }) => {
        const { evaluated, proof } = evaluateIdentities(this.#init.backend, pair, [blinded]);
        return { evaluated: evaluated[0], proof, publicKey: pair.publicKey, signature };
      });
      return encode(answers.length === 1 ? answers[0] : answers);
    } catch (error) {
      if (error instanceof CryptoError) return encode({});
      throw error;
    }
  }
}

/**
 * Signs a statement that the node serves this host name. A client uses it to verify the node's id (SCHEME 7).
 */
export function signHostStatement(
  { backend, chainId, keys }: Pick<PassphraseHardenerInit, 'backend' | 'chainId' | 'keys'>,
  host: string,
): Uint8Array {
  const statement = concatBytes(chainId, keys.id, utf8(host));
  return signTagged(backend, DOMAIN.nodeHost, statement, keys.validator.secretKey);
}

export interface HardeningInit {
  readonly nodeId: Uint8Array;
  /** The members, oldest first. */
  institutions(): readonly Uint8Array[];
  request: Network['request'];
  setTimeout(run: () => void, ms: number): () => void;
}

/**
 * Sends a blinded point to other institutions. A new passphrase goes to all of them, so that any one is
 * enough later. A sign-in goes to a few, and to the rest only if none of those answers. The client verifies
 * the answers.
 */
export async function collectHardenings(
  init: HardeningInit,
  { blinded, isNew, waitsForAll = false }: HardeningQuery,
  signal: AbortSignal,
): Promise<HardeningAnswer[]> {
  const others = init.institutions().filter((id) => !equalBytes(id, init.nodeId));
  if (isNew) {
    // Each member's first answer uses its current key.
    const all = await askAll(init, others, blinded, signal, TIMEOUT_MS);
    return all.filter(({ node }, i) => node !== all[i - 1]?.node);
  }
  const graceMs = waitsForAll ? TIMEOUT_MS : GRACE_MS;
  const first = await askAll(init, others.slice(0, HARDENERS_ASKED), blinded, signal, graceMs);
  return first.length > 0
    ? first
    : await askAll(init, others.slice(HARDENERS_ASKED), blinded, signal, GRACE_MS);
}

/** Collects answers until all nodes have answered or failed, or until `graceMs` after enough have answered. */
async function askAll(
  { request, setTimeout }: HardeningInit,
  nodes: readonly Uint8Array[],
  blinded: Uint8Array,
  signal: AbortSignal,
  graceMs: number,
): Promise<HardeningAnswer[]> {
  const answers: HardeningAnswer[] = [];
  const waited = Promise.withResolvers<void>();
  let answered = 0;
  let cancel: (() => void) | undefined;
  const options = { signal, bytesMax: HARDENING_MESSAGE_BYTES_MAX, timeoutMs: TIMEOUT_MS };
  const asked = nodes.map(async (node) => {
    try {
      const reply = decode(await request(node, HARDENING_PROTOCOL, blinded, options), options.bytesMax);
      answers.push(
        ...expectList([reply].flat(), 1, 1 + FORMER_KEYS_MAX, 'hardenings').map((one) => answerOf(node, one)),
      );
      answered += 1;
      if (answered === ANSWERS_WANTED) cancel = setTimeout(() => waited.resolve(), graceMs);
    } catch {
      // The node is offline or has reached its limit. Any other answer is enough.
    }
  });
  await Promise.race([Promise.all(asked), waited.promise]);
  cancel?.();
  return [...answers];
}

function answerOf(node: Uint8Array, reply: unknown): HardeningAnswer {
  const map = expectMap(reply, ['evaluated', 'proof', 'publicKey', 'signature'], 'hardening');
  return {
    node,
    evaluated: expectBytes(map.evaluated, 32, 'evaluated'),
    proof: expectBytes(map.proof, 64, 'proof'),
    publicKey: expectBytes(map.publicKey, 32, 'publicKey'),
    signature: expectBytes(map.signature, 64, 'signature'),
  };
}
