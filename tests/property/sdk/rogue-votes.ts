/**
 * Attacks by two dishonest administrators through member updates, assuming that the other members vote for
 * anything that does not concern them.
 */
import { deriveNodeKeys, derivePersonKeys, toHex } from '#crypto';
import {
  APPOINTMENT_WINDOW_MS,
  CONSORTIUM,
  readCount,
  readHeld,
  readItem,
  signNodeKeyChange,
} from '#consensus/ledger';
import { ProxyRefusal } from '../../../node/proxy/proxy-refusal.ts';
import { ShareStore } from '../../../node/proxy/share-store.ts';
import { administratorOf, FakeResharing } from '../../unit/sdk/support/membership-changes.ts';
import { attempt, wait } from './rogue-office.ts';

const MEMBERS = [0, 1, 2, 3];

/** Proposes a member update, collects every available vote, waits, and tries to finish it. */
async function push(office, name, member, change, isNoticed) {
  const { network, one, two, appointed } = office;
  const proposed = await attempt(office, 'propose an update', () =>
    one.consortium.update({ institution: network.nodes[member].id, change }),
  );
  if (!proposed) return false;
  const deceived = MEMBERS.filter((other) => other !== 0 && other !== member).flatMap((other) =>
    [0, 1].map((which) => administratorOf(office, other, which)),
  );
  for (const voter of [two, ...appointed, ...deceived]) await voter.consortium.vote(proposed.hash);
  wait(office, APPOINTMENT_WINDOW_MS);
  if (isNoticed) await administratorOf(office, member, 0).consortium.object(proposed.hash);
  for (const by of [one, ...appointed])
    if (await attempt(office, name, () => by.consortium.finish(proposed.hash))) return true;
  return false;
}

export async function appointPuppets(office, member, isNoticed) {
  const { network } = office;
  const keys = [0, 1].map(() => derivePersonKeys(network.backend, network.backend.random(32)));
  const change = { kind: 'administrators', appoint: keys.map(({ publicKeys }) => publicKeys), suspend: [] };
  if (await push(office, 'appoint administrators', member, change, isNoticed))
    office.appointed.push(...keys.map((one) => network.client(one)));
}

export const VOTE_ATTACKS = {
  /** Appoints puppet administrators. A member objects to administrators that it did not ask for. */
  install: (office, a) => appointPuppets(office, a % MEMBERS.length, a % MEMBERS.length !== 0),
  /** Replaces a member's node key, possibly without that member noticing. */
  rekey: async (office, a) => {
    const { network } = office;
    const { backend, chainId } = network;
    const member = a % MEMBERS.length;
    const keys = { ...deriveNodeKeys(backend, backend.random(32)), id: network.nodes[member].id };
    office.nodeKeys.push(keys);
    const change = signNodeKeyChange(backend, chainId, keys, { peerId: toHex(keys.peerSeed), isLost: true });
    if (!(await push(office, 'replace a node key', member, change, false))) return;
    office.earlierStates.push(network.state);
    network.commit([]);
    network.replaceNode(member, keys);
    await new FakeResharing(network).settle();
  },
};

/**
 * The largest number of shares of any one secret that the attackers' node keys can decrypt. It considers all
 * grants and deposits, both now and before each re-sharing.
 */
export async function sharesInReach({ network, nodeKeys, earlierStates }) {
  const indices = new Map();
  const fetchBlock = async (cid) => network.everStored(cid);
  for (const state of [...earlierStates, network.state]) {
    const get = (key) => state.get(key);
    for (let i = 0; i < readCount(get, 'held', CONSORTIUM); i++) {
      const held = readHeld(get, readItem(get, 'held', CONSORTIUM, i));
      for (const keys of held ? nodeKeys : []) {
        const store = new ShareStore({ backend: network.backend, keys, state: () => state, fetchBlock });
        try {
          await store.partOf(held, new AbortController().signal);
          const polynomial = (held.commitments ?? held.rekeys.map((rekey) => rekey.commitments))[0]
            .map(toHex)
            .join();
          indices.set(polynomial, new Set(indices.get(polynomial)).add(store.index()));
        } catch (error) {
          if (!(error instanceof ProxyRefusal)) throw error;
        }
      }
    }
  }
  return Math.max(...Array.from(indices.values(), ({ size }) => size));
}
