import { createServer, isIPv6 } from 'node:net';
import type { NodeStatus } from '#client/sdk';
import { lockHolderPid } from '#storage';
import { parseListenAddress, type Config } from '#node/config';
import { describePagesFault } from '#node/monitoring/pages-advice.ts';
import { PAGES_TIMEOUT_MS, probedOrigin, visitPages } from '#node/monitoring/pages-probe.ts';
import { fetchNodeStatus, localApiUrl } from '../../fetch-status.ts';
import { PRIVILEGED_PORT_MAX } from '../setup/systemd-units.ts';
import { okDiagnostic, type Diagnostic } from './diagnostic.ts';
import { describeCertificateExpiry } from './certificate.ts';

const RESPONSE_TIMEOUT_MS = 5_000;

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
      'Fix the other problems, then start it. If it stops again, the end of its log says why: "sudo journalctl -u phr-node".',
    );
  const { status } = answer;
  if (self === undefined) {
    const text = `${status.name} answers on port ${port}, but cannot be identified without the key`;
    return { diagnostic: { part: 'api', state: 'skipped', text } };
  }
  if (status.node === self)
    return { diagnostic: okDiagnostic('api', `the node answers on port ${port}`), status };
  return unanswered(
    `another node answers on port ${port}: ${status.name}`,
    'Give each node on this machine its own ports.',
  );
}

/** Checks that each port the node needs is free or already in use by it. */
export async function diagnosePorts(config: Config, isRunning: boolean): Promise<Diagnostic[]> {
  const forPeers = config.listen.map(parseListenAddress).filter((address) => address !== undefined);
  const wanted = [
    ...forPeers,
    config.api,
    ...(config.monitor === undefined ? [] : [config.monitor]),
    ...(config.api.tls === undefined ? [] : [config.api.tls]),
  ];
  if (isRunning)
    return [
      okDiagnostic(
        'ports',
        `${wanted.map(({ port }) => port).join(', ')} configured; a change needs a restart`,
      ),
    ];
  if (lockHolderPid(config.dataDir) !== undefined)
    return [{ part: 'ports', state: 'skipped', text: 'its ports are in use by a running node' }];
  return Promise.all(
    wanted.map(async ({ host, port }, i): Promise<Diagnostic> => {
      // A listener for peers takes one address family, so that two can share a port.
      const code = await bindFault(host, port, i < forPeers.length && isIPv6(host));
      if (code === undefined) return okDiagnostic('ports', `${port} is free`);
      if (code === 'EACCES' && port <= PRIVILEGED_PORT_MAX)
        return {
          part: 'ports',
          state: 'skipped',
          text: `${port} needs a privilege, which the unit from "phr setup" grants`,
        };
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
};

function bindFault(host: string, port: number, ipv6Only: boolean): Promise<string | undefined> {
  return new Promise((done) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => done(error.code ?? 'unknown'));
    server.listen({ host, port, ipv6Only, exclusive: true }, () => server.close(() => done(undefined)));
  });
}

/** Checks that the dashboard's host names resolve to this node. */
export async function diagnoseDashboard(config: Config, self: string): Promise<Diagnostic[]> {
  const { port, publicOrigin, behindProxy } = config.api;
  const local = await diagnoseAddress(self, localApiUrl(config), `${config.name}.localhost:${port}`);
  const probed = probedOrigin(config);
  if (probed !== undefined) return [...local, ...(await diagnoseAddress(self, probed))];
  if (publicOrigin !== undefined)
    return [...local, { part: 'pages', state: 'skipped', text: `this node does not watch ${publicOrigin}` }];
  if (!behindProxy) return local;
  return [
    ...local,
    failed(
      'pages',
      'the node is behind a proxy, but does not know its public name',
      'Set api.publicOrigin to https://<that name>; until then browsers get 421.',
    ),
  ];
}

async function diagnoseAddress(node: string, origin: string, host?: string): Promise<Diagnostic[]> {
  const name = host === undefined ? origin : `http://${host}`;
  const signal = AbortSignal.timeout(PAGES_TIMEOUT_MS);
  const { fault, warning, certificate } = await visitPages({ origin, node, signal, ...(host && { host }) });
  const found: Diagnostic[] = [];
  if (fault !== undefined) {
    const [text, mend] = describePagesFault(fault);
    found.push(failed('pages', `${name} ${text}`, mend));
  }
  if (warning !== undefined) {
    const [text, mend] = describePagesFault(warning);
    found.push({ part: 'pages', state: 'warning', text: `${name} ${text}`, mend });
  }
  const expiry = certificate && describeCertificateExpiry(certificate);
  if (expiry?.isGood === false)
    found.push(failed('pages', `the certificate at ${name} ${expiry.text}`, expiry.mend));
  return found.length > 0 ? found : [okDiagnostic('pages', `${name} leads to this node`)];
}

export function diagnoseTrustedNetworks({ api }: Config): Diagnostic[] {
  if (api.publicOrigin === undefined || api.trustedNetworks !== undefined) return [];
  const text = 'new browsers behind one address share its small limit on passphrase checks';
  const mend = "List your institution's addresses in api.trustedNetworks, or set it to [] if there are none.";
  return [{ part: 'pages', state: 'warning', text, mend }];
}
