import { DevnetError } from '../devnet-error.ts';
import { spawnNode } from './spawn.ts';
import { NODE_ENTRY } from '../entry-points.ts';
import type { NodePlan } from '../plan.ts';
import {
  isForeign,
  processState,
  signalProcess,
  terminateProcesses,
  waitForExit,
  type ProcessId,
} from './process-table.ts';
import { aliveProcesses, recordProcess, requireDevnetState } from '../state-file.ts';

/**
 * How long nodes get to exit gracefully. A responsive node abandons its pending work after half of this time.
 */
export const STOP_GRACE_MS = 5_000;
const SIGNAL_TIMEOUT_MS = 5_000;

/** The plan of one node. @throws DevnetError `node-unknown` */
export function requireNode(dataDir: string, name: string): NodePlan {
  const { nodes } = requireDevnetState(dataDir).plan;
  const node = nodes.find((candidate) => candidate.name === name);
  if (node === undefined) {
    throw new DevnetError('node-unknown', [
      `no node "${name}"; the nodes are ${nodes.map((other) => other.name).join(', ')}`,
    ]);
  }
  return node;
}

/** Starts a node that is not running. @throws DevnetError `already-running` */
export function startDevnetNode(dataDir: string, name: string, entry: string = NODE_ENTRY): ProcessId {
  const node = requireNode(dataDir, name);
  const known = requireDevnetState(dataDir).processes.get(name);
  if (known !== undefined && processState(known) !== 'gone') {
    throw new DevnetError('already-running', [`${name} is already running as pid ${known.pid}`]);
  }
  const id = spawnNode(dataDir, node, entry);
  recordProcess(dataDir, name, id);
  return id;
}

/** Sends a signal to one node and waits for its effect. @throws DevnetError `not-running` */
export async function signalNode(
  dataDir: string,
  name: string,
  signal: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT',
): Promise<ProcessId> {
  requireNode(dataDir, name);
  if (process.platform === 'win32' && signal !== 'SIGKILL')
    throw new DevnetError('unsupported', [
      'Windows cannot pause or resume a process; use "kill" and "restart"',
    ]);
  const id = requireDevnetState(dataDir).processes.get(name);
  if (id !== undefined && isForeign(id)) throw new DevnetError('not-running', [foreignText(id)]);
  if (id === undefined || !signalProcess(id, signal))
    throw new DevnetError('not-running', [`${name} is not running`]);
  if (signal === 'SIGKILL' && !(await waitForExit(id, SIGNAL_TIMEOUT_MS))) {
    throw new DevnetError('node-ended', [`${name} (pid ${id.pid}) did not exit`]);
  }
  return id;
}

/**
 * Stops every node of the devnet, gracefully and then by force.
 * @returns the names of those that had to be killed
 */
export async function stopNodes(dataDir: string): Promise<{ ended: string[]; forced: string[] }> {
  const alive = aliveProcesses(requireDevnetState(dataDir));
  const stubborn = await terminateProcesses(
    alive.map(({ id }) => id),
    STOP_GRACE_MS,
  );
  return {
    ended: alive.map(({ name }) => name),
    forced: alive.filter(({ id }) => stubborn.includes(id)).map(({ name }) => name),
  };
}

/** One line for each recorded pid that the devnet will not signal. */
export function foreignProcessReport(dataDir: string): string {
  const ids = [...requireDevnetState(dataDir).processes.values()];
  return ids
    .filter(isForeign)
    .map((id) => `${foreignText(id)}\n`)
    .join('');
}

const foreignText = ({ pid, owner }: ProcessId): string =>
  `pid ${pid} was left alone: ${owner.name} once had it, but it is not recognised as a process of this devnet`;
