/** One institution's server: its disk, its clock, its power and the `phr` processes that run on it. */
import fs from 'node:fs';
import { join, relative } from 'node:path';
import { runCli, type ExitCode, type StartNode } from '#cli';
import type { NodePlan } from '../../../scripts/devnet/plan.ts';
import { Disk } from './platform/disk.ts';
import { after, loop, Process, type Host } from './platform/event-loop.ts';
import type { Losses, Survival } from './platform/unsynced.ts';
import type { PowerCut } from './schedule.ts';
import { stackOf, type Trace } from './trace.ts';

/** Linux writes dirty pages back after about this time. */
const WRITE_BACK_MS = 35_000;

export interface RunningCommand {
  readonly process: Process;
  /** Sends SIGTERM. */
  terminate(): void;
  /** Resolves with undefined if the process was killed. */
  readonly exit: Promise<ExitCode | undefined>;
}

interface CommandOptions {
  readonly onOutput?: (text: string) => void;
  readonly startNode?: StartNode;
}

export class Machine implements Host {
  readonly name: string;
  readonly address = '127.0.0.1';
  readonly plan: NodePlan;
  readonly disk: Disk;
  readonly configFile: string;
  readonly dataDir: string;
  /** It shares the machine's power and the faults of its disk, but survives the loss of the data directory. */
  readonly backupDir: string;
  readonly processes = new Set<Process>();
  readonly usualSyncMs = loop.random.pick([0.2, 1, 8]);
  readonly stepMs = loop.random.pick([0.001, 0.02, 0.3]);
  syncMs = this.usualSyncMs;
  clockOffsetMs = 0;
  isOn = true;
  onBoot: () => void = () => undefined;
  onDroppedPage: (file: string, offset: number) => void = () => undefined;
  readonly #trace: Trace;
  #outages = 0;

  constructor(plan: NodePlan, number: number, trace: Trace) {
    this.name = plan.name;
    this.plan = plan;
    this.#trace = trace;
    this.disk = new Disk(number, (fault) => trace.count('faults', `call: ${fault}`));
    this.configFile = join(this.disk.folder, plan.name, 'config.json');
    this.dataDir = join(this.disk.folder, plan.name, 'data');
    this.backupDir = join(this.disk.folder, 'backup');
    fs.mkdirSync(this.backupDir);
    const writeBack = (): void => {
      this.disk.writeBack();
      loop.at(loop.nowMs + WRITE_BACK_MS, writeBack);
    };
    loop.at(0, writeBack);
  }

  /** Runs `phr` with the node's configuration, in a process of its own. */
  phr(args: readonly string[], { onOutput, startNode = refuseToStart }: CommandOptions = {}): RunningCommand {
    const process = new Process(this, `process ${loop.random.uint32()} ${loop.random.uint32()}`);
    const { promise: exit, resolve } = Promise.withResolvers<ExitCode | undefined>();
    const terminated = new AbortController();
    let unfinished = '';
    const print = (text: string): void => {
      const lines = (unfinished + text).split('\n');
      unfinished = lines.pop()!;
      for (const line of process.isAlive ? lines : []) {
        this.#trace.note(this.name, `phr ${args[0]}: ${line}`);
        onOutput?.(`${line}\n`);
      }
    };
    const io = { out: print, err: print, cwd: this.disk.folder, signal: terminated.signal };
    this.processes.add(process);
    process.cleanups.set(this, () => {
      this.processes.delete(process);
      resolve(undefined);
    });
    process.onUncaught = (error) => {
      if (process.isAlive) this.#trace.fail('stays-up', `uncaught at ${this.name}: ${stackOf(error)}`);
    };
    const main = async (): Promise<void> => {
      const code = await runCli([...args, '--config', this.configFile], io, startNode);
      after(0, () => {
        resolve(code);
        process.end();
      });
    };
    after(300, () => void main(), process);
    return { process, exit, terminate: () => void after(0, () => terminated.abort(), process) };
  }

  /** Kills every process. What they have written stays in the page cache. */
  killAll(): void {
    for (const process of this.processes) process.end();
  }

  /** Cuts the power, and returns a function that restores it. The machine boots when the last outage has ended. */
  cutPower(survives: Survival): () => void {
    this.#outages += 1;
    if (this.isOn) {
      this.isOn = false;
      this.killAll();
      this.#report(this.disk.losePower(survives, loop.random));
    }
    return () => {
      this.#outages -= 1;
      if (this.#outages > 0) return;
      this.isOn = true;
      this.#trace.note(this.name, 'POWER ON');
      this.onBoot();
    };
  }

  /** Arranges a power cut of a second, and returns a function that cancels it. */
  armPowerCut({ trigger, count, survives }: PowerCut, occasion: string): () => void {
    return this.disk.arm(trigger, count, () => {
      this.#trace.count('faults', `power cut during ${occasion}`);
      loop.at(loop.nowMs + 1_000, this.cutPower(survives));
    });
  }

  #report({ files, entries, pages }: Losses): void {
    const names = files.map((file) => relative(this.dataDir, file));
    this.#trace.note(this.name, `POWER OFF, undoing ${[...entries, ...names].join(' ') || 'nothing'}`);
    this.#trace.count('faults', 'power cut: file loses writes', files.length);
    for (const kind of entries)
      if (kind !== 'replace') this.#trace.count('faults', `power cut: ${kind} undone`);
    this.#trace.count('faults', 'power cut: page of a lossy sync lost', pages.length);
    for (const { file, offset } of pages) this.onDroppedPage(file, offset);
  }
}

const refuseToStart: StartNode = () => Promise.reject(new Error('only the service starts a node'));
