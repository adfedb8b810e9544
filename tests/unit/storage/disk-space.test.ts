import { describe, expect, it } from 'vitest';
import { DISK_RESERVE_BYTES, DiskSpace } from '#storage';
import { availableBytes } from '../../../storage/files/disk-space.ts';
import { scratchDirectory } from './scratch-directory.ts';

describe('disk space', () => {
  it('a write is refused if less than the reserve would remain', async () => {
    const directory = scratchDirectory();
    await expect(new DiskSpace(directory, Number.MAX_SAFE_INTEGER).require(1)).rejects.toMatchObject({
      code: 'disk-full',
    });
    const space = new DiskSpace(directory, 0);
    await space.require(1);
    await expect(space.require(2 ** 50)).rejects.toMatchObject({ code: 'disk-full' });
  });

  it('the disk counts as full when inodes run out, on a file system that limits them', () => {
    const disk = { bavail: 2 ** 28, bsize: 4096, files: 2 ** 26 };
    expect(availableBytes({ ...disk, ffree: 2 ** 26 })).toBe(2 ** 40);
    expect(availableBytes({ ...disk, ffree: 8_000 })).toBeLessThan(DISK_RESERVE_BYTES);
    expect(availableBytes({ ...disk, files: 0, ffree: 0 })).toBe(2 ** 40);
  });

  it('every admitted upload reduces the estimated free space until the disk is checked again', async () => {
    const directory = scratchDirectory();
    const half = 2 ** 49;
    const space = new DiskSpace(directory, -(2 ** 50));
    await space.require(half);
    await space.require(half);
    await expect(space.require(2 ** 50)).rejects.toMatchObject({ code: 'disk-full' });
  });
});
