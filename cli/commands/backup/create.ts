import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod/mini';
import { toHex } from '#crypto';
import { decodeBlock, hashHeader } from '#consensus';
import { chainIdOf, type Genesis } from '#consensus/ledger';
import {
  copyBlocks,
  copyDatabase,
  copyLedger,
  dropErased,
  hashFile,
  isCopyComplete,
  readLedgerHead,
  syncDirectoryNow,
  type CopyOptions,
} from '#storage';
import { dataLayout } from '#node/config';
import { UsageError } from '../../command.ts';
import { formatProgressLine, type ProgressContext } from '../../terminal/progress.ts';

const FORMAT = 'phr-mesh-backup';
const MANIFEST_FILE = 'backup.json';
const MANIFEST_BYTES_MAX = 64 * 1024;
/** In a backup that is not whole yet: of which ledger, and since when. */
const RESUME_FILE = 'begun.json';
/** Who comes back later than this expects a backup of today. */
const RESUME_AGE_MS_MAX = 24 * 3_600_000;
export const BACKUP_DATABASES = {
  ledger: 'ledger/ledger.sqlite',
  accounts: 'accounts/accounts.sqlite',
} as const;
export const BACKUP_BLOCKS_DIRECTORY = 'blocks';

const hex32 = z.string().check(z.regex(/^[0-9a-f]{64}$/));
const fileSchema = z.strictObject({ bytes: z.int(), sha256: hex32 });
const manifestSchema = z.strictObject({
  format: z.literal(FORMAT),
  version: z.literal(1),
  network: z.string(),
  chainId: hex32,
  name: z.string(),
  createdAtMs: z.int(),
  height: z.int(),
  hash: hex32,
  stateRoot: hex32,
  ledger: fileSchema,
  /** Null for a node at which nobody has an account. */
  accounts: z.nullable(fileSchema),
  blocks: z.strictObject({ count: z.int(), bytes: z.int() }),
});
const resumeSchema = z.object({ ledger: z.string(), atMs: z.int() });
/** What a backup holds, as it says of itself. */
export type BackupManifest = z.infer<typeof manifestSchema>;

/** Bytes of everything in it. */
export const backupSize = ({ ledger, accounts, blocks }: BackupManifest): number =>
  ledger.bytes + (accounts?.bytes ?? 0) + blocks.bytes;

/** For who goes through encrypted blocks, of so many bytes if that is known. */
export const blockCopyOptions = ({ signal, show }: ProgressContext, total?: number): CopyOptions => ({
  signal,
  onBlock: ({ count, bytes }) => show?.(() => formatProgressLine(bytes, total, `${count} encrypted blocks`)),
});

/** Where a backup lies until it is whole. */
export const partialBackupPath = (directory: string): string => `${directory}.part`;

/**
 * Writes a backup of a node that runs or is stopped into a directory that is not there yet: ledger, accounts, blocks. Not
 * the journal, which must never be put back: a node that lost it keeps silent until the network is past what it may have
 * signed. Not the node's key either. One that was broken off goes on with what it has, and is of the moment at which its
 * ledger was read.
 */
export async function createBackup(
  init: {
    dataDir: string;
    directory: string;
    name: string;
    genesis: Genesis;
    nowMs: number;
    /** A backup on the same disk, whose blocks take no room again. */
    earlier?: string | undefined;
    /** Of the ledger, that become durable at a time. */
    stepBytes?: number;
  },
  work: ProgressContext = {},
): Promise<BackupManifest> {
  const { directory, genesis } = init;
  const layout = dataLayout(init.dataDir);
  if (existsSync(directory))
    throw new UsageError(`${directory} is there already: a backup is written into a new directory`);
  if (!existsSync(join(layout.ledger, 'ledger.sqlite'))) throw new UsageError('the node has no ledger yet');
  const part = partialBackupPath(directory);
  mkdirSync(part, { recursive: true, mode: 0o700 });
  const ledger = join(part, BACKUP_DATABASES.ledger);
  const createdAtMs = snapshotTime(part, layout.ledger, init.nowMs);
  const { signal, show } = work;
  await copyLedger(join(layout.ledger, 'ledger.sqlite'), ledger, {
    signal,
    stepBytes: init.stepBytes,
    onRows: ({ bytes, total }) => show?.(() => formatProgressLine(bytes, total, 'rows of the ledger')),
    onHeight: (height, last) => show?.(() => `ledger: block ${height} of ${last}`),
  });
  rmSync(dirname(join(part, BACKUP_DATABASES.accounts)), { recursive: true, force: true });
  const hasAccounts = existsSync(layout.accounts);
  if (hasAccounts) await copyDatabase(layout.accounts, join(part, BACKUP_DATABASES.accounts));
  // After the ledger, so that what it names is among the blocks.
  await dropErased(layout.blocks, join(part, BACKUP_BLOCKS_DIRECTORY));
  const blocks = await copyBlocks(layout.blocks, join(part, BACKUP_BLOCKS_DIRECTORY), {
    ...blockCopyOptions(work),
    ...(init.earlier === undefined ? {} : { earlier: join(init.earlier, BACKUP_BLOCKS_DIRECTORY) }),
  });
  const list: BackupManifest = {
    format: FORMAT,
    version: 1,
    network: genesis.name,
    chainId: toHex(chainIdOf(genesis)),
    name: init.name,
    createdAtMs,
    ...headOf(ledger),
    ledger: await hashFile(ledger, {
      signal,
      onBytes: (bytes) => show?.(() => formatProgressLine(bytes, statSync(ledger).size, 'ledger')),
    }),
    accounts: hasAccounts ? await hashFile(join(part, BACKUP_DATABASES.accounts)) : null,
    blocks,
  };
  // Last, and on the disk: what has its name is whole.
  const text = `${JSON.stringify(list, undefined, 2)}\n`;
  writeFileSync(join(part, MANIFEST_FILE), text, { mode: 0o600, flush: true });
  rmSync(join(part, RESUME_FILE));
  syncDirectoryNow(part);
  renameSync(part, directory);
  syncDirectoryNow(dirname(directory));
  return list;
}

/** When the ledger in `part` was read, or will be. What a run left of another ledger, or long ago, is dropped. */
function snapshotTime(part: string, source: string, nowMs: number): number {
  const [note, copy] = [join(part, RESUME_FILE), join(part, BACKUP_DATABASES.ledger)];
  // A restore puts another directory there, with another file of blocks.
  const { ino, birthtimeMs } = statSync(source);
  const ledger = `${source} ${ino} ${birthtimeMs}`;
  try {
    const begun = resumeSchema.parse(JSON.parse(readFileSync(note, 'utf8')));
    if (begun.ledger !== ledger) throw new Error('of another ledger');
    if (isCopyComplete(copy) && Math.abs(nowMs - begun.atMs) <= RESUME_AGE_MS_MAX) return begun.atMs;
    // Among its rows, a copy goes on only if they are those of now.
    if (isCopyComplete(copy)) throw new Error('too old');
  } catch {
    rmSync(dirname(copy), { recursive: true, force: true });
  }
  writeFileSync(note, JSON.stringify({ ledger, atMs: nowMs }), { mode: 0o600, flush: true });
  return nowMs;
}

function headOf(ledger: string): { height: number; hash: string; stateRoot: string } {
  const head = readLedgerHead(ledger);
  if (head === undefined) throw new UsageError('the node has no block yet: there is nothing to back up');
  const { header } = decodeBlock(head.block);
  return { height: head.height, hash: toHex(hashHeader(header)), stateRoot: toHex(header.stateRoot) };
}

/** @throws UsageError for what is no backup */
export function readBackupManifest(directory: string): BackupManifest {
  const file = join(directory, MANIFEST_FILE);
  let value: unknown;
  try {
    if (statSync(file).size > MANIFEST_BYTES_MAX) throw new RangeError('too long');
    value = JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    throw new UsageError(`${directory} is no backup`);
  }
  const parsed = manifestSchema.safeParse(value);
  if (!parsed.success) throw new UsageError(`${file} is not the list of a backup`);
  return parsed.data;
}
