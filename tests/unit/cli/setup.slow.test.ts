import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { loadConfig, staffSettings } from '#node/config';
import { readNodeKeyFile } from '../../../node/node-key.ts';
import { nginxSite } from '../../../cli/commands/setup/nginx-site.ts';
import { systemdUnits } from '../../../cli/commands/setup/systemd-units.ts';
import { tlsFiles } from '../tls-files.ts';
import { phr } from './run-phr.ts';

const TLS = `${tlsFiles()}/`;
const PASSPHRASE = 'seven quiet lanterns above';
/** A folder with Anna's keys and a passphrase file. */
let brought: string;
let cwd: string;
beforeAll(async () => {
  brought = mkdtempSync(join(tmpdir(), 'phr-brought-'));
  writeFileSync(join(brought, 'passphrase'), `${PASSPHRASE}\n`);
  const words = ['--passphrase-file', 'passphrase', '--out', 'anna.keystore', '--public', 'anna.json'];
  expect(await phr(['keys', ...words], { cwd: brought })).toMatchObject({ code: 0 });
  return () => rmSync(brought, { recursive: true, force: true });
});
beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'phr-setup-'));
  cpSync(brought, cwd, { recursive: true });
});
afterEach(() => rmSync(cwd, { recursive: true, force: true }));

const FLAGS = [
  'setup',
  '--name',
  'north',
  '--dir',
  'node',
  '--announce',
  'phr.north.example',
  '--administrator',
  'anna.json',
  '--passphrase-file',
  'passphrase',
];

describe('phr setup', () => {
  it('creates a node non-interactively when all flags are given, and never overwrites it', async () => {
    const origin = 'https://phr.hospital.example';
    const { code, out, err } = await phr([...FLAGS, '--public-origin', origin], { cwd });
    expect([code, err]).toEqual([0, '']);
    const node = join(cwd, 'node');
    expect(loadConfig(join(node, 'config.json')).api).toMatchObject({
      behindProxy: true,
      publicOrigin: origin,
    });
    expect(loadConfig(join(node, 'config.json')).staff).toEqual({ secondFactor: true, logSignIns: true });
    expect(out).toContain('Tell staff to add a passkey');
    expect(readNodeKeyFile(join(node, 'node.key')).root).toHaveLength(32);
    const entry = JSON.parse(readFileSync(join(node, 'institution.json'), 'utf8')) as Record<string, unknown>;
    expect(entry).toMatchObject({ name: 'north', addresses: ['/dns4/phr.north.example/tcp/7400'] });
    expect(entry['administrators']).toHaveLength(2);
    expect(readFileSync(join(node, 'phr-node.service'), 'utf8')).toContain(`--config ${node}/config.json`);
    expect(readFileSync(join(node, 'phr-nginx.conf'), 'utf8')).toContain('server_name phr.hospital.example;');
    expect(out).toMatch(/recovery code.*fingerprint.*phr genesis.*phr doctor/s);

    const all = (): string[] => readdirSync(node).map((name) => readFileSync(join(node, name), 'utf8'));
    const before = all();
    expect(await phr(FLAGS, { cwd })).toMatchObject({ code: 2, out: '' });
    expect(all()).toEqual(before);
  });

  it('configures the certificate on the node itself, which then needs no proxy', async () => {
    const words = ['--public-origin', 'https://phr.hospital.example', '--tls'];
    const pair = (key: string) => [
      '--certificate',
      `${TLS}sound.pem`,
      '--certificate-key',
      `${TLS}${key}.key`,
    ];
    const wrong = await phr([...FLAGS, ...words, ...pair('expired')], { cwd });
    expect(wrong).toMatchObject({ code: 1, err: expect.stringContaining('does not match the certificate') });
    const { code, out } = await phr([...FLAGS, ...words, ...pair('sound')], { cwd });
    expect(code).toBe(0);
    expect(out).toContain('443');
    const { api } = loadConfig(join(cwd, 'node', 'config.json'));
    expect(api).toMatchObject({ behindProxy: false, tls: { certificate: `${TLS}sound.pem`, port: 443 } });
    expect(existsSync(join(cwd, 'node', 'phr-nginx.conf'))).toBe(false);
    expect(readFileSync(join(cwd, 'node', 'phr-node.service'), 'utf8')).toContain('AmbientCapabilities');
  });

  it('prompts for missing flags, and asks again after an invalid answer', async () => {
    const answers = [
      'North Clinic',
      'north',
      '',
      '203.0.113.7',
      'phr.example',
      '',
      'node/copies',
      '',
      'absent.json',
      'anna.json',
      '',
      PASSPHRASE,
      PASSPHRASE,
      'perhaps',
      'No',
    ];
    const asked: string[] = [];
    const ask = (question: string): Promise<string> => {
      asked.push(question);
      return Promise.resolve(answers.shift() ?? expect.unreachable(question));
    };
    const askSecret = (question: string): Promise<string> => {
      expect(answers[0]).toBe(PASSPHRASE);
      return ask(question);
    };
    const { code, out, err } = await phr(['setup'], { cwd, ask, askSecret });
    expect(code).toBe(0);
    expect(answers).toEqual([]);
    expect(asked.every((question) => !question.includes('\n'))).toBe(true);
    expect(err).toMatch(/DNS label.*https:\/\/host.*another disk.*entry-unreadable: \S+absent\.json/s);
    expect(out + err + asked.join()).not.toContain(PASSPHRASE);
    expect(readFileSync(join(cwd, 'node', 'institution.json'), 'utf8')).toContain(
      '/ip4/203.0.113.7/tcp/7400',
    );
    expect(existsSync(join(cwd, 'node', 'phr-nginx.conf'))).toBe(false);
    // Without a host name, the second factor is only announced.
    expect(staffSettings(loadConfig(join(cwd, 'node', 'config.json')))).toEqual({
      secondFactor: 'announce',
      logSignIns: false,
    });
    expect(out).toContain('A passphrase alone will open a staff account');
  });

  it.each([
    [['--public-origin', 'https://phr.example', '--no-second-factor', '--no-log-sign-ins'], false, false],
    [['--public-origin', 'https://192.0.2.7'], 'announce', true],
    [['--second-factor', '--log-sign-ins'], true, true],
  ])('with %j, sets the second factor to %s', async (words, secondFactor, logSignIns) => {
    expect(await phr([...FLAGS, ...words], { cwd })).toMatchObject({ code: 0 });
    expect(staffSettings(loadConfig(join(cwd, 'node', 'config.json')))).toEqual({ secondFactor, logSignIns });
  });

  it("recommends the node's own TLS, and asks for the institution's addresses", async () => {
    const answers = ['https://phr.hospital.example', '', 'wards', '198.51.100.7, 10.0.0.0/8', '', '', ''];
    const ask = async (question: string) => answers.shift() ?? expect.unreachable(question);
    const pair = ['--certificate', `${TLS}sound.pem`, '--certificate-key', `${TLS}sound.key`];
    expect(await phr([...FLAGS, ...pair], { cwd, ask })).toMatchObject({ code: 0 });
    expect(loadConfig(join(cwd, 'node', 'config.json')).api).toMatchObject({
      behindProxy: false,
      tls: { port: 443 },
      trustedNetworks: ['198.51.100.7', '10.0.0.0/8'],
    });
  });

  it('adds the services that an existing node lacks, and keeps a unit that its operator edited', async () => {
    await phr(
      ['init', '--name', 'north', '--dir', 'node', '--announce', 'phr.north.example', '--api-port', '7411'],
      { cwd },
    );
    const read = (name: string): string => readFileSync(join(cwd, 'node', name), 'utf8');
    writeFileSync(join(cwd, 'node', 'phr-node.service'), 'edited');
    const words = ['setup', '--config', 'node/config.json', '--backup', '/mnt/safe'];
    expect(await phr([...words, '--name', 'east'], { cwd })).toMatchObject({ code: 2, out: '' });
    const { code, out } = await phr(words, { cwd });
    expect([code, read('phr-node.service')]).toEqual([0, 'edited']);
    expect(out).toMatch(/phr-node.service was kept.*Mount .* at \/mnt\/safe.*--now phr-node phr-backup"/s);
    expect(read('phr-backup.service')).toContain(`run --backup /mnt/safe --config ${cwd}/node/config.json`);
    expect(read('phr-prometheus.yml')).toContain('127.0.0.1:7412');
    expect(read('phr-prometheus.yml')).not.toContain('member');
    const named = [
      ...`${out}${read('phr-prometheus.yml')}`.matchAll(/\/[^\s"]+(?:alerts.yml|grafana.json|RECOVERY.md)/g),
    ];
    expect(named.map(([file]) => existsSync(file))).toEqual([true, true, true]);
  });

  it.each([
    ['backups in the folder of the node', [...FLAGS, '--backup', 'node/backup'], /--backup: .*another disk/],
    ['no name', FLAGS.filter((word) => word !== '--name' && word !== 'north'), /--name is missing/],
    ['TLS without an origin', [...FLAGS, '--tls'], /--tls needs --public-origin/],
    ['one administrator', FLAGS.slice(0, -2), /two administrators/],
    ['one administrator twice', [...FLAGS.slice(0, -2), '--administrator', 'anna.json'], /named twice/],
    ['a name as a trusted network', [...FLAGS, '--trusted-network', 'wards'], /--trusted-network: /],
    ['one port for two services', [...FLAGS, '--port', '7402'], /--port 7402 is also/],
    ['an origin without TLS', [...FLAGS, '--public-origin', 'http://x.example'], /--public-origin: .*https/],
    [
      'a certificate path with configuration syntax',
      [...FLAGS, '--certificate', 'x; }'],
      /certificate paths/,
    ],
  ])('creates nothing with %s', async (_, words, issue) => {
    expect(await phr(words, { cwd })).toMatchObject({ code: 2, err: expect.stringMatching(issue) as string });
    expect(existsSync(join(cwd, 'node'))).toBe(false);
  });
});

describe('the service files', () => {
  it('quotes folders with spaces and special characters, and allows access to programs in a home directory', () => {
    const directory = '/srv/our node 100%';
    const init = {
      program: ['/usr/bin/node', '/opt/phr'],
      configFile: `${directory}/config.json`,
      files: [],
      directories: [directory],
      backupDirectory: '/mnt/our backups',
      user: 'phr',
      hasPrivilegedPort: false,
    };
    const { 'phr-node.service': unit, 'phr-backup.service': backup } = systemdUnits(init);
    expect(backup).toContain(' run --backup "/mnt/our backups" --config ');
    expect(unit).toContain(' /opt/phr start --config "/srv/our node 100%%/config.json"\n');
    expect(unit).toContain('ReadWritePaths="/srv/our node 100%%"\n');
    expect(unit).toContain('SystemCallErrorNumber=EPERM');
    expect(unit).toContain('ProtectHome=yes');
    expect(
      systemdUnits({ ...init, directories: [['', 'home', 'phr'].join('/')] })['phr-node.service'],
    ).toContain('ProtectHome=read-only');
  });

  it('forwards the host name with its port, as browsers send it', () => {
    const files = { apiPort: 7401, streamsMax: 4000, certificate: '/c.pem', certificateKey: '/k.pem' };
    const site = nginxSite({ publicOrigin: 'https://phr.example:8443', ...files });
    expect(site).toContain('worker_connections 16000;');
    expect(site).toContain('listen 8443 ssl');
    expect(site).toContain('proxy_set_header Host $host:8443;');
    expect(nginxSite({ publicOrigin: 'https://phr.example', ...files })).toContain('Host $host;');
  });
});

it.each(['anna.keystore', 'new', 'absent/new.json'])(
  'phr keys changes nothing with --public %s',
  async (file) => {
    const all = () => readdirSync(cwd).map((name) => readFileSync(join(cwd, name), 'hex'));
    const before = all();
    const { code } = await phr(
      ['keys', '--passphrase-file', 'passphrase', '--out', 'new', '--public', file],
      { cwd },
    );
    expect(code).not.toBe(0);
    expect(all()).toEqual(before);
  },
);

async function initConfig(words: string) {
  await phr(`init --name north --dir node ${words}`.split(' '), { cwd });
  return loadConfig(join(cwd, 'node', 'config.json'));
}

it('a new node serves TLS on the port of its public origin', async () => {
  const pair = `--certificate ${TLS}sound.pem --certificate-key ${TLS}sound.key`;
  const { api } = await initConfig(`--announce a.example --public-origin https://a.example:8443 ${pair}`);
  expect(api.tls?.port).toBe(8443);
});

it('a new node listens on IPv6 if it announces it', async () => {
  expect((await initConfig('--announce 2001:db8::7')).listen).toContain('/ip6/::/tcp/7400');
});

async function siteFor(host: string, ...words: string[]): Promise<string> {
  const api = { host, port: 7401, behindProxy: true, publicOrigin: 'https://a.example' };
  writeFileSync(
    join(cwd, 'config.json'),
    JSON.stringify({ name: 'north', listen: ['/ip4/0.0.0.0/tcp/7400'], api }),
  );
  await phr(['setup', '--config', 'config.json', ...words], { cwd });
  return readFileSync(join(cwd, 'phr-nginx.conf'), 'utf8');
}

it('the nginx site finds a certificate that was named by a relative path', async () => {
  expect(await siteFor('127.0.0.1', '--certificate', 'chain.pem')).toContain(join(cwd, 'chain.pem'));
});

it('the nginx site forwards to the address at which the API listens', async () => {
  expect(await siteFor('::1')).toContain('proxy_pass http://[::1]:7401;');
});

it('the advised commands work in a folder whose name has a space', async () => {
  await initConfig('--announce a.example');
  cpSync(join(cwd, 'node'), join(cwd, 'our node'), { recursive: true });
  const { out } = await phr(['setup', '--config', 'our node/config.json'], { cwd });
  expect(out).toContain(`--config '${cwd}/our node/config.json'`);
});

it('the unit lets a node listen for other nodes on port 443', async () => {
  await initConfig('--announce a.example --listen /ip4/0.0.0.0/tcp/443');
  await phr(['setup', '--config', 'node/config.json'], { cwd });
  expect(readFileSync(join(cwd, 'node', 'phr-node.service'), 'utf8')).toContain('AmbientCapabilities');
});
