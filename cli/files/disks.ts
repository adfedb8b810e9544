/** Questions about where a path lies. They are asynchronous, because a network disk may hang. */
import { open, readFile, realpath, stat } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, relative, sep } from 'node:path';
import { UsageError } from '../command.ts';

const OPEN_MS_MAX = 10_000;

/** Whether a path is this directory or lies below it. */
export function isWithin(directory: string, path: string): boolean {
  const rest = relative(directory, path);
  return rest.split(sep)[0] !== '..' && !isAbsolute(rest);
}

export async function isSameDisk(one: string, other: string): Promise<boolean> {
  return (await stat(one)).dev === (await stat(other)).dev;
}

/** Whether a file or directory neither opens nor fails to open in time. Ask this before a synchronous call. */
export function isHanging(path: string, timeoutMs = OPEN_MS_MAX): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, timeoutMs, true);
    const answered = (): void => {
      clearTimeout(timer);
      resolve(false);
    };
    open(path)
      .then((handle) => handle.close())
      .then(answered, answered);
  });
}

/** @throws UsageError if the path is on a disk that fstab(5) lists, but that is not mounted */
export async function requireMounted(path: string, table = '/etc/fstab'): Promise<void> {
  const target = await resolveLinks(path);
  for (const line of (await readFile(table, 'utf8').catch(() => '')).split('\n')) {
    const [device = '', escaped = '', , flags = ''] = line.trim().split(/\s+/);
    // A bind mount may share the device of its parent, so it cannot be judged.
    if (device.startsWith('#') || !/^\/./.test(escaped) || /\br?bind\b/.test(flags)) continue;
    const point = escaped.replaceAll(String.raw`\040`, ' ');
    if (!isWithin(point, path) && !isWithin(point, target)) continue;
    // Looking inside the mount point triggers an automatic mount.
    if (await isSameDisk(`${point}/.`, `${point}/..`).catch(() => true))
      throw new UsageError(`${point} is not mounted, although ${table} lists it: mount the backup disk`);
  }
}

const resolveLinks = (path: string): Promise<string> =>
  realpath(path).catch(async () =>
    dirname(path) === path ? path : join(await resolveLinks(dirname(path)), basename(path)),
  );
