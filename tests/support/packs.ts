/** Reads a block store's files directly, so it works next to a running node and never triggers a fetch. */
import { closeSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import type { CID } from '#crypto';
import { isMissing } from '../../storage/files/file-errors.ts';
import { keyOf, scanPack, type Section } from '../../storage/blocks/pack-format.ts';
import { Pack } from '../../storage/blocks/pack.ts';

export const packFiles = (store: string): string[] => Pack.list(store).map(({ file }) => file);

/** The intact blocks that have no tombstone, by their SHA-256 in hex. */
export function storedBlocks(store: string): Map<string, Section & { file: string }> {
  const blocks = new Map<string, Section & { file: string }>();
  const packs = Pack.list(store);
  for (const { file, tombstoneFile } of packs) {
    const tombstones = readOrEmpty(tombstoneFile);
    const dead = new Set(
      Array.from({ length: tombstones.length / 40 }, (_, i) => tombstones.readUInt32BE(40 * i + 32)),
    );
    for (const section of scanPack(readOrEmpty(file), 0, () => undefined))
      if (!dead.has(section.offset)) blocks.set(section.key, { ...section, file });
  }
  // Scan again if a new pack has appeared, because compaction may have moved blocks into it.
  return packFiles(store).at(-1) === packs.at(-1)?.file ? blocks : storedBlocks(store);
}

export const holdsBlock = (store: string, cid: CID): boolean => storedBlocks(store).has(keyOf(cid));

/** Whether any file contains the bytes, deleted or not. */
export const holdsBytes = (directory: string, bytes: Uint8Array): boolean =>
  readdirSync(directory, { recursive: true, withFileTypes: true }).some(
    (entry) => entry.isFile() && readOrEmpty(join(entry.parentPath, entry.name)).includes(Buffer.from(bytes)),
  );

/** Flips a bit of the block's section, by default in its last byte. */
export function damageBlock(store: string, cid: CID, at?: number): void {
  const section = storedBlocks(store).get(keyOf(cid));
  if (section === undefined) throw new Error('the store does not hold the block');
  flipBit(section.file, section.offset + (at ?? section.length - 1));
}

export function flipBit(file: string, at: number, bit = 0): void {
  const fd = openSync(file, 'r+');
  writeSync(fd, Uint8Array.of(readFileSync(fd).readUInt8(at) ^ (1 << bit)), 0, 1, at);
  closeSync(fd);
}

function readOrEmpty(file: string): Buffer {
  try {
    return readFileSync(file);
  } catch (error) {
    if (isMissing(error)) return Buffer.alloc(0);
    throw error;
  }
}
