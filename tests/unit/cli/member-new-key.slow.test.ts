import { copyFileSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { openClinic } from '../sdk/support/clinic.ts';
import { phr } from './run-phr.ts';

const { genesisBytes } = (await openClinic()).network;
let cwd: string;
let lost: string;
const at = (name: string): string => join(cwd, name);

async function request(more = '') {
  rmSync(at('request'), { force: true });
  const { code, err } = await phr(`member new-key --config config.json --out request${more}`.split(' '), {
    cwd,
  });
  return { code, err, ...(code === 0 && JSON.parse(readFileSync(at('request'), 'utf8'))) };
}

beforeEach(async () => {
  cwd = mkdtempSync(join(tmpdir(), 'phr-new-key-'));
  await phr(
    'init --name north --dir . --devnet --listen /ip4/127.0.0.1/tcp/7400 --api-port 7401'.split(' '),
    { cwd },
  );
  writeFileSync(at('genesis.cbor'), genesisBytes);
  lost = ` --lost --institution ${(await request()).institution}`;
  rmSync(at('node.key.next'));
  return () => rmSync(cwd, { recursive: true });
});

it('does not declare a key lost once it has been found, and keeps the earlier next key', async () => {
  renameSync(at('node.key'), at('copy'));
  const first = await request(lost);
  expect([first.isLost, await request()]).toEqual([true, first]);
  const earlier = readFileSync(at('node.key.next'));
  renameSync(at('copy'), at('node.key'));
  expect(await request(lost)).toMatchObject({ code: 2 });
  expect(await request()).toMatchObject({ isLost: false, err: expect.stringContaining('node.key.next.1') });
  expect(readFileSync(at('node.key.next.1'))).toEqual(earlier);
});

it('repeats a request, also if the old key is lost after the next one inherited it', async () => {
  const first = await request();
  expect(await request()).toEqual(first);
  rmSync(at('node.key'));
  expect(await request(lost)).toEqual(first);
});

it('does not offer the installed key as its own replacement', async () => {
  const { peerId } = await request();
  copyFileSync(at('node.key.next'), at('node.key'));
  expect(await request()).toMatchObject({ peerId: expect.not.stringContaining(peerId) });
});

it('follows a corrected --institution', async () => {
  rmSync(at('node.key'));
  await request(` --lost --institution ${'a'.repeat(64)}`);
  expect(await request(lost)).toMatchObject({ institution: lost.slice(-64) });
});
