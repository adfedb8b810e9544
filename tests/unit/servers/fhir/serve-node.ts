import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { FakeNetwork } from '../../sdk/support/fake-network.ts';

/** Serves a node of the in-memory network on loopback, for commands that take `--node`. */
export async function serveNode(network: FakeNetwork, node = 0) {
  const forward = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const [bytes, headers] = [await buffer(request), request.headers as Record<string, string>];
    const body = headers['content-type']?.includes('json') ? bytes.toString() : new Uint8Array(bytes);
    const url = `http://node.test${request.url?.replace(/\/status$/, '/status/details')}`;
    const answer = await network.fetchOf(node)(url, { method: request.method!, headers, body });
    network.requests.length = 0;
    response.writeHead(answer.status, Object.fromEntries(answer.headers)).end(await answer.bytes());
  };
  const server = createServer((request, response) => void forward(request, response));
  server.keepAliveTimeout = 0;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, server };
}
