import { readFileSync } from 'node:fs';
import { readDevnetState } from '../../../scripts/devnet/state-file.ts';

/** Linux counts the time of processes in hundredths of a second, whatever its kernel was built with. */
const TICKS_PER_SECOND = 100;

/** Seconds of processor time that the nodes of a devnet have used so far, all threads of them. */
export function devnetCpuSeconds(dataDir: string): number {
  const ticks = [...(readDevnetState(dataDir)?.processes.values() ?? [])].map(({ pid }) => {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const [, user, system] = /\) (?:\S+ ){11}(\d+) (\d+)/.exec(stat) ?? [];
    return Number(user) + Number(system);
  });
  return ticks.reduce((sum, of) => sum + of, 0) / TICKS_PER_SECOND;
}
