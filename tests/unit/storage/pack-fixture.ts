import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, writeFileSync, writeSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { linkOf, toHex } from '#crypto';
import type { DurableBlockstore, JournalDisk } from '#storage';
import type { Block } from '../../../storage/blocks/durable-blockstore.ts';
import { scratchDirectory } from './scratch-directory.ts';

export function blockOf(seed: number, outputLength = 200): Block {
  const bytes = new Uint8Array(createHash('shake128', { outputLength }).update(String(seed)).digest());
  return { cid: linkOf('raw', bytes), bytes };
}

export const seeds = (length: number): number[] => Array.from({ length }, (_, i) => i);
export const blocksOf = (count: number): Block[] => seeds(count).map((seed) => blockOf(seed));

/** Which of the first `count` blocks the store cannot read. */
export async function missingFrom(store: DurableBlockstore, count: number): Promise<number[]> {
  const found = await Promise.all(blocksOf(count).map(({ cid }) => store.find(cid)));
  return seeds(count).filter((seed) => found[seed] === undefined);
}

/** The files that would remain if the process were killed now. */
export function snapshotOf(directory: string): string {
  const copy = scratchDirectory();
  cpSync(directory, copy, { recursive: true });
  return copy;
}

/** A disk that calls `onStep` before and halfway through each write, and in place of each sync. */
export const steppedDisk = (
  onStep: (step: 'write' | 'torn' | 'sync') => unknown = () => undefined,
): JournalDisk => ({
  async write(fd, bytes, position) {
    if (bytes.length === 0) return;
    await onStep('write');
    writeSync(fd, bytes, 0, (bytes.length >> 1) + 1, position);
    await onStep('torn');
    writeSync(fd, bytes, 0, bytes.length, position);
  },
  async datasync() {
    await onStep('sync');
  },
});

/** Writes a block as earlier releases did. */
export function writeLegacyBlock(store: string, { cid, bytes }: Block): void {
  const name = toHex(cid.multihash.digest);
  const file = join(store, 'blocks', name.slice(0, 2), name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, bytes);
}
