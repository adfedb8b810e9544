/**
 * A Debian machine with a real systemd, in a container. Its only network is a cable to another such machine, and
 * it has the umask 027 of a hardened server. The container needs root.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { basename, dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { vi } from 'vitest';
import { WAIT_MS } from '../../tier.ts';
import { DEBIAN, host, prepareDebian } from './debian-root.ts';
import { RELAY } from './network-namespaces.ts';

const CONTROL_GROUPS = ['', 'systemd', 'unified'].map((tree) => join('/sys/fs/cgroup', tree));
const PATH = 'PATH=/usr/local/bin:/usr/sbin:/usr/bin';
const OPERATOR = 'operator1';
/** The folder in which the operator works. Other users cannot enter it. */
export const OPERATOR_HOME = `/srv/${OPERATOR}`;

/** @returns why no machine can run here, if so */
export async function prepareMachines(): Promise<string | undefined> {
  if (!existsSync('/dev/fuse')) return 'needs /dev/fuse, for the backup disk';
  return await prepareDebian(['systemd-nspawn']);
}

/** The files and folders that a machine shares with the host, each as `host path:machine path`. */
type Binds = Readonly<Record<'readOnly' | 'writable', readonly string[]>>;

export class SystemdMachine {
  readonly name: string;
  readonly #root: string;
  readonly #binds: Binds;
  #container: ChildProcess | undefined;
  #relay: ChildProcess | undefined;
  /** The id of its systemd on the host. */
  #init = '';

  constructor(name: string, folder: string, binds: Binds) {
    this.name = name;
    this.#root = join(folder, name);
    this.#binds = binds;
  }

  /** Installs the system with an operator who may use sudo, and boots it. */
  async install(): Promise<void> {
    await host('cp', '-a', '--reflink=auto', DEBIAN, this.#root);
    this.write(
      '/etc/sudoers.d/operator',
      `Defaults umask=0027, !fqdn\n${OPERATOR} ALL=(ALL:ALL) NOPASSWD: ALL\n`,
    );
    this.write('/etc/resolv.conf', '');
    this.write('/etc/hostname', this.name);
    this.write('/etc/hosts', `127.0.0.1 localhost ${this.name}\n`);
    await this.boot();
    await this.asRoot(`sed -i 's/^UMASK.*/UMASK 027/' /etc/login.defs`);
    await this.asRoot(`useradd --create-home --home-dir ${OPERATOR_HOME} ${OPERATOR}`);
  }

  async boot(): Promise<void> {
    // Without a systemd on the host, the container needs control groups of its own.
    const groups = this.#controlGroups();
    for (const group of groups) mkdirSync(group, { recursive: true });
    const enter = groups.map((group) => `echo $$ > '${group}/cgroup.procs' && `).join('');
    const options =
      '--quiet --boot --register=no --keep-unit --console=passive --private-network --resolv-conf=off';
    const binds = [
      ...this.#binds.readOnly.map((bind) => `--bind-ro=${bind}`),
      ...['/dev/fuse', ...this.#binds.writable].map((bind) => `--bind=${bind}`),
    ];
    const words = [
      'systemd-nspawn',
      ...options.split(' '),
      '--link-journal=no',
      '-M',
      this.#uniqueName,
      '-D',
      this.#root,
      ...binds,
    ];
    const container = spawn('sh', ['-c', `${enter}exec "$@"`, 'sh', ...words], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    this.#container = container;
    await vi.waitFor(
      async () => {
        this.#init = (await host('pgrep', '-P', String(container.pid), '-x', 'systemd')).trim();
        await this.asRoot('systemctl is-system-running | grep -E "running|degraded"');
      },
      { timeout: WAIT_MS, interval: 1_000 },
    );
    rmSync(this.#socket, { force: true });
    const relay = [...this.network, process.execPath, '-e', RELAY, this.#socket];
    this.#relay = spawn(relay[0]!, relay.slice(1), { stdio: 'ignore' });
  }

  async halt(): Promise<void> {
    this.#relay?.kill();
    const container = this.#container;
    // The container takes SIGTERM as a request to power off.
    if (container?.kill()) await once(container, 'exit');
    for (const group of this.#controlGroups().filter((one) => existsSync(one)))
      await host('find', group, '-depth', '-type', 'd', '-delete');
  }

  /** Joins two machines by a cable, on which each has the name `phr.<name>.example`. A reboot removes it. */
  static async connect(one: SystemdMachine, other: SystemdMachine): Promise<void> {
    const machines = [one, other];
    for (const machine of machines) await machine.asRoot('ip link delete eth0 || true');
    const cable = `link add eth0 type veth peer name eth0 netns ${other.#init}`;
    await host('nsenter', '--target', one.#init, '--net', 'ip', ...cable.split(' '));
    const names = machines.map(({ name }, i) => `10.77.0.${i + 1} phr.${name}.example\n`).join('');
    for (const [i, machine] of machines.entries()) {
      machine.write('/etc/hosts', `127.0.0.1 localhost ${machine.name}\n${names}`);
      await machine.asRoot(`ip address add 10.77.0.${i + 1}/24 dev eth0 && ip link set eth0 up`);
    }
  }

  /** The words that run a program of the host in this machine's network. */
  get network(): string[] {
    return ['nsenter', '--target', this.#init, '--net', '--'];
  }

  /** Runs a script, and returns its output. Rejects with all output if a command fails. */
  async asRoot(script: string): Promise<string> {
    return await this.#run(['env', '-i', PATH, 'bash', '-ec', script]);
  }

  async asOperator(script: string): Promise<string> {
    const user = ['setpriv', `--reuid=${OPERATOR}`, `--regid=${OPERATOR}`, '--init-groups'];
    const shell = ['env', '-i', PATH, `HOME=${OPERATOR_HOME}`, 'bash', '-ec', `umask 027; cd; ${script}`];
    return await this.#run([...user, ...shell]);
  }

  read(file: string): Buffer {
    return readFileSync(join(this.#root, file));
  }

  write(file: string, content: string | Uint8Array): void {
    writeFileSync(join(this.#root, file), content);
  }

  /** Sends a request to the node's API on this machine's loopback. */
  readonly fetch: typeof fetch = async (input, init) => {
    const asked = new Request(input, init);
    const { host: authority, pathname, search } = new URL(asked.url);
    const sent = request({
      socketPath: this.#socket,
      method: asked.method,
      path: pathname + search,
      headers: { ...Object.fromEntries(asked.headers), host: authority },
      signal: asked.signal,
      agent: false,
    });
    sent.end(Buffer.from(await asked.arrayBuffer()));
    const [answer] = (await once(sent, 'response')) as [IncomingMessage];
    const body = answer.statusCode === 204 ? null : (Readable.toWeb(answer) as ReadableStream);
    return new Response(body, {
      status: answer.statusCode!,
      headers: answer.headers as Record<string, string>,
    });
  };

  get #uniqueName(): string {
    return `${basename(dirname(this.#root))}-${this.name}`;
  }

  get #socket(): string {
    return `${this.#root}.sock`;
  }

  #controlGroups(): string[] {
    const trees = CONTROL_GROUPS.filter((tree) => existsSync(join(tree, 'cgroup.procs')));
    return trees.map((tree) => join(tree, this.#uniqueName));
  }

  async #run(words: readonly string[]): Promise<string> {
    const namespaces = ['--mount', '--uts', '--ipc', '--net', '--pid'];
    try {
      return await host('nsenter', '--target', this.#init, ...namespaces, '--', ...words);
    } catch (error) {
      const { stdout, stderr } = error as { stdout: string; stderr: string };
      throw new Error(`${this.name}: ${words.at(-1)}\n${stdout}${stderr}`, { cause: error });
    }
  }
}
