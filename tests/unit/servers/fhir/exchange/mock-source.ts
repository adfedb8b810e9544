import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';
import type { SentResource } from '../ward.ts';

type Answer = (response: ServerResponse) => unknown;

export const ndjson = (lines: readonly object[]): string =>
  lines.map((line) => `${JSON.stringify(line)}\n`).join('');

/** A Bulk Data server on loopback that runs for the duration of one test. */
export async function startMockSource() {
  const requests: { method: string; url: URL; token: string | undefined }[] = [];
  const files = new Map<string, string | Uint8Array>();
  const faults = new Map<string, Answer[]>();
  const server = createServer(({ method = '', url: path = '', headers }, response) => {
    const url = new URL(path, origin);
    requests.push({ method, url, token: headers.authorization });
    const fault = faults.get(url.pathname)?.shift();
    if (fault !== undefined) fault(response);
    else if (url.pathname.endsWith('$export'))
      response.writeHead(202, { 'content-location': `${origin}/job` }).end();
    else response.writeHead(files.has(url.pathname) ? 200 : 404).end(files.get(url.pathname));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const list = (resources: readonly SentResource[]) =>
    [...Map.groupBy(resources, ({ resourceType }) => resourceType)].map(([type, lines]) => {
      files.set(`/${type}`, ndjson(lines));
      return { type, url: `${origin}/${type}`, count: lines.length };
    });
  let year = 2000;
  return {
    origin,
    requests,
    files,
    /** One-off responses that a path returns before its normal response. */
    faults,
    /** The `_since` of each export that was started. */
    exports: () =>
      requests
        .filter(({ url }) => url.pathname.endsWith('$export'))
        .map(({ url }) => url.searchParams.get('_since')?.slice(0, 4)),
    /** Sets the content of the next export. The first is dated 2001, the second 2002, and so on. */
    publish(
      output: SentResource[],
      more: { deleted?: string[]; error?: SentResource[]; manifest?: object } = {},
    ) {
      const { deleted = [], error = [], manifest } = more;
      year += 1;
      const deletions = deleted.map((url) => ({
        resourceType: 'Bundle',
        entry: [{ request: { method: 'DELETE', url } }],
      }));
      const lists = { output: list(output), deleted: list(deletions), error: list(error) };
      files.set(
        '/job',
        JSON.stringify({
          transactionTime: `${year}-01-01T00:00:00+01:00`,
          requiresAccessToken: true,
          ...lists,
          ...manifest,
        }),
      );
    },
  };
}
