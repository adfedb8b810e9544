import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { MINUTE_MS } from '#base';

const LOCK = fileURLToPath(new URL('dist.builder', import.meta.url));
const POLL_MS = 100;
/** Much longer than a build takes, even on a busy machine. */
const WAIT_MS_MAX = 20 * MINUTE_MS;

/**
 * Runs a build while no other build of this checkout runs, in this process or another.
 *
 * @throws StorageError `directory-locked` if the other build does not end
 */
export async function withBuildLock<T>(build: () => Promise<T>): Promise<T> {
  const release = await takeLock();
  try {
    return await build();
  } finally {
    release();
  }
}

async function takeLock(): Promise<() => void> {
  // Imported lazily, because most callers find the build up to date.
  const { lockDirectory, StorageError } = await import('#storage');
  const deadlineMs = performance.now() + WAIT_MS_MAX;
  for (;;) {
    try {
      return lockDirectory(LOCK);
    } catch (error) {
      const isHeld = error instanceof StorageError && error.code === 'directory-locked';
      if (!isHeld || performance.now() > deadlineMs) throw error;
    }
    await delay(POLL_MS);
  }
}
