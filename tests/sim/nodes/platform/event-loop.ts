/**
 * One queue of events in virtual time, for all simulated processes. `AsyncLocalStorage` says which process is
 * running, so each has its own clock and randomness, and can be paused or ended.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { Queue } from '../../consensus/queue.ts';
import { Random } from '../random.ts';
import { freezingDisks, setFileTime, type Disk } from './disk.ts';

const START_MS = Date.UTC(2026, 10, 15, 9);
const realSetImmediate = setImmediate;
const running = new AsyncLocalStorage<Process | undefined>();

/** A server or a person's device. */
export interface Host {
  readonly name: string;
  readonly address: string;
  readonly isOn: boolean;
  /** How far its clock is ahead of the true time. */
  readonly clockOffsetMs: number;
  /** The average duration of a sync. */
  readonly syncMs: number;
  /** The time that reading the monotonic clock costs. It stands for the speed of the processor. */
  readonly stepMs: number;
  readonly disk?: Disk;
}

export interface ScheduledEvent {
  readonly atMs: number;
  /** Undefined for the work of the system, such as delivering a packet. */
  readonly process: Process | undefined;
  /** Undefined once the event is cancelled. */
  run: (() => void) | undefined;
}

/** One run of a program on a host. Once it has ended, its timers, sockets and pending file calls never fire. */
export class Process {
  readonly host: Host;
  readonly random: Random;
  readonly startedAtMs = loop.nowMs;
  /** Called when the process ends, by the socket, database or descriptor that they close. */
  readonly cleanups = new Map<unknown, () => void>();
  /** Called for an exception that nobody catches. */
  onUncaught: (error: unknown) => void = (error) => loop.onUncaught(error);
  wasPaused = false;
  #isAlive = true;
  #pauses = 0;
  #isPausable = true;
  #busyUntilMs = 0;
  #held: ScheduledEvent[] = [];

  constructor(host: Host, seed: string) {
    this.host = host;
    this.random = new Random(seed);
  }

  get isAlive(): boolean {
    return this.#isAlive && this.host.disk?.hasStopped !== true;
  }

  /** Virtual time, including what the current event has spent. */
  get nowMs(): number {
    return Math.max(loop.nowMs, this.#busyUntilMs);
  }

  /** Runs a function at once, as this process. */
  run<T>(work: () => T): T {
    return running.run(this, work);
  }

  /** Runs a task in this process. The promise never settles if the process ends first. */
  perform<T>(task: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => void after(0, () => void task().then(resolve, reject), this));
  }

  /** Blocks the process, as a synchronous call does. */
  spend(ms: number): void {
    this.#busyUntilMs = this.nowMs + ms;
  }

  pause(): void {
    this.#pauses += 1;
    this.wasPaused = true;
  }

  resume(): void {
    this.#pauses -= 1;
    this.#release();
  }

  /** Lets the process run to its end, whatever pauses it now or later. */
  endPauses(): void {
    this.#isPausable = false;
    if (this.#pauses > 0) this.#release();
  }

  /** Ends the process without letting it write anything more. */
  end(): void {
    this.#isAlive = false;
    freezingDisks(() => {
      for (const cleanup of this.cleanups.values()) cleanup();
    });
    this.cleanups.clear();
  }

  /** Whether the process can take an event now. If it is only paused or blocked, it keeps the event for later. */
  admit(event: ScheduledEvent): boolean {
    if (!this.#isAlive) return false;
    const isBlocked = this.#busyUntilMs > loop.nowMs;
    if (!isBlocked && (this.#pauses === 0 || !this.#isPausable)) return true;
    if (this.#held.push(event) === 1 && isBlocked) loop.at(this.#busyUntilMs, () => this.#release());
    return false;
  }

  /** Held events keep their times, so they run first and in their old order. */
  #release(): void {
    for (const event of this.#held.splice(0)) loop.schedule(event);
  }
}

class EventLoop {
  /** Monotonic virtual time. */
  nowMs = 0;
  /** The true Unix time at which `nowMs` was zero. Raising it makes time pass without events. */
  epochMs = START_MS;
  /** The number of events that processes have run. */
  events = 0;
  /** Real work in the thread pool, which must finish before virtual time moves. */
  realJobs = 0;
  /** Decides the timing of the network and the disks. */
  random = new Random(0);
  onUncaught: (error: unknown) => void = (error) => {
    throw error;
  };
  #queue = new Queue<ScheduledEvent>();

  reset(seed: number): void {
    this.nowMs = 0;
    this.epochMs = START_MS;
    this.events = 0;
    this.random = new Random(`platform ${seed}`);
    this.#queue = new Queue();
  }

  schedule(event: ScheduledEvent): ScheduledEvent {
    this.#queue.push(event.atMs, event);
    return event;
  }

  at(atMs: number, run: () => void, process?: Process): ScheduledEvent {
    return this.schedule({ atMs, run, process });
  }

  /** Runs events one at a time, and lets Node settle all promises between them. */
  async runUntil(isDone: () => boolean): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    let last: Process | undefined;
    const step = (): void => {
      if (this.realJobs > 0 || activeRequests() > 0) return void realSetImmediate(step);
      last?.host.disk?.poll();
      const event = isDone() ? undefined : this.#nextOfProcess();
      if (event === undefined) return resolve();
      realSetImmediate(step);
      last = event.process;
      this.#run(event.process!, event.run!);
    };
    step();
    await promise;
  }

  /** Does the system's work up to the next event that a process can take. */
  #nextOfProcess(): ScheduledEvent | undefined {
    for (let next; (next = this.#queue.pop());) {
      const event = next.item;
      if (event.run === undefined) continue;
      this.nowMs = Math.max(this.nowMs, event.atMs);
      if (event.process === undefined) event.run();
      else if (event.process.admit(event)) return event;
    }
    return undefined;
  }

  #run(process: Process, run: () => void): void {
    this.events += 1;
    if (process.host.disk) setFileTime(wallClockMs(process));
    try {
      process.run(run);
    } catch (error) {
      process.onUncaught(error);
    }
  }
}

export const loop = new EventLoop();

export const currentProcess = (): Process | undefined => running.getStore();

/** What the process's own clock shows. */
export const wallClockMs = (process = currentProcess()): number =>
  loop.epochMs + (process?.nowMs ?? loop.nowMs) + (process?.host.clockOffsetMs ?? 0);

export const after = (ms: number, run: () => void, process = currentProcess()): ScheduledEvent =>
  loop.at((process?.nowMs ?? loop.nowMs) + ms, run, process);

export const sleep = (ms: number): Promise<void> => new Promise((resolve) => void after(ms, resolve));

/** Real asynchronous calls, such as those that load a module. */
const activeRequests = (): number =>
  (process as unknown as { _getActiveRequests(): unknown[] })._getActiveRequests().length;
