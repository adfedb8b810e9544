import { readFileSync } from 'node:fs';
import process from 'node:process';

/**
 * The peak memory use of this process, in bytes. On Linux it is read from `/proc`, because the value from
 * `getrusage` is never lower than the parent's usage at the time it started this process.
 */
export function peakMemoryBytes(): number {
  let kibibytes: string | undefined;
  try {
    kibibytes = /^VmHWM:\s+(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1];
  } catch {
    // `/proc` exists only on Linux; fall back to `getrusage`.
  }
  return Number(kibibytes ?? process.resourceUsage().maxRSS) * 1024;
}
