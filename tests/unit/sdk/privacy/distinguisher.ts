import type { PersonKeys } from '#crypto';
import type { PhrClient } from '#client/sdk';
import type { FakeNetwork } from '../support/fake-network.ts';
import { fetchUrl } from '../support/fake-responses.ts';

/** A request and its response, as the serving node sees them. */
export interface ObservedRequest {
  readonly path: string;
  readonly question: string;
  readonly answerBytes: number;
  readonly atMs: number;
}

/** Creates a client and records, in order, what its node sees of it, including the sign-in. */
export function observeClient(
  network: FakeNetwork,
  keys: PersonKeys,
  options: { readonly matching?: 'device' | 'questions' } = {},
  seen: ObservedRequest[] = [],
): { readonly client: PhrClient; readonly seen: ObservedRequest[] } {
  const inner = network.fetchOf();
  const wire: typeof fetch = async (input, init) => {
    const atMs = performance.now();
    const { body } = init ?? {};
    const question =
      typeof body === 'string' ? body : Buffer.from((body ?? '') as Uint8Array).toString('hex');
    const answer = await inner(input, init);
    const bytes = answer.status === 204 ? null : await answer.arrayBuffer();
    const path = `${init?.method ?? 'GET'} ${new URL(fetchUrl(input)).pathname}`;
    seen.push({ path, question, answerBytes: bytes?.byteLength ?? 0, atMs });
    return new Response(bytes, { status: answer.status, headers: answer.headers });
  };
  return { client: network.clientOver(keys, wire, 0, options), seen };
}

/** Matches strings that are too long to be a number or a word: ids, keys and links. */
const NAMES = /[\w-]{16,}/g;

/**
 * The features that can distinguish two observations: the number, paths, order and sizes of the requests, the
 * ids in them, and optionally the time between them.
 */
export function extractFeatures(seen: readonly ObservedRequest[], { isTimed = false } = {}): string[] {
  const traits = seen.flatMap(({ path, question, answerBytes, atMs }, i) => [
    `${i} ${path}`,
    `${i} asks ${question.length}`,
    `${i} gets ${answerBytes}`,
    `${i} says ${question}`,
    path,
    ...(question.match(NAMES) ?? []),
    ...(isTimed ? [`${i} after ${Math.round(2 * Math.log2(atMs - (seen[i - 1]?.atMs ?? atMs) + 0.1))}`] : []),
  ]);
  return [`${seen.length} requests`, ...new Set(traits)];
}

/** Whether a feature describes the time between two requests. */
export const isTimingFeature = (trait: string): boolean => /^\d+ after /.test(trait);

export interface DistinguisherTrial {
  /** Which of the two cases occurred. */
  readonly secret: boolean;
  readonly traits: readonly string[];
}

/** How often each feature was seen in each of the two cases. */
type Counts = Map<string, readonly [number, number]>;

/** Differences below this many standard deviations are treated as chance. */
const DEVIATIONS = 2;

/**
 * Returns how often an attacker guesses a trial's secret, knowing the client's code and the secrets of all
 * other pairs of trials. 0.5 is chance, and 1 means always. The attacker looks for features that are more
 * frequent in one case, and weights them with naive Bayes.
 */
export function guessAccuracy(trials: readonly DistinguisherTrial[]): number {
  const counts: Counts = new Map();
  const count = ({ secret, traits }: DistinguisherTrial, by: 1 | -1): void => {
    for (const trait of traits) {
      const [without, having] = counts.get(trait) ?? [0, 0];
      counts.set(trait, secret ? [without, having + by] : [without + by, having]);
    }
  };
  for (const trial of trials) count(trial, 1);
  let right = 0;
  for (let i = 0; i < trials.length; i += 2) {
    const pair = trials.slice(i, i + 2);
    for (const trial of pair) count(trial, -1);
    const telling = tellingOf(counts, trials.length / 2 - 1);
    for (const { secret, traits } of pair) {
      const weight = weightOf(telling, new Set(traits));
      right += weight === 0 ? 0.5 : Number(weight > 0 === secret);
    }
    for (const trial of pair) count(trial, 1);
  }
  return right / trials.length;
}

/**
 * For each feature, the log-odds in favour of the secret when the feature is present and when it is absent.
 */
type Telling = Map<string, readonly [there: number, missing: number]>;

function tellingOf(counts: Counts, pairs: number): Telling {
  const telling: Telling = new Map();
  for (const [trait, [without, having]] of counts) {
    if (Math.abs(having - without) <= DEVIATIONS * Math.sqrt(having + without)) continue;
    const there = Math.log((having + 1) / (without + 1));
    telling.set(trait, [there, Math.log((pairs - having + 1) / (pairs - without + 1))]);
  }
  return telling;
}

const weightOf = (telling: Telling, traits: ReadonlySet<string>): number =>
  [...telling].reduce((sum, [trait, [there, missing]]) => sum + (traits.has(trait) ? there : missing), 0);

/** The highest accuracy that chance explains in this many trials: three standard deviations. */
export const chanceBound = (trials: number): number => 0.5 + 1.5 / Math.sqrt(trials);

/** Runs both cases in pairs, in a seeded order. */
export async function runTrials(
  count: number,
  run: (secret: boolean, trial: number) => Promise<readonly string[]>,
): Promise<DistinguisherTrial[]> {
  const trials: DistinguisherTrial[] = [];
  let state = 7;
  for (let i = 0; i < count; i += 2) {
    state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fffffff;
    const first = state > 0x40000000;
    for (const [k, secret] of [first, !first].entries())
      trials.push({ secret, traits: await run(secret, i + k) });
  }
  return trials;
}
