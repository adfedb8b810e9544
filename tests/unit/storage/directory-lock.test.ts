import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { lockDirectory, lockHolderPid, StorageError } from '#storage';
import { needsLinux } from '../../linux-only.ts';
import { scratchDirectory } from './scratch-directory.ts';

function failureOf(action: () => unknown): StorageError | undefined {
  try {
    action();
  } catch (error) {
    if (error instanceof StorageError) return error;
    throw error;
  }
  return undefined;
}

describe('directory lock', () => {
  it('refuses a second holder in the same process and names the first', () => {
    const directory = scratchDirectory();
    const release = lockDirectory(directory);
    expect(failureOf(() => lockDirectory(directory))).toMatchObject({
      code: 'directory-locked',
      facts: { pid: process.pid },
    });
    release();
  });

  it('does not take this process for a crashed holder that had its id', () => {
    const directory = scratchDirectory();
    writeFileSync(join(directory, 'lock.holder'), `${process.pid}\n`);
    expect(lockHolderPid(directory)).toBeUndefined();
    const release = lockDirectory(directory);
    expect(lockHolderPid(directory)).toBe(process.pid);
    release();
  });

  it('does not take another process for a crashed holder that had its id', (context) => {
    needsLinux(context, 'the start times in /proc');
    const directory = scratchDirectory();
    const file = join(directory, 'lock.holder');
    const release = lockDirectory(directory);
    const text = readFileSync(file, 'utf8');
    release();
    writeFileSync(file, String(process.ppid).padEnd(16) + text.slice(16));
    expect(lockHolderPid(directory)).toBeUndefined();
    // Earlier releases wrote only the id.
    writeFileSync(file, `${process.ppid}\n`);
    expect(lockHolderPid(directory)).toBe(process.ppid);
  });

  it('can be acquired again after a release, and releasing it twice is harmless', () => {
    const directory = scratchDirectory();
    const release = lockDirectory(directory);
    release();
    release();
    const again = lockDirectory(directory);
    release();
    expect(failureOf(() => lockDirectory(directory))?.code).toBe('directory-locked');
    again();
  });

  it('names a holder in another process, and is released when that process is killed', async () => {
    const directory = scratchDirectory();
    const script = `
      import { lockDirectory } from '#storage';
      lockDirectory(process.argv[1]);
      // Who forgets the release function keeps the lock all the same.
      for (let i = 0; i < 5; i += 1) {
        gc();
        await new Promise((resolve) => setImmediate(resolve));
      }
      process.stdout.write('locked');
      setInterval(() => {});`;
    const child = spawn(process.execPath, ['--expose-gc', '--input-type=module', '-e', script, directory], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await once(child.stdout, 'data');
    expect(failureOf(() => lockDirectory(directory))).toMatchObject({
      code: 'directory-locked',
      facts: { pid: child.pid },
    });
    expect(lockHolderPid(directory)).toBe(child.pid);
    child.kill('SIGKILL');
    await once(child, 'exit');
    lockDirectory(directory)();
  });

  it('locks different directories independently', () => {
    const releases = [lockDirectory(scratchDirectory()), lockDirectory(scratchDirectory())];
    for (const release of releases) release();
  });
});
