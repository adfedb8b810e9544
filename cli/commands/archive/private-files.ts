/** The folder's files. They are plaintext, so only their owner may read them, and that is never the node's user. */
import { createHash } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import process from 'node:process';
import { syncDirectoryNow } from '#storage';
import { UsageError } from '../../command.ts';
import { isInNodeFolder, isNodeUser } from '../setup/isolation.ts';

export const CATALOGUE_FILE = 'catalogue.sqlite';
const PARTIAL_FILE = '.partial';
const BUFFER_BYTES = 256 * 1024;

type Piece = Uint8Array | string;

export const digestOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

/** The failures of a reading that say nothing about its file. */
const SHORTAGES = ['EMFILE', 'ENFILE', 'ENOMEM'];

/** Passes on any error but the system's refusal to read one file, such as a bad sector, which must not end a collection. */
export function skipUnreadable(error: unknown): undefined {
  const { syscall, code = '' } = error as NodeJS.ErrnoException;
  if (syscall === undefined || SHORTAGES.includes(code)) throw error;
  return undefined;
}

/**
 * Creates the folder, or checks that it is an archive's, and closes it to other users. Its parent must exist, so that an
 * unmounted disk is noticed.
 * @throws UsageError
 */
export function prepareFolder(folder: string): void {
  if (!existsSync(dirname(folder))) throw new UsageError(`there is no folder ${dirname(folder)}`);
  const real = existsSync(folder)
    ? realpathSync(folder)
    : join(realpathSync(dirname(folder)), basename(folder));
  if (isInNodeFolder(real))
    throw new UsageError(`${folder} is in a node's folder, but the node's user must not read the archive`);
  if (isNodeUser())
    throw new UsageError(
      "the node's user must not read the archive: run this as another, such as phr-archive",
    );
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const { uid } = statSync(folder);
  if (uid !== (process.getuid?.() ?? uid))
    throw new UsageError(`${folder} belongs to another user. Run this command with "sudo -u '#${uid}'"`);
  const names = readdirSync(folder).filter((name) => name !== 'lost+found');
  if (names.length > 0 && !statSync(join(folder, CATALOGUE_FILE), { throwIfNoEntry: false })?.size) {
    // A first run that stopped at once leaves only an empty catalogue.
    if (names.some((name) => !name.startsWith(CATALOGUE_FILE)))
      throw new UsageError(
        `${folder} has files, but no ${CATALOGUE_FILE}: choose an empty folder, or restore the whole archive`,
      );
  }
  chmodSync(folder, 0o700);
  if (process.platform !== 'win32' && (statSync(folder).mode & 0o077) !== 0)
    throw new UsageError(`the file system of ${folder} cannot keep other users out`);
  syncDirectoryNow(dirname(real));
}

/** Writes whole files or nothing. Their names survive a power cut only after `sync`. One file is written at a time. */
export class PrivateFiles {
  readonly #root: string;
  readonly #unsynced = new Set<string>();

  constructor(root: string) {
    this.#root = root;
  }

  pathOf(...names: string[]): string {
    return join(this.#root, ...names);
  }

  /** Undefined if the file is gone, cannot be read or has changed. */
  read(path: string, digest: string): Uint8Array | undefined {
    try {
      const bytes = readFileSync(this.pathOf(path));
      return digestOf(bytes) === digest
        ? new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
        : undefined;
    } catch (error) {
      return skipUnreadable(error);
    }
  }

  /** Returns the file's SHA-256. */
  write(path: string, pieces: Iterable<Piece>): string {
    using file = this.#open();
    for (const piece of pieces) file.add(piece);
    return file.commit(path);
  }

  async writeStream(path: string, pieces: AsyncIterable<Piece>): Promise<void> {
    using file = this.#open();
    for await (const piece of pieces) file.add(piece);
    file.commit(path);
  }

  sync(): void {
    for (const directory of this.#unsynced) syncDirectoryNow(this.pathOf(directory));
    this.#unsynced.clear();
  }

  #open() {
    const partial = this.pathOf(PARTIAL_FILE);
    rmSync(partial, { force: true });
    const handle = openSync(partial, 'wx', 0o600);
    const hash = createHash('sha256');
    const waiting: Uint8Array[] = [];
    let waitingBytes = 0;
    const flush = (): void => {
      const bytes = Buffer.concat(waiting.splice(0));
      waitingBytes = 0;
      hash.update(bytes);
      writeFileSync(handle, bytes);
    };
    return {
      add: (piece: Piece): void => {
        const bytes = typeof piece === 'string' ? Buffer.from(piece) : piece;
        waiting.push(bytes);
        waitingBytes += bytes.length;
        if (waitingBytes >= BUFFER_BYTES) flush();
      },
      commit: (path: string): string => {
        flush();
        fsyncSync(handle);
        mkdirSync(this.pathOf(dirname(path)), { recursive: true, mode: 0o700 });
        // A file cannot replace a directory, which a repaired file system may have left under its name.
        if (statSync(this.pathOf(path), { throwIfNoEntry: false })?.isDirectory())
          renameSync(this.pathOf(path), this.pathOf(`${path}.damaged-${Date.now()}`));
        renameSync(partial, this.pathOf(path));
        // A run that crashed may have created any directory above without syncing it.
        for (let at = path; at !== '.'; at = dirname(at)) this.#unsynced.add(dirname(at));
        return hash.digest('hex');
      },
      [Symbol.dispose]: (): void => {
        closeSync(handle);
        rmSync(partial, { force: true });
      },
    };
  }
}
