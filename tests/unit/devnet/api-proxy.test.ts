import { once } from 'node:events';
import { createServer, request, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { apiProxy } from '../../../scripts/dev/api-proxy.ts';
import { planDevnet } from '../../../scripts/devnet/plan.ts';

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Sends a request through the proxy. East answers with what it received, and north breaks the connection. */
async function post(path: string, host: string, origin = `http://${host}`): Promise<string> {
  const { nodes } = planDevnet({ seed: 'test', nodes: 2, basePort: 7400 });
  nodes[0]!.apiUrl = await serve(({ socket }) => socket.destroy());
  nodes[1]!.apiUrl = await serve((received, response) => {
    response.write(`${received.headers.host} ${received.headers.origin} `);
    received.pipe(response);
  });
  const proxy = await serve(apiProxy(nodes, 7407, (_, response) => response.end('page')));
  const sent = request(proxy + path, { method: 'POST', headers: { host, origin } }).end('body');
  const [answer] = await once(sent, 'response');
  return `${answer.statusCode} ${await text(answer)}`.trim();
}

it('forwards an API request to the node of its host name, with that node’s origin', async () => {
  expect(await post('/api/v1/status', 'east.localhost:7407')).toBe(
    '200 east.localhost:7411 http://east.localhost:7411 body',
  );
  expect(await post('/doctor', 'east.localhost:7407')).toBe('200 page');
});

it('does not disguise another origin, and refuses an unknown host', async () => {
  expect(await post('/api/v1/status', 'east.localhost:7407', 'http://other.test')).toBe(
    '200 east.localhost:7411 http://other.test body',
  );
  expect(await post('/api/v1/status', 'other.test:7407')).toBe('421');
});

it('passes a broken connection on to the page', async () => {
  await expect(post('/api/v1/status', 'north.localhost:7407')).rejects.toThrow('socket hang up');
});
