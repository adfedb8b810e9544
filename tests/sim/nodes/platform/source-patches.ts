/** Changes to modules as they load. A patch that no longer matches its file stops the simulator. */
import { registerHooks } from 'node:module';
import { currentProcess, type Process } from './event-loop.ts';

/** Lower limits, so that a short run reaches snapshots, compaction, checkpoints and scrubs, and samples miss things. */
const LIMITS: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  'node/backup/peer-backup.ts': { ROUND_MS: 15_000 },
  'node/consensus/vote-journal.ts': { JOURNAL_COMPACT_BYTES: 60_000 },
  'node/ledger/ledger-scrub.ts': { REST_MS_MIN: 90_000 },
  'node/ledger/state-store.ts': { CHANGED_BYTES_MAX: 15_000 },
  'node/replication/chart-fetcher.ts': { RETRY_MS: 5_000, SWEEP_RETRY_MS: 15_000 },
  'node/replication/local-inventory.ts': { SAMPLES: 2 },
  'node/replication/replica-repair.ts': { FULL_MS: 30_000 },
  'node/replication/scrub.ts': { REST_MS: 60_000 },
  'node/retention/pack-compactor.ts': { INTERVAL_MS: 45_000, RETRY_MS: 20_000 },
  'node/sync/lag-detector.ts': { blocksMin: 8, installMs: 0 },
  'node/sync/snapshot-server.ts': { HEIGHT_MIN: 8 },
  'storage/blocks/pack-index.ts': { UNSAVED_BLOCKS: 12 },
  'storage/blocks/pack-set.ts': { PACK_BYTES_MAX: 30_000 },
  'storage/ledger/private-rows.ts': { ROW_LOG_BYTES_MAX: 8_000 },
  'storage/sqlite/checkpoints.ts': { LOG_BYTES_MAX: 64_000 },
};

const LOCKS_MODULE = '/mortice/dist/src/mortice.js';
/** It throws and catches an error after every message, unless it stops at an empty buffer. */
const DECODER_MODULE = '/@libp2p/utils/dist/src/length-prefixed-decoder.js';

export function installSourcePatches(): void {
  Object.assign(globalThis, { simulatedLocks: locksByProcess() });
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context);
      const patches = patchesOf(url);
      if (patches.length === 0) return loaded;
      let source = Buffer.from(loaded.source as Uint8Array).toString();
      for (const [pattern, replacement] of patches) {
        if (!pattern.test(source)) throw new Error(`${url} has nothing that matches ${pattern}`);
        source = source.replace(pattern, (_, start: string) => start + replacement);
      }
      return { ...loaded, source };
    },
  });
}

/** Each pattern matches an expression, and captures the text before it. */
function patchesOf(url: string): [RegExp, string][] {
  if (url.endsWith(LOCKS_MODULE)) return [[/(const mutexes = )new Map\(\)/, 'globalThis.simulatedLocks']];
  if (url.endsWith(DECODER_MODULE)) return [[/(while \()true/, 'this.buffer.byteLength > 0']];
  if (url.endsWith('/node/startup/components.ts'))
    return [[/(transport: )network\.direct/, 'globalThis.observedTransport(network.direct)']];
  const limits = Object.entries(LIMITS).find(([file]) => url.endsWith(`/${file}`))?.[1] ?? {};
  return Object.entries(limits).map(([name, value]) => [
    new RegExp(`(const ${name} = |^  ${name}: )[^;,]+`, 'm'),
    String(value),
  ]);
}

/**
 * Helia and libp2p keep named locks in a module's variable. Each process needs its own, or one that ends while it
 * holds a lock would block all others.
 */
function locksByProcess(): object {
  const all = new WeakMap<Process, Map<string, unknown>>();
  const own = (): Map<string, unknown> => {
    const process = currentProcess()!;
    if (!all.has(process)) all.set(process, new Map());
    return all.get(process)!;
  };
  return {
    get: (name: string) => own().get(name),
    set: (name: string, lock: unknown) => own().set(name, lock),
    delete: (name: string) => own().delete(name),
  };
}
