import { readFileSync } from 'node:fs';
import process from 'node:process';
import { setFlagsFromString } from 'node:v8';

/**
 * For a command that streams: V8's young generation stays at its first size in place of growing to 48 MiB on garbage
 * that lives for a moment. 1 GB of Apple Health then takes some 50 MB less, and no flag on the command line.
 */
export function keepYoungGenerationSmall(): void {
  setFlagsFromString('--semi-space-growth-factor=1');
}

/**
 * For a node whose start is over: what that took for a moment would stay with it for good. After a quiet time V8 lets the old
 * generation grow by a tenth or so, and meets the next load with one full collection after the other. So it may always grow to
 * twice what is alive; V8's own most is 1.3 to 4 times, by the size of the heap (`GrowingFactor` in heap-controller.cc).
 */
export const RUNNING_NODE_FLAGS = ['--semi-space-growth-factor=2', '--heap-growing-percent=100'] as const;

/** Lets the young generation grow again, and keeps room in the old one. */
export function letHeapGrow(): void {
  for (const flag of RUNNING_NODE_FLAGS) setFlagsFromString(flag);
}

/**
 * The most memory that this process has had, in bytes. On Linux from `/proc`: what `getrusage` says is no less than what
 * the parent had when it started this process.
 */
export function memoryPeakBytes(): number {
  let kibibytes: string | undefined;
  try {
    kibibytes = /^VmHWM:\s+(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1];
  } catch {
    // Another system.
  }
  return Number(kibibytes ?? process.resourceUsage().maxRSS) * 1024;
}
