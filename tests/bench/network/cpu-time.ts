import { readFileSync } from 'node:fs';
import { readDevnetState } from '../../../scripts/devnet/state-file.ts';

/** Linux reports process times in hundredths of a second, whatever the kernel's configuration. */
const TICKS_PER_SECOND = 100;

/** Seconds of processor time that a process has used so far, on all its threads. */
export function cpuSeconds(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const [, user, system] = /\) (?:\S+ ){11}(\d+) (\d+)/.exec(stat) ?? [];
  return (Number(user) + Number(system)) / TICKS_PER_SECOND;
}

/** The processor time of all nodes of a devnet together. */
export function devnetCpuSeconds(dataDir: string): number {
  const processes = [...(readDevnetState(dataDir)?.processes.values() ?? [])];
  return processes.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0);
}
