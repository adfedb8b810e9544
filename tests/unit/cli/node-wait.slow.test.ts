import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { runCli } from '#cli';
import { HL7_SERVER_OPTIONS, writeServerFolder } from '../../support/servers.ts';
import { WAIT_MS } from '../../tier.ts';
import { serveNode } from '../servers/fhir/serve-node.ts';
import { openRegion } from '../sdk/support/region.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const WAIT = { timeout: WAIT_MS };
const SERVERS = {
  fhir: [['fhir'], HL7_SERVER_OPTIONS],
  gateway: [['gateway', 'serve'], { data: 'data', port: 0, 'public-url': 'http://127.0.0.1' }],
} as const;

let region: Awaited<ReturnType<typeof openRegion>>;
let root: Uint8Array;
let node: string;
let state: 'up' | 'silent' | 'behind a proxy';

beforeAll(async () => {
  region = await openRegion();
  const { keys, account } = await region.join('server', 'staff', 0);
  await account.addRecoveryCode();
  region.network.gateway.configure(keys.id);
  vi.setSystemTime(region.network.timeMs);
  const { server } = await serveNode(region.network);
  const front = createServer((request, response) => {
    if (state === 'up') server.emit('request', request, response);
    else if (state === 'silent') response.destroy();
    else response.writeHead(502).end('Bad Gateway');
  });
  await once(front.listen(0, '127.0.0.1'), 'listening');
  [root, node] = [keys.root, `http://127.0.0.1:${front.address().port}`];
  return () => {
    vi.useRealTimers();
    for (const one of [server, front]) one.close().closeAllConnections();
  };
});

function start(kind: keyof typeof SERVERS, accountRoot = root) {
  const [[words, options], ended, said] = [SERVERS[kind], new AbortController(), { out: '', err: '' }];
  const file = writeServerFolder(join(scratchDirectory(), kind), region.network.genesisBytes, accountRoot, {
    ...options,
    node,
    'metrics-port': 0,
  });
  const [out, err] = ['out', 'err'].map((name) => (text: string) => void (said[name] += text));
  const exit = runCli([...words, '--options', file], { out, err, cwd: '/', signal: ended.signal });
  const stop = () => {
    ended.abort();
    return exit;
  };
  onTestFinished(stop);
  return { said, exit, stop };
}

const monitor = (line: string, path: string) =>
  fetch(`http://127.0.0.1:${JSON.parse(line).metricsPort}/${path}`);

it.each([
  ['fhir', 'silent'],
  ['gateway', 'behind a proxy'],
] as const)(
  'the %s server waits for a dead node that is %s, says so, and then starts',
  async (kind, outage) => {
    state = outage;
    const { said } = start(kind);
    await expect.poll(() => said.err, WAIT).toContain('waiting-for-node');
    const ready = await monitor(said.err, 'readyz');
    expect([ready.status, await ready.text()]).toEqual([
      503,
      expect.stringContaining('waiting for its node'),
    ]);
    expect(await (await monitor(said.err, 'metrics')).text()).toContain(`\nphr_${kind}_waiting 1`);
    state = 'up';
    await expect.poll(() => said.out, WAIT).toContain('started');
    expect(await (await monitor(said.out, 'metrics')).text()).toContain(`\nphr_${kind}_waiting 0`);
  },
);

it('a server that is stopped while it waits exits without an error', async () => {
  state = 'silent';
  const { said, stop } = start('fhir');
  await expect.poll(() => said.err, WAIT).toContain('waiting-for-node');
  expect(await stop()).toBe(0);
});

it('a server does not wait if its account is the obstacle', async () => {
  state = 'up';
  const { said, exit } = start('gateway', region.gp.keys.root);
  expect([await exit, said.err]).toEqual([1, expect.not.stringContaining('waiting-for-node')]);
});
