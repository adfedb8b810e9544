import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { multiaddr } from '@multiformats/multiaddr';
import { afterEach, expect, it } from 'vitest';
import type { CliIo } from '../../../cli/command.ts';
import { initNode } from '../../../cli/commands/init.ts';
import { Options } from '../../../cli/options.ts';

const cwd = mkdtempSync(join(tmpdir(), 'phr-announce-'));
afterEach(() => rmSync(cwd, { recursive: true, force: true }));

async function init(announce: string): Promise<unknown> {
  const values = { name: 'north', dir: 'node', listen: ['/ip4/0.0.0.0/tcp/7500'], announce: [announce] };
  await initNode({
    options: new Options(values, cwd),
    io: { cwd, out: () => undefined } as unknown as CliIo,
  });
  return JSON.parse(readFileSync(join(cwd, 'node', 'institution.json'), 'utf8'));
}

it.each([
  ['phr.north.example', '/dns4/phr.north.example/tcp/7500'],
  ['203.0.113.7', '/ip4/203.0.113.7/tcp/7500'],
  ['2001:db8::7', '/ip6/2001:db8::7/tcp/7500'],
  ['/dns/phr.north.example/tcp/443', '/dns/phr.north.example/tcp/443'],
  ['/dns4/phr.north.example/tcp/7400/', '/dns4/phr.north.example/tcp/7400'],
  ['//ip4/203.0.113.7/tcp/7400', '/ip4/203.0.113.7/tcp/7400'],
])('phr init announces %s as %s', async (text, address) => {
  expect(await init(text)).toMatchObject({ addresses: [address] });
});

it.each([
  '/dns6/PHR_1.north.example./tcp/65535',
  '/dns4/phr.zürich.example/tcp/7400',
  '/dns4/203.0.113.7/tcp/7400',
  '/dns6/2001:db8::7/tcp/7400',
  '/ip6/::ffff:203.0.113.7/tcp/7400',
  '/ip6zone/eth0/ip6/2001:db8::7/tcp/7400',
  '/dnsaddr/north.example',
  '/unix/%2Frun%2Fnorth.sock',
])('phr init announces %s, as earlier releases did', async (address) => {
  expect(() => multiaddr(address)).not.toThrow();
  expect(await init(address)).toMatchObject({ addresses: [address] });
});

it.each([
  '/dnsaddr/',
  '/dnsaddr/north.example/x',
  '/unix/run/x.sock',
  'fe80::1%eth0',
  '/ip6/fe80::1%eth0/tcp/7400',
  '/dns4/0.0.0.0/tcp/7400',
  '/ip6zone/eth0/ip4/203.0.113.7/tcp/7400',
  '/ip4/203.0.113.7/tcp/7400/ws',
  'phr.north.example:7400',
  'https://phr.north.example',
  '203.0.113.777',
  '0.0.0.0',
  '/ip4/phr.north.example/tcp/7400',
  '/dns4/phr.north.example',
  '/dns4/phr.north.example/tcp/74000',
])('phr init refuses to announce %s, and writes nothing', async (text) => {
  await expect(init(text)).rejects.toThrow('must be a host name, an IP address');
  expect(existsSync(join(cwd, 'node'))).toBe(false);
});
