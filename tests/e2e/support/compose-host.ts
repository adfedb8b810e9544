/**
 * A host that runs `docker compose` commands on the real Compose file, with namespaces in place of an engine. It has
 * its own network and mounts, and its paths lie in a folder. It imitates no published port, restart policy or seccomp.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { vi } from 'vitest';
import { WAIT_MS } from '../../tier.ts';
import { IMAGE_PATH, type Image } from './container-image.ts';
import { host } from './debian-root.ts';
import { ROOT } from './installed-package.ts';

interface Volume {
  readonly type: string;
  readonly source: string;
  readonly target: string;
  readonly bind?: { readonly propagation?: string };
}

interface Service {
  readonly command?: string[] | null;
  readonly environment?: Record<string, string>;
  readonly volumes: Volume[];
  readonly tmpfs?: string[];
  readonly read_only?: boolean;
  readonly pid?: string;
}

export interface Outcome {
  readonly code: number | null;
  readonly bytes: Buffer;
  /** Both outputs. */
  readonly said: string;
}

interface Running {
  readonly child: ChildProcess;
  readonly ended: Promise<Outcome>;
}

const RUN_OPTIONS = {
  rm: { type: 'boolean' },
  'no-tty': { type: 'boolean', short: 'T' },
  entrypoint: { type: 'string' },
  volume: { type: 'string' },
} as const;

const quoted = (word: string): string => `'${word.replaceAll("'", String.raw`'\''`)}'`;
const childOf = (pid: number): number => Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));

export class ComposeHost {
  /** Holds what a real host has at `/`, and is the working folder. */
  readonly folder: string;
  /** The services that `up` has started. */
  readonly running: Record<string, Running> = {};
  readonly #image: Image;
  readonly #all: Running[] = [];
  #services: Record<string, Service> = {};
  /** The process that keeps the host's namespaces. */
  #keeper: ChildProcess | undefined;

  constructor(image: Image, folder: string) {
    this.#image = image;
    this.folder = folder;
  }

  async boot(): Promise<void> {
    const file = join(ROOT, 'scripts/package/compose.yaml');
    const config = ['docker-compose', '--file', file, 'config', '--format', 'json'];
    this.#services = JSON.parse(await host('env', '-u', 'PHR_BACKUP_DIRECTORY', ...config)).services;
    mkdirSync(this.folder);
    // As under systemd, the host's mounts are shared.
    const script = 'ip link set lo up; mount --bind "$0" "$0"; mount --make-shared "$0"; echo; exec cat';
    const keeper = spawn('unshare', ['--mount', '--net', 'sh', '-ec', script, this.folder]);
    this.#keeper = keeper;
    await Promise.race([once(keeper.stdout, 'data'), once(keeper, 'exit')]);
    if (keeper.exitCode !== null) throw new Error(await text(keeper.stderr));
  }

  async halt(): Promise<void> {
    for (const { child } of this.#all) child.kill('SIGKILL');
    await Promise.all(this.#all.map(({ ended }) => ended));
    this.#keeper?.kill('SIGKILL');
  }

  /** Starts a program on the host. */
  spawn(words: readonly string[], input?: Buffer): Running {
    const enter = ['--target', String(this.#keeper!.pid), '--mount', '--net'];
    const child = spawn('nsenter', [...enter, 'env', '-C', this.folder, ...words]);
    child.stdin.on('error', () => undefined).end(input);
    const ended = Promise.all([buffer(child.stdout), text(child.stderr), once(child, 'exit')]).then(
      ([bytes, errors, [code]]) => ({ code, bytes, said: String(bytes) + errors }),
    );
    this.#all.push({ child, ended });
    return { child, ended };
  }

  /** Runs a line that begins with `sudo` or `docker compose`. */
  async type(line: string): Promise<Outcome | undefined> {
    const [, command, from, to] = /^(.*?)(?: < (\S+))?(?: > (\S+))?$/.exec(line)!;
    const [program, ...rest] = command!.split(' ');
    if (program === 'sudo')
      return await this.spawn(rest.map((word) => word.replace(/^\//, `${this.folder}/`))).ended;
    const [, verb, ...words] = rest;
    if (verb === 'up') {
      await this.up('node', 'backup');
      return undefined;
    }
    if (verb !== 'run' && verb !== 'exec') throw new Error(`cannot imitate "${line}"`);
    const at = words.findIndex((word) => word in this.#services);
    const { entrypoint, volume } = parseArgs({ args: words.slice(0, at), options: RUN_OPTIONS }).values;
    const [name, ...args] = words.slice(at) as [string, ...string[]];
    if (verb === 'exec') return await this.exec(name, args);
    const service = this.#services[name]!;
    const [source, target] = volume?.split(':') ?? [];
    const volumes = [...service.volumes, ...(source && target ? [{ type: 'bind', source, target }] : [])];
    const all = [...(entrypoint ? [entrypoint] : this.#list('ENTRYPOINT')), ...args];
    const input = from === undefined ? undefined : readFileSync(join(this.folder, from));
    const outcome = await (await this.#start({ ...service, volumes }, all, input)).ended;
    if (to !== undefined && to !== '/dev/null') writeFileSync(join(this.folder, to), outcome.bytes);
    return outcome;
  }

  async up(...names: string[]): Promise<void> {
    for (const name of names) {
      const service = this.#services[name]!;
      const words = [...this.#list('ENTRYPOINT'), ...(service.command ?? this.#list('CMD'))];
      this.running[name] = await this.#start(service, words);
    }
  }

  async exec(name: string, words = this.#list('HEALTHCHECK')): Promise<Outcome> {
    return await (
      await this.#start({ ...this.#services[name]!, pid: `service:${name}` }, words)
    ).ended;
  }

  /** The host's id of a service's process 1, or of a descendant. It is 0 until that has started. */
  processOf(name: string, generation = 0): number {
    let pid = childOf(this.running[name]!.child.pid!);
    for (let i = 0; i < generation && pid > 0; i += 1) pid = childOf(pid);
    return pid;
  }

  #list(instruction: string): string[] {
    return JSON.parse(this.#image.settings[instruction]!.replace(/^[^[]*/, ''));
  }

  async #start(service: Service, words: readonly string[], input?: Buffer): Promise<Running> {
    const { root, env, settings } = this.#image;
    const inImage = (path: string): string => quoted(root + path);
    const script = [`mount --bind ${inImage('')} ${inImage('')}`];
    for (const { type, source, target, bind } of service.volumes) {
      const from = join(this.folder, source);
      // A new volume takes the owner and the files of the image's folder.
      if (type === 'volume' && !existsSync(from)) await host('cp', '-a', root + target, from);
      mkdirSync(root + target, { recursive: true });
      script.push(
        `mount --rbind --make-${bind?.propagation ?? 'rprivate'} ${quoted(from)} ${inImage(target)}`,
      );
    }
    for (const path of service.tmpfs ?? []) script.push(`mount -t tmpfs -o noexec tmpfs ${inImage(path)}`);
    script.push(`mount -t proc proc ${inImage('/proc')}`);
    if (service.read_only) script.push(`mount -o remount,bind,ro ${inImage('')}`);
    const users = readFileSync(join(root, 'etc/passwd'), 'utf8').split('\n');
    const [, , uid, gid, , home] = users.find((one) => one.startsWith(`${settings['USER']}:`))!.split(':');
    const user = `setpriv --reuid ${uid} --regid ${gid} --clear-groups --no-new-privs --bounding-set=-all`;
    const own = Object.entries(service.environment ?? {}).map((pair) => pair.join('='));
    const line = [
      'env',
      '-i',
      '-C',
      settings['WORKDIR']!,
      IMAGE_PATH,
      `HOME=${home}`,
      ...env,
      ...own,
      ...words,
    ];
    script.push('umask 022', `exec chroot ${inImage('')} ${user} ${line.map(quoted).join(' ')}`);
    const mounts = ['--mount', '--propagation', 'slave', 'sh', '-ec', script.join('\n')];
    if (service.pid === undefined)
      return this.spawn(['unshare', '--pid', '--fork', '--kill-child', ...mounts], input);
    const name = service.pid.replace('service:', '');
    const first = await vi.waitUntil(() => this.processOf(name), WAIT_MS);
    return this.spawn(['nsenter', '--target', String(first), '--pid', 'unshare', ...mounts]);
  }
}
