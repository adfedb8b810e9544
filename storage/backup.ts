import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, link, mkdir, open, opendir, readFile, rm } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setImmediate } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { importChainFile } from './chain.ts';
import { syncDirectory } from './durable-file.ts';
import type { StoredBlock } from './ledger-store.ts';
import { copyRows, isCopyComplete, type CopyStep } from './row-copy.ts';
import { StorageError } from './storage-error.ts';

const BLOCK_NAME = /^[0-9a-f]{64}$/;
/** Parts of a block store that hold no block, or none that can be relied on. */
const NOT_BLOCKS = new Set(['quarantine', 'temporary', 'log']);

/** Of the chain, before Ctrl-C is heard. */
const BLOCKS_AT_ONCE = 16;

/** Blocks that were copied or counted. */
export interface BlockCount {
  readonly count: number;
  readonly bytes: number;
}

/**
 * A whole copy of a small database that another process may be writing: one moment of it, without its log.
 * @throws StorageError `write-failed`
 */
export async function copyDatabase(from: string, to: string): Promise<void> {
  await mkdir(dirname(to), { recursive: true, mode: 0o700 });
  try {
    using database = new DatabaseSync(from, { readOnly: true, timeout: 10_000 });
    database.prepare('VACUUM INTO ?').run(to);
    await chmod(to, 0o600);
    await syncFile(to);
  } catch (cause) {
    throw new StorageError('write-failed', { cause });
  }
}

interface LedgerCopyOptions {
  readonly signal?: AbortSignal | undefined;
  readonly onRows?: (step: CopyStep) => void;
  readonly onHeight?: (height: number, last: number) => void;
  readonly stepBytes?: number | undefined;
}

/**
 * The same of a ledger, with its blocks in it too. A copy that was broken off goes on: with the blocks of its moment once it has
 * all rows of that, and among the rows if the ledger has not changed.
 * @throws StorageError `write-failed`
 */
export async function copyLedger(
  from: string,
  to: string,
  { signal, onRows, onHeight, stepBytes }: LedgerCopyOptions = {},
): Promise<void> {
  await mkdir(dirname(to), { recursive: true, mode: 0o700 });
  try {
    for (const step of isCopyComplete(to) ? [] : copyRows(from, to, stepBytes)) {
      onRows?.(step);
      await setImmediate();
      signal?.throwIfAborted();
    }
    using copy = new DatabaseSync(to);
    copy.exec('PRAGMA synchronous = FULL; PRAGMA fullfsync = ON');
    for (const [height, last] of importChainFile(copy, from, stepBytes)) {
      onHeight?.(height, last);
      if (height % BLOCKS_AT_ONCE === 0) await setImmediate();
      signal?.throwIfAborted();
    }
  } catch (cause) {
    signal?.throwIfAborted();
    throw new StorageError('write-failed', { cause });
  }
}

/** The highest block of a copy that `copyLedger` made: read where it lies, whatever its size, and nothing is left beside it. */
export function readLedgerHead(file: string): StoredBlock | undefined {
  const address = pathToFileURL(file);
  address.searchParams.set('immutable', '1');
  const database = new DatabaseSync(address, { readOnly: true });
  try {
    const row = database.prepare('SELECT * FROM blocks ORDER BY height DESC LIMIT 1').get();
    if (row === undefined) return undefined;
    const { height, block, certificate } = row;
    if (typeof height === 'number' && block instanceof Uint8Array && certificate instanceof Uint8Array)
      return { height, block, certificate };
    throw new StorageError('read-failed', { facts: { column: 'blob' } });
  } finally {
    database.close();
  }
}

/** What is wrong with a database that nobody writes, in SQLite's words; undefined when nothing is. */
export function checkDatabaseIntegrity(file: string): string | undefined {
  try {
    const database = new DatabaseSync(file, { readOnly: true });
    try {
      const [found] = Object.values(database.prepare('PRAGMA quick_check(1)').get() ?? {});
      return found === 'ok' ? undefined : String(found).split('\n')[0];
    } finally {
      database.close();
    }
  } catch (error) {
    return error instanceof Error ? error.message : 'not readable';
  }
}

/** Every block file below a store's directory, in no order. */
async function* blockFiles(directory: string): AsyncGenerator<string> {
  if (!existsSync(directory)) return;
  for await (const entry of await opendir(directory)) {
    const path = join(directory, entry.name);
    if (entry.isDirectory() && !NOT_BLOCKS.has(entry.name)) yield* blockFiles(path);
    else if (entry.isFile() && BLOCK_NAME.test(entry.name)) yield path;
  }
}

const COPIED_AT_ONCE = 32;

const isBlock = (path: string, bytes: Uint8Array): boolean =>
  createHash('sha256').update(bytes).digest('hex') === basename(path);

export interface CopyOptions {
  readonly signal?: AbortSignal | undefined;
  /** An earlier copy: blocks never change, so what it has takes no room again where links are possible. */
  readonly earlier?: string;
  readonly onBlock?: (done: BlockCount) => void;
}

/**
 * Copies every block that is what its name says, and goes on where it was. One that is erased meanwhile, or damaged, is left
 * out: other holders have it, or nobody should.
 */
export async function copyBlocks(
  from: string,
  to: string,
  { signal, earlier, onBlock }: CopyOptions = {},
): Promise<BlockCount> {
  let [count, bytes] = [0, 0];
  const directories = new Set<string>();
  await mkdir(to, { recursive: true, mode: 0o700 });
  const copy = async (path: string): Promise<void> => {
    const place = relative(from, path);
    const target = join(to, place);
    if (!directories.has(dirname(target))) await mkdir(dirname(target), { recursive: true, mode: 0o700 });
    directories.add(dirname(target));
    const length =
      (await lengthOf(target)) ??
      (earlier === undefined ? undefined : await linked(join(earlier, place), target)) ??
      (await copied(path, target));
    if (length === undefined) return;
    count += 1;
    bytes += length;
    onBlock?.({ count, bytes });
  };
  // The disk takes many syncs in the time of one.
  const copying = new Set<Promise<void>>();
  try {
    for await (const path of blockFiles(from)) {
      signal?.throwIfAborted();
      const one = copy(path).finally(() => copying.delete(one));
      copying.add(one);
      if (copying.size >= COPIED_AT_ONCE) await Promise.race(copying);
    }
    await Promise.all(copying);
  } finally {
    await Promise.allSettled(copying);
  }
  for (const directory of directories) await syncDirectory(directory);
  // The entries of the directories themselves, up to the one that was there before.
  await syncDirectory(to);
  await syncDirectory(dirname(to));
  return { count, bytes };
}

/** Of a copy that was broken off: what was erased since then is none of it. */
export async function dropErased(from: string, copy: string): Promise<void> {
  for await (const path of blockFiles(copy))
    if (!existsSync(join(from, relative(copy, path)))) await rm(path);
}

/** Undefined for what is not there, or not what its name says. */
async function lengthOf(path: string): Promise<number | undefined> {
  const block = await readFile(path).catch(() => undefined);
  return block !== undefined && isBlock(path, block) ? block.length : undefined;
}

async function linked(path: string, target: string): Promise<number | undefined> {
  const length = await lengthOf(path);
  if (length === undefined) return undefined;
  return await rm(target, { force: true })
    .then(() => link(path, target))
    .then(
      () => length,
      () => undefined,
    );
}

async function copied(path: string, target: string): Promise<number | undefined> {
  const block = await readFile(path).catch(() => undefined);
  if (block === undefined || !isBlock(path, block)) return undefined;
  await writeSynced(target, block);
  return block.length;
}

/** Counts the blocks of a copy, and those that are not what their name says. */
export async function countBlocks(
  directory: string,
  { signal, onBlock }: Pick<CopyOptions, 'signal' | 'onBlock'> = {},
): Promise<BlockCount & { readonly damaged: number }> {
  let [count, bytes, damaged] = [0, 0, 0];
  for await (const path of blockFiles(directory)) {
    signal?.throwIfAborted();
    const block = await readFile(path);
    if (!isBlock(path, block)) damaged += 1;
    count += 1;
    bytes += block.length;
    onBlock?.({ count, bytes });
  }
  return { count, bytes, damaged };
}

/** Size and SHA-256 (hex) of a file; with `to`, of the very bytes that are on the disk there afterwards. */
export async function hashFile(
  path: string,
  {
    signal,
    onBytes,
    to,
  }: { signal?: AbortSignal | undefined; onBytes?: (bytes: number) => void; to?: string | undefined } = {},
): Promise<{ bytes: number; sha256: string }> {
  const hash = createHash('sha256');
  let bytes = 0;
  await using handle = await open(path, 'r');
  await using copy = to === undefined ? undefined : await open(to, 'w', 0o600);
  for await (const chunk of handle.createReadStream({ autoClose: false, highWaterMark: 1024 * 1024 })) {
    signal?.throwIfAborted();
    hash.update(chunk as Buffer);
    await copy?.writeFile(chunk as Buffer);
    bytes += (chunk as Buffer).length;
    onBytes?.(bytes);
  }
  await copy?.sync();
  return { bytes, sha256: hash.digest('hex') };
}

/** What a receipt or a list says to be there must outlive a power cut: a synced directory keeps names, not contents. */
async function writeSynced(path: string, bytes: Uint8Array): Promise<void> {
  const handle = await open(path, 'w', 0o600);
  try {
    await handle.writeFile(bytes);
    await handle.datasync();
  } finally {
    await handle.close();
  }
}

async function syncFile(path: string): Promise<void> {
  const handle = await open(path, 'r+');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
