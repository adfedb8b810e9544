import { nobleBackend, toHex } from '#crypto';
import { createClient, type PhrClient } from '#client/sdk';
import type { ConnectionInit } from '../../../client/sdk/connection.ts';
import type { WorkerContext } from '../../../dashboard/app/worker/rpc/context.ts';
import type { FakeNetwork } from '../../unit/sdk/support/fake-network.ts';
import { fetchUrl } from '../../unit/sdk/support/fake-responses.ts';

/** What the calls of the pages are given in a browser, for a person who is signed in. */
export const benchWorkerContext = (client: PhrClient, role = 'doctor'): WorkerContext =>
  ({
    signedIn: () => ({ client, person: { id: toHex(client.keys.id), role, name: '' } }),
    signal: new AbortController().signal,
    progress: () => undefined,
    part: () => undefined,
  }) as unknown as WorkerContext;

/** What a client was sent. */
export interface TrafficCounts {
  bytes: number;
  requests: number;
}

/** A client that computes as a browser does, and counts what it is sent. */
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
