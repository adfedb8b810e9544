import { execFileSync } from 'node:child_process';
import type dns from 'node:dns';
import { closeSync, constants, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { isHanging } from '../../../cli/files/disks.ts';
import { shareLookups } from '../../../cli/hanging-calls.ts';
import { readSideFile } from '../../../node/runtime/side-file.ts';
import { needsLinux } from '../../linux-only.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

it('gives up on a file that hangs, reads it with one thread only, and still reads other files', async (context) => {
  needsLinux(context, 'a named pipe stands in for a mount that hangs');
  const [pipe, file] = ['pipe', 'file'].map((name) => join(scratchDirectory(), name)) as [string, string];
  execFileSync('mkfifo', [pipe]);
  writeFileSync(file, 'secret');
  // While a writer has the pipe open, a read waits for it.
  const writer = openSync(pipe, constants.O_RDWR);
  onTestFinished(() => closeSync(writer));
  // More attempts than Node has threads for files.
  for (let i = 0; i < 6; i += 1)
    await expect(readSideFile(pipe, 20)).rejects.toMatchObject({ code: 'ETIMEDOUT' });
  expect(String(await readSideFile(file))).toBe('secret');
});

it('tells a path that hangs from one that opens or is missing', async (context) => {
  needsLinux(context, 'a named pipe stands in for a mount that hangs');
  const directory = scratchDirectory();
  const pipe = join(directory, 'pipe');
  execFileSync('mkfifo', [pipe]);
  expect(await isHanging(pipe, 20)).toBe(true);
  // A writer ends the wait.
  const writer = openSync(pipe, constants.O_RDWR);
  onTestFinished(() => closeSync(writer));
  expect([await isHanging(directory), await isHanging(join(directory, 'absent'))]).toEqual([false, false]);
});

it('asks once for a name that many connections wait for, and again afterwards', () => {
  const lookup = vi.fn<(host: string, options: object, done: (...result: unknown[]) => void) => void>();
  const resolver = { lookup: lookup as unknown as typeof dns.lookup };
  shareLookups(resolver);
  const heard: unknown[] = [];
  const ask = (host: string): void =>
    resolver.lookup(host, { family: 4 }, (_, address) => heard.push(address));
  for (const host of ['login.example', 'login.example', 'east.example']) ask(host);
  lookup.mock.calls[0]![2](null, '192.0.2.1');
  ask('login.example');
  expect(heard).toEqual(['192.0.2.1', '192.0.2.1']);
  expect(lookup.mock.calls.map(([host]) => host)).toEqual(['login.example', 'east.example', 'login.example']);
});
