import { exec, execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runCli } from '#cli';
import { toHex, wrapRoot } from '#crypto';
import { DESK_SYSTEM } from '#client/sdk';
import { phr } from '../../cli/run-phr.ts';
import { adt, hl7Time, pid, potassium } from '../hl7/messages.ts';
import { openRegion } from '../../sdk/support/region.ts';
import { startMockSource } from './exchange/mock-source.ts';
import { serveNode } from './serve-node.ts';
import { person, result } from './ward.ts';

const cwd = mkdtempSync(join(tmpdir(), 'phr-fhir-'));
let region: Awaited<ReturnType<typeof openRegion>>;
let node: Awaited<ReturnType<typeof serveNode>>;

beforeAll(async () => {
  region = await openRegion();
  const { network, gp, practice } = region;
  const profile = { family: 'Lind', given: 'Ann', birthDate: '2020-02-02', number: 'Ann' };
  await gp.cards.enrol({ profile, team: practice, emergency: false });
  node = await serveNode(network);
  const passphrase = 'the passphrase of a test';
  const files = {
    genesis: network.genesisBytes,
    passphrase,
    keystore: await wrapRoot({ root: gp.keys.root, passphrase }),
  };
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(cwd, name), content, { mode: 0o600 });
});
afterAll(() => {
  node.server.close().closeAllConnections();
  rmSync(cwd, { recursive: true });
});

/** Runs `phr fhir` as the practice's doctor. */
async function serve(flags = '') {
  const stop = new AbortController();
  const started = Promise.withResolvers<string>();
  const log: string[] = [];
  const line = `fhir --node ${node.url} --genesis genesis --keystore keystore --passphrase-file passphrase --port 0 --number-system ${DESK_SYSTEM} ${flags}`;
  const io = {
    cwd,
    stateDir: join(cwd, 'state'),
    signal: stop.signal,
    out: started.resolve,
    err: (text: string) => void log.push(text),
  };
  const ended = runCli(line.trim().split(' '), io, () =>
    Promise.reject(new Error('no node in this test')),
  ).finally(() => started.reject(new Error(log.join(''))));
  const { url, token, hl7, metricsPort } = JSON.parse(await started.promise) as Record<
    'url' | 'token' | 'hl7' | 'metricsPort',
    string
  >;
  return {
    url,
    hl7,
    metricsPort,
    call: async (path: string, init: RequestInit = {}): Promise<unknown> =>
      (await fetch(`${url}/${path}`, { ...init, headers: { authorization: `Bearer ${token}` } })).json(),
    async [Symbol.asyncDispose]() {
      stop.abort();
      await ended;
    },
  };
}

it.each(['', '--index index'])(
  'keeps shared resources across a restart in the default directory of "%s"',
  async (flags) => {
    const { chainId, keys } = region.gp;
    const directory = join(
      cwd,
      flags === '' ? `state/fhir/${toHex(chainId).slice(0, 16)}/${toHex(keys.id)}` : 'index/shared',
    );
    const doctor = { resourceType: 'Practitioner', id: 'd', name: [{ family: 'Osei' }] };
    expect(existsSync(directory)).toBe(false);
    {
      await using first = await serve(flags);
      await first.call('Practitioner/d', { method: 'PUT', body: JSON.stringify(doctor) });
    }
    expect(readdirSync(directory)).toHaveLength(1);
    await using second = await serve(flags);
    expect(await second.call('Practitioner/d')).toMatchObject(doctor);
  },
);

it('names a subscriptions file that it cannot parse', async () => {
  await expect(serve('--subscriptions passphrase')).rejects.toThrow('--subscriptions is');
});

it("pulls a Group's export as a registered client of our server", async () => {
  const jwks: unknown = JSON.parse((await phr(['pull', 'key', 'key.pem'], { cwd })).out);
  writeFileSync(
    join(cwd, 'clients'),
    JSON.stringify([{ client_id: 'puller', scope: 'system/*.cruds', jwks }]),
  );
  await using server = await serve('--index pulled --clients clients');
  const source = await startMockSource();
  source.publish([
    person('Ann', { id: 'a', identifier: [{ system: DESK_SYSTEM, value: 'Ann' }] }),
    result('Patient/a', 'Pulled', { id: 'r' }),
  ]);
  const pull = (flags: string) =>
    phr(`pull from ${source.origin} --state pull --key key.pem --to ${server.url} ${flags}`.split(' '), {
      cwd,
    });
  expect((await pull('--group Group/ward-4 --to-client-id puller')).err).toContain('without "Group/"');
  expect((await pull('--group ward-4 --to-client-id unknown')).err).toContain('invalid_client');
  expect(await pull('--group ward-4 --to-client-id puller')).toMatchObject({ code: 0 });
  expect(source.requests[0]?.url.pathname).toBe('/Group/ward-4/$export');
  expect(source.requests.filter(({ token }) => token !== undefined)).toEqual([]);
  expect(await server.call('Observation?code:text=Pulled')).toMatchObject({ total: 1 });
  expect((await pull('--group ward-5 --to-client-id puller')).err).toContain('another pull');
});

it('files a result that arrives after discharge, and pages staff without identifying data about an unknown patient on a live ward', async () => {
  const pager = await startMockSource();
  const paged = Promise.withResolvers<unknown>();
  pager.faults.set('/page', [(response) => paged.resolve(json(response.req).finally(() => response.end()))]);
  await using server = await serve(
    `--index fed --hl7-port 0 --hl7-inbox inbox --hl7-zone UTC --hl7-authority EAST=${DESK_SYSTEM} --hl7-ward *=${toHex(region.practice)} --hl7-alert-url ${pager.origin}/page`,
  );
  const send = async (message: string): Promise<void> => {
    const socket = connect(Number(server.hl7.split(':')[1]), '127.0.0.1');
    socket.write(`\v${message}\u001C\r`);
    expect(String(await once(socket, 'data'))).toContain('MSA|AA');
    socket.destroy();
  };
  const found = async (search: string) =>
    await expect.poll(() => server.call(search)).toMatchObject({ total: 1 });
  await send(potassium(8, 'F', '7', { 7: hl7Time(Date.now()) }, pid('Zed')));
  await send(adt(1, 'A03'));
  await found('Encounter?patient.identifier=Ann&status=finished');
  await send(potassium(9, 'F', '4'));
  await found('Observation?patient.identifier=Ann&code=2823-3');
  expect(await paged.promise).toEqual({
    text: `Held HL7 messages with an urgent result that is on no worklist: 1. Review them now: ${server.url}/staff/hl7`,
  });
});

it.skipIf(spawnSync('openssl', ['version']).status !== 0)(
  'accepts MLLP over TLS from the command in HL7.md, and only with a certificate from the named authority',
  async () => {
    const issue = (name: string, more = ''): void => {
      const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`;
      const line = `req -x509 ${key} -out ${name}.pem -days 1 -subj /CN=${name} ${more}`;
      execFileSync('openssl', line.trim().split(' '), { cwd, stdio: 'ignore' });
    };
    for (const name of ['server-ca', 'senders-ca', 'outsider']) issue(name);
    issue('server', '-CA server-ca.pem -CAkey server-ca.key');
    issue('sender', '-CA senders-ca.pem -CAkey senders-ca.key');
    const listener = '--hl7-port 0 --hl7-inbox tls-inbox --hl7-zone UTC --metrics-port 0';
    const tls = '--hl7-tls-cert server.pem --hl7-tls-key server.key --hl7-tls-ca';
    await expect(serve(`${listener} ${tls} passphrase`)).rejects.toThrow('PEM certificates');
    await using server = await serve(`${listener} ${tls} senders-ca.pem`);

    const root = join(import.meta.dirname, '../../../..');
    const [shown = ''] = /^\(printf[^`]+/m.exec(readFileSync(join(root, 'docs/HL7.md'), 'utf8')) ?? [];
    const command = shown.replace('examples/', `${root}/examples/`).replace(/records\.\S+/, server.hl7);
    const answers = await Promise.all(
      [command, command.replaceAll('sender.', 'outsider.'), command.replace(/-cert \S+ -key \S+/, '')].map(
        async (line) => (await promisify(exec)(line, { cwd })).stdout.includes('MSA|AA'),
      ),
    );
    expect(answers).toEqual([true, false, false]);
    const metrics = await (await fetch(`http://127.0.0.1:${server.metricsPort}/metrics`)).text();
    expect(metrics).toContain('phr_hl7_messages_total{outcome="accepted"} 1\n');
    expect(metrics).toContain('phr_hl7_connections_dropped_total{reason="tls"} 2\n');
  },
);
