import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { CONSENSUS_ERROR_CODES } from '#consensus';
import { LEDGER_ERROR_CODES, REFUSAL_CODES } from '#consensus/ledger';
import { CRYPTO_ERROR_CODES } from '#crypto';
import { CLIENT_ERROR_CODES } from '#node/api';
import { ClientError } from '#client/sdk';
import { GATEWAY_ERROR_CODES } from '#servers/gateway';
import { NETWORK_ERROR_CODES } from '../../../node/network/network-error.ts';
import { PROXY_REFUSAL_CODES } from '../../../node/proxy/proxy-refusal.ts';
import { RECORDS_ERROR_CODES } from '#client/clinical';
import { START_REFUSED_CODES } from '../../../node/runtime/start-refused.ts';
import { API_ERROR_CODES, CERTIFICATE_ERROR_CODES, IDENTITY_REFUSAL_CODES } from '#node/services';
import { STORAGE_ERROR_CODES, StorageError } from '#storage';
import { describeError } from '#cli';
import { fetchNodeIdAt } from '../../../cli/connect.ts';
import { explainErrorCode } from '../../../cli/errors/guide.ts';
import { phr } from './run-phr.ts';

function describedError(error: Error): string {
  const { message, advice } = describeError(error);
  return `${message}\n  ${advice}`;
}

const cleanups: (() => void)[] = [];
function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), 'phr-words-'));
  cleanups.push(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}
afterEach(() => {
  for (const cleanup of cleanups.splice(0).toReversed()) cleanup();
});

describe('arguments', () => {
  it('exits with 0 for help, and with 2 for a missing, unknown or misspelt argument', async () => {
    expect((await phr(['--help'])).out).toMatch(/phr devnet demo.*Run a node:.*check.*Get help:.*explain/s);
    expect((await phr(['help', 'start'])).out).toMatch(/Usage: phr start.*--config.*PHR_CONFIG/s);
    expect((await phr(['start', '--help'])).code).toBe(0);
    for (const words of [
      [],
      ['fly'],
      ['status'],
      ['status', '--cofnig', 'x'],
      ['status', '--config', 'x', 'more'],
      ['explain'],
      ['status', '--config', 'x', '--timeout', 'soon'],
    ]) {
      const { code, out, err } = await phr(words);
      expect([words, code]).toEqual([words, 2]);
      expect(out).toBe('');
      expect(err).not.toBe('');
    }
  });

  it('reports a bad file or value before doing anything', async () => {
    const cwd = scratch();
    writeFileSync(join(cwd, 'pass'), 'correct horse battery staple');
    const person = '--node http://127.0.0.1:9 --genesis pass --keystore pass --passphrase-file pass';
    for (const [line, said] of [
      ['keys --passphrase-file pass --out pass --public new', '--out names a file that already exists'],
      ['keys --passphrase-file . --out new --public newer', '--passphrase-file is a folder'],
      ['genesis --network n --time nonsense --out new pass pass pass pass', '--time'],
      ['import --dry-run /dev/null', 'is a pipe or a device'],
      ['gateway list --data pass', '--data is not a gateway directory'],
      [
        'gateway enrol --data gateway --passphrase-file pass --code pass --answer pass',
        'pass already exists, and is not overwritten',
      ],
      [`import ${person} --patience 1e99 pass`, '--patience'],
    ] as const) {
      const { code, out, err } = await phr(line.split(' '), { cwd });
      expect([line, code, out]).toEqual([line, 2, '']);
      expect(err.split('\n')[0]).toContain(said);
    }
    expect(readdirSync(cwd)).toEqual(['pass']);
  });

  it('warns of a genesis time that another machine would read differently', async () => {
    vi.stubEnv('TZ', 'Asia/Tokyo');
    const words = 'genesis --network n --time 2026-11-22T12:00 --out new a b c d'.split(' ');
    const { err } = await phr(words, { cwd: scratch() }).finally(() => vi.unstubAllEnvs());
    expect(err).toMatch(/^Warning: .*--time 2026-11-22T03:00:00.000Z/);
  });

  it('prints its version', async () => {
    const { version } = JSON.parse(
      readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'),
    ) as {
      version: string;
    };
    expect(await phr(['--version'])).toMatchObject({ code: 0, out: `${version}\n`, err: '' });
  });

  it('explains a coded error: what is wrong, what it means and what to do', async () => {
    const { code, err } = await phr(['status', '--config', '/absent.json']);
    expect(code).toBe(1);
    expect(err).toMatch(/config-unreadable.*cannot be read.*Check the path/s);
    const taken = Object.assign(new Error('listen EADDRINUSE: 127.0.0.1:7401'), { code: 'EADDRINUSE' });
    expect(describedError(taken)).toMatch(
      /7401.*The port is already in use.*Stop the process that is using the port, or change/s,
    );
    const locked = new StorageError('directory-locked', { facts: { pid: 4711 } });
    expect(describedError(locked)).toMatch(/pid 4711.*Stop it first/s);
    const api = {
      code: 'unauthorized',
      message: 'Sign in.',
      safe: 'Records are safe.',
      action: 'Sign in.',
    } as const;
    expect(describedError(new ClientError('refused', {}, { api }))).toMatch(
      /^refused: unauthorized\n  The network does not know this key/,
    );
  });
});

describe('explain', () => {
  it('explains every error code of every package', async () => {
    const codes = [
      ...CRYPTO_ERROR_CODES,
      ...REFUSAL_CODES,
      ...LEDGER_ERROR_CODES,
      ...CONSENSUS_ERROR_CODES,
      ...START_REFUSED_CODES,
      ...STORAGE_ERROR_CODES,
      ...NETWORK_ERROR_CODES,
      ...PROXY_REFUSAL_CODES,
      ...CLIENT_ERROR_CODES,
      ...RECORDS_ERROR_CODES,
      ...GATEWAY_ERROR_CODES,
      ...IDENTITY_REFUSAL_CODES,
      ...API_ERROR_CODES,
      ...CERTIFICATE_ERROR_CODES,
    ];
    for (const code of codes) {
      const found = explainErrorCode(code);
      expect(found, code).toBeDefined();
      expect(Math.min(found!.meaning.length, found!.safe.length, found!.action.length), code).toBeGreaterThan(
        8,
      );
    }
    expect((await phr(['explain', 'no-quorum'])).out).toMatch(/safe.*can still be read/);
    expect(JSON.parse((await phr(['explain', 'grant-revoked', '--json'])).out)).toMatchObject({
      code: 'grant-revoked',
    });
  });

  it.each(['unreachable', 'timed-out', 'aborted', 'answer-malformed', 'proof-invalid', 'network-restarted'])(
    'warns that a write which failed with %s may have been committed',
    async (code) => {
      const { out } = await phr(['explain', code]);
      expect(out).toMatch(/may still have been committed/);
      expect(out).not.toMatch(/nothing was changed/i);
    },
  );

  it('explains a reason of the SDK', async () => {
    expect((await phr(['explain', 'account-pending'])).out).toContain('is not approved yet');
  });

  it('rejects unknown codes, including inherited object property names', async () => {
    for (const code of ['no-such-code', 'constructor', '__proto__'])
      expect((await phr(['explain', code])).code).toBe(1);
  });
});

describe('status', () => {
  const status = {
    node: '11'.repeat(32),
    name: 'north',
    version: '0',
    chainId: '22'.repeat(32),
    network: 'test',
    devnet: false,
    height: 7,
    hash: '33'.repeat(32),
    stateRoot: '44'.repeat(32),
    timeMs: 0,
    round: 0,
    phase: 'idle',
    condition: 'working',
    quorum: 3,
    reachable: 4,
    validators: [{ id: '55'.repeat(32), name: 'north', self: true, connected: true, height: 7 }],
    mempool: 0,
    startedAtMs: 0,
  };
  async function serving(answer: unknown): Promise<{ config: string }> {
    const server: Server = createServer((_, response) => response.end(JSON.stringify(answer)));
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
    cleanups.push(() => server.close());
    const config = join(scratch(), 'config.json');
    const { port } = server.address() as AddressInfo;
    writeFileSync(config, JSON.stringify({ name: 'north', listen: ['/ip4/127.0.0.1/tcp/9'], api: { port } }));
    return { config };
  }

  it.each([
    ['working', 0],
    ['stopped', 3],
    ['syncing', 3],
  ])('reports %s with exit code %i', async (condition, code) => {
    const { config } = await serving({ ...status, condition });
    expect(await phr(['status', '--config', config])).toMatchObject({
      code,
      out: expect.stringContaining('height       7') as string,
    });
    expect(JSON.parse((await phr(['status', '--config', config, '--json'])).out)).toEqual({
      ...status,
      condition,
    });
  });

  it('colours the condition only when colours are enabled, and never in JSON', async () => {
    const { config } = await serving({ ...status, name: '\u001B[31mnorth' });
    const words = ['status', '--config', config];
    const { out } = await phr(words, { hasColors: true });
    expect(out).toContain('\u001B[32mworking');
    expect(out).not.toContain('\u001B[31m');
    expect((await phr(words)).out).not.toContain('\u001B');
    expect((await phr([...words, '--json'], { hasColors: true })).out).not.toContain('\u001B');
  });

  it('exits with 130 when it is interrupted', async () => {
    const { config } = await serving(status);
    expect((await phr(['status', '--config', config], { signal: AbortSignal.abort() })).code).toBe(130);
  });

  it('reports a fork with exit code 3 and an alarm, even though the network works', async () => {
    const { config } = await serving({ ...status, fork: { height: 6, evidence: 'AA' } });
    expect(await phr(['status', '--config', config])).toMatchObject({
      code: 3,
      out: expect.stringMatching(/ALARM +two certified blocks at height 6/) as string,
    });
  });

  it('says what to do when the node does not answer, except in JSON', async () => {
    const { config } = await serving({ hello: 'world' });
    const { code, out, err } = await phr(['status', '--config', config]);
    expect([code, out]).toEqual([4, '']);
    expect(err).toMatch(/^north does not answer on port \d+ .*try again in a moment.*"phr doctor"/s);
    const json = await phr(['status', '--config', config, '--json']);
    expect([JSON.parse(json.out), json.err]).toEqual([{ name: 'north', unavailable: 'not-a-node' }, '']);
  });

  it('exits with 4 for an unreachable node, and for a server that is not a node', async () => {
    const { config } = await serving({ hello: 'world' });
    expect((await phr(['status', '--config', config])).code).toBe(4);
    const gone = join(scratch(), 'config.json');
    writeFileSync(
      gone,
      JSON.stringify({ name: 'north', listen: ['/ip4/127.0.0.1/tcp/9'], api: { port: 1 } }),
    );
    expect(await phr(['status', '--config', gone, '--json'])).toMatchObject({
      code: 4,
      out: expect.stringContaining('not-reachable') as string,
    });
  });
});

it.each([
  ['mempool-full', 4],
  ['sessions-full', 4],
  ['not-enough-holders', 4],
  ['forbidden', 1],
])('the refusal %s has exit code %i', (code, exitCode) => {
  const api = { code, message: '', safe: '', action: '' };
  expect(describeError(new ClientError('refused', {}, { api }))).toMatchObject({ exitCode });
});

it.each([
  ['outside-scope', 'refused: forbidden (status 403, reason outside-scope)'],
  ['Call 555-0100.', 'refused: forbidden (status 403)'],
])('shows the reason of a forbidden read only if the advice explains it: %s', (reason, message) => {
  const api = { code: 'forbidden', facts: { reason }, message: '', safe: '', action: '' };
  expect(describeError(new ClientError('refused', { status: 403 }, { api }))).toMatchObject({ message });
});

it.each([
  ['no-access', 'permission'],
  ['quota-reached', 'replies'],
  ['expiry-wrong', 'The end date'],
])('the advice for %s fits each of its causes', (code, advice) => {
  expect(describeError(Object.assign(new Error(code), { code })).advice).toContain(advice);
});

it('does not blame the address of the node for a wrong id or passphrase', () => {
  expect(describeError(new ClientError('not-found', { what: 'person' })).advice).toContain('Check the id');
  const error = new ClientError('unreachable', { what: 'known-device' }, { reason: 'known-device' });
  expect(describedError(error)).not.toContain('Check its address');
});

const firstContact = () =>
  fetchNodeIdAt('https://node.test', new AbortController().signal).catch(describeError);

it.each([
  [429, 'rate-limited', 4],
  [421, 'host-refused', 1],
])('recognizes a node that answers %i', async (status, code, exitCode) => {
  const error = { code, message: '', safe: '', action: '' };
  using _ = vi.spyOn(globalThis, 'fetch').mockResolvedValue(Response.json({ error }, { status }));
  expect(await firstContact()).toMatchObject({ code, exitCode });
});

it('names the fault of a certificate', async () => {
  const cause = Object.assign(new Error('certificate has expired'), { code: 'CERT_HAS_EXPIRED' });
  using _ = vi.spyOn(globalThis, 'fetch').mockRejectedValue(new TypeError('fetch failed', { cause }));
  expect(await firstContact()).toMatchObject({ message: expect.stringContaining(cause.code), exitCode: 4 });
});

it.each([
  ['ENOSPC', 'run the command again'],
  ['EMFILE', 'run the command again'],
  ['EADDRINUSE', '--port'],
])('the advice for %s also fits a command that runs no node', (code, advice) => {
  expect(describeError(Object.assign(new Error(code), { code })).advice).toContain(advice);
});
