/** Starts and talks to a process on the simulated platform. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statfsSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import { noCounts, type Outcome } from './outcome.ts';
import type { Schedule } from './schedule.ts';

const here = (file: string): string => join(import.meta.dirname, file);

const CACHE = here('../../../node_modules/.cache/simulated-nodes');

/** With its defaults, Node spends a fifth of a schedule collecting garbage. */
const SPEED_FLAGS = [
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=768',
  '--external-memory-accounted-in-global-limit',
  '--single-threaded-gc',
  '--no-flush-bytecode',
  '--use-largepages=silent',
];
const MEMORY_DISK = '/dev/shm';
const MEMORY_DISK_BYTES_MIN = 2 ** 31;

/** File calls are cheaper in memory, but a container's memory disk is usually too small. */
function scratchFolder(): string {
  const { bavail = 0, bsize = 0 } = existsSync(MEMORY_DISK) ? statfsSync(MEMORY_DISK) : {};
  return bavail * bsize >= MEMORY_DISK_BYTES_MIN ? MEMORY_DISK : tmpdir();
}

export interface Request {
  readonly schedule: Schedule;
  readonly isTraced: boolean;
}

/** The lines of the trace come first, if they were requested. */
export type Reply = string | Outcome;

type Print = (line: string) => void;

/** Why the simulator cannot run on this machine; undefined if it can. */
export function findObstacle(): string | undefined {
  if (process.platform !== 'linux') return 'the simulated disk needs Linux';
  return spawnSync('cc', ['--version']).status === 0
    ? undefined
    : 'the simulated disk needs a C compiler (cc)';
}

/** Compiles disk.c, unless the cache has this version of it. */
function buildDiskLibrary(): string {
  const source = here('platform/disk.c');
  const library = join(CACHE, `disk-${hash('sha256', readFileSync(source)).slice(0, 16)}.so`);
  if (existsSync(library)) return library;
  mkdirSync(CACHE, { recursive: true });
  execFileSync('cc', ['-O2', '-shared', '-fPIC', '-o', `${library}.${process.pid}`, source]);
  renameSync(`${library}.${process.pid}`, library);
  return library;
}

/**
 * The nodes of all schedules in one process share their libraries' module variables, so a failure counts only once a
 * new player has repeated it.
 */
export class Player implements AsyncDisposable {
  readonly #root = realpathSync(mkdtempSync(join(scratchFolder(), 'phr-sim-')));
  readonly #channel: Duplex;
  readonly #replies: AsyncIterator<string>;
  readonly #exit: Promise<unknown[]>;

  constructor() {
    const flags = [...SPEED_FLAGS, '--no-warnings', '--import', here('platform/install.ts')];
    const child = spawn(process.execPath, [...flags, here('player-main.ts')], {
      env: {
        NODE_OPTIONS: process.env['SIM_NODE_OPTIONS'],
        NODE_COMPILE_CACHE: CACHE,
        LD_PRELOAD: buildDiskLibrary(),
        GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1',
        SIM_ROOT: this.#root,
        // Otherwise libp2p asks for the terminal's type whenever it opens a stream.
        DEBUG_COLORS: 'no',
        TZ: 'UTC',
      },
      stdio: ['ignore', 'inherit', 'inherit', 'pipe'],
    });
    this.#channel = child.stdio[3] as Duplex;
    this.#replies = createInterface(this.#channel)[Symbol.asyncIterator]();
    this.#exit = once(child, 'exit');
  }

  /** Plays a schedule in a process of its own. */
  static async playAlone(schedule: Schedule, print?: Print): Promise<Outcome> {
    await using player = new Player();
    return await player.play(schedule, print);
  }

  async play(schedule: Schedule, print?: Print): Promise<Outcome> {
    const request: Request = { schedule, isTraced: print !== undefined };
    this.#channel.write(`${JSON.stringify(request)}\n`);
    for (let line; (line = await this.#nextLine()) !== undefined;) {
      const reply = JSON.parse(line) as Reply;
      if (typeof reply !== 'string') return reply;
      print?.(reply);
    }
    const detail = `the process ended with ${(await this.#exit).find((one) => one !== null) as string}`;
    return {
      failure: { property: 'simulator', detail },
      counts: noCounts(),
      simulatedSeconds: 0,
      digest: '',
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#channel.end();
    await this.#exit;
    rmSync(this.#root, { recursive: true, force: true });
  }

  /** Undefined if the process has ended, which may also break the channel. */
  async #nextLine(): Promise<string | undefined> {
    const next = await this.#replies.next().catch(() => undefined);
    return next?.done === false ? next.value : undefined;
  }
}
