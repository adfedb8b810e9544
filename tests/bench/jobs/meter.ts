import { lstatSync, readdirSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Traffic, TrafficCounts } from './traffic.ts';
import type { UnitSampler } from './unit-sampler.ts';

export const JOBS = [
  'write',
  'import',
  'import-batched',
  'import-pages',
  'open',
  'open-remote',
  'delegate',
] as const;
export type Job = (typeof JOBS)[number];

/** Runs the measured part of a job that handles `count` records. */
export type Measure = <T>(job: Job, count: number, run: () => Promise<T>) => Promise<T>;

export interface DiskUsage {
  readonly files: number;
  readonly bytes: number;
}

/** The servers under test. */
export interface System {
  readonly name: string;
  readonly traffic: Traffic;
  /** Processor time of all server processes so far. */
  cpuMs(): number;
  disk(): DiskUsage;
  profile?(job: Job): Promise<() => Promise<void>>;
}

/** Totals of one job. */
export interface Result extends TrafficCounts {
  readonly system: string;
  readonly job: Job;
  readonly count: number;
  readonly unitMs: number;
  readonly clientMs: number;
  readonly serversMs: number;
  readonly wallMs: number;
  readonly disk: DiskUsage;
  readonly load: number;
}

/**
 * Creates a meter. A job's cost includes the background work that it triggers, and excludes the servers' idle
 * usage.
 */
export async function createMeter(
  system: System,
  sampler: UnitSampler,
  onResult: (result: Result) => void,
): Promise<Measure> {
  const utilisation = async (ms: number): Promise<number> => {
    const [before, begun] = [system.cpuMs(), performance.now()];
    await sleep(ms);
    return (system.cpuMs() - before) / (performance.now() - begun);
  };
  const idle = Math.min(await utilisation(2500), await utilisation(2500));
  const settle = async (): Promise<void> => {
    for (let i = 0; i < 30; i += 1) if ((await utilisation(700)) <= 1.5 * idle + 0.05) return;
  };
  return async (job, count, run) => {
    await settle();
    const diskBefore = system.disk();
    const stopProfile = await system.profile?.(job);
    if (stopProfile) await settle();
    system.traffic.take();
    const [serversBefore, clientBefore, begunMs] = [system.cpuMs(), process.cpuUsage(), Date.now()];
    const value = await run();
    const [client, endedMs, traffic] = [process.cpuUsage(clientBefore), Date.now(), system.traffic.take()];
    await settle();
    const serversMs = Math.max(0, system.cpuMs() - serversBefore - idle * (Date.now() - begunMs));
    await stopProfile?.();
    const disk = system.disk();
    onResult({
      system: system.name,
      job,
      count,
      unitMs: sampler.between(begunMs, endedMs),
      clientMs: (client.user + client.system) / 1000,
      serversMs,
      wallMs: endedMs - begunMs,
      disk: { files: disk.files - diskBefore.files, bytes: disk.bytes - diskBefore.bytes },
      load: loadavg()[0] ?? 0,
      ...traffic,
    });
    return value;
  };
}

/** Counts allocated blocks, as `du` does. */
export function diskUsage(folders: readonly string[]): DiskUsage {
  const stats = folders.flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).flatMap(
      (name) => lstatSync(join(folder, name), { throwIfNoEntry: false }) ?? [],
    ),
  );
  return {
    files: stats.filter((stat) => stat.isFile()).length,
    bytes: stats.reduce((sum, { blocks }) => sum + blocks * 512, 0),
  };
}

export function formatResult(result: Result): string {
  const { count, unitMs, clientMs, serversMs, disk } = result;
  const each = (total: number, digits: number): string => (total / count).toFixed(digits);
  const units = (ms: number): string => each(ms / unitMs, 1);
  const routes = Object.entries(result.byRoute).map(([route, requests]) => `${requests} ${route}`);
  const title = `${result.job}, ${result.system}: ${count} records in ${(result.wallMs / 1000).toFixed(2)} s at load ${result.load.toFixed(1)}`;
  // The browser's processor time and requests are not measured.
  if (result.job === 'import-pages')
    return `${title}\n  units a record: servers ${units(serversMs)}; a unit is ${unitMs.toFixed(3)} ms`;
  return [
    title,
    `units a record: ${units(clientMs + serversMs)} (client ${units(clientMs)}, servers ${units(serversMs)}); a unit is ${unitMs.toFixed(3)} ms`,
    `requests: ${result.requests}, ${result.inSequence} in sequence, ${each(result.requests, 2)} a record (${routes.join(', ')})`,
    ...(result.downBytes > 0
      ? [`bytes a record: ${each(result.upBytes, 0)} up, ${each(result.downBytes, 0)} down`]
      : []),
    ...(result.job.startsWith('import')
      ? [`disk a record, all copies: ${each(disk.files, 3)} files, ${each(disk.bytes / 1000, 1)} kB`]
      : []),
  ].join('\n  ');
}
