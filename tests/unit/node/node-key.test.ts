import fs, {
  copyFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { consumeUnusedKeyMarker, createNodeKeyFile } from '../../../node/node-key.ts';

const root = new Uint8Array(32).fill(1);
let directory: string;
let file: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'phr-unused-'));
  file = join(directory, 'node.key');
  createNodeKeyFile(file, { root, devnet: false });
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

it('the unused-key marker of a new node key is private and can be consumed only once', () => {
  expect(statSync(`${file}.unused`).mode & 0o077).toBe(0);
  expect(consumeUnusedKeyMarker(file, root)).toBe(true);
  expect(existsSync(`${file}.unused`)).toBe(false);
  expect(consumeUnusedKeyMarker(file, root)).toBe(false);
});

it('the marker does not reveal the key, and does not apply to another key', () => {
  const mark = readFileSync(`${file}.unused`, 'utf8');
  for (const encoding of ['hex', 'base64url'] as const)
    expect(mark).not.toContain(Buffer.from(root).toString(encoding));
  expect(consumeUnusedKeyMarker(file, new Uint8Array(32).fill(2))).toBe(false);
  expect(existsSync(`${file}.unused`)).toBe(false);
});

it('a key counts as used if it was restored without its marker, or the marker is damaged', () => {
  const restored = join(directory, 'restored.key');
  copyFileSync(file, restored);
  expect(consumeUnusedKeyMarker(restored, root)).toBe(false);
  writeFileSync(`${file}.unused`, '');
  expect(consumeUnusedKeyMarker(file, root)).toBe(false);
});

it('a key can be created after a failed write', () => {
  const sync = vi.spyOn(fs, 'fsyncSync').mockImplementationOnce(() => {
    throw new Error('ENOSPC');
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    sync.mockRestore();
    syncBuiltinESMExports();
  });
  const create = () => createNodeKeyFile(`${file}.next`, { root, devnet: false });
  expect(create).toThrow('key-unwritable');
  expect(create).not.toThrow();
});
