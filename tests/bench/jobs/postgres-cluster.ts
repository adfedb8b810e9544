/**
 * A temporary PostgreSQL cluster on loopback: a primary and two standbys. A commit returns only once it is
 * replicated to both standbys.
 */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import {
  appendFileSync,
  chownSync,
  existsSync,
  globSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { Client } from 'pg';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { PORTS_PER_NODE } from '../../../scripts/devnet/plan.ts';
import { startRelays } from './delay-relay.ts';
import { diskUsage, type System } from './meter.ts';
import { Traffic } from './traffic.ts';

const HOST = '127.0.0.1';
const USER = 'postgres';
const SERVERS = 3;

export interface PostgresCluster extends System {
  readonly primary: Client;
  readonly standby: Client;
}

/** The folder with PostgreSQL's server programs, if they are installed. */
export function findPostgres(): string | undefined {
  const folders = [
    ...globSync('/usr/lib/postgresql/*/bin').toSorted().toReversed(),
    ...(process.env['PATH'] ?? '').split(delimiter),
  ];
  return folders.find((folder) => existsSync(join(folder, 'initdb')));
}

export async function startPostgres(
  cleanup: AsyncDisposableStack,
  programs: string,
  rttMs: number,
): Promise<PostgresCluster> {
  const root = mkdtempSync(join(tmpdir(), 'phr-bench-postgres-'));
  cleanup.defer(() => rmSync(root, { recursive: true, force: true }));
  // PostgreSQL has to run as an unprivileged user; 65534 is `nobody`.
  const owner = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;
  if (owner) chownSync(root, owner.uid, owner.gid);
  const password = randomUUID();
  const run = (program: string, ...args: string[]): string =>
    execFileSync(join(programs, program), args, {
      ...owner,
      cwd: root,
      env: { PGPASSWORD: password },
      encoding: 'utf8',
    });
  const basePort = await findFreeBasePort(SERVERS, 28_000);
  const portOf = (server: number): number => basePort + server * PORTS_PER_NODE;
  const publicPortOf = (server: number): number => portOf(server) + (rttMs > 0 ? 1 : 0);
  const folders = Array.from({ length: SERVERS }, (_, server) => join(root, `server-${server}`));
  if (rttMs > 0)
    cleanup.use(
      await startRelays(
        folders.map((_, i) => [publicPortOf(i), portOf(i)]),
        rttMs,
      ),
    );
  writeFileSync(join(root, 'password'), password);
  const postmasters = folders.map((folder, server) => {
    if (server === 0)
      run('initdb', '-D', folder, '-U', USER, '-E', 'UTF8', '-A', 'scram-sha-256', '--pwfile=password');
    else
      run(
        'pg_basebackup',
        '-D',
        folder,
        '-h',
        HOST,
        '-p',
        `${publicPortOf(0)}`,
        '-U',
        USER,
        '-R',
        '-c',
        'fast',
      );
    const settings = [
      `listen_addresses = '${HOST}'`,
      `port = ${portOf(server)}`,
      "unix_socket_directories = ''",
      `synchronous_standby_names = '${SERVERS - 1} (*)'`,
      'synchronous_commit = remote_apply',
    ];
    appendFileSync(join(folder, 'postgresql.conf'), `${settings.join('\n')}\n`);
    run('pg_ctl', 'start', '-D', folder, '-l', `${folder}.log`);
    cleanup.defer(() => void run('pg_ctl', 'stop', '-D', folder, '-m', 'immediate'));
    return Number.parseInt(readFileSync(join(folder, 'postmaster.pid'), 'utf8'), 10);
  });
  const connect = async (server: number): Promise<Client> => {
    const client = new Client({ host: HOST, port: publicPortOf(server), user: USER, password });
    await client.connect();
    return cleanup.adopt(client, () => client.end());
  };
  return {
    name: `PostgreSQL ${/[\d.]+/.exec(run('postgres', '--version'))?.[0]}`,
    primary: await connect(0),
    standby: await connect(1),
    traffic: new Traffic(),
    cpuMs: cpuCounter(postmasters),
    // Tables and indexes only: the write-ahead log is recycled.
    disk: () => diskUsage(folders.map((folder) => join(folder, 'base'))),
  };
}

/**
 * Sums the CPU time of these processes and their children from the scheduler's nanosecond counters, because a
 * job can take less than a clock tick.
 */
function cpuCounter(parents: readonly number[]): () => number {
  const nanoseconds = new Map<string, number>();
  return () => {
    for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
      const parent = /\) \S+ (\d+)/.exec(readIfRunning(pid, 'stat') ?? '')?.[1];
      if (!parents.includes(Number(pid)) && !parents.includes(Number(parent))) continue;
      const stat = readIfRunning(pid, 'schedstat');
      if (stat !== undefined) nanoseconds.set(pid, Number.parseInt(stat, 10));
    }
    if (nanoseconds.size === 0)
      throw new Error('this kernel has no /proc/<pid>/schedstat; use --no-postgres');
    return [...nanoseconds.values()].reduce((a, b) => a + b) / 1e6;
  };
}

function readIfRunning(pid: string, file: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return undefined;
  }
}
