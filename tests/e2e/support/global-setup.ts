/**
 * Vitest's global set-up for the network that browser tests share. It only names the folder and cleans up afterwards:
 * the first test that needs the network starts it (`DashboardFixture.shared`).
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { readDevnetState } from '../../../scripts/devnet/state-file.ts';

export function setup(): () => Promise<void> {
  const scratch = mkdtempSync(join(tmpdir(), 'phr-shared-e2e-'));
  const dataDir = join(scratch, 'devnet');
  process.env['PHR_SHARED_NETWORK'] = dataDir;
  return async () => {
    if (readDevnetState(dataDir) !== undefined) await stopNodes(dataDir);
    rmSync(scratch, { recursive: true, force: true });
  };
}
