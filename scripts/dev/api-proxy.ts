import { request as forward, type RequestListener } from 'node:http';
import { pipeline } from 'node:stream';
import { API_PREFIX } from '#node/api';
import type { NodePlan } from '../devnet/plan.ts';

export const pagesUrl = ({ name }: NodePlan, port: number): string => `http://${name}.localhost:${port}`;

/** Forwards API requests to the node that the host name chooses, as if they came from its own pages. */
export function apiProxy(
  nodes: readonly NodePlan[],
  port: number,
  servePage: RequestListener,
): RequestListener {
  return (request, response) => {
    const { method, url: path, headers } = request;
    if (path?.startsWith(`${API_PREFIX}/`) !== true) return servePage(request, response);
    const origin = `http://${headers.host}`;
    const node = nodes.find((one) => pagesUrl(one, port) === origin);
    if (node === undefined) return void response.writeHead(421).end();
    // Any other origin is passed on as it is, so that the node refuses it.
    const translated = {
      host: new URL(node.dashboardUrl).host,
      ...(headers.origin === origin && { origin: node.dashboardUrl }),
    };
    const upstream = forward(node.apiUrl, { method, path, headers: { ...headers, ...translated } });
    upstream.on('response', (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders();
      pipeline(answer, response, () => undefined);
    });
    // The page must see a stopped node as a broken connection.
    upstream.on('error', () => response.destroy());
    response.on('close', () => upstream.destroy());
    request.pipe(upstream);
  };
}
