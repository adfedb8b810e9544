/** The continuous backup of a FHIR server or a gateway. It runs inside the server, whose user alone can read the data. */
import { randomUUID } from 'node:crypto';
import { mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { DAY_MS, HOUR_MS, MINUTE_MS, sleep } from '#base';
import type { SqliteFile } from '#servers/hl7';
import { errorCode } from '#node/runtime/logger.ts';
import { lockDirectory } from '#storage';
import { jsonLine, UsageError, type CliIo } from '../command.ts';
import { reasonOf } from '../errors/reason.ts';
import { isSameDisk, requireMounted } from '../files/disks.ts';
import { shellWord } from '../terminal/text.ts';
import { withTimeout } from '../wait.ts';
import {
  contentOf,
  DATABASE_COPY,
  digestOf,
  FILES_DIRECTORY,
  noteFile,
  readManifest,
  readNote,
  writeDurably,
  writeManifest,
  writeNote,
  type BackedUpFile,
  type BackupNote,
} from './backup-format.ts';
import {
  DATABASE_PART,
  dataParts,
  hasData,
  isKnownDeviceEntry,
  requireServerUser,
  stateDirectory,
  type Server,
} from './layout.ts';
import { ChangeLog } from './change-log.ts';
import { SqliteReplica } from './sqlite-replica.ts';

const INTERVAL_MS = 20_000;
const AGE_MS_MAX = 5 * MINUTE_MS;
/** How long a start or a stop waits for the backup disk. */
const DISK_TIMEOUT_MS = 10_000;
/** The directories of data that may have a disk of their own. */
const MOUNTABLE_PARTS = new Set(['shared', 'audit-queue']);

export const SERVER_BACKUP_OPTION = {
  '--backup <directory>':
    'an existing directory on another disk, in which the server keeps a copy of its data up to date; needs --options',
};

/** An update would destroy data that only the backup has. */
class RestoreNeeded extends UsageError {
  constructor(cause: string, server: Server) {
    super(
      `${cause}. Run "phr backup restore --options ${shellWord(server.options.requiredPath('options'))} --yes". To go on without that data, empty the backup's directory and delete ${noteFile(server)}`,
    );
  }
}

export class ServerBackup {
  readonly #server: Server;
  readonly #io: CliIo;
  readonly #directory: string;
  readonly #parts: ReadonlyMap<string, string>;
  readonly #unlock: () => void;
  readonly #stopping = new AbortController();
  readonly #openedMs = Date.now();
  #note: BackupNote;
  #replica: SqliteReplica | undefined;
  #loop: Promise<void> | undefined;
  /** The number of unfinished tasks that use the backup disk. */
  #diskTasks = 0;
  /** The digests of the copied files, by their path, inode, size and time. */
  #digests = new Map<string, string>();
  /** The copied files that a renewal has yet to read; undefined between renewals. */
  #unread: string[] | undefined;
  readonly #damaged = new Set<string>();
  #renewalDueMs = 0;
  #renewalError: string | undefined;
  #error: string | undefined;
  #isOnDataDisk = false;

  /**
   * Call this before the server creates any of its files.
   * @returns undefined if the server has no backup
   * @throws UsageError for the wrong user, and if the data must be restored first
   */
  static async open(server: Server, io: CliIo): Promise<ServerBackup | undefined> {
    requireServerUser(server);
    if (server.options.text('backup') === undefined) return undefined;
    if (server.options.text('options') === undefined) throw new UsageError('--backup needs --options');
    const backup = new ServerBackup(server, io);
    try {
      await withTimeout(backup.#onDisk(backup.#checkAtStart()), DISK_TIMEOUT_MS);
    } catch (error) {
      // A missing backup disk must not keep results from arriving; the first update reports it.
      if (!(error instanceof RestoreNeeded)) return backup;
      backup.#unlock();
      throw error;
    }
    return backup;
  }

  private constructor(server: Server, io: CliIo) {
    const directory = server.options.requiredPath('backup');
    this.#server = server;
    this.#io = io;
    this.#directory = directory;
    this.#parts = dataParts(server);
    this.#unlock = lockDirectory(stateDirectory(server));
    const note = readNote(server);
    this.#note =
      note?.directory === directory
        ? note
        : { id: randomUUID(), sequence: 0, parts: [], ...note, directory, atMs: null };
  }

  get status(): { atMs: number | null; isLate: boolean; isOnDataDisk: boolean; error: string | undefined } {
    const [{ atMs }, error] = [this.#note, this.#error];
    const isLate = error !== undefined || Math.abs(Date.now() - (atMs ?? this.#openedMs)) > AGE_MS_MAX;
    return { atMs, isLate, isOnDataDisk: this.#isOnDataDisk, error };
  }

  /** Starts the updates. A server without a backup drops the change log that an earlier one has left. */
  static start(backup: ServerBackup | undefined, database: SqliteFile | undefined): void {
    if (backup !== undefined) {
      backup.#replica = database && new SqliteReplica(database, join(backup.#directory, DATABASE_COPY));
      backup.#loop = backup.#onDisk(backup.#run());
    } else if (database !== undefined) ChangeLog.remove(database);
  }

  /** Makes a last update. Call it before the database is closed. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    if (this.#loop !== undefined) await withTimeout(this.#loop, DISK_TIMEOUT_MS);
  }

  [Symbol.dispose](): void {
    this.#unlock();
    // A hanging disk would otherwise keep a process that serves nothing, and systemd would not restart it.
    if (this.#diskTasks > 0) this.#io.killAtExit?.();
  }

  #onDisk(task: Promise<void>): Promise<void> {
    this.#diskTasks += 1;
    return task.finally(() => (this.#diskTasks -= 1));
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    do {
      const isUpdated = await this.#attempt();
      const nextMs = performance.now() + INTERVAL_MS;
      if (isUpdated) await this.#renew(() => !signal.aborted && performance.now() < nextMs);
      await sleep(Math.max(0, nextMs - performance.now()), signal).catch(() => undefined);
    } while (!signal.aborted);
    await this.#attempt();
  }

  /** Replaces whatever has decayed on the backup disk. It works only in the pauses, so it delays no update. */
  async #renew(hasTime: () => boolean): Promise<void> {
    if (performance.now() < this.#renewalDueMs) return;
    this.#unread ??= [...this.#digests.values()];
    for (let digest; (digest = this.#unread.pop()) !== undefined;) {
      if ((await contentOf(this.#directory, { digest })) === undefined) this.#damaged.add(digest);
      if (!hasTime()) return;
    }
    try {
      if (!hasTime() || (await this.#replica?.renew(hasTime)) === false) return;
      this.#renewalError = undefined;
    } catch (error) {
      this.#renewalError = `the database could not be copied again (${reasonOf(error)})`;
    }
    this.#unread = undefined;
    this.#renewalDueMs = performance.now() + (this.#renewalError === undefined ? DAY_MS : HOUR_MS);
  }

  /** @returns whether the update succeeded */
  async #attempt(): Promise<boolean> {
    const failure = await this.#update().then(() => undefined, reasonOf);
    const error = failure ?? this.#renewalError;
    if (error !== this.#error)
      this.#io.err(
        jsonLine({ event: error === undefined ? 'backup-resumed' : 'backup-failed', message: error }),
      );
    this.#error = error;
    return failure === undefined;
  }

  async #update(): Promise<void> {
    const [atMs, directory] = [Date.now(), this.#directory];
    const isEmpty = await this.#check();
    const parts = [...this.#parts].filter(([, path]) => hasData(path));
    const names = parts.map(([name]) => name);
    this.#keep({ sequence: this.#note.sequence + 1, parts: [...new Set([...this.#note.parts, ...names])] });
    const head = {
      version: 1,
      kind: this.#server.kind,
      id: this.#note.id,
      sequence: this.#note.sequence,
    } as const;
    if (isEmpty) await writeManifest(directory, { ...head, atMs: null, parts: [], files: [] });
    // The database comes first, so that the files include the keys of all its rows.
    await this.#replica?.update();
    const folder = join(directory, FILES_DIRECTORY);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    const present = new Set(await readdir(folder));
    const files = await this.#copyFiles(
      parts.filter(([name]) => name !== DATABASE_PART),
      present,
    );
    await writeManifest(directory, { ...head, atMs, parts: names, files });
    for (const { digest } of files) present.delete(digest);
    for (const name of present) await rm(join(folder, name));
    this.#isOnDataDisk = (await Promise.all(parts.map(([, path]) => isSameDisk(path, directory)))).includes(
      true,
    );
    const filled: Record<string, string> = {};
    for (const [name, path] of parts)
      if (MOUNTABLE_PARTS.has(name) && files.some(({ part }) => part === name))
        filled[name] = await identityOf(path);
    this.#keep({ atMs, filled });
  }

  #keep(change: Partial<BackupNote>): void {
    writeNote(this.#server, { ...this.#note, ...change });
    this.#note = { ...this.#note, ...change };
  }

  /** A lost disk can leave an empty directory, which must be noticed before the server writes to it. */
  async #checkAtStart(): Promise<void> {
    for (const [name, path] of this.#parts) {
      const before = this.#note.filled?.[name];
      if (
        before !== undefined &&
        hasData(path) &&
        (await isEmptyDirectory(path)) &&
        before !== (await identityOf(path))
      )
        throw new RestoreNeeded(
          `${path} has lost its files, unless its disk is only not mounted`,
          this.#server,
        );
    }
    await this.#check();
  }

  /** Checks that an update can destroy nothing. @returns whether the directory has no backup yet */
  async #check(): Promise<boolean> {
    const [server, directory, note] = [this.#server, this.#directory, this.#note];
    for (const [name, path] of this.#parts)
      if (note.parts.includes(name) && !hasData(path)) throw new RestoreNeeded(`${path} is gone`, server);
    await requireMounted(directory);
    const isEmpty = await isEmptyDirectory(directory);
    if (isEmpty && note.atMs !== null)
      throw new Error(
        `the backup in ${directory} is gone. Mount its disk. If the disk is new, delete ${noteFile(server)} and restart the server`,
      );
    if (isEmpty) return true;
    const manifest = await readManifest(directory);
    if (manifest === undefined)
      throw new Error(
        `${directory} is not empty, and holds no readable backup of a server: move its contents away`,
      );
    if (manifest.id !== note.id || manifest.sequence > note.sequence)
      throw new RestoreNeeded(`the backup in ${directory} may hold data that this server lacks`, server);
    return false;
  }

  async #copyFiles(
    parts: readonly [string, string][],
    present: ReadonlySet<string>,
  ): Promise<BackedUpFile[]> {
    const files: BackedUpFile[] = [];
    const digests = new Map<string, string>();
    const isCopied = (digest: string): boolean => present.has(digest) && !this.#damaged.has(digest);
    for (const [part, root] of parts) {
      const paths = (await stat(root)).isDirectory() ? await readdir(root, { recursive: true }) : [''];
      for (const path of paths.filter((one) => !one.endsWith('.new'))) {
        const file = join(root, path);
        const stats = await stat(file).catch(unlessDeleted);
        if (!stats?.isFile() || isKnownDeviceEntry(part, stats.size)) continue;
        const stamp = `${file} ${stats.ino} ${stats.size} ${stats.ctimeMs}`;
        let digest = this.#digests.get(stamp);
        if (digest === undefined || !isCopied(digest)) {
          const bytes = await readFile(file).catch(unlessDeleted);
          if (bytes === undefined) continue;
          digest = digestOf(bytes);
          if (!isCopied(digest)) await writeDurably(join(this.#directory, FILES_DIRECTORY, digest), bytes);
        }
        digests.set(stamp, digest);
        files.push({ part, path, digest });
      }
    }
    this.#digests = digests;
    this.#damaged.clear();
    return files;
  }
}

const isEmptyDirectory = async (path: string): Promise<boolean> =>
  (await readdir(path)).every((name) => name === 'lost+found' || name.endsWith('.new'));

/** Tells a directory from another at the same path. The device number is left out, because a reboot can change it. */
async function identityOf(path: string): Promise<string> {
  const { ino, birthtimeMs } = await stat(path);
  return `${ino} ${birthtimeMs}`;
}

/** The server may delete a file while it is being copied. */
function unlessDeleted(error: unknown): undefined {
  if (errorCode(error) !== 'ENOENT') throw error;
}
