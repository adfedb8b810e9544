import { execFile, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';
import { AUDIT_ENTRY } from '../entry-points.ts';

const TIMEOUT_MS = 60_000;

export type OfflineVerdict =
  | { ok: true; height: number; transactions: string[] }
  | { ok: false; reason: string };

export interface OfflineResult {
  /** How the process was isolated from the network. */
  isolation: string;
  /** Whether it reached the probe URL anyway. */
  reachedNetwork: boolean;
  /** One verdict per file, in order. */
  verdicts: OfflineVerdict[];
}

/**
 * Verifies exported audits in a separate process without network access. It runs in an empty network
 * namespace if the system allows one, and all socket APIs are disabled before anything else is loaded.
 *
 * @param init.probeUrl a running node that the process tries to reach and must not; empty to skip the probe
 */
export async function verifyOffline(init: {
  genesis: string;
  exports: string[];
  probeUrl: string;
}): Promise<OfflineResult> {
  const node = [
    process.execPath,
    '--disable-warning=ExperimentalWarning',
    AUDIT_ENTRY,
    init.genesis,
    init.probeUrl,
    ...init.exports,
  ];
  const namespace = [
    ['unshare', '-n'],
    ['unshare', '-r', '-n'],
  ].find(
    ([command = '', ...args]) => spawnSync(command, [...args, 'true'], { stdio: 'ignore' }).status === 0,
  );
  const [command = '', ...args] = [...(namespace ?? []), ...node];
  const { stdout } = await promisify(execFile)(command, args, {
    timeout: TIMEOUT_MS,
    maxBuffer: 64 * 1024 * 1024,
  });
  const isolation = namespace === undefined ? 'with its sockets disabled' : 'in an empty network namespace';
  return { ...(JSON.parse(stdout) as Omit<OfflineResult, 'isolation'>), isolation };
}
