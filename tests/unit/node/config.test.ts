import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  ConfigError,
  loadConfig,
  parseConfig,
  parseListenAddress,
  requireSameNetworkKind,
} from '#node/config';

const sound = { name: 'north', listen: ['/ip4/10.0.0.1/tcp/7400'], api: { port: 7401 } };
const PAIR = { certificate: 'tls.pem', key: 'tls.key' };
const issuesOf = (value: unknown): readonly string[] => {
  try {
    parseConfig(value, '/etc/phr');
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.issues;
    throw error;
  }
};
const directories: string[] = [];
afterEach(() => {
  vi.unstubAllEnvs();
  for (const directory of directories.splice(0)) rmSync(directory, { recursive: true, force: true });
});
function fileOf(text: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'phr-config-'));
  directories.push(directory);
  const file = join(directory, 'config.json');
  writeFileSync(file, text);
  return file;
}

describe('config', () => {
  it('fills in defaults, resolves paths against the file and is deeply frozen', () => {
    const config = parseConfig(sound, '/etc/phr');
    expect(config).toEqual({
      ...sound,
      dataDir: '/etc/phr/data',
      genesisFile: '/etc/phr/genesis.cbor',
      nodeKeyFile: '/etc/phr/node.key',
      api: { host: '127.0.0.1', port: 7401, behindProxy: false, streamsMax: 4000 },
      peers: [],
      limits: config.limits,
      devnet: false,
      logLevel: 'info',
    });
    expect([config, config.api, config.limits, config.listen].every(Object.isFrozen)).toBe(true);
  });

  it('accepts a mail server on the IPv6 loopback', () => {
    expect(
      issuesOf({ ...sound, mail: { host: '::1', security: 'none', from: 'phr@north.example' } }),
    ).toEqual([]);
  });

  it('refuses unknown keys at every depth, and names them', () => {
    expect(issuesOf({ ...sound, dataDirectory: 'x' }).join()).toMatch(/dataDirectory/);
    expect(issuesOf({ ...sound, api: { port: 7401, hots: '::1' } }).join()).toMatch(/api.*hots/);
    expect(issuesOf({ ...sound, limits: { everything: 1 } }).join()).toMatch(/limits.*everything/);
  });

  it.each([
    ['no name', { ...sound, name: undefined }, /name/],
    ['a name that is not a DNS label', { ...sound, name: 'North Clinic' }, /DNS label/],
    ['no listen address', { ...sound, listen: [] }, /listen/],
    ['an address that is not a multiaddr', { ...sound, listen: ['10.0.0.1:7400'] }, /listen\.0/],
    [
      'an origin with port 443',
      { ...sound, api: { port: 7401, publicOrigin: 'https://a.example:443' } },
      /:443/,
    ],
    ['a port beyond 65535', { ...sound, api: { port: 65_536 } }, /api\.port/],
    [
      'an open API without a proxy in front',
      { ...sound, api: { port: 7401, host: '0.0.0.0' } },
      /behindProxy/,
    ],
    [
      'a public origin without a proxy',
      { ...sound, api: { port: 7401, publicOrigin: 'https://phr.hospital.example' } },
      /behindProxy/,
    ],
    ...[
      'http://phr.hospital.example',
      'https://phr.hospital.example/',
      'https://phr.hospital.example:443',
      'x',
    ].map((publicOrigin): [string, object, RegExp] => [
      `the public origin ${publicOrigin}`,
      { ...sound, api: { port: 7401, behindProxy: true, publicOrigin } },
      /publicOrigin.*https:\/\/host/,
    ]),
    [
      'TLS without a public origin',
      { ...sound, api: { port: 7401, tls: PAIR } },
      /publicOrigin: is required with tls/,
    ],
    [
      'TLS on the same port as the API',
      { ...sound, api: { port: 7401, publicOrigin: 'https://x.example', tls: { ...PAIR, port: 7401 } } },
      /tls\.port/,
    ],
    ['the same port for peers and the API', { ...sound, api: { port: 7400 } }, /listen port/],
    [
      'a duplicate listen address',
      { ...sound, listen: ['/ip4/10.0.0.1/tcp/7400', '/ip4/10.0.0.1/tcp/7400'] },
      /twice/,
    ],
    ['a devnet that listens on a non-loopback address', { ...sound, devnet: true }, /loopback/],
  ])('refuses %s', (_, value, issue) => {
    expect(issuesOf(value).join('; ')).toMatch(issue);
  });

  it('accepts exact application origins', () => {
    const allowedOrigins = [
      'https://app.example',
      'https://app.example:8443',
      'http://localhost:5173',
      'http://127.0.0.2:3000',
      'http://[::1]',
    ];
    expect(issuesOf({ ...sound, api: { port: 7401, allowedOrigins } })).toEqual([]);
  });

  it.each([
    '*',
    'null',
    'https://*.example',
    'app.example',
    'https://app.example/',
    'https://App.example',
    'https://app.example:443',
    'http://app.example',
    'http://localhost.example',
    'http://127.0.0.1.example',
  ])('refuses %s as an allowed origin', (origin) => {
    expect(issuesOf({ ...sound, api: { port: 7401, allowedOrigins: [origin] } })).toEqual([
      expect.stringMatching(/^api\.allowedOrigins\.0: expected an exact origin/),
    ]);
  });

  it('accepts a public API behind a proxy, and a devnet on loopback', () => {
    expect(issuesOf({ ...sound, api: { port: 7401, host: '0.0.0.0', behindProxy: true } })).toEqual([]);
    const trusting = (...trustedNetworks: string[]) =>
      issuesOf({ ...sound, api: { port: 7401, trustedNetworks } });
    expect(trusting('198.51.100.7', '10.0.0.0/8', '2001:db8::/32', '::1')).toEqual([]);
    expect(trusting('10.0.0.0/33', 'hospital.example')).toHaveLength(2);
    const api = { port: 7401, behindProxy: true, publicOrigin: 'https://phr.hospital.example:8443' };
    expect(parseConfig({ ...sound, api }, '/etc/phr').api.publicOrigin).toBe(api.publicOrigin);
    expect(
      issuesOf({ ...sound, devnet: true, listen: ['/ip4/127.0.0.1/tcp/7400', '/ip6/::1/tcp/7400'] }),
    ).toEqual([]);
  });

  it('accepts a certificate instead of a proxy, with paths relative to the file', () => {
    const api = { port: 7401, publicOrigin: 'https://phr.hospital.example', tls: PAIR };
    expect(parseConfig({ ...sound, api }, '/etc/phr').api).toMatchObject({
      host: '127.0.0.1',
      tls: { certificate: '/etc/phr/tls.pem', key: '/etc/phr/tls.key', host: '0.0.0.0', port: 443 },
    });
  });

  it('accepts a mail server with TLS, or a local one without it', () => {
    const mail = { host: 'mail.north.example', from: 'phr@north.example' };
    const signIn = { user: 'phr', passwordFile: 'mail.password' };
    expect(parseConfig({ ...sound, mail: { ...mail, ...signIn } }, '/etc/phr').mail).toEqual({
      ...mail,
      ...signIn,
      port: 587,
      security: 'starttls',
      passwordFile: '/etc/phr/mail.password',
    });
    expect(issuesOf({ ...sound, mail: { ...mail, host: '127.0.0.1', security: 'none' } })).toEqual([]);
    expect(issuesOf({ ...sound, mail: { ...mail, security: 'none' } }).join()).toMatch(/mail\.security/);
    expect(issuesOf({ ...sound, mail: { ...mail, user: 'phr' } }).join()).toMatch(/mail\.user/);
    expect(issuesOf({ ...sound, mail: { ...mail, from: 'a@b.example\r\nBcc: c@d.example' } }).join()).toMatch(
      /mail\.from/,
    );
  });

  it('distinguishes a missing, malformed or oversized file from an invalid one', () => {
    const codeOf = (file: string): unknown => {
      try {
        return loadConfig(file);
      } catch (error) {
        return error instanceof ConfigError ? error.code : error;
      }
    };
    expect(codeOf('/absent/config.json')).toBe('config-unreadable');
    expect(codeOf(fileOf('{'))).toBe('config-malformed');
    expect(codeOf(fileOf(`"${'x'.repeat(70_000)}"`))).toBe('config-malformed');
    expect(() => loadConfig(fileOf(JSON.stringify(sound).padEnd(70_000)))).toThrow('longer than');
    expect(codeOf(fileOf('{}'))).toBe('config-invalid');
    expect(loadConfig(fileOf(JSON.stringify(sound)))).toMatchObject({ name: 'north' });
  });

  it('accepts valid listen addresses and rejects any other text', () => {
    expect(parseListenAddress('/ip4/127.0.0.1/tcp/1')).toEqual({ host: '127.0.0.1', port: 1 });
    for (const text of [
      '/ip4/::1/tcp/1',
      '/ip4/127.0.0.1/udp/1',
      '/ip4/127.0.0.1/tcp/01',
      '/ip4/1.2.3.4/tcp/70000',
      'ip4/1.2.3.4/tcp/1',
      '/ip4/1.2.3.4/tcp/1/ws',
    ]) {
      expect(parseListenAddress(text), text).toBeUndefined();
    }
  });

  it('refuses development keys and genesis in a real network, and real ones in a development network', () => {
    const real = parseConfig(sound, '/');
    const devnet = parseConfig({ ...sound, devnet: true, listen: ['/ip4/127.0.0.1/tcp/7400'] }, '/');
    expect(() => requireSameNetworkKind(real, { genesis: false, nodeKey: false })).not.toThrow();
    expect(() => requireSameNetworkKind(devnet, { genesis: true, nodeKey: true })).not.toThrow();
    for (const [config, found] of [
      [real, { genesis: true, nodeKey: false }],
      [real, { genesis: false, nodeKey: true }],
      [devnet, { genesis: false, nodeKey: true }],
      [devnet, { genesis: true, nodeKey: false }],
    ] as const) {
      expect(() => requireSameNetworkKind(config, found)).toThrow(
        expect.objectContaining({ code: 'devnet-mismatch' }),
      );
    }
  });
});

describe('the environment', () => {
  it('overrides the file', () => {
    const file = fileOf(JSON.stringify({ ...sound, logLevel: 'warn' }));
    vi.stubEnv('PHR_API_PORT', '26401');
    vi.stubEnv('PHR_LISTEN', '/ip4/10.0.0.1/tcp/26400, /ip6/::1/tcp/26400');
    vi.stubEnv('PHR_MONITOR_PORT', '26402');
    vi.stubEnv('PHR_API_BEHIND_PROXY', 'true');
    vi.stubEnv('PHR_API_ALLOWED_ORIGINS', 'https://a.example, https://b.example');
    expect(loadConfig(file)).toMatchObject({
      api: { port: 26_401, behindProxy: true, allowedOrigins: ['https://a.example', 'https://b.example'] },
      listen: ['/ip4/10.0.0.1/tcp/26400', '/ip6/::1/tcp/26400'],
      monitor: { host: '127.0.0.1', port: 26_402 },
    });
  });

  it.each([
    ['PHR_API_PROT', '1', /PHR_API_PROT is not a setting; did you mean PHR_API_PORT/],
    ['PHR_LOGLEVEL', 'warn', /did you mean PHR_LOG_LEVEL/],
    ['PHR_API_PORT', 'soon', /api\.port \(PHR_API_PORT\)/],
    ['PHR_LISTEN', 'x', /listen\.0 \(PHR_LISTEN\)/],
  ])('refuses %s=%s and names the variable', (name, text, issue) => {
    const file = fileOf(JSON.stringify(sound));
    vi.stubEnv(name, text);
    expect(() => loadConfig(file)).toThrow(issue);
  });

  it.each(['PHR_HOME', 'PHR_NODE', 'PHR_USERS'])('ignores the unrelated variable %s', (name) => {
    vi.stubEnv(name, 'x');
    expect(loadConfig(fileOf(JSON.stringify(sound))).name).toBe('north');
  });

  it('accepts the container file’s variables, which expose the API to a proxy and enable the health check', () => {
    const text = readFileSync(new URL('../../../scripts/package/Containerfile', import.meta.url), 'utf8');
    const set = [...(/^ENV (.*)$/m.exec(text)?.[1] ?? '').matchAll(/(\w+)=(\S+)/g)];
    for (const [, name = '', value = ''] of set) vi.stubEnv(name, value);
    const { api, monitor } = loadConfig(fileOf(JSON.stringify(sound)));
    expect(api).toMatchObject({ host: '0.0.0.0', behindProxy: true });
    expect(text).toContain(`http://${monitor?.host}:${monitor?.port}/healthz`);
  });

  it('ignores the variables of a Kubernetes service named phr-api', () => {
    const file = fileOf(JSON.stringify(sound));
    const before = loadConfig(file);
    vi.stubEnv('PHR_API_PORT', 'tcp://192.0.2.1:80');
    for (const name of ['SERVICE_HOST', 'SERVICE_PORT_HTTP', 'PORT_80_TCP', 'PORT_80_TCP_ADDR'])
      vi.stubEnv(`PHR_API_${name}`, 'x');
    expect(loadConfig(file)).toEqual(before);
  });

  it('ignores similarly named variables of other programs', () => {
    const file = fileOf(JSON.stringify(sound));
    const before = loadConfig(file);
    for (const name of ['PHR_SERVICE_HOST', 'PHR_PORT', 'PHR_GENESIS', 'PHR_NORTH_API', 'PHR_LOCAL_CODES'])
      vi.stubEnv(name, 'x');
    expect(loadConfig(file)).toEqual(before);
  });
});
