import { nobleBackend, toHex } from '#crypto';
import { createClient, type PhrClient } from '#client/sdk';
import type { ConnectionInit } from '../../../client/sdk/network/connection.ts';
import type { WorkerContext } from '../../../dashboard/app/worker/rpc/context.ts';
import type { FakeNetwork } from '../../unit/sdk/support/fake-network.ts';
import { fetchUrl } from '../../unit/sdk/support/fake-responses.ts';

/** The context that worker calls get in a browser, for a signed-in user. */
export const benchWorkerContext = (client: PhrClient, role = 'doctor'): WorkerContext =>
  ({
    signedIn: () => ({ client, person: { id: toHex(client.keys.id), role, name: '' } }),
    signal: new AbortController().signal,
    progress: () => undefined,
    part: () => undefined,
  }) as unknown as WorkerContext;

/** The traffic that a client received. */
export interface TrafficCounts {
  bytes: number;
  requests: number;
}

/** A client with a browser's cryptography, which counts the traffic that it receives. */
export function browserLikeClient(
  network: FakeNetwork,
  name: string,
  options: Partial<ConnectionInit> = {},
): { client: PhrClient; spent: TrafficCounts } {
  const spent = { bytes: 0, requests: 0 };
  const wire = network.fetchOf();
  const client = createClient({
    baseUrl: 'http://node.test',
    genesis: network.genesisBytes,
    nodeId: toHex(network.nodes[0]?.id ?? new Uint8Array()),
    backend: nobleBackend,
    keys: network.person(name),
    fetch: async (input, init) => {
      const response = await wire(fetchUrl(input), init);
      const bytes = await response.arrayBuffer();
      spent.bytes += bytes.byteLength;
      spent.requests += 1;
      return new Response(response.status === 204 ? null : bytes, { status: response.status });
    },
    ...options,
  });
  return { client, spent };
}
