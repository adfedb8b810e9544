import { spawn } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { prepareRecorder } from '../canary/traffic.ts';
import { DevnetError } from '../devnet-error.ts';
import type { NodePlan } from '../plan.ts';
import { NODE_FLAGS } from './command-line.ts';
import { identifyChild, type ProcessId } from './process-table.ts';
import { NODE_ENTRY } from '../entry-points.ts';

const LAST_LOG_LINES = 8;

export interface NodeFiles {
  directory: string;
  config: string;
  key: string;
  data: string;
  /** The node's standard output (NDJSON), appended to across restarts. */
  log: string;
  stderr: string;
}

export function nodeFiles(dataDir: string, name: string): NodeFiles {
  const directory = join(dataDir, name);
  return {
    directory,
    config: join(directory, 'config.json'),
    key: join(directory, 'node.key'),
    data: join(directory, 'data'),
    log: join(directory, 'node.log'),
    stderr: join(directory, 'node.stderr'),
  };
}

/**
 * Starts a node in its own process group, so that Ctrl-C reaches only the devnet, which then stops its nodes
 * cleanly. The node keeps running if the devnet's process exits (`--detach`).
 */
export function spawnNode(dataDir: string, node: NodePlan, entry: string = NODE_ENTRY): ProcessId {
  const { config } = nodeFiles(dataDir, node.name);
  return spawnPhr(dataDir, node.name, ['start', '--config', config], entry);
}

/** Starts `phr` as one of the devnet's processes, with a folder for its output. */
export function spawnPhr(
  dataDir: string,
  name: string,
  words: readonly string[],
  entry: string = NODE_ENTRY,
): ProcessId {
  const files = nodeFiles(dataDir, name);
  mkdirSync(files.directory, { recursive: true });
  const out = openSync(files.log, 'a', 0o600);
  const err = openSync(files.stderr, 'a', 0o600);
  try {
    const child = spawn(
      process.execPath,
      [...NODE_FLAGS, ...prepareRecorder(dataDir, name), entry, ...words],
      {
        detached: true,
        stdio: ['ignore', out, err],
        // Extra options for tests that inspect a node, e.g. `--heapsnapshot-signal=SIGUSR2`.
        env: childEnvironment(dataDir, process.env['PHR_DEVNET_NODE_OPTIONS']),
      },
    );
    child.unref();
    const id = identifyChild(child, { dataDir, name });
    if (id === undefined) throw new DevnetError('node-ended', [`${name} could not be started`]);
    return id;
  } finally {
    closeSync(out);
    closeSync(err);
  }
}

/** The environment of a devnet's processes. They share compiled code, which makes later starts faster. */
export function childEnvironment(dataDir: string, nodeOptions = ''): NodeJS.ProcessEnv {
  const { PATH = '', NODE_COMPILE_CACHE = join(dataDir, 'compile-cache') } = process.env;
  // `npm test -- --date` sets these two. Nodes on the real date would refuse the tests' requests.
  const { PHR_CLOCK_AHEAD_MS, PHR_CLOCK_PRELOAD = '' } = process.env;
  const NODE_OPTIONS = `${PHR_CLOCK_PRELOAD} ${nodeOptions}`.trim();
  return { PATH, NODE_COMPILE_CACHE, PHR_CLOCK_AHEAD_MS, NODE_OPTIONS };
}

/** The last lines that a node logged, to explain why it exited. */
export function lastLogLines(dataDir: string, name: string): string[] {
  const files = nodeFiles(dataDir, name);
  return [files.stderr, files.log].flatMap((file) => {
    if (!existsSync(file)) return [];
    const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
    return lines.filter((line) => line !== '').slice(-LAST_LOG_LINES);
  });
}
