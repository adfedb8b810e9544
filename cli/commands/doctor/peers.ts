import { lookup } from 'node:dns/promises';
import { connect } from 'node:net';
import { toHex } from '#crypto';
import type { Genesis } from '#consensus/ledger';
import type { NodeStatus } from '#client/sdk';
import type { Config } from '#node/config';
import { fine } from './diagnostic.ts';
import type { Symptom } from './diagnostic.ts';

/** For the name and the connection of one address, each. */
const ADDRESS_TIMEOUT_MS = 3_000;
const ADDRESS = /^\/(?:ip4|ip6|dns|dns4|dns6)\/([^/]+)\/tcp\/([0-9]{1,5})$/;

type Reach = 'answers' | 'name-unknown' | 'refused' | 'silent' | 'no-address';
const WRONG: Readonly<Record<Exclude<Reach, 'answers'>, readonly [text: string, mend: string]>> = {
  'name-unknown': [
    'its name does not resolve',
    'Ask that institution whether the name is right, and look at the DNS server of this machine.',
  ],
  refused: ['nothing listens there', 'Its node does not run, or listens elsewhere: call its operator.'],
  silent: [
    'no answer',
    'A firewall is between: theirs must let your address in, yours must let the node out. It may also be off.',
  ],
  'no-address': ['no TCP address', 'Name its address of today under "peers" in the configuration.'],
};

interface Other {
  id: string;
  name: string;
  addresses: readonly string[];
}

/** The others of genesis and configuration, side by side; a running node knows who is connected and who has left. */
export function examineMembers(
  config: Config,
  genesis: Genesis | undefined,
  self: string | undefined,
  status: NodeStatus | undefined,
): Promise<Symptom[]> {
  const others = othersOf(config, genesis).filter(({ id }) => id !== self);
  // While it catches up, its list of members is an old one.
  const known = status?.condition === 'working' ? status.validators : undefined;
  const present = others.filter(({ id }) => known?.some((one) => one.id === id) ?? true);
  return Promise.all(
    present.map(async ({ id, name, addresses }): Promise<Symptom> => {
      if (status?.validators.some((one) => one.id === id && one.connected))
        return fine('member', `${name} is connected`);
      const found = await Promise.all(addresses.map(reach));
      const where = `${name} at ${addresses.join(', ')}`;
      if (found.includes('answers')) return fine('member', `${where} answers`);
      const [text, mend] = WRONG[found.find((one) => one !== 'answers') ?? 'no-address'];
      const safe = 'The network goes on while more than two thirds of the institutions are in reach.';
      return { part: 'member', state: 'failed', text: `${where}: ${text}`, safe, mend };
    }),
  );
}

/** Addresses of the configuration are newer than those of the genesis. */
function othersOf(config: Config, genesis: Genesis | undefined): Other[] {
  const founders = (genesis?.institutions ?? []).map(({ id, name, addresses }) => ({
    id: toHex(id),
    name,
    addresses,
  }));
  const told = config.peers.map(({ node, addresses }) => ({
    id: node,
    name: founders.find(({ id }) => id === node)?.name ?? node.slice(0, 16),
    addresses,
  }));
  return [...told, ...founders.filter(({ id }) => !told.some((peer) => peer.id === id))];
}

async function reach(address: string): Promise<Reach> {
  const [, name, port] = ADDRESS.exec(address) ?? [];
  if (name === undefined) return 'no-address';
  const host = await withinTime(lookup(name).then((found) => found.address));
  return host === undefined ? 'name-unknown' : knock(host, Number(port));
}

function knock(host: string, port: number): Promise<Reach> {
  return new Promise((done) => {
    const socket = connect({ host, port, timeout: ADDRESS_TIMEOUT_MS });
    const end = (result: Reach): void => {
      socket.destroy();
      done(result);
    };
    socket.once('connect', () => end('answers'));
    socket.once('timeout', () => end('silent'));
    socket.once('error', (error: NodeJS.ErrnoException) =>
      end(error.code === 'ECONNREFUSED' ? 'refused' : 'silent'),
    );
  });
}

/** The result, or undefined when it failed or took too long. */
async function withinTime<T>(work: Promise<T>): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const limit = new Promise<undefined>((done) => {
    timer = setTimeout(() => done(undefined), ADDRESS_TIMEOUT_MS);
  });
  try {
    return await Promise.race([work.catch(() => undefined), limit]);
  } finally {
    clearTimeout(timer);
  }
}
