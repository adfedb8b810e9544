/** Lets the calls that follow every block skip their work while the few state entries that it depends on are unchanged. */
import { HOUR_MS } from '#base';
import { toHex } from '#crypto';
import type { CallOptions, PhrClient } from '#client/sdk';
import { mapPerTerm } from './per-client.ts';

const results = mapPerTerm<{ mark: string; atMs: number; value: unknown }>();

/** The proven values of these keys, as one text. Marks that are asked for together without a signal share one request. */
export async function stateMark(
  client: PhrClient,
  keys: readonly Uint8Array[],
  options: CallOptions = {},
): Promise<string> {
  if (keys.length === 0) return '';
  const { get } = await client.read(keys, options);
  return keys.map((key) => toHex(get(key) ?? new Uint8Array())).join();
}

export interface Reuse<T> {
  readonly name: string;
  /** Differs whenever the result may differ. Read it before computing, so that a change in between is not lost. */
  readonly mark: string;
  /** How long a result holds although time passes. Default: an hour. */
  readonly lifetimeMs?: (value: T) => number;
}

/** Returns the last result of this sign-in if its mark is the same. Otherwise `compute` gets that result, unless it is too old. */
export async function reuse<T>(
  client: PhrClient,
  { name, mark, lifetimeMs = () => HOUR_MS }: Reuse<T>,
  compute: (last: T | undefined) => Promise<T>,
): Promise<T> {
  const atMs = Date.now();
  const known = results(client).get(name);
  const last = known && atMs < known.atMs + lifetimeMs(known.value as T) ? known : undefined;
  if (last?.mark === mark) return last.value as T;
  const value = await compute(last?.value as T | undefined);
  results(client).set(name, { mark, value, atMs: last && last.value === value ? last.atMs : atMs });
  return value;
}
