/** Copies the files of a closed block store. Packs can be shared, because a linked pack is never appended to. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { link, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { copyFileDurably } from '../files/copy-file.ts';
import { syncDirectory } from '../files/durable-file.ts';
import { PACK_INDEX_FILE } from './pack-index.ts';
import { PACKS_DIRECTORY } from './pack.ts';

const sizeOf = (file: string): number | undefined => statSync(file, { throwIfNoEntry: false })?.size;

/** The packs and their lists of deletions, by path within the store. Every put and deletion changes the result. */
export function listPackFiles(store: string): { path: string; bytes: number | undefined }[] {
  const directory = join(store, PACKS_DIRECTORY);
  return (existsSync(directory) ? readdirSync(directory) : [])
    .toSorted()
    .map((name) => ({ path: join(PACKS_DIRECTORY, name), bytes: sizeOf(join(directory, name)) }));
}

/**
 * Links each pack into `to`, or else copies it. Yields each path. Nothing is verified.
 * @param earlier an earlier copy, whose packs are linked if `from` is on another disk
 */
export async function* linkBlockstore(from: string, to: string, earlier?: string): AsyncGenerator<string> {
  await mkdir(join(to, PACKS_DIRECTORY), { recursive: true, mode: 0o700 });
  for (const { path, bytes } of listPackFiles(from)) {
    const tryLink = async (store: string | undefined): Promise<boolean> =>
      store !== undefined &&
      path.endsWith('.car') &&
      sizeOf(join(store, path)) === bytes &&
      (await link(join(store, path), join(to, path)).then(
        () => true,
        () => false,
      ));
    if (!(await tryLink(from)) && !(await tryLink(earlier)))
      await copyFileDurably(join(from, path), join(to, path));
    yield path;
  }
  await copyFileDurably(join(from, PACK_INDEX_FILE), join(to, PACK_INDEX_FILE));
  await syncDirectory(join(to, PACKS_DIRECTORY));
  await syncDirectory(to);
}
