/** Runs one of the ledger's pure readers on proven state, when the keys that it needs depend on the values that it finds. */
import { fromHex, toHex } from '#crypto';
import type { Get } from '#consensus/ledger';
import { isOutsideScope } from '#node/api';
import type { CallOptions } from '../transport/call-options.ts';
import type { ProvenValues } from './proven-state.ts';
import { viewOf, withoutView } from './proven-view.ts';

/** A client, or its `ProvenState`. */
export interface StateReader {
  read(keys: readonly Uint8Array[], options?: CallOptions): Promise<ProvenValues>;
}

export interface FollowOptions extends CallOptions {
  /** Values that are already proven. */
  readonly from?: ProvenValues | undefined;
  /**
   * The hex keys that the last run needed. This run updates them. With these hints, one request is usually
   * enough.
   */
  readonly hints?: Set<string> | undefined;
  /** Proves all keys again at each step, so that the result comes from a single block. */
  readonly isAtomic?: boolean;
}

/**
 * Calls `ask` until every key that it reads is proven, with one request for each step. Until then an unproven key reads as
 * absent, so `ask` must have no side effects and must not throw for a missing entry.
 */
export function followState<T>(
  state: StateReader,
  ask: (get: Get, block: { readonly timeMs: number; readonly height: number }) => T,
  options: FollowOptions = {},
): Promise<T> {
  const { hints } = options;
  if (!hints?.size) return follow(state, ask, options);
  return follow(state, ask, options).catch((error: unknown) => {
    // A hint may name an entry that the account can no longer read.
    if (!isOutsideScope(error)) throw error;
    hints.clear();
    return follow(state, ask, options);
  });
}

async function follow<T>(
  state: StateReader,
  ask: Parameters<typeof followState<T>>[1],
  { from, hints, isAtomic = false, ...options }: FollowOptions,
): Promise<T> {
  const values = new Map(from?.values);
  // A first run without the hinted values would stray to keys that the view lacks and the result does not need.
  const hinted = isAtomic ? [] : [...(hints ?? [])].filter((name) => !values.has(name));
  const isInView = hinted.length > 0 && hinted.every((name) => viewOf(options)?.has(name));
  const first = isInView ? await state.read(hinted.map(fromHex), options) : from;
  for (const [name, value] of first?.values ?? []) values.set(name, value);
  for (let head = first; ;) {
    const used = new Set<string>();
    const get: Get = (key) => {
      const name = toHex(key);
      used.add(name);
      return values.get(name);
    };
    const answer = ask(get, { timeMs: head?.header?.time ?? 0, height: head?.height ?? 0 });
    if ([...used].every((name) => values.has(name))) {
      hints?.clear();
      for (const name of used) hints?.add(name);
      return answer;
    }
    const wanted = [...new Set([...used, ...(hints ?? [])])];
    const missing = isAtomic
      ? [...new Set([...wanted, ...values.keys()])]
      : wanted.filter((name) => !values.has(name));
    head = await state.read(
      missing.map((name) => fromHex(name)),
      isAtomic && viewOf(options) ? withoutView(options) : options,
    );
    for (const [name, value] of head.values) values.set(name, value);
  }
}
