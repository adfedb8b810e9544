import { existsSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { sha256, toHex, utf8 } from '#crypto';
import { decodeBlock, hashHeader } from '#consensus';
import { chainIdOf, type Genesis } from '#consensus/ledger';
import { tryReadJson, writeJson } from '#node/runtime/json-file.ts';
import { UsageError } from '../../command.ts';

const FORMAT = 'phr-mesh-backup';
export const MANIFEST_FILE = 'backup.json';
/** An empty file that marks a dated copy of a continuous backup, which has the same manifest but is never updated. */
export const DAILY_COPY_FILE = 'daily-copy';

const hex32 = z.string().check(z.regex(/^[0-9a-f]{64}$/));
const fileSchema = z.strictObject({ bytes: z.int(), sha256: hex32 });
const missingSchema = z.strictObject({ records: z.int(), attachments: z.int(), ledgerBlocks: z.int() });
const common = {
  format: z.literal(FORMAT),
  network: z.string(),
  chainId: hex32,
  name: z.string(),
  createdAtMs: z.int(),
  height: z.int(),
  hash: hex32,
  stateRoot: hex32,
};
const snapshotSchema = z.strictObject({
  ...common,
  version: z.literal(1),
  ledger: fileSchema,
  /** Null for a node that has no accounts. */
  accounts: z.nullable(fileSchema),
  blocks: z.strictObject({ count: z.int(), bytes: z.int() }),
  /** Absent in manifests from earlier releases, which did not count missing data. */
  missing: z.optional(missingSchema),
});
/** See time-jump.ts. */
const jumpSchema = z.strictObject({
  /** The last block before the jump. */
  height: z.int(),
  /** The block time until which the data from before the jump is kept. */
  keptUntilMs: z.int(),
  /** The base of the backup's ledger, if the node has installed a snapshot since the jump. */
  snapshotHeight: z.optional(z.int()),
});
/**
 * The manifest of a continuous backup. It describes the last finished update; after an interrupted one, the
 * files may be newer.
 */
const continuousSchema = z.strictObject({
  ...common,
  version: z.literal(2),
  missing: missingSchema,
  /** The heights at which something is missing; each update tries them again. */
  gaps: z.array(z.int()),
  /** A stamp that changes whenever the node's accounts change. Empty if it has no accounts. */
  accountsStamp: z.string(),
  /** The pack and the ledger block that were reread last. */
  reread: z.optional(z.strictObject({ pack: z.string(), height: z.int() })),
  jump: z.optional(jumpSchema),
});

/** Data that the backup's ledger refers to but that the backup does not contain. */
export type Missing = z.infer<typeof missingSchema>;
export type TimeJump = z.infer<typeof jumpSchema>;
export type SnapshotManifest = z.infer<typeof snapshotSchema>;
export type ContinuousManifest = z.infer<typeof continuousSchema>;
export type BackupManifest = SnapshotManifest | ContinuousManifest;

export const isContinuous = (manifest: BackupManifest): manifest is ContinuousManifest =>
  manifest.version === 2;

export const backupSize = ({ ledger, accounts, blocks }: SnapshotManifest): number =>
  ledger.bytes + (accounts?.bytes ?? 0) + blocks.bytes;

/** The fields that both kinds of manifest share, for a ledger that ends with `head`. */
export function manifestHead(
  { genesis, name }: { genesis: Genesis; name: string },
  head: Uint8Array | undefined,
) {
  if (head === undefined) throw new UsageError('the node has no block yet: there is nothing to back up');
  const { header } = decodeBlock(head);
  return {
    format: FORMAT,
    network: genesis.name,
    chainId: toHex(chainIdOf(genesis)),
    name,
    height: header.height,
    hash: toHex(hashHeader(header)),
    stateRoot: toHex(header.stateRoot),
  } as const;
}

/** The name alone does not decide, because a member may have used it in another network. */
export const isBackupOf = (manifest: BackupManifest, name: string, genesis: Genesis): boolean =>
  manifest.name === name && manifest.chainId === toHex(chainIdOf(genesis));

export const isDailyCopy = (directory: string): boolean => existsSync(join(directory, DAILY_COPY_FILE));

export const hasManifest = (directory: string): boolean => existsSync(join(directory, MANIFEST_FILE));

/** Undefined if the manifest is lost or damaged. @throws UsageError if a newer release wrote it */
export function findBackupManifest(directory: string): BackupManifest | undefined {
  const file = join(directory, MANIFEST_FILE);
  const { checksum, ...fields } = tryReadJson(file, z.record(z.string(), z.unknown())) ?? {};
  // Earlier releases wrote no checksum.
  if (checksum !== undefined && checksum !== checksumOf(fields)) return undefined;
  const { data } = z.union([snapshotSchema, continuousSchema]).safeParse(fields);
  if (data === undefined && checksum !== undefined) throw new UsageError(`a newer release wrote ${file}`);
  return data;
}

/** @throws UsageError if the directory is not a backup */
export function readBackupManifest(directory: string): BackupManifest {
  if (!hasManifest(directory)) throw new UsageError(`${directory} is not a backup`);
  const manifest = findBackupManifest(directory);
  if (manifest === undefined)
    throw new UsageError(`${join(directory, MANIFEST_FILE)} cannot be read as the manifest of a backup`);
  return manifest;
}

export function writeBackupManifest(directory: string, manifest: BackupManifest): void {
  writeJson(join(directory, MANIFEST_FILE), { ...manifest, checksum: checksumOf(manifest) });
}

const checksumOf = (fields: object): string => toHex(sha256(utf8(JSON.stringify(fields))));
