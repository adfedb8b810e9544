import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { isCommandLineOf, queryProcess, type ProcessOwner } from './command-line.ts';

/**
 * Identifies a local process. Pids are reused, so before any signal is sent, the process must have the same start time
 * or, without /proc, its owner's command line.
 */
export interface ProcessId {
  pid: number;
  /** Field 22 of /proc/<pid>/stat, in clock ticks since boot; null where there is no /proc. */
  startTicks: number | null;
  owner: ProcessOwner;
}

export type ProcessState = 'running' | 'stopped' | 'gone';

const POLL_MS = 20;
/** The children of this process, whose pids cannot be reused until it has seen them exit. */
const children = new Set<number>();

/** @returns undefined if the child did not start */
export function identifyChild(child: ChildProcess, owner: ProcessOwner): ProcessId | undefined {
  const { pid } = child;
  if (pid === undefined) return undefined;
  children.add(pid);
  child.once('exit', () => children.delete(pid));
  return { pid, startTicks: readStat(pid)?.startTicks ?? null, owner };
}

/** `stopped` is a process under SIGSTOP. */
export function processState(id: ProcessId): ProcessState {
  const state = inspect(id);
  return state === 'foreign' ? 'gone' : state;
}

/** Whether a process has this pid, but is another program or cannot be identified. */
export const isForeign = (id: ProcessId): boolean => inspect(id) === 'foreign';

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
 * Sends SIGTERM, and kills the processes that remain after `graceMs`.
 * @returns those that had to be killed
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

function inspect(id: ProcessId): ProcessState | 'foreign' {
  if (id.startTicks === null || !existsSync('/proc/self/stat')) return inspectWithoutProc(id);
  const stat = readStat(id.pid);
  if (stat === undefined || stat.state === 'X') return 'gone';
  // A zombie counts as gone once none of its threads holds open files.
  if (stat.state === 'Z' && stat.threads <= 1) return 'gone';
  if (stat.startTicks !== id.startTicks) return 'foreign';
  return stat.state === 'T' ? 'stopped' : 'running';
}

function inspectWithoutProc({ pid, owner }: ProcessId): ProcessState | 'foreign' {
  if (!pidExists(pid)) return 'gone';
  const isChild = children.has(pid);
  // Windows pauses no process, and is slow to answer.
  const found = isChild && process.platform === 'win32' ? undefined : queryProcess(pid);
  const state = found?.state === 'T' ? 'stopped' : 'running';
  if (isChild) return state;
  if (found?.state === 'Z' || !pidExists(pid)) return 'gone';
  return found !== undefined && isCommandLineOf(owner, found.commandLine) ? state : 'foreign';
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

export function pidExists(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}
