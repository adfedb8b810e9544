import { Agent, request } from 'node:http';

/**
 * A minimal `fetch` for a node's client, over HTTP/1.1 with keep-alive. The runtime's built-in `fetch` uses
 * three times as much CPU, which it would take from the nodes being measured. The etcd client is similarly
 * lightweight; see `EtcdCluster`.
 */
export const leanFetchOver =
  (agent: Agent): typeof fetch =>
  (input, init = {}) =>
    new Promise((resolve, reject) => {
      const body = Buffer.from((init.body ?? '') as string | Uint8Array<ArrayBuffer>);
      const headers = { ...(init.headers as Record<string, string>), 'content-length': body.length };
      const sent = request(input as string, { agent, method: init.method, headers }, (answer) => {
        const chunks: Buffer[] = [];
        answer.on('data', (chunk: Buffer) => void chunks.push(chunk));
        answer.once('end', () => {
          const status = answer.statusCode ?? 0;
          const values = [Buffer.concat(chunks)].values();
          const read = () => Promise.resolve(values.next());
          const response = {
            ok: status >= 200 && status < 300,
            status,
            body: { getReader: () => ({ read }) },
          };
          resolve(response as unknown as Response);
        });
        answer.once('error', reject);
      });
      sent.once('error', reject);
      sent.end(body);
    });

export const leanFetch = leanFetchOver(new Agent({ keepAlive: true }));
