import { spawn, type ChildProcess } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Browser } from 'playwright-core';
import { statusSchema, type NodeStatus } from '#client/sdk';
import { findChromium } from '../../../scripts/browser.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { launchChromium } from '../dashboard/support/chromium.ts';

const SCRIPT = fileURLToPath(new URL('network-namespaces.sh', import.meta.url));
/** The ports used in the documents. */
const [PEER_PORT, API_PORT] = [7400, 7401];
const MADE_TIMEOUT_MS = 20_000;
/**
 * Unix sockets cross network namespaces, so this relay lets the test reach a node that listens on its own
 * loopback.
 */
export const RELAY = `
const { connect, createServer } = require('node:net');
createServer((near) => {
  const far = connect(${API_PORT}, '127.0.0.1');
  for (const end of [near, far]) end.on('error', () => { near.destroy(); far.destroy(); });
  near.pipe(far).pipe(near);
}).listen(process.argv[1]);`;

/**
 * Simulates a separate machine for each hospital. If network namespaces are not allowed here, all use this
 * machine's loopback with different ports instead of names, and `why` gives the reason.
 */
export class NetworkNamespaces {
  readonly #names: readonly string[];
  readonly #folder: string;
  readonly #basePort: number;
  /** The id of a process in each namespace; empty without namespaces. */
  readonly #ids: readonly string[];
  readonly #running: ChildProcess[];
  readonly why: string | undefined;

  private constructor(init: {
    names: readonly string[];
    folder: string;
    basePort: number;
    made: { ids: string[]; keeper?: ChildProcess; why?: string };
  }) {
    const { ids, keeper, why } = init.made;
    this.#names = init.names;
    this.#folder = init.folder;
    this.#basePort = init.basePort;
    this.#ids = ids;
    this.#running = keeper === undefined ? [] : [keeper];
    this.why = why;
  }

  static async open(names: readonly string[], folder: string, fromPort: number): Promise<NetworkNamespaces> {
    const made = await makeNetworks(names, folder);
    const basePort = await findFreeBasePort(names.length, fromPort);
    const machines = new NetworkNamespaces({ names, folder, basePort, made });
    for (const name of made.ids.length === 0 ? [] : names)
      machines.spawn(name, [process.execPath, '-e', RELAY, machines.#socketOf(name)], { cwd: folder });
    return machines;
  }

  get areApart(): boolean {
    return this.#ids.length > 0;
  }

  /** Adapts a command from the documents to this hospital. */
  commandAt(name: string, line: string): string {
    if (this.areApart) return line;
    const port = this.#portOf(name);
    return line
      .replaceAll(`127.0.0.1:${API_PORT}`, `127.0.0.1:${port + 1}`)
      .replace(
        new RegExp(String.raw`--announce \S+/tcp/${PEER_PORT}`),
        `--listen /ip4/127.0.0.1/tcp/${port} --api-port ${port + 1}`,
      );
  }

  spawn(name: string, words: readonly string[], options: { cwd: string; isHeard?: boolean }): ChildProcess {
    const { cwd, isHeard = false } = options;
    const [program = '', ...rest] = [...this.#entranceOf(name, cwd), ...words];
    const child = spawn(program, rest, { cwd, stdio: isHeard ? ['ignore', 'pipe', 'pipe'] : 'ignore' });
    this.#running.push(child);
    return child;
  }

  /** The status of a hospital's node; undefined while it does not respond. */
  async statusAt(name: string): Promise<NodeStatus | undefined> {
    const way = this.areApart
      ? { socketPath: this.#socketOf(name), headers: { host: `127.0.0.1:${API_PORT}` } }
      : { host: '127.0.0.1', port: this.#portOf(name) + 1 };
    return await new Promise((done) => {
      const asked = request({ ...way, path: '/api/v1/status', agent: false }, (answer) => {
        let text = '';
        answer.on('data', (part: Buffer) => (text += part.toString()));
        answer.once('end', () =>
          done(answer.statusCode === 200 ? statusSchema.parse(JSON.parse(text)) : undefined),
        );
      });
      asked.once('error', () => done(undefined));
      asked.end();
    });
  }

  /** A browser on a hospital's machine, and the URL of its pages. */
  async browserAt(name: string): Promise<{ browser: Browser; baseURL: string }> {
    const baseURL = this.commandAt(name, `http://127.0.0.1:${API_PORT}`);
    if (!this.areApart) return { browser: await launchChromium(), baseURL };
    const program = join(this.#folder, 'chromium');
    const words = [...this.#entranceOf(name, this.#folder), findChromium()].map((word) => `'${word}'`);
    writeFileSync(program, `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`, { mode: 0o755 });
    return { browser: await launchChromium({ program }), baseURL };
  }

  async close(): Promise<void> {
    const alive = this.#running.filter(
      ({ exitCode, signalCode }) => exitCode === null && signalCode === null,
    );
    const gone = alive.map((child) => new Promise((done) => child.once('exit', done)));
    for (const child of alive) {
      child.stdin?.end();
      child.kill('SIGKILL');
    }
    await Promise.all(gone);
  }

  #entranceOf(name: string, cwd: string): string[] {
    const id = this.#ids[this.#names.indexOf(name)];
    if (id === undefined) return [];
    // Entering another mount namespace would otherwise lose the working directory.
    const all = ['--user', '--mount', '--net', '--preserve-credentials', `--wdns=${cwd}`];
    return ['nsenter', '--target', id, ...all, '--'];
  }

  #portOf(name: string): number {
    return this.#basePort + 10 * this.#names.indexOf(name);
  }

  #socketOf(name: string): string {
    return join(this.#folder, `${name}.sock`);
  }
}

/** Creates the namespaces, and returns a process id for each, or the reason why it could not. */
async function makeNetworks(
  names: readonly string[],
  folder: string,
): Promise<{ ids: string[]; keeper?: ChildProcess; why?: string }> {
  const hosts = join(folder, 'hosts');
  const lines = names.map((name, index) => `10.77.0.${index + 1} phr.${name}.example\n`);
  writeFileSync(hosts, `127.0.0.1 localhost\n${lines.join('')}`);
  const words = ['--user', '--map-root-user', '--net', '--mount', 'sh', SCRIPT, hosts, String(names.length)];
  const keeper = spawn('unshare', words, { stdio: ['pipe', 'pipe', 'pipe'] });
  let said = '';
  keeper.stderr.on('data', (text: Buffer) => (said += text.toString()));
  const ids: string[] = [];
  await new Promise<void>((done) => {
    const timer = setTimeout(done, MADE_TIMEOUT_MS);
    createInterface({ input: keeper.stdout }).on('line', (id) => {
      ids.push(id);
      if (ids.length === names.length) done();
    });
    keeper.once('error', (error) => {
      said = error.message;
      done();
    });
    keeper.once('exit', () => done());
    void timer.unref();
  });
  if (ids.length === names.length) return { ids, keeper };
  keeper.kill('SIGKILL');
  return { ids: [], why: `no network namespaces here: ${said.trim() || 'not in time'}` };
}
