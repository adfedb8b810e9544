import { readFileSync } from 'node:fs';
import process from 'node:process';

/**
 * The peak memory use of this process, in bytes. On Linux it is read from `/proc`, because `getrusage` never
 * reports less than the parent used when it started this process.
 */
export function peakMemoryBytes(): number {
  let kibibytes: string | undefined;
  try {
    kibibytes = /^VmHWM:\s+(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1];
  } catch {
    // Not Linux.
  }
  return Number(kibibytes ?? process.resourceUsage().maxRSS) * 1024;
}
