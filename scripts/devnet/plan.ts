/** Names of the first institutions; further ones are n5, n6, ... */
const FIRST_NAMES = ['north', 'east', 'south', 'west'] as const;

export const NODES_DEFAULT = 4;
/** A passphrase is checked with the help of another institution, so nobody could sign in at a single node. */
export const NODES_MIN = 2;
export const NODES_MAX = 16;
export const SEED_DEFAULT = 'demo';
export const BASE_PORT_DEFAULT = 7400;
/** Each node has its own block of ports: the first is for peers and the second for HTTP. */
export const PORTS_PER_NODE = 10;
/** Two administrators per institution, because a doctor needs the approval of both. */
export const ADMINISTRATORS_PER_NODE = 2;

export interface NodePlan {
  name: string;
  peerPort: number;
  apiPort: number;
  /** The URL for programs, because Node's `fetch` does not resolve `*.localhost`. */
  apiUrl: string;
  /** The URL for browsers. Each dashboard has its own host name, so that they share no cookies. */
  dashboardUrl: string;
  listen: string;
  administrators: string[];
}

export interface DevnetPlan {
  seed: string;
  basePort: number;
  nodes: NodePlan[];
  /** The number of nodes in the genesis; the others joined later. */
  founders: number;
}

/** Computes the plan of a devnet from its seed, size and base port. */
export function planDevnet(init: {
  seed: string;
  nodes: number;
  basePort: number;
  founders?: number;
}): DevnetPlan {
  const nodes = Array.from({ length: init.nodes }, (_, index): NodePlan => {
    const name = FIRST_NAMES[index] ?? `n${index + 1}`;
    const peerPort = init.basePort + index * PORTS_PER_NODE;
    const apiPort = peerPort + 1;
    return {
      name,
      peerPort,
      apiPort,
      apiUrl: `http://127.0.0.1:${apiPort}`,
      dashboardUrl: `http://${name}.localhost:${apiPort}`,
      listen: `/ip4/127.0.0.1/tcp/${peerPort}`,
      administrators: Array.from(
        { length: ADMINISTRATORS_PER_NODE },
        (__, which) => `${name}-admin-${which + 1}`,
      ),
    };
  });
  return { seed: init.seed, basePort: init.basePort, nodes, founders: init.founders ?? init.nodes };
}

/** Every port that the plan listens on. */
export function plannedPorts(plan: DevnetPlan): { port: number; use: string }[] {
  return plan.nodes.flatMap((node) => [
    { port: node.peerPort, use: `${node.name} peers` },
    { port: node.apiPort, use: `${node.name} API` },
  ]);
}

/** The data that a devnet starts with: only its administrators, or a working clinic. */
export const SCENARIOS = ['empty', 'clinic'] as const;
export type Scenario = (typeof SCENARIOS)[number];
