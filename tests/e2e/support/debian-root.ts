/** The Debian system in a folder, from which tests make their machines and images. */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT } from './installed-package.ts';

/** It is kept, because it takes minutes to install. */
export const DEBIAN = process.env['PHR_DEBIAN_ROOT'] ?? join(ROOT, 'node_modules/.cache/debian-bookworm');
const PACKAGES = 'systemd,systemd-sysv,dbus,procps,curl,fuse3,libatomic1,sudo,acl,iproute2,openssl';

export const host = async (program: string, ...words: string[]): Promise<string> =>
  (await promisify(execFile)(program, words, { maxBuffer: 16 * 1024 * 1024 })).stdout;

/** Installs Debian if necessary, and tries a container. @returns why no container can run here, if so */
export async function prepareDebian(programs: readonly string[]): Promise<string | undefined> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'needs root on Linux';
  const missing = ['debootstrap', 'nsenter', 'ip', ...programs].filter(
    (program) => spawnSync(program, ['--version']).error !== undefined,
  );
  if (missing.length > 0) return `needs ${missing.join(', ')}`;
  try {
    await host('unshare', '--mount', '--pid', '--net', '--fork', 'true');
    if (existsSync(DEBIAN)) return undefined;
    const part = `${DEBIAN}.part`;
    rmSync(part, { recursive: true, force: true });
    mkdirSync(dirname(part), { recursive: true });
    await host('debootstrap', '--variant=minbase', `--include=${PACKAGES}`, 'bookworm', part);
    // debootstrap does not know that fuse3 provides fuse, and would install both for bindfs, which fails.
    await host('chroot', part, 'apt-get', 'install', '--yes', '--no-install-recommends', 'bindfs');
    renameSync(part, DEBIAN);
    return undefined;
  } catch (error) {
    return `cannot make a container: ${(error as Error).message}`;
  }
}
