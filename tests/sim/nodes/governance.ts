/** Administrators who admit and remove members and vote on the rules, whatever faults are going on. */
import { DAY_MS } from '#base';
import { isLedgerRefusal, type PhrClient } from '#client/sdk';
import { RULES_KNOWN, signAdmission } from '#consensus/ledger';
import { deriveNodeKeys, toHex } from '#crypto';
import { seededInstitution } from '../../../scripts/devnet/prepare.ts';
import { seededNodeRoot } from '../../../scripts/devnet/seeded-keys.ts';
import { planOf, waitUntil, type Cluster } from './cluster.ts';
import { backend, KEY_SEED, type Member } from './member.ts';
import { Person } from './person.ts';
import { sleep } from './platform/event-loop.ts';
import { describeError } from './trace.ts';

const ACTIVATION_DELAY_BLOCKS = 8;

interface Ballot {
  readonly id: Uint8Array;
  readonly effectiveHeight: number | null;
}

interface Motion {
  propose(client: PhrClient, fromHeight: number): Promise<unknown>;
  /** A schedule makes at most one proposal of a kind. */
  list(client: PhrClient): Promise<readonly Ballot[]>;
}

export async function admitMember(cluster: Cluster): Promise<void> {
  const plan = planOf(cluster.institutions.length + 1).nodes.at(-1)!;
  const { id: _id, ...institution } = await seededInstitution(KEY_SEED, plan);
  const { secretKey } = deriveNodeKeys(backend, seededNodeRoot(KEY_SEED, plan.name)).validator;
  const founders = await Promise.all(
    cluster.members.map(({ machine }) => seededInstitution(KEY_SEED, machine.plan)),
  );
  const fromHeight = await decide(cluster, {
    list: ({ consortium }) => consortium.proposals(),
    propose: ({ consortium, chainId }, from) => {
      const applicant = { ...institution, expiresAtMs: Date.now() + 45 * DAY_MS };
      const signature = signAdmission(backend, chainId, applicant, secretKey);
      return consortium.admit({ ...applicant, signature, fromHeight: from });
    },
  });
  const peers = founders.map(({ id, peerId, addresses }) => ({
    node: toHex(id),
    peerId,
    addresses: [...addresses],
  }));
  const member = cluster.install(peers);
  member.node.enable();
  await waitUntil(() => cluster.chain.height >= fromHeight);
  cluster.members.push(member);
}

export async function removeMember(cluster: Cluster, member: Member): Promise<void> {
  const fromHeight = await decide(cluster, {
    list: ({ consortium }) => consortium.proposals(),
    propose: ({ consortium }, from) => consortium.remove({ institution: member.id, fromHeight: from }),
  });
  await waitUntil(() => cluster.chain.height >= fromHeight);
  cluster.members = cluster.members.filter((one) => one !== member);
  await member.stop();
}

export async function adoptRules(cluster: Cluster): Promise<void> {
  await decide(cluster, {
    list: ({ consortium }) => consortium.rulesProposals(),
    propose: ({ consortium }, fromHeight) => consortium.proposeRules({ version: RULES_KNOWN, fromHeight }),
  });
  await waitUntil(() => cluster.members.every((member) => member.status()?.rules?.inForce === RULES_KNOWN));
}

/** The administrators propose and vote in turn. Returns the height from which the decision applies. */
async function decide(cluster: Cluster, motion: Motion): Promise<number> {
  const administrators = cluster.members.flatMap((member) => Person.administratorsOf(cluster, member));
  const takeTurn = async (client: PhrClient): Promise<number | null> => {
    const ballot = (await motion.list(client)).at(-1);
    if (ballot === undefined) await motion.propose(client, cluster.chain.height + ACTIVATION_DELAY_BLOCKS);
    else if (ballot.effectiveHeight === null) await client.consortium.vote(ballot.id);
    return ballot?.effectiveHeight ?? null;
  };
  for (let turn = 0; ; turn += 1) {
    const administrator = administrators[turn % administrators.length]!;
    try {
      const fromHeight = await administrator.at(administrator.home, takeTurn);
      if (fromHeight !== null) return fromHeight;
    } catch (error) {
      if (isLedgerRefusal(error, 'already-decided-by-sender')) continue;
      cluster.trace.note(administrator.name, `vote: ${describeError(error)}`);
      await sleep(2_000);
    }
  }
}
