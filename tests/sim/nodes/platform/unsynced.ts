/**
 * What a disk has not made durable yet, and what a power cut leaves of it.
 *
 * - Writes are durable once their file is synced.
 * - A change to a directory is durable once that directory is synced. Syncing a new file also makes its name durable,
 *   as on ext4, XFS and Btrfs. Changes to one directory become durable in order.
 * - A lossy sync marks its pages as clean without writing them, as Linux does after an I/O error. They read back
 *   correctly until the power fails.
 */
import fs from 'node:fs';
import { join } from 'node:path';
import type { Random } from '../random.ts';

export const PAGE_BYTES = 4096;

/** Which unsynced changes outlast a power cut: none, the oldest ones, random sectors, or all but the data. */
export type Survival = 'none' | 'prefix' | 'sectors' | 'sizes';

/** A write or truncation of whole pages, with the bytes and the size that it replaced. */
interface Write {
  readonly isTruncation: boolean;
  readonly start: number;
  readonly end: number;
  readonly size: number;
  readonly replaced: Buffer;
}

interface Entry {
  readonly directory: number;
  readonly name: string;
}

/** `replace` is the deletion of the file that the next rename overwrites. The two are atomic. */
type EntryChange =
  | { readonly kind: 'create' | 'link'; readonly inode: number; readonly to: Entry }
  | { readonly kind: 'rename' | 'replace' | 'delete'; readonly from: Entry; readonly to: Entry };

export interface Losses {
  /** The files that lost unsynced writes. */
  readonly files: string[];
  readonly entries: EntryChange['kind'][];
  /** The pages that a lossy sync had dropped. */
  readonly pages: { file: string; offset: number }[];
}

export class Unsynced {
  /** By inode, oldest first. */
  readonly #writes = new Map<number, Write[]>();
  /** What the disk really holds in place of dropped pages, by inode and offset. */
  readonly #dropped = new Map<number, Map<number, Buffer>>();
  #changes: EntryChange[] = [];

  /** Applies the log of disk.c, and returns the faults that it reports. */
  read(log: Buffer): string[] {
    const faults: string[] = [];
    for (let at = 0; at < log.length;) {
      const lineEnd = log.indexOf('\n', at);
      const [kind, ...fields] = log.toString('utf8', at, lineEnd).split(' ');
      const number = (i: number): number => Number(fields[i]);
      const entry = (i: number): Entry => ({ directory: number(i), name: fields[i + 1]! });
      const inode = number(0);
      at = lineEnd + 1;
      switch (kind) {
        case 'write':
        case 'truncate': {
          const replaced = log.subarray(at, (at += number(4)));
          const range = { start: number(1), end: number(2), size: number(3) };
          if (!this.#writes.has(inode)) this.#writes.set(inode, []);
          this.#writes.get(inode)!.push({ isTruncation: kind === 'truncate', ...range, replaced });
          break;
        }
        case 'sync':
          this.#syncWrites(inode);
          this.#syncEntries(inode);
          break;
        case 'drop':
          this.#drop(inode);
          break;
        case 'create':
        case 'link':
          // The inode may have belonged to a deleted file.
          if (kind === 'create') this.#dropped.delete(inode);
          this.#changes.push({ kind, inode, to: entry(1) });
          break;
        case 'rename':
        case 'replace':
        case 'delete':
          this.#changes.push({ kind, from: entry(0), to: entry(2) });
          break;
        default:
          faults.push(fields[0]!);
      }
    }
    return faults;
  }

  /** Makes everything durable, as the system does by itself from time to time. */
  writeBack(): void {
    for (const inode of this.#writes.keys()) this.#syncWrites(inode);
    this.#changes = [];
  }

  /** Takes unsynced changes back in the files under `folder`. Deleted files wait in `trash`. */
  lose(folder: string, trash: string, survives: Survival, random: Random): Losses {
    const losses: Losses = { files: [], entries: [], pages: [] };
    let kept = survives === 'none' ? 0 : random.between(0, this.#changes.length);
    if (survives === 'sizes') kept = this.#changes.length;
    if (this.#changes[kept - 1]?.kind === 'replace') kept += 1;
    let paths = pathsByInode(folder, trash);
    const pathOf = ({ directory, name }: Entry): string => join(paths.get(directory)!, name);
    for (const change of this.#changes.slice(kept).toReversed()) {
      losses.entries.push(change.kind);
      if ('inode' in change) fs.rmSync(pathOf(change.to), { recursive: true });
      else {
        const isDirectory = fs.statSync(pathOf(change.to)).isDirectory();
        fs.renameSync(pathOf(change.to), pathOf(change.from));
        if (isDirectory) paths = pathsByInode(folder, trash);
      }
    }
    for (const [inode, file] of pathsByInode(folder)) {
      // SQLite maps this file into memory, and rebuilds it after a crash.
      if (file.endsWith('-shm')) continue;
      const writes = this.#writes.get(inode);
      if (writes && loseWrites(file, writes, survives, random)) losses.files.push(file);
      this.#syncWrites(inode);
      for (const [offset, page] of this.#dropped.get(inode) ?? [])
        if (overwrite(file, offset, page)) losses.pages.push({ file, offset });
    }
    this.#dropped.clear();
    this.writeBack();
    return losses;
  }

  #syncWrites(inode: number): void {
    const writes = this.#writes.get(inode) ?? [];
    const dropped = this.#dropped.get(inode);
    for (const offset of dropped?.keys() ?? [])
      if (writes.some(({ start, end }) => start <= offset && offset < end)) dropped?.delete(offset);
    this.#writes.delete(inode);
  }

  /** Makes the changes to a directory durable, with the earlier ones that they depend on. */
  #syncEntries(inode: number): void {
    const synced = new Set([inode]);
    const pending: EntryChange[] = [];
    for (const change of this.#changes.toReversed()) {
      const touched = inodesOf(change);
      if (touched.some((one) => synced.has(one))) for (const one of touched) synced.add(one);
      else pending.push(change);
    }
    this.#changes = pending.toReversed();
  }

  #drop(inode: number): void {
    const dropped = this.#dropped.get(inode) ?? new Map<number, Buffer>();
    for (const { isTruncation, start, end, replaced } of this.#writes.get(inode) ?? [])
      for (let offset = start; offset < end && !isTruncation; offset += PAGE_BYTES)
        if (!dropped.has(offset))
          dropped.set(offset, Buffer.concat([replaced.subarray(offset - start)], PAGE_BYTES));
    this.#dropped.set(inode, dropped);
    this.#writes.delete(inode);
  }
}

function inodesOf(change: EntryChange): number[] {
  switch (change.kind) {
    case 'create':
      return [change.inode, change.to.directory];
    case 'link':
      return [change.to.directory];
    case 'rename':
      return [change.from.directory, change.to.directory];
    default:
      return [change.from.directory];
  }
}

function pathsByInode(...folders: string[]): Map<number, string> {
  const paths = folders.flatMap((folder) => [
    folder,
    ...fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
  ]);
  return new Map(paths.toSorted().map((path) => [fs.statSync(path).ino, path]));
}

/** Returns whether the file has changed. */
function loseWrites(file: string, writes: readonly Write[], survives: Survival, random: Random): boolean {
  const lost = writes.slice(survives === 'prefix' ? random.between(0, writes.length - 1) : 0);
  const newest = fs.readFileSync(file);
  const image = Buffer.concat([newest], Math.max(newest.length, ...lost.map(({ size }) => size)));
  for (const { start, size, replaced } of lost.toReversed()) {
    replaced.copy(image, Math.min(start, image.length));
    image.fill(0, size);
  }
  let { size } = lost[0]!;
  if (survives === 'sectors') {
    for (let at = 0; at < newest.length; at += PAGE_BYTES)
      if (random.chance(0.5)) newest.copy(image, at, at, at + PAGE_BYTES);
  }
  if (survives === 'sizes' || (survives === 'sectors' && random.chance(0.7))) size = newest.length;
  if (image.subarray(0, size).equals(newest)) return false;
  replaceContents(file, image.subarray(0, size));
  return true;
}

/** Overwrites bytes without extending the file. Returns whether it has changed. */
export function overwrite(file: string, offset: number, bytes: Buffer): boolean {
  const before = fs.readFileSync(file);
  const after = Buffer.from(before);
  bytes.copy(after, Math.min(offset, after.length));
  if (after.equals(before)) return false;
  replaceContents(file, after);
  return true;
}

/** Keeps the file's time, which would otherwise be the real one. */
export function replaceContents(file: string, bytes: Buffer): void {
  const { mtimeMs } = fs.statSync(file);
  fs.writeFileSync(file, bytes);
  fs.utimesSync(file, mtimeMs / 1000, mtimeMs / 1000);
}
