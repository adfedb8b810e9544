import { lookup } from 'node:dns/promises';
import { connect } from 'node:net';
import { toHex } from '#crypto';
import type { Genesis } from '#consensus/ledger';
import type { NodeStatus } from '#client/sdk';
import type { Config } from '#node/config';
import { describeRefusal } from '#node/monitoring/problems.ts';
import { okDiagnostic, type Diagnostic } from './diagnostic.ts';
import { withTimeout } from '../../wait.ts';

/** Timeout for resolving an address, and again for connecting to it. */
const ADDRESS_TIMEOUT_MS = 3_000;
const ADDRESS = /^\/(?:ip|dns)([46]?)\/([^/]+)\/tcp\/([0-9]{1,5})$/;

type Reachability = 'answers' | 'name-unknown' | 'refused' | 'silent' | 'no-address';
const FAILURE_TEXTS: Readonly<
  Record<Exclude<Reachability, 'answers'>, readonly [text: string, mend: string]>
> = {
  'name-unknown': [
    'its name does not resolve',
    'Ask that institution whether the name is right, and check this machine’s DNS server.',
  ],
  refused: ['nothing listens there', 'Its node is not running, or listens elsewhere: call its operator.'],
  silent: [
    'no answer',
    'Check that their firewall allows your address, and that yours allows outbound connections from the node. Their machine may also be off.',
  ],
  'no-address': ['no TCP address', 'Put its current address under "peers" in the configuration.'],
};

interface PeerTarget {
  id: string;
  name: string;
  addresses: readonly string[];
}

/**
 * Checks the peers from the genesis and the configuration concurrently. A running node also knows who is
 * connected and who has left.
 */
export function diagnosePeers(
  config: Config,
  genesis: Genesis | undefined,
  self: string | undefined,
  status: NodeStatus | undefined,
): Promise<Diagnostic[]> {
  const listed = listPeers(config, genesis);
  const joined = (status?.validators ?? [])
    .filter(({ id }) => !listed.some((one) => one.id === id))
    .map(({ id, name }): PeerTarget => ({ id, name, addresses: [] }));
  const others = [...listed, ...joined].filter(({ id }) => id !== self);
  // A node that is catching up has an outdated list of members.
  const known = status?.condition === 'syncing' ? undefined : status?.validators;
  const present = others.filter(({ id }) => known?.some((one) => one.id === id) ?? true);
  return Promise.all(
    present.map(async ({ id, name: listedName, addresses }): Promise<Diagnostic> => {
      const member = status?.validators.find((one) => one.id === id);
      const name = member?.name ?? listedName;
      if (member?.hasOtherGenesis)
        return failed(`${name} has another genesis`, 'Call its operator, and compare your chain ids.');
      if (member?.silence === 'unresponsive')
        return failed(`${name} is connected but does not respond`, 'Call its operator.');
      if (member?.silence === 'lost-votes')
        return failed(
          `${name} is not voting after a data loss`,
          '"phr status" shows whether it will resume voting automatically.',
        );
      if (member?.isClockPaused)
        return failed(`${name} is not voting after a clock jump`, 'Call its operator.');
      if (member?.needsUpdate)
        return failed(`${name} is not voting until it is updated`, 'Call its operator.');
      if (member?.refusal !== undefined) {
        const text = `${name} is connected, but ${describeRefusal(member.refusal)}`;
        return { part: 'member', state: 'warning', text };
      }
      if (member?.connected) return okDiagnostic('member', `${name} is connected`);
      if (addresses.length === 0) return failed(`${name} is not connected`, 'Call its operator.');
      const found = await Promise.all(addresses.map(probePeer));
      const where = `${name} at ${addresses.join(', ')}`;
      if (found.includes('answers'))
        return member
          ? failed(`${where} answers but is not connected`, 'Wait a minute, then call its operator.')
          : okDiagnostic('member', `${where} answers`);
      const [text, mend] = FAILURE_TEXTS[found.find((one) => one !== 'answers') ?? 'no-address'];
      return failed(`${where}: ${text}`, mend);
    }),
  );
}

function failed(text: string, mend: string): Diagnostic {
  const safe = 'The network keeps working while more than two thirds of the institutions vote.';
  return { part: 'member', state: 'failed', text, safe, mend };
}

/** Addresses in the configuration override those in the genesis. */
function listPeers(config: Config, genesis: Genesis | undefined): PeerTarget[] {
  const founders = (genesis?.institutions ?? []).map(({ id, name, addresses }) => ({
    id: toHex(id),
    name,
    addresses,
  }));
  const configured = config.peers.map(({ node, addresses }) => ({
    id: node,
    name: founders.find(({ id }) => id === node)?.name ?? node.slice(0, 16),
    addresses,
  }));
  return [...configured, ...founders.filter(({ id }) => !configured.some((peer) => peer.id === id))];
}

async function probePeer(address: string): Promise<Reachability> {
  const [, family, name, port] = ADDRESS.exec(address) ?? [];
  if (name === undefined) return 'no-address';
  const host = await withTimeout(
    lookup(name, { family: Number(family) }).then(
      (found) => found.address,
      () => undefined,
    ),
    ADDRESS_TIMEOUT_MS,
  );
  return host === undefined ? 'name-unknown' : probeAddress(host, Number(port));
}

function probeAddress(host: string, port: number): Promise<Reachability> {
  return new Promise((done) => {
    const socket = connect({ host, port, timeout: ADDRESS_TIMEOUT_MS });
    const end = (result: Reachability): void => {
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
