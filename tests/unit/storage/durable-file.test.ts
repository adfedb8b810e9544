import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { replaceFileNow } from '#storage';
import { scratchDirectory } from './scratch-directory.ts';

function onSync(handler: (fd: number) => void): void {
  const spy = vi.spyOn(fs, 'fsyncSync').mockImplementation(handler);
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}

const failFolderSync = (code: string): void =>
  onSync((fd) => {
    if (fs.fstatSync(fd).isDirectory()) throw Object.assign(new Error(code), { code });
  });

it.skipIf(process.platform === 'win32')('syncs the folder once the new file is in place', () => {
  const folder = scratchDirectory();
  const seen: string[][] = [];
  onSync((fd) => void (fs.fstatSync(fd).isDirectory() && seen.push(fs.readdirSync(folder))));
  replaceFileNow(join(folder, 'secret'), 'new');
  expect(seen).toEqual([['secret']]);
  expect(fs.statSync(join(folder, 'secret')).mode & 0o777).toBe(0o600);
});

it('leaves nothing behind if it fails', () => {
  const folder = scratchDirectory();
  fs.mkdirSync(join(folder, 'taken'));
  expect(() => replaceFileNow(join(folder, 'taken'), 'new')).toThrow('rename');
  expect(fs.readdirSync(folder)).toEqual(['taken']);
});

it.skipIf(process.platform === 'win32')('reports a folder sync that fails', () => {
  failFolderSync('EIO');
  expect(() => replaceFileNow(join(scratchDirectory(), 'secret'), 'new')).toThrow('EIO');
});

it('works on a file system that cannot sync folders', () => {
  const file = join(scratchDirectory(), 'secret');
  failFolderSync('EINVAL');
  replaceFileNow(file, 'new');
  expect(fs.readFileSync(file, 'utf8')).toBe('new');
});
