/**
 * Caches a page's last content, encrypted at the node for the user's other devices, and on this device where
 * that is worthwhile.
 */
import { DAY_MS, HOUR_MS, MINUTE_MS, sleep } from '#base';
import type { ReadingClient } from '../reading-client.ts';
import { mapPerClient } from './per-client.ts';
import {
  deviceStore,
  nodeStore,
  readHead,
  readText,
  UNPAGED_CHARACTERS_MAX,
  writeText,
  type ViewHead,
} from './view-pages.ts';
import { isTransientError } from '../../network/transport/retry.ts';

/** The node deletes a view after a month, so an unchanged view is saved again after this interval. */
const RESAVE_MS = 7 * DAY_MS;
/** A missing view is requested again after this interval, rather than after every change. */
const REASK_MS = 15 * MINUTE_MS;
const NODE_LAG_MS_MAX = HOUR_MS;
/** Longer work saves its progress, in case the page is closed. */
const DEFERRAL_MS_MAX = 5_000;

export interface SaveOptions {
  /**
   * Also stores the view on this device. An erasure cannot delete that copy, so use this only for views
   * without clinical content.
   */
  readonly isOnDevice?: boolean;
  /** Allows the node's copy of a long view to be up to an hour out of date. Use it for small changes. */
  readonly mayLag?: boolean;
}

interface Slot {
  view?: unknown;
  loading?: Promise<void>;
  /** The time of the last cache miss. */
  missedAtMs?: number;
  /** The JSON of the view as it was last stored. */
  stored?: string | undefined;
  nodeAtMs: number;
  /** Undefined until the node has been asked. */
  nodePages?: number;
  devicePages: number;
  writing?: Promise<void>;
  /** The save that is queued behind the running one. */
  next?: SaveOptions | undefined;
  /** Saves wait for this. See `deferSaves`. */
  deferral?: Promise<unknown>;
}

/** Revivers for values that JSON cannot represent: typed arrays in curves, and infinite bounds in ranges. */
const REVIVERS = {
  floats: (values: number[]) => Float64Array.from(values),
  bytes: (values: number[]) => Uint8Array.from(values),
  number: Number,
};

const toJson = (view: unknown): string =>
  JSON.stringify(view ?? null, (_, value: unknown) => {
    if (value instanceof Float64Array) return { $: 'floats', of: [...value] };
    if (value instanceof Uint8Array) return { $: 'bytes', of: [...value] };
    return typeof value === 'number' && !Number.isFinite(value) ? { $: 'number', of: `${value}` } : value;
  });

const revive = (_: string, value: { $?: keyof typeof REVIVERS; of: number[] } | null): unknown =>
  value?.$ === undefined ? value : REVIVERS[value.$](value.of);

const slots = mapPerClient<Slot>();

function slotOf(client: ReadingClient, name: string): Slot {
  const slot = slots(client).get(name) ?? { nodeAtMs: 0, devicePages: 0 };
  slots(client).set(name, slot);
  return slot;
}

/**
 * The newest saved view, from this device or another. Undefined if there is none, or the node cannot be reached.
 * @throws ClientError in the latter case, with `mustReachNode`
 */
export async function loadCachedView<T>(
  client: ReadingClient,
  name: string,
  { mustReachNode = false } = {},
): Promise<T | undefined> {
  const slot = slotOf(client, name);
  if (!('view' in slot) && Date.now() >= (slot.missedAtMs ?? -Infinity) + REASK_MS) {
    slot.loading ??= load(client, name, slot).finally(() => delete slot.loading);
    await slot.loading.catch((error: unknown) => {
      if (mustReachNode || !isTransientError(error)) throw error;
    });
  }
  return (slot.view ?? undefined) as T | undefined;
}

async function load(client: ReadingClient, name: string, slot: Slot): Promise<void> {
  const outages: unknown[] = [];
  const node = nodeStore(client);
  const get = (box: string): Promise<Uint8Array | undefined> =>
    node.get(box).catch((error: unknown) => void (isTransientError(error) && outages.push(error)));
  const stores = [deviceStore(client), { ...node, get }];
  const heads = await Promise.all(stores.map((store) => readHead(store, name)));
  const [onDevice, atNode] = heads;
  if ('view' in slot) return;
  slot.nodeAtMs = atNode?.keptAtMs ?? 0;
  slot.devicePages = onDevice?.pages?.count ?? 0;
  if (outages.length === 0) slot.nodePages = atNode?.pages?.count ?? 0;
  for (const i of slot.nodeAtMs > (onDevice?.keptAtMs ?? 0) ? [1, 0] : [0, 1]) {
    const [store, head] = [stores[i], heads[i]];
    const text = store && head && (await readText(store, name, head));
    if (text === undefined || 'view' in slot) continue;
    slot.view = (JSON.parse(text, revive) as { view?: unknown }).view;
    // Treat a long view from the node as unsaved, so that the next save can also store it on this device.
    slot.stored = head === atNode && head?.pages ? undefined : toJson(slot.view);
  }
  if (outages.length > 0 && !('view' in slot)) throw outages[0];
  if (outages.length === 0) slot.missedAtMs = Date.now();
}

/**
 * Saves in the background. A view that is too long for the node is kept on this device. A failed save is
 * retried by the next save.
 */
export function saveCachedView(
  client: ReadingClient,
  name: string,
  view: unknown,
  options: SaveOptions = {},
): void {
  const slot = slotOf(client, name);
  slot.view = view;
  slot.next = { ...options, mayLag: options.mayLag === true && slot.next?.mayLag !== false };
  slot.writing ??= writeAll(client, name, slot);
}

/** Saves these views only after `work`, which changes them several times, so that each is uploaded once. */
export async function deferSaves<T>(
  client: ReadingClient,
  names: readonly string[],
  work: () => Promise<T>,
): Promise<T> {
  const ended = new AbortController();
  const deferral = sleep(DEFERRAL_MS_MAX, ended.signal).catch(() => undefined);
  for (const name of names) slotOf(client, name).deferral = deferral;
  try {
    return await work();
  } finally {
    ended.abort();
  }
}

/** Resolves when the running saves have ended, for a process that is about to exit. */
export async function flushCachedViews(client: ReadingClient): Promise<void> {
  for (const { writing } of slots(client).values()) await writing;
}

async function writeAll(client: ReadingClient, name: string, slot: Slot): Promise<void> {
  while (slot.next !== undefined) {
    await slot.deferral;
    const options = slot.next;
    slot.next = undefined;
    await write(client, name, slot, options).catch(() => (slot.stored = undefined));
  }
  delete slot.writing;
}

async function write(client: ReadingClient, name: string, slot: Slot, options: SaveOptions): Promise<void> {
  const [json, keptAtMs] = [toJson(slot.view), Date.now()];
  const ageMs = keptAtMs - slot.nodeAtMs;
  if (json === slot.stored && ageMs < RESAVE_MS) return;
  slot.stored = json;
  const head: ViewHead = { text: `{"keptAtMs":${keptAtMs},"view":${json}}`, keptAtMs };
  const toDevice = async (): Promise<void> => {
    slot.devicePages = (await writeText(deviceStore(client), name, head, slot.devicePages)).pages;
  };
  // Some private windows have no storage, in which case only the node's copy is used.
  const isOnDevice = options.isOnDevice === true || slot.devicePages > 0;
  const written = isOnDevice ? toDevice().catch(() => undefined) : undefined;
  try {
    if (options.mayLag && json.length > UNPAGED_CHARACTERS_MAX && ageMs < NODE_LAG_MS_MAX) return;
    slot.nodePages ??= (await readHead(nodeStore(client), name))?.pages?.count ?? 0;
    const { pages, fits } = await writeText(nodeStore(client), name, head, slot.nodePages);
    [slot.nodePages, slot.nodeAtMs] = [pages, keptAtMs];
    if (!fits && !isOnDevice) await toDevice();
  } finally {
    await written;
  }
}
