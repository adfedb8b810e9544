/** The clock and the storage of a client's device, for workflows that are built on the client's own calls. */
import type { NetworkClient } from './network-client.ts';
import type { ConnectionInit } from './connection.ts';

export const environments = new WeakMap<NetworkClient, Pick<ConnectionInit, 'clock' | 'keptKeyrings'>>();

export const nowOf = (client: NetworkClient): number => (environments.get(client)?.clock ?? Date).now();
