import { fetchNodeStatus } from '#cli';
import type { NodeStatus } from '#client/sdk';
import { DevnetError } from '../devnet-error.ts';
import { lastLogLines } from './spawn.ts';
import type { NodePlan } from '../plan.ts';
import { poll } from '../poll.ts';
import { processState } from './process-table.ts';
import { requireDevnetState } from '../state-file.ts';

/** Start-up can take over a minute on a busy machine. A node that exits is reported immediately. */
export const READY_TIMEOUT_MS = 180_000;
const STATUS_TIMEOUT_MS = 2_000;

export type DevnetNodeState = {
  node: NodePlan;
  pid: number | undefined;
  process: 'running' | 'stopped' | 'gone';
} & ({ answers: true; status: NodeStatus } | { answers: false; reason: string });

/** Queries every node's process state and status concurrently. */
export async function inspectNodes(
  dataDir: string,
  timeoutMs: number = STATUS_TIMEOUT_MS,
): Promise<DevnetNodeState[]> {
  const state = requireDevnetState(dataDir);
  return Promise.all(
    state.plan.nodes.map(async (node): Promise<DevnetNodeState> => {
      const id = state.processes.get(node.name);
      const alive = id === undefined ? 'gone' : processState(id);
      const base = { node, pid: alive === 'gone' ? undefined : id?.pid, process: alive };
      if (alive === 'gone') return { ...base, answers: false, reason: 'no process' };
      const answer = await fetchNodeStatus(node.apiUrl, timeoutMs);
      return answer.ok
        ? { ...base, answers: true, status: answer.status }
        : { ...base, answers: false, reason: answer.reason };
    }),
  );
}

/** Checks that an awaited node is still running. @throws DevnetError `node-ended` with its last log lines */
export function requireAlive(dataDir: string, { node, process }: DevnetNodeState): void {
  if (process !== 'gone') return;
  throw new DevnetError('node-ended', [
    `${node.name} exited before it was ready; its last output:`,
    ...lastLogLines(dataDir, node.name),
  ]);
}

/**
 * Waits until the named nodes answer, agree on the chain and see each other.
 *
 * @param onReady called once for each node, in the order in which they become ready
 * @throws DevnetError `node-ended` as soon as one of them ends, `not-ready` at the deadline
 */
export async function waitReady(
  dataDir: string,
  names: readonly string[],
  options: {
    timeoutMs?: number;
    signal?: AbortSignal;
    onReady?: (node: NodePlan, status: NodeStatus) => void;
  } = {},
): Promise<NodeStatus[]> {
  const { timeoutMs = READY_TIMEOUT_MS, signal, onReady } = options;
  const told = new Set<string>();
  let newest: DevnetNodeState[] = [];
  const ready = await poll(
    async () => {
      newest = (await inspectNodes(dataDir)).filter((view) => names.includes(view.node.name));
      const statuses: NodeStatus[] = [];
      for (const view of newest) {
        requireAlive(dataDir, view);
        if (!view.answers || !isReady(view.status, names)) continue;
        statuses.push(view.status);
        if (!told.has(view.node.name)) {
          told.add(view.node.name);
          onReady?.(view.node, view.status);
        }
      }
      return statuses.length === names.length ? statuses : undefined;
    },
    { timeoutMs, signal },
  );
  if (ready === undefined) {
    throw new DevnetError('not-ready', [
      `not ready after ${timeoutMs / 1000} s:`,
      ...newest.map((view) => `${view.node.name}: ${view.answers ? view.status.condition : view.reason}`),
    ]);
  }
  return ready;
}

/**
 * Whether a node is working, is connected to every expected peer, and, if all members are present, has
 * finished setting up the network key.
 */
function isReady(status: NodeStatus, names: readonly string[]): boolean {
  const others = status.validators.filter((validator) => !validator.self && names.includes(validator.name));
  const isComplete = others.length === status.validators.length - 1;
  if (isComplete && (status.networkKey?.waitingFor.length ?? 0) > 0) return false;
  return status.condition === 'working' && others.every((validator) => validator.connected);
}
