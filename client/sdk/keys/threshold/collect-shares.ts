/** Asks the holders of a shared secret until a threshold of them has answered correctly. */
import { fromBase64Url, toHex } from '#crypto';
import { ClientError, conversionsSchema } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';

/**
 * The maximum number of requests to the node. The request is repeated while a slow or lagging institution may
 * still answer.
 */
const ROUNDS_MAX = 4;
/** Refusal codes that are temporary. */
const TRANSIENT_REASONS = new Set([
  'stale-view',
  'access-unknown',
  'emergency-unknown',
  'not-countersigned',
  'not-recoverable',
  'unavailable',
  'timeout',
  'busy',
]);

/** The fields of a grant or deposit that are needed to request its shares. */
export interface ThresholdSharing {
  readonly threshold: number;
  /** The block since which these holders have their shares. */
  readonly sharesHeight: number;
  readonly shares: readonly { readonly node: Uint8Array }[];
}

/** A holder's signed answer, judged as correct or false. */
export type JudgedAnswer<Honest, Lie> = { readonly node: Uint8Array } & (
  | { readonly honest: Honest; readonly index: number }
  | { readonly lie: Lie }
);

interface ShareQuery<Honest, Lie> {
  readonly path: '/conversions' | '/releases' | '/key-answers';
  readonly json: object;
  readonly shared: ThresholdSharing;
  /** Returns undefined for an answer that cannot be attributed to a holder, which counts as no answer. */
  judge(answer: Uint8Array): JudgedAnswer<Honest, Lie> | undefined;
}

export interface CollectedShares<Honest, Lie> {
  /** Up to the threshold of correct answers, ordered by share index. */
  readonly honest: readonly Honest[];
  /** The false answers, at most one for each node. */
  readonly lies: readonly Lie[];
  /** Nodes that did not answer, and the last reason that they gave. */
  readonly refusals: readonly { readonly node: string; readonly code: string }[];
}

/**
 * Asks all holders of a grant's or deposit's shares concurrently, until a threshold has answered correctly. A
 * faulty holder is excluded from later rounds, and slow or lagging holders are asked again.
 */
export async function collectShares<Honest, Lie>(
  { api }: Connection,
  { path, json, shared, judge }: ShareQuery<Honest, Lie>,
  options: CallOptions,
): Promise<CollectedShares<Honest, Lie>> {
  const judged = new Map<string, JudgedAnswer<Honest, Lie>>();
  const refusals = new Map<string, string>();
  const honest = () => [...judged.values()].flatMap((one) => ('honest' in one ? [one] : []));
  const isEnough = (): boolean => honest().length >= shared.threshold;
  /** A holder that neither answered nor refused counts as timed out, because the node did not wait for it. */
  const mayStillAnswer = (name: string): boolean =>
    !judged.has(name) && TRANSIENT_REASONS.has(refusals.get(name) ?? 'timeout');
  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    throwIfAborted(options);
    const without = [...judged.keys()];
    const body = { ...json, ...(without.length > 0 ? { without } : {}) };
    const answer = await api.post(path, body, conversionsSchema, options);
    for (const { node, code } of answer.refusals) refusals.set(node, code);
    for (const text of answer.answers) {
      if (isEnough()) break;
      const one = judge(fromBase64Url(text));
      if (one === undefined || judged.has(toHex(one.node))) continue;
      judged.set(toHex(one.node), one);
      refusals.delete(toHex(one.node));
    }
    if (isEnough() || !shared.shares.some(({ node }) => mayStillAnswer(toHex(node)))) break;
  }
  return {
    honest: honest()
      .toSorted((a, b) => a.index - b.index)
      .map((one) => one.honest),
    lies: [...judged.values()].flatMap((one) => ('lie' in one ? [one.lie] : [])),
    refusals: [...refusals].map(([node, code]) => ({ node, code })),
  };
}

/** @throws ClientError `not-enough-conversions` */
export function assertThresholdMet(
  { threshold }: ThresholdSharing,
  { honest, lies, refusals }: CollectedShares<unknown, unknown>,
) {
  if (honest.length >= threshold) return;
  const codes = [...new Set(refusals.map(({ code }) => code))].toSorted().join(' ');
  const facts = { threshold, honest: honest.length, liars: lies.length, codes };
  throw new ClientError('not-enough-conversions', facts);
}

/**
 * Asks the current holders, and starts again if they re-shared the deposit meanwhile, because old and new
 * shares cannot be combined.
 *
 * @param read reads the current deposit
 */
export async function askCurrentHolders<Ground extends { readonly sharing: ThresholdSharing }, T>(
  first: Ground,
  read: () => Promise<Ground>,
  ask: (ground: Ground) => Promise<T>,
): Promise<T> {
  for (let ground = first; ;) {
    try {
      return await ask(ground);
    } catch (error) {
      if (!(error instanceof ClientError && error.code === 'not-enough-conversions')) throw error;
      const now = await read();
      if (now.sharing.sharesHeight === ground.sharing.sharesHeight) throw error;
      ground = now;
    }
  }
}
