import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { recordBackupJob } from '#node/backup/backup-jobs.ts';
import { requireBackupDisk } from '../../../cli/commands/backup/target.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

it.each(['disk', 'disk/daily'])(
  'refuses a manual backup below an empty mount point, if daily backups go to %s',
  async (daily) => {
    const [dataDir, mounts] = [scratchDirectory(), scratchDirectory()];
    const manual = join(mounts, 'disk/manual');
    mkdirSync(join(mounts, 'disk'));
    recordBackupJob(dataDir, 'daily', { directory: join(mounts, daily), atMs: Date.now() });
    await expect(requireBackupDisk(dataDir, manual, false)).rejects.toThrow('Mount its disk');
    await requireBackupDisk(dataDir, manual, true);
    await requireBackupDisk(dataDir, join(mounts, 'other'), false);

    mkdirSync(join(mounts, daily, '2026-11-22'), { recursive: true });
    await requireBackupDisk(dataDir, manual, false);
  },
);
