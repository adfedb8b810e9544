import { readFileSync } from 'node:fs';
import { DAY_MS } from '#base';
import { deriveNodeKeys, nobleBackend, toHex } from '#crypto';
import { membershipMajority, signAdmission } from '#consensus/ledger';
import { createClient, isLedgerRefusal, TRUST_NODE, type PhrClient } from '#client/sdk';
import { EXIT, loadNativeBackend, type CliIo, type Command } from '#cli';
import { DevnetError } from '../devnet-error.ts';
import { startDevnetNode } from '../processes/lifecycle.ts';
import { ADMINISTRATORS_PER_NODE, planDevnet, type DevnetPlan, type NodePlan } from '../plan.ts';
import { poll } from '../poll.ts';
import { requireFreePorts } from '../ports.ts';
import { genesisFile, requireUnusedNames, seededInstitution, writeNode } from '../prepare.ts';
import { inspectNodes, requireAlive } from '../processes/readiness.ts';
import { openAccounts } from '../scenario/accounts.ts';
import { ScenarioCast } from '../scenario/cast.ts';
import { seededNodeRoot, seededPersonKeys } from '../seeded-keys.ts';
import { requireDevnetState, writeDevnetState } from '../state-file.ts';
import { DATA_OPTION, dataDirOption } from './up.ts';

/**
 * The number of blocks until the change takes effect. Each vote takes a block, so the delay must leave room
 * for all of them.
 */
const ACTIVATION_DELAY_BLOCKS = 10;
const JOIN_TIMEOUT_MS = 180_000;

export const addNodeCommand: Command = {
  name: 'add-node',
  summary: 'add an institution to the running network',
  description: `
Creates the keys and configuration of the next node (n5, n6 and so on), has the administrators vote to admit it, starts
it, and waits until it takes part in consensus.`,
  options: {
    '--from-height <n>': `block height from which it votes (default: ${ACTIVATION_DELAY_BLOCKS} blocks ahead)`,
    ...DATA_OPTION,
  },
  async run({ options, io }) {
    const fromHeight = options.integer('from-height', { min: 1, max: 999_999_999 });
    const dataDir = dataDirOption(options, io);
    const added = await addNode(dataDir, { io, fromHeight });
    io.out(`${added.node.name} votes from height ${added.fromHeight}: ${added.node.dashboardUrl}\n`);
    const cast = new ScenarioCast(dataDir, requireDevnetState(dataDir).plan);
    for (const account of added.node.administrators) {
      await cast.begin(account, added.node.name);
      await openAccounts(cast, [{ account }], io.signal);
    }
    return EXIT.ok;
  },
};

export interface AddedNode {
  readonly node: NodePlan;
  readonly fromHeight: number;
}

/**
 * The steps of `devnet add-node`, which tests also use.
 * @throws DevnetError `not-ready` if the node does not join in time
 */
export async function addNode(
  dataDir: string,
  init: { io: Pick<CliIo, 'out' | 'signal'>; fromHeight?: number | undefined },
): Promise<AddedNode> {
  const { io } = init;
  const { plan } = requireDevnetState(dataDir);
  const { seed, basePort, founders } = plan;
  const grown = planDevnet({ seed, basePort, founders, nodes: plan.nodes.length + 1 });
  const node = grown.nodes.at(-1);
  if (node === undefined) throw new DevnetError('node-unknown', ['no node to add']);
  requireUnusedNames(dataDir, [node.name]);
  await requireFreePorts({ ...grown, nodes: [node] });
  const genesis = new Uint8Array(readFileSync(genesisFile(dataDir)));
  const voters = await administratorClients(dataDir, plan, genesis);
  const [first] = voters;
  if (first === undefined) throw new DevnetError('not-running', ['no node is responding']);
  const fromHeight =
    init.fromHeight ?? (await first.head({ signal: io.signal })).height + ACTIVATION_DELAY_BLOCKS;
  const expiresAtMs = (await first.head({ signal: io.signal })).time + DAY_MS;
  const { id: _id, ...institution } = await seededInstitution(seed, node);
  const applicant = { ...institution, expiresAtMs };
  const keys = deriveNodeKeys(nobleBackend, seededNodeRoot(grown.seed, node.name));
  const signature = signAdmission(nobleBackend, first.chainId, applicant, keys.validator.secretKey);
  const { members } = await first.consortium.view({ signal: io.signal });
  // An undecided proposal would block the next attempt until it expires.
  const needed = membershipMajority(members.length);
  if (voters.length < needed * ADMINISTRATORS_PER_NODE)
    throw new DevnetError('not-ready', [`too few nodes are responding; ${needed} institutions must vote`]);
  const { hash } = await first.consortium.admit(
    { ...applicant, signature, fromHeight },
    { signal: io.signal },
  );
  io.out(`${node.name} applies; administrators vote\n`);
  const effective = await voteUntilDecided(voters, hash, io.signal);
  const peers = members.map(({ id, peerId, addresses }) => ({
    node: toHex(id),
    peerId,
    addresses: [...addresses],
  }));
  writeNode(dataDir, seed, node, peers);
  writeDevnetState(dataDir, { ...requireDevnetState(dataDir), plan: grown });
  startDevnetNode(dataDir, node.name);
  await waitMember(dataDir, node.name, effective, io.signal);
  return { node, fromHeight: effective };
}

/** Clients for every administrator whose node responds, grouped by institution. */
async function administratorClients(
  dataDir: string,
  plan: DevnetPlan,
  genesis: Uint8Array,
): Promise<PhrClient[]> {
  const backend = await loadNativeBackend();
  const views = (await inspectNodes(dataDir)).flatMap((view) => (view.answers ? [view] : []));
  return views.flatMap(({ node, status }) =>
    node.administrators.map((name) =>
      createClient({
        baseUrl: node.apiUrl,
        genesis,
        nodeId: status.node,
        backend,
        keys: seededPersonKeys(backend, plan.seed, name),
        members: TRUST_NODE,
      }),
    ),
  );
}

/**
 * Votes until the proposal is decided, and returns the height at which the change starts.
 * @throws DevnetError `not-ready`
 */
export async function voteUntilDecided(
  voters: readonly PhrClient[],
  proposal: Uint8Array,
  signal: AbortSignal,
): Promise<number> {
  for (const voter of voters) {
    try {
      const { proposal: after } = await voter.consortium.vote(proposal, { signal });
      if (after?.effectiveHeight !== undefined && after.effectiveHeight !== null)
        return after.effectiveHeight;
    } catch (error) {
      // Ignore these refusals: the proposer has already voted, and only current members can vote.
      if (!isLedgerRefusal(error, 'already-decided-by-sender', 'institution-not-member')) throw error;
    }
  }
  throw new DevnetError('not-ready', ['too few administrators agree']);
}

async function waitMember(
  dataDir: string,
  name: string,
  fromHeight: number,
  signal: AbortSignal,
): Promise<void> {
  const came = await poll(
    async () => {
      const view = (await inspectNodes(dataDir)).find(({ node }) => node.name === name);
      if (view !== undefined) requireAlive(dataDir, view);
      if (view?.answers !== true || view.status.height < fromHeight - 1) return undefined;
      return view.status.validators.some(({ self }) => self) && view.status.condition === 'working'
        ? true
        : undefined;
    },
    { timeoutMs: JOIN_TIMEOUT_MS, signal },
  );
  if (came === undefined)
    throw new DevnetError('not-ready', [`${name} is not voting after ${JOIN_TIMEOUT_MS / 1000} s`]);
}
