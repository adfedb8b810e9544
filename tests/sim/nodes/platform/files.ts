/** File calls in virtual time. An asynchronous call is the real synchronous one, made in a later event. */
import fs from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { promisify } from 'node:util';
import { ROOT } from './disk.ts';
import { after, currentProcess, loop } from './event-loop.ts';

const CALL_MS = 0.05;
const PATH_CALLS = [
  'chmod',
  'link',
  'lstat',
  'mkdir',
  'readFile',
  'readdir',
  'realpath',
  'rename',
  'rm',
  'rmdir',
  'stat',
  'truncate',
  'unlink',
  'writeFile',
] as const;

type Call = (...args: unknown[]) => unknown;

const real = { ...fs };
/** The descriptors whose every write is a sync. */
const syncingFiles = new Set<number>();

export function installFiles(): void {
  trackOpenFiles();
  installBlockingCalls();
  installCallbackCalls();
  installPromiseCalls();
}

const isSimulated = (path: unknown): boolean =>
  currentProcess() !== undefined && String(path).startsWith(ROOT);

const durationMs = (isSync: boolean): number =>
  (isSync ? currentProcess()!.host.syncMs : CALL_MS) * (0.5 + loop.random.fraction());

function later<T>(call: () => T, { isSync = false } = {}): Promise<T> {
  return new Promise((resolve, reject) => {
    after(durationMs(isSync), () => {
      try {
        resolve(call());
      } catch (error) {
        reject(error);
      }
    });
  });
}

/** Closes a process's files when it ends, which releases its locks. */
function trackOpenFiles(): void {
  fs.openSync = (path, flags, mode) => {
    const fd = real.openSync(path, flags, mode);
    currentProcess()?.cleanups.set(fd, () => real.closeSync(fd));
    if (typeof flags === 'number' && flags & fs.constants.O_DSYNC) syncingFiles.add(fd);
    else syncingFiles.delete(fd);
    return fd;
  };
  fs.closeSync = (fd) => {
    currentProcess()?.cleanups.delete(fd);
    real.closeSync(fd);
  };
  for (const name of ['exec', 'prepare'] as const) {
    const original = DatabaseSync.prototype[name];
    function tracked(this: DatabaseSync, ...args: unknown[]): unknown {
      currentProcess()?.cleanups.set(this, () => this.isOpen && this.close());
      return Reflect.apply(original, this, args);
    }
    Object.assign(DatabaseSync.prototype, { [name]: tracked });
  }
}

function installBlockingCalls(): void {
  for (const name of ['fsyncSync', 'fdatasyncSync', 'writeSync'] as const) {
    const blocking = (fd: number, ...args: unknown[]): unknown => {
      if (name !== 'writeSync' || syncingFiles.has(fd)) currentProcess()?.spend(durationMs(true));
      return (real[name] as Call)(fd, ...args);
    };
    Object.assign(fs, { [name]: blocking });
  }
  Object.assign(fs, {
    rmSync: (path: string, options?: fs.RmOptions) =>
      isSimulated(path) ? remove(path, options) : real.rmSync(path, options),
    // A file's time of birth cannot be set, so the disk is one that does not record it.
    statSync: (path: string, options?: fs.StatSyncOptions) => {
      const stats = real.statSync(path, options);
      return stats && Object.assign(stats, { birthtimeMs: 0 });
    },
  });
}

/** `rmSync` in calls that disk.c sees, and in an order that is the same on every file system. */
function remove(path: string, options: fs.RmOptions = {}): void {
  const stats = real.lstatSync(path, { throwIfNoEntry: false });
  if (stats?.isFile()) return real.unlinkSync(path);
  if (stats === undefined || options.recursive !== true) return real.rmSync(path, options);
  for (const name of real.readdirSync(path)) remove(join(path, name), options);
  real.rmdirSync(path);
}

function installCallbackCalls(): void {
  const results = { read: 'bytesRead', write: 'bytesWritten', fsync: undefined, fdatasync: undefined };
  for (const name of ['read', 'write', 'fsync', 'fdatasync'] as const) {
    const result = results[name];
    const call = (fd: number, args: unknown[]): Promise<unknown> =>
      later(() => (real[`${name}Sync`] as Call)(fd, ...args), {
        isSync: result === undefined || (name === 'write' && syncingFiles.has(fd)),
      });
    const withCallback = (fd: number, ...args: unknown[]): void => {
      if (currentProcess() === undefined) return void (real[name] as Call)(fd, ...args);
      const settle = args.pop() as Call;
      call(fd, args).then((count) => settle(null, count, args[0]), settle);
    };
    const withPromise = async (fd: number, ...args: unknown[]): Promise<unknown> => {
      const count = await call(fd, args);
      return result && { [result]: count, buffer: args[0] };
    };
    Object.assign(fs, { [name]: Object.assign(withCallback, { [promisify.custom]: withPromise }) });
  }
}

function installPromiseCalls(): void {
  const original = { ...fs.promises };
  for (const name of PATH_CALLS) {
    const call = (...args: unknown[]): unknown =>
      currentProcess() === undefined
        ? (original[name] as Call)(...args)
        : later(() => (fs[`${name}Sync`] as Call)(...args));
    Object.assign(fs.promises, { [name]: call });
  }
  Object.assign(fs.promises, {
    open: async (path: string, flags = 'r', mode?: number) =>
      isSimulated(path)
        ? handleOf(await later(() => fs.openSync(path, flags, mode)))
        : await original.open(path, flags, mode),
    statfs: () =>
      later(() => {
        const { isFull, shortages } = currentProcess()?.host.disk ?? {};
        const free = isFull ? 0 : 2 ** (shortages ? 15 : 25);
        return { bsize: 4096, blocks: 2 ** 26, bfree: free, bavail: free, files: 0, ffree: 0 };
      }),
  });
}

/** The part of `FileHandle` that the product uses. */
function handleOf(fd: number): object {
  let closing: Promise<void> | undefined;
  const close = () => (closing ??= later(() => fs.closeSync(fd)));
  const sync = () => later(() => real.fsyncSync(fd), { isSync: true });
  return {
    close,
    [Symbol.asyncDispose]: close,
    sync,
    datasync: sync,
    stat: () => later(() => real.fstatSync(fd)),
    writeFile: (bytes: Uint8Array) => later(() => real.writeFileSync(fd, bytes)),
    read: (buffer: Uint8Array, offset: number, length: number, position: number) =>
      later(() => ({ bytesRead: real.readSync(fd, buffer, offset, length, position), buffer })),
  };
}
