import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

/**
 * Identifies a local process. Pids are reused, so the kernel's start time is stored with the pid and checked
 * before any signal is sent. An unrelated process that inherits a dead node's pid is never signalled.
 */
export interface ProcessId {
  pid: number;
  /** Field 22 of /proc/<pid>/stat, in clock ticks since boot; null where there is no /proc. */
  startTicks: number | null;
}

export type ProcessState = 'running' | 'stopped' | 'gone';

const POLL_MS = 20;

export function identifyProcess(pid: number): ProcessId {
  return { pid, startTicks: readStat(pid)?.startTicks ?? null };
}

/**
 * `stopped` is a process under SIGSTOP. A zombie counts as gone once none of its threads holds open files.
 */
export function processState(id: ProcessId): ProcessState {
  if (!existsSync('/proc/self/stat')) return answersSignals(id.pid) ? 'running' : 'gone';
  const stat = readStat(id.pid);
  if (stat === undefined || stat.state === 'X') return 'gone';
  if (stat.state === 'Z' && stat.threads <= 1) return 'gone';
  if (id.startTicks !== null && stat.startTicks !== id.startTicks) return 'gone';
  return stat.state === 'T' ? 'stopped' : 'running';
}

/** Sends a signal to exactly this process. @returns false when it is gone */
export function signalProcess(id: ProcessId, signal: NodeJS.Signals): boolean {
  if (processState(id) === 'gone') return false;
  try {
    process.kill(id.pid, signal);
    return true;
  } catch {
    return false;
  }
}

/** Waits until the process is gone. @returns false when the deadline came first */
export async function waitForExit(id: ProcessId, timeoutMs: number): Promise<boolean> {
  const deadline = performance.now() + timeoutMs;
  while (processState(id) !== 'gone') {
    if (performance.now() > deadline) return false;
    await delay(POLL_MS);
  }
  return true;
}

/**
 * Sends SIGTERM, and kills the processes that remain after `graceMs`. @returns those that had to be killed
 */
export async function terminateProcesses(ids: readonly ProcessId[], graceMs: number): Promise<ProcessId[]> {
  for (const id of ids) {
    signalProcess(id, 'SIGTERM');
    // A paused process handles the signal only after it resumes.
    if (processState(id) === 'stopped') signalProcess(id, 'SIGCONT');
  }
  const ended = await Promise.all(ids.map((id) => waitForExit(id, graceMs)));
  const stubborn = ids.filter((_, index) => ended[index] !== true);
  for (const id of stubborn) signalProcess(id, 'SIGKILL');
  await Promise.all(stubborn.map((id) => waitForExit(id, graceMs)));
  return stubborn;
}

function readStat(pid: number): { state: string; threads: number; startTicks: number } | undefined {
  let text: string;
  try {
    text = readFileSync(`/proc/${pid}/stat`, 'latin1');
  } catch {
    return undefined;
  }
  // The second field is the program's name in parentheses, and may itself contain spaces and parentheses.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const state = fields[0];
  const [threads, startTicks] = [Number(fields[17]), Number(fields[19])];
  return state === undefined || !Number.isFinite(startTicks) ? undefined : { state, threads, startTicks };
}

function answersSignals(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}
