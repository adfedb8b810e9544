/** Controls the simulated disks of disk.c. */
import fs from 'node:fs';
import type { Random } from '../random.ts';
import { PAGE_BYTES, Unsynced, type Losses, type Survival } from './unsynced.ts';

/** The folder that holds all simulated disks. */
export const ROOT = process.env['SIM_ROOT']!;

const STOPS = ['operation', 'before-sync', 'after-sync', 'rename'] as const;
const COUNTDOWNS = [
  ...STOPS,
  'failed-read',
  'failed-write',
  'failed-sync',
  'lossy-sync',
  'short-writes',
] as const;
type Countdown = (typeof COUNTDOWNS)[number];

/** The files whose calls a countdown counts. */
export type Files = (typeof FILES)[number];
const FILES = [
  'all',
  'backup',
  'journal',
  'tombstones',
  'state',
  'database',
  'accounts',
  'blocks',
  'packs',
] as const;

/** What the disk counts until it stops. */
export type Trigger = keyof typeof TRIGGERS;
const TRIGGERS = {
  operation: ['operation', 'all'],
  rename: ['rename', 'all'],
  backup: ['operation', 'backup'],
  vote: ['after-sync', 'journal'],
  append: ['before-sync', 'packs'],
  tombstone: ['before-sync', 'tombstones'],
} as const;

/** Linux dates files by a coarse clock. */
const TICK_MS = 10;
let fileTimeMs = 0;

const send = (command: string, disk = 0, a = 0, b = 0): boolean =>
  fs.existsSync(`/sim-disk/${command} ${disk} ${a} ${b}`);

function withFlag<T>(flag: string, work: () => T): T {
  send(flag, 0, 1);
  try {
    return work();
  } finally {
    send(flag, 0, 0);
  }
}

/** Runs the simulator's own work on the files, which is durable at once and never fails. It must not be nested. */
export const bypassingDisks = <T>(work: () => T): T => withFlag('bypass', work);

/** Runs `work` while all disks refuse every change. */
export const freezingDisks = (work: () => void): void => withFlag('freeze', work);

/** Sets the time that changed files get. */
export function setFileTime(timeMs: number): void {
  const tickMs = timeMs - (timeMs % TICK_MS);
  if (tickMs !== fileTimeMs) send('time', 0, Math.floor(tickMs / 1000), (tickMs % 1000) * 1e6);
  fileTimeMs = tickMs;
}

export class Disk {
  readonly folder: string;
  /** The number of faults that leave less space than a node reserves for its votes, although writes still succeed. */
  shortages = 0;
  readonly #number: number;
  readonly #trash: string;
  readonly #onFault: (fault: string) => void;
  readonly #unsynced = new Unsynced();
  #onStopped: (() => void) | undefined;
  #isFull = false;

  /** Creates an empty disk. `onFault` learns, with a delay, of each call that the disk made fail. */
  constructor(number: number, onFault: (fault: string) => void) {
    this.folder = `${ROOT}/${number}`;
    this.#number = number;
    this.#trash = `${ROOT}/trash-${number}`;
    this.#onFault = onFault;
    send('reset', number);
    send('clear-log', number);
    for (const folder of [this.folder, this.#trash]) emptyFolder(folder);
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  set isFull(isFull: boolean) {
    this.#isFull = isFull;
    send('full', this.#number, Number(isFull));
  }

  /** True from the very operation at which an armed disk stopped, even in the middle of an event. */
  get hasStopped(): boolean {
    return this.#onStopped !== undefined && send('is-stopped', this.#number);
  }

  /** Stops the disk after `count` triggers, and then calls `onStopped`. Returns a function that cancels this. */
  arm(trigger: Trigger, count: number, onStopped: () => void): () => void {
    this.#disarm();
    this.#onStopped = onStopped;
    const [countdown, files] = TRIGGERS[trigger];
    this.countDown(countdown, count, files);
    return () => {
      if (this.#onStopped === onStopped && !this.hasStopped) this.#disarm();
    };
  }

  /** Call this after each event that may have used the disk. */
  poll(): void {
    if (!this.hasStopped) return;
    const onStopped = this.#onStopped;
    this.#disarm();
    onStopped?.();
  }

  /** Makes the nth call of a kind fail, or shortens the next n writes. Zero cancels. */
  countDown(countdown: Countdown, count: number, files: Files = 'all'): void {
    send('part', this.#number, COUNTDOWNS.indexOf(countdown), FILES.indexOf(files));
    send('countdown', this.#number, COUNTDOWNS.indexOf(countdown), count);
  }

  /** Makes a sector unreadable until it is written. */
  addBadSector(file: string, offset: number): void {
    send('bad-sector', this.#number, fs.statSync(file).ino, Math.floor(offset / PAGE_BYTES));
  }

  writeBack(): void {
    this.#readLog();
    this.#unsynced.writeBack();
    emptyFolder(this.#trash);
  }

  /** Takes back what was not synced. No process may have the files open. */
  losePower(survives: Survival, random: Random): Losses {
    this.#readLog();
    return bypassingDisks(() => this.#unsynced.lose(this.folder, this.#trash, survives, random));
  }

  #disarm(): void {
    this.#onStopped = undefined;
    for (const countdown of STOPS) this.countDown(countdown, 0);
    send('resume', this.#number);
  }

  #readLog(): void {
    send('flush-log', this.#number);
    const faults = this.#unsynced.read(fs.readFileSync(`${ROOT}/log-${this.#number}`));
    send('clear-log', this.#number);
    for (const fault of faults) this.#onFault(fault);
  }
}

/** Keeps the folder itself, because the log refers to it by its inode. */
function emptyFolder(folder: string): void {
  bypassingDisks(() => {
    fs.mkdirSync(folder, { recursive: true });
    for (const name of fs.readdirSync(folder)) fs.rmSync(`${folder}/${name}`, { recursive: true });
  });
}
