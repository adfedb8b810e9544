/** Builds the Containerfile in a folder, without a container engine. Debian with this Node stands in for the base image. */
import { cpSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DEBIAN, host } from './debian-root.ts';
import { ROOT, type UserShell } from './installed-package.ts';

export const IMAGE_PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

export interface Image {
  readonly root: string;
  readonly env: string[];
  /** The other instructions' arguments, by name. */
  readonly settings: Record<string, string>;
}

/** @param builder a shell whose folder has the packed file */
export async function buildImage(builder: UserShell, root: string): Promise<Image> {
  const image: Image = { root, env: [], settings: {} };
  const recipe = readFileSync(join(ROOT, 'scripts/package/Containerfile'), 'utf8');
  for (const line of recipe
    .replaceAll(/^#.*\n|\\\n/gm, '')
    .trim()
    .split('\n')) {
    const [name, rest] = line.split(/ (.*)/) as [string, string];
    const words = rest.split(' ');
    if (name === 'FROM') await installBase(builder, root);
    else if (name === 'COPY') cpSync(join(builder.folder, words[0]!), join(root, words[1]!));
    else if (name === 'RUN') await runOffline(builder, root, rest);
    else if (name === 'ENV') image.env.push(...words);
    else image.settings[name] = rest;
  }
  // An engine supplies these.
  writeFileSync(join(root, 'etc/hosts'), '127.0.0.1 localhost\n');
  writeFileSync(join(root, 'etc/resolv.conf'), '');
  return image;
}

async function installBase(builder: UserShell, root: string): Promise<void> {
  const npm = dirname(dirname(realpathSync((await builder.run('command -v npm')).trim())));
  await host('cp', '-a', '--reflink=auto', DEBIAN, root);
  cpSync(process.execPath, join(root, 'usr/local/bin/node'));
  cpSync(npm, join(root, 'usr/local/lib/node_modules/npm'), { recursive: true, verbatimSymlinks: true });
  await host('ln', '-s', '../lib/node_modules/npm/bin/npm-cli.js', join(root, 'usr/local/bin/npm'));
  await host('chroot', root, 'useradd', '--uid', '1000', '--create-home', 'node');
  writeFileSync(join(root, 'etc/apt/apt.conf.d/offline'), 'Acquire::Retries "0";\n');
}

/** Fills the caches of apt and npm with what a step installs, and then runs it without a network. */
async function runOffline(builder: UserShell, root: string, step: string): Promise<void> {
  const installation = /apt-get install [^&]+/.exec(step)?.[0];
  if (installation)
    await host('chroot', root, 'sh', '-c', `apt-get update && ${installation} --download-only`);
  const packed = /npm install --global (\S+)/.exec(step)?.[1];
  if (packed) await builder.run(`npm install --global --cache '${root}/root/.npm' '${root}${packed}'`);
  const registry = (await builder.run('npm config get registry')).trim();
  const env = [IMAGE_PATH, 'HOME=/root', 'npm_config_offline=true', `npm_config_registry=${registry}`];
  const isolated = ['--mount', '--net', '--pid', '--fork', `--mount-proc=${root}/proc`];
  await host('unshare', ...isolated, 'chroot', root, 'env', '-i', ...env, 'sh', '-c', step);
}
