import { equalBytes } from '#crypto';
import { decodeTransaction } from '#consensus/ledger';
import {
  notificationTargets,
  type NotificationTarget,
} from '../../../../node/services/notification-targets.ts';
import type { FakeNetwork } from './fake-network.ts';

/** Runs `act`, and returns the emails that a node would send as a result. */
export async function mailsOf(network: FakeNetwork, act: () => Promise<unknown>) {
  const { height } = network;
  await act();
  const get = (key: Uint8Array) => network.state.get(key);
  const at = (node: number): NotificationTarget[] =>
    network.chain
      .slice(height)
      .flatMap(({ block }) =>
        notificationTargets(block, { nodeId: network.nodes[node]!.id, get, decode: decodeTransaction }),
      );
  const targets = network.nodes.map((_, node) => at(node));
  const toAt = (node: number, { keys }: { keys: { id: Uint8Array } }) =>
    targets[node]!.filter(({ people }) => people.some((id) => equalBytes(id, keys.id))).map(
      ({ kind }) => kind,
    );
  return {
    /** The kinds of mail that a client's owner gets. */
    to: (client: { keys: { id: Uint8Array } }) => toAt(0, client),
    toAt,
    /** The nodes whose administrators get an email. */
    offices: targets.flatMap((found, node) => (found.some(({ isForOffice }) => isForOffice) ? node : [])),
  };
}
