import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { createServer } from 'node:net';
import { API_PREFIX, type NodeStatus } from '#client/sdk';
import { lockHolderPid } from '#storage';
import { parseListenAddress, type Config } from '#node/config';
import { fetchNodeStatus, localApiUrl } from '../../fetch-status.ts';
import { okDiagnostic, type Diagnostic } from './diagnostic.ts';

const RESPONSE_TIMEOUT_MS = 5_000;
const RESPONSE_BYTES_MAX = 64 * 1024;

function failed(part: Diagnostic['part'], text: string, mend: string): Diagnostic {
  return { part, state: 'failed', text, safe: 'Nothing is lost.', mend };
}

/** Gets the node's status, if the server on the API port is the node with this key. */
export async function diagnoseApi(
  config: Config,
  self: string | undefined,
): Promise<{ diagnostic: Diagnostic; status?: NodeStatus }> {
  const { port } = config.api;
  const unanswered = (text: string, mend: string) => ({ diagnostic: failed('api', text, mend) });
  const answer = await fetchNodeStatus(localApiUrl(config), RESPONSE_TIMEOUT_MS);
  const holder = lockHolderPid(config.dataDir);
  if (!answer.ok && holder !== undefined)
    return unanswered(
      `the node runs as process ${holder}, and does not answer on port ${port} (${answer.reason})`,
      'Wait a minute if it has just started. If the configuration has changed, restart it; otherwise check its log.',
    );
  if (!answer.ok)
    return unanswered(
      `no node answers on port ${port} (${answer.reason})`,
      'Fix the other problems, then start it. If it stops again, the last line of its log says why.',
    );
  const { status } = answer;
  if (status.node === self)
    return { diagnostic: okDiagnostic('api', `the node answers on port ${port}`), status };
  return unanswered(
    `another node answers on port ${port}: ${status.name}`,
    'Give each node on this machine its own ports.',
  );
}

/** Checks that each port the node needs is free or already in use by it. */
export async function diagnosePorts(config: Config, isRunning: boolean): Promise<Diagnostic[]> {
  const wanted = [
    ...config.listen.map(parseListenAddress).filter((address) => address !== undefined),
    config.api,
    ...(config.monitor === undefined ? [] : [config.monitor]),
    ...(config.api.tls === undefined ? [] : [config.api.tls]),
  ];
  if (isRunning)
    return [okDiagnostic('ports', `${wanted.map(({ port }) => port).join(', ')} held by this node`)];
  if (lockHolderPid(config.dataDir) !== undefined)
    return [{ part: 'ports', state: 'skipped', text: 'its ports are in use by a running node' }];
  return Promise.all(
    wanted.map(async ({ host, port }): Promise<Diagnostic> => {
      const code = await bindFault(host, port);
      if (code === undefined) return okDiagnostic('ports', `${port} is free`);
      const [text, mend] = PORT_FAULTS[code] ?? [
        `cannot be listened on (${code})`,
        'Choose another port or address.',
      ];
      return failed('ports', `${host} port ${port} ${text}`, mend);
    }),
  );
}

const PORT_FAULTS: Readonly<Record<string, readonly [text: string, mend: string]>> = {
  EADDRINUSE: [
    'is taken',
    '"ss -ltnp" shows which program is using the port. Stop it, or choose another port. It may be this node, if it is still starting.',
  ],
  EADDRNOTAVAIL: [
    'is not an address of this machine',
    'Listen on 0.0.0.0 or on an address that "ip address" shows.',
  ],
  EACCES: ['needs root privileges', 'Choose a port above 1023.'],
};

function bindFault(host: string, port: number): Promise<string | undefined> {
  return new Promise((done) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => done(error.code ?? 'unknown'));
    server.listen({ host, port, exclusive: true }, () => server.close(() => done(undefined)));
  });
}

/** Checks that the dashboard's host names resolve to this node. */
export async function diagnoseDashboard(config: Config, self: string): Promise<Diagnostic[]> {
  const { port, publicOrigin, behindProxy } = config.api;
  const own = `${config.name}.localhost:${port}`;
  const local = hostNameDiagnostic(
    `http://${own}`,
    await fetchNodeId(new URL(localApiUrl(config)), own),
    self,
  );
  if (publicOrigin !== undefined) {
    const origin = new URL(publicOrigin);
    return [local, hostNameDiagnostic(publicOrigin, await fetchNodeId(origin, origin.host), self)];
  }
  if (!behindProxy) return [local];
  return [
    local,
    failed(
      'pages',
      'the node is behind a proxy, but does not know its public name',
      'Set api.publicOrigin to https://<that name>; until then browsers get 421.',
    ),
  ];
}

function hostNameDiagnostic(name: string, found: string, self: string): Diagnostic {
  if (found === self) return okDiagnostic('pages', `${name} leads to this node`);
  const [text, mend] = /^[0-9a-f]{64}$/.test(found)
    ? ['leads to another node', 'Point the proxy at this node’s API port.']
    : (PAGE_FAULTS[found] ?? [`does not lead to this node (${found})`, 'Check the proxy and its log.']);
  return failed('pages', `${name} ${text}`, mend);
}

const CERTIFICATE = [
  'has a certificate that programs do not trust',
  'Serve the full certificate chain. For a private authority, set NODE_EXTRA_CA_CERTS.',
] as const;
const PAGE_FAULTS: Readonly<Record<string, readonly [text: string, mend: string]>> = {
  '421': ['is refused by the node (421)', 'The proxy must forward the Host header.'],
  '502': ['reaches the proxy, but not the node (502)', 'Point the proxy at the API port.'],
  ENOTFOUND: ['does not resolve', 'Add the name to your DNS.'],
  ECONNREFUSED: ['is refused: nothing listens there', 'Start the proxy, or point the name at it.'],
  CERT_HAS_EXPIRED: ['has a certificate that has expired', 'Renew it, and reload the proxy if you use one.'],
  ERR_TLS_CERT_ALTNAME_INVALID: ['has a certificate for another name', 'Get a certificate for this name.'],
  DEPTH_ZERO_SELF_SIGNED_CERT: CERTIFICATE,
  SELF_SIGNED_CERT_IN_CHAIN: CERTIFICATE,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: CERTIFICATE,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: CERTIFICATE,
};

/** The id of the node that answers for a name, or else the HTTP status or error code. */
function fetchNodeId(origin: URL, host: string): Promise<string> {
  const request = origin.protocol === 'https:' ? httpsRequest : httpRequest;
  return new Promise((done) => {
    const signal = AbortSignal.timeout(RESPONSE_TIMEOUT_MS);
    const asked = request(
      new URL(`${API_PREFIX}/status`, origin),
      { headers: { host }, signal },
      (answer) => {
        let text = '';
        answer.setEncoding('utf8');
        answer.on('data', (part: string) => {
          text += part;
          if (text.length > RESPONSE_BYTES_MAX) asked.destroy(new Error('too long'));
        });
        answer.once('error', () => done('an incomplete response'));
        answer.once('end', () =>
          done(answer.statusCode === 200 ? parseNodeId(text) : String(answer.statusCode)),
        );
      },
    );
    asked.once('error', (error: NodeJS.ErrnoException) =>
      done(signal.aborted ? 'timeout' : (error.code ?? 'failed')),
    );
    asked.end();
  });
}

function parseNodeId(text: string): string {
  const id = /"node":"([0-9a-f]{64})"/.exec(text)?.[1];
  return id ?? 'something else answers';
}
