import { utf8 } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { mapPerClient } from './per-client.ts';

/** The node forgets after a month what nobody kept again. */
const KEPT_AGAIN_MS = 7 * 86_400_000;
/** The length of a list tells little. */
const PADDED_TO = 4096;

interface CachedView {
  view: unknown;
  keptAtMs: number;
}

/** What JSON would lose, and how it is made again: curves are typed arrays, and ranges may be open at one end. */
const REMADE = {
  floats: (values: number[]) => Float64Array.from(values),
  bytes: (values: number[]) => Uint8Array.from(values),
  number: Number,
};

const textOf = (view: unknown): string =>
  JSON.stringify(view, (_, value: unknown) => {
    if (value instanceof Float64Array) return { $: 'floats', of: [...value] };
    if (value instanceof Uint8Array) return { $: 'bytes', of: [...value] };
    return typeof value === 'number' && !Number.isFinite(value) ? { $: 'number', of: `${value}` } : value;
  });

const remade = (_: string, value: { $?: keyof typeof REMADE; of: number[] } | null): unknown =>
  value?.$ === undefined ? value : REMADE[value.$](value.of);

/** Of this sign-in: what lies at the node is from before it. */
const knownTo = mapPerClient<CachedView>();

/** What a page said last, here or on another device, to be shown while it is made anew. */
export async function loadCachedView<T>(client: PhrClient, name: string): Promise<T | undefined> {
  const mine = knownTo(client);
  if (!mine.has(name)) {
    // A node of an older release has none, and one that is away gives none: then the page is made without it.
    const bytes = await client.account.lastView(name).catch(() => undefined);
    if (bytes !== undefined && !mine.has(name))
      mine.set(name, JSON.parse(new TextDecoder().decode(bytes), remade) as CachedView);
  }
  return mine.get(name)?.view as T | undefined;
}

/** Nobody waits for it: what fails, or is too large, the next device makes from the beginning. */
export function saveCachedView(client: PhrClient, name: string, view: unknown): void {
  const last = knownTo(client).get(name);
  const isKept = last && Date.now() - last.keptAtMs < KEPT_AGAIN_MS;
  if (isKept && textOf(last.view) === textOf(view)) return;
  const stored: CachedView = { view, keptAtMs: Date.now() };
  knownTo(client).set(name, stored);
  const text = textOf(stored);
  const length = Math.ceil(text.length / PADDED_TO) * PADDED_TO;
  void client.account.keepView(name, utf8(text.padEnd(length))).catch(() => undefined);
}
