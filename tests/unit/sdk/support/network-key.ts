import { readNewestNetworkKey } from '#consensus/ledger';
import { runDealers, signAsNode } from '../../ledger/network-key.ts';
import type { FakeNetwork } from './fake-network.ts';

/** Settles a real network key and returns it. After a change of members, call it again to re-share and renew the keys. */
export async function createNetworkKey(network: FakeNetwork, nodes = network.members()) {
  runDealers(network, nodes, (keys, step) => network.commit([signAsNode(network, keys, step)])?.code ?? 'ok');
  return readNewestNetworkKey((key) => network.state.get(key))!;
}
