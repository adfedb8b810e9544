/**
 * What a continuous backup notes to save work later. It is kept beside the manifest, to which earlier releases
 * allow no new field. Lost or outdated hints cost only time.
 */
import { join } from 'node:path';
import * as z from 'zod/mini';
import { sha256, toHex, utf8 } from '#crypto';
import { dataLayout } from '#node/config';
import { tryReadJson, writeJson } from '#node/runtime/json-file.ts';
import { listPackFiles } from '#storage';
import type { BackupManifest } from './manifest.ts';

const HINTS_FILE = 'hints.json';
/** The indexes are also copied once the chain has grown by this share and this many blocks, as in a large import. */
const [GROWTH_MAX, GROWN_BLOCKS_MAX] = [0.05, 256];

const hintsSchema = z.object({
  /** When the node's indexes were last copied. */
  indexes: z.optional(z.object({ atMs: z.int(), height: z.int() })),
  /** See `fingerprintPacks`. */
  packs: z.optional(z.string()),
});
type Hints = z.infer<typeof hintsSchema>;

const readHints = (directory: string): Hints => tryReadJson(join(directory, HINTS_FILE), hintsSchema) ?? {};

export function writeHints(directory: string, change: Hints): void {
  writeJson(join(directory, HINTS_FILE), { ...readHints(directory), ...change });
}

/** The first update after midnight copies the indexes. */
export function areIndexesDue(directory: string, { createdAtMs, height }: BackupManifest): boolean {
  const { indexes } = readHints(directory);
  if (!indexes || new Date(indexes.atMs).toDateString() !== new Date(createdAtMs).toDateString()) return true;
  return height - indexes.height > Math.max(GROWN_BLOCKS_MAX, GROWTH_MAX * indexes.height);
}

/** Identifies the packs in which an update has found or stored the records of its manifest. */
export const fingerprintPacks = (directory: string, { hash }: BackupManifest): string =>
  toHex(sha256(utf8(JSON.stringify([hash, listPackFiles(dataLayout(directory).blocks)]))));

export const hasSamePacks = (directory: string, manifest: BackupManifest): boolean =>
  readHints(directory).packs === fingerprintPacks(directory, manifest);
