import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { DevnetError } from './devnet-error.ts';
import { planDevnet, SCENARIOS, type DevnetPlan, type Scenario } from './plan.ts';
import { processState, type ProcessId } from './processes/process-table.ts';

export const STATE_FILE = 'devnet.json';
const FORMAT = 'phr-mesh/devnet/1';

const stateSchema = z.strictObject({
  format: z.literal(FORMAT),
  seed: z.string(),
  nodes: z.number().int().positive(),
  basePort: z.number().int().positive(),
  scenario: z.enum(SCENARIOS).optional(),
  /** Absent if no node has joined since the genesis. */
  founders: z.number().int().positive().optional(),
  processes: z.record(
    z.string(),
    z.strictObject({ pid: z.number().int().positive(), startTicks: z.number().nullable() }),
  ),
});

/** The state that a data directory keeps about its devnet: enough to restart it and to stop its processes. */
export interface DevnetState {
  plan: DevnetPlan;
  /** The scenario that was completed, if any. */
  scenario?: Scenario | undefined;
  /** Node processes by node name; entries of ended processes may remain. */
  processes: Map<string, ProcessId>;
}

/**
 * @returns undefined when the directory holds no devnet
 * @throws DevnetError `state-malformed`
 */
export function readDevnetState(dataDir: string): DevnetState | undefined {
  const file = join(dataDir, STATE_FILE);
  if (!existsSync(file)) return undefined;
  let value: unknown;
  try {
    value = JSON.parse(readFileSync(file, 'utf8'));
  } catch (cause) {
    throw new DevnetError('state-malformed', [`${file} is not JSON`], { cause });
  }
  const parsed = stateSchema.safeParse(value);
  if (!parsed.success) throw new DevnetError('state-malformed', [`${file} was not written by this devnet`]);
  const { seed, nodes, basePort, founders = nodes, scenario, processes } = parsed.data;
  return {
    // Release 0.6.0 dropped the scenario when it added a node. Only a complete clinic starts a FHIR server.
    scenario: scenario ?? ('fhir' in processes ? 'clinic' : undefined),
    plan: planDevnet({ seed, nodes, basePort, founders }),
    processes: new Map(
      Object.entries(processes).map(([name, id]) => [name, { ...id, owner: { dataDir, name } }]),
    ),
  };
}

/** Replaces the state file atomically. */
export function writeDevnetState(dataDir: string, state: DevnetState): void {
  mkdirSync(dataDir, { recursive: true });
  const { seed, basePort, nodes, founders } = state.plan;
  const value: z.input<typeof stateSchema> = {
    format: FORMAT,
    seed,
    nodes: nodes.length,
    basePort,
    ...(state.scenario === undefined ? {} : { scenario: state.scenario }),
    ...(founders === nodes.length ? {} : { founders }),
    processes: Object.fromEntries(
      [...state.processes].map(([name, { pid, startTicks }]) => [name, { pid, startTicks }]),
    ),
  };
  const draft = join(dataDir, `${STATE_FILE}.${process.pid}.draft`);
  writeFileSync(draft, `${JSON.stringify(value, undefined, 2)}\n`, { mode: 0o644, flush: true });
  renameSync(draft, join(dataDir, STATE_FILE));
}

/** Adds one node's process to the newest state on disk. */
export function recordProcess(dataDir: string, node: string, id: ProcessId): void {
  const state = requireDevnetState(dataDir);
  state.processes.set(node, id);
  writeDevnetState(dataDir, state);
}

/** @throws DevnetError `not-running` when the directory holds no devnet */
export function requireDevnetState(dataDir: string): DevnetState {
  const state = readDevnetState(dataDir);
  if (state === undefined)
    throw new DevnetError('not-running', [`${dataDir} holds no devnet: start one with "up"`]);
  return state;
}

/** The node processes that are alive, paused ones included. */
export function aliveProcesses(state: DevnetState): { name: string; id: ProcessId }[] {
  return [...state.processes]
    .map(([name, id]) => ({ name, id }))
    .filter(({ id }) => processState(id) !== 'gone');
}
