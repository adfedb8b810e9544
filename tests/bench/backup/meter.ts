/** Preloaded into `phr`. At exit, it writes the process's `Usage` to the file that `METER_FILE` names. */
import { writeFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

export interface Usage {
  readonly seconds: number;
  /** The most processor time between two turns of the event loop, from a SIGUSR2 until the SIGTERM. */
  readonly stallSeconds: number;
}

const file = process.env['METER_FILE']!;
const secondsOf = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1e6;
let [last, stallSeconds] = [0, 0];

function tick(): void {
  const now = secondsOf(process.threadCpuUsage());
  stallSeconds = Math.max(stallSeconds, now - last);
  last = now;
}

function save(): void {
  writeFileSync(file, JSON.stringify({ seconds: secondsOf(process.cpuUsage()), stallSeconds }));
}

if (isMainThread) {
  process.on('exit', save).once('SIGUSR2', () => {
    last = secondsOf(process.threadCpuUsage());
    const timer = setInterval(tick, 25).unref();
    process.prependOnceListener('SIGTERM', () => clearInterval(timer));
  });
}
