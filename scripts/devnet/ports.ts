import { createServer, type Server } from 'node:net';
import { BASE_PORT_DEFAULT, planDevnet, plannedPorts, PORTS_PER_NODE, type DevnetPlan } from './plan.ts';
import { DevnetError } from './devnet-error.ts';

const SEARCH_BLOCKS_MAX = 200;

/** @throws DevnetError `ports-taken`, naming every taken port */
export async function requireFreePorts(
  plan: DevnetPlan,
  others: ReturnType<typeof plannedPorts> = [],
): Promise<void> {
  const taken: string[] = [];
  for (const { port, use } of [...plannedPorts(plan), ...others]) {
    if (!(await isFree(port))) taken.push(`${port} (for ${use}) is taken by another process`);
  }
  if (taken.length > 0)
    throw new DevnetError('ports-taken', [
      ...taken,
      'free these ports, or start a new devnet with --port <first port>',
    ]);
}

/**
 * Finds the first base port, starting at the default, whose whole range is free. Each node's last port, which
 * the node does not use, stays bound for the life of this process, so that concurrent searches choose another
 * range.
 * @throws DevnetError `ports-taken`
 */
export async function findFreeBasePort(nodes: number, from: number = BASE_PORT_DEFAULT): Promise<number> {
  const stride = nodes * PORTS_PER_NODE;
  for (let block = 0; block < SEARCH_BLOCKS_MAX; block += 1) {
    const basePort = from + block * stride;
    if (basePort + stride > 32_000) break;
    const free = await Promise.all(
      plannedPorts(planDevnet({ seed: '', nodes, basePort })).map(({ port }) => isFree(port)),
    );
    if (free.every(Boolean) && (await reserve(basePort, nodes))) return basePort;
  }
  throw new DevnetError('ports-taken', ['no free block of ports was found']);
}

/** Reserves the ports of all nodes, or of none. */
async function reserve(basePort: number, nodes: number): Promise<boolean> {
  const ports = Array.from({ length: nodes }, (_, node) => basePort + (node + 1) * PORTS_PER_NODE - 1);
  const servers = await Promise.all(ports.map(listen));
  if (!servers.includes(undefined)) return true;
  for (const server of servers) server?.close();
  return false;
}

async function isFree(port: number): Promise<boolean> {
  const server = await listen(port);
  if (server === undefined) return false;
  return await new Promise((done) => server.close(() => done(true)));
}

/** Binds a port if it is free, without keeping the process alive. */
function listen(port: number): Promise<Server | undefined> {
  return new Promise((done) => {
    const server = createServer().unref();
    server.once('error', () => done(undefined));
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => done(server));
  });
}
