/** A temporary devnet of four nodes that run the built package, or `PHR_DEVNET_ENTRY`. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../../scripts/devnet/entry-points.ts';
import { planDevnet, type DevnetPlan } from '../../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { genesisFile, prepareDevnet } from '../../../scripts/devnet/prepare.ts';
import { startDevnetNode, stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { waitReady } from '../../../scripts/devnet/processes/readiness.ts';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import { setTimeout as sleep } from 'node:timers/promises';
import { devnetCpuSeconds } from '../network/cpu-time.ts';
import { startRelays } from './delay-relay.ts';
import { diskUsage, type System } from './meter.ts';
import { preloadOption, profileFile, startProfile } from './profiler.ts';
import { Traffic } from './traffic.ts';

/** A relay takes the node's port in the genesis, and the node listens on that port plus this offset. */
const RELAYED_PORT_OFFSET = 2;

export interface MeshNetwork extends System {
  readonly plan: DevnetPlan;
  readonly genesis: Uint8Array;
  readonly rttMs: number;
  /** Process ids by node name. */
  readonly pids: ReadonlyMap<string, number>;
}

export async function startMesh(
  cleanup: AsyncDisposableStack,
  rttMs: number,
  profiles: string | undefined,
  api: { trustedNetworks?: string[] } = {},
): Promise<MeshNetwork> {
  const dataDir = mkdtempSync(join(tmpdir(), 'phr-bench-jobs-'));
  cleanup.defer(() => rmSync(dataDir, { recursive: true, force: true }));
  const plan = planDevnet({ seed: 'jobs', nodes: 4, basePort: await findFreeBasePort(4, 27_000) });
  const names = plan.nodes.map(({ name }) => name);
  await prepareDevnet(dataDir, plan);
  for (const name of names) {
    const { config } = nodeFiles(dataDir, name);
    const settings = JSON.parse(readFileSync(config, 'utf8')) as { api: object };
    writeFileSync(config, JSON.stringify({ ...settings, api: { ...settings.api, ...api } }));
  }
  if (rttMs > 0) {
    const routes = plan.nodes.map(({ name, peerPort }) => {
      const { config } = nodeFiles(dataDir, name);
      const port = peerPort + RELAYED_PORT_OFFSET;
      const settings = JSON.parse(readFileSync(config, 'utf8')) as object;
      writeFileSync(config, JSON.stringify({ ...settings, listen: [`/ip4/127.0.0.1/tcp/${port}`] }));
      return [peerPort, port] as const;
    });
    cleanup.use(await startRelays(routes, rttMs));
  }
  if (profiles !== undefined) {
    mkdirSync(profiles, { recursive: true });
    process.env['PHR_DEVNET_NODE_OPTIONS'] = preloadOption(profiles);
  }
  cleanup.defer(async () => void (await stopNodes(dataDir)));
  const entry = process.env['PHR_DEVNET_ENTRY'] ?? join(ROOT, 'lib/node/main.js');
  const pids = new Map(names.map((name) => [name, startDevnetNode(dataDir, name, entry).pid]));
  await waitReady(dataDir, names, { signal: new AbortController().signal });
  return {
    name: 'PHR Mesh',
    plan,
    genesis: new Uint8Array(readFileSync(genesisFile(dataDir))),
    rttMs,
    pids,
    traffic: new Traffic(),
    cpuMs: () => devnetCpuSeconds(dataDir) * 1000,
    disk: () => diskUsage(names.map((name) => nodeFiles(dataDir, name).data)),
    ...(profiles !== undefined && { profile: (job: string) => profileAll(profiles, job, pids) }),
  };
}

async function profileAll(folder: string, job: string, pids: ReadonlyMap<string, number>) {
  for (const pid of pids.values()) process.kill(pid, 'SIGUSR2');
  const stop = await startProfile(profileFile(folder, `${job}-client`));
  return async (): Promise<void> => {
    for (const pid of pids.values()) process.kill(pid, 'SIGUSR2');
    await stop();
    for (const [name, pid] of pids) {
      // Signal 0 throws if the node has exited.
      while (!existsSync(profileFile(folder, pid)) && process.kill(pid, 0)) await sleep(50);
      renameSync(profileFile(folder, pid), profileFile(folder, `${job}-${name}`));
    }
  };
}
