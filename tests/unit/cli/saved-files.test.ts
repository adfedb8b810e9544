import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { Options } from '#cli';
import { loadConfig } from '#node/config';
import { createNodeKeyFile, readNodeKeyFile } from '#node/node-key.ts';
import { readCertificate } from '#node/services/tls-certificate.ts';
import { writeFileAtomically } from '../../../cli/files/atomic-write.ts';
import { readFirstLine } from '../../../cli/files/small-file.ts';
import { readJsonFile } from '../../../cli/membership/institution-entry.ts';
import { readJsonObject } from '../../../cli/options-file.ts';
import { obtainPassphrase } from '../../../cli/passphrase.ts';
import { readMailPassword } from '../../../dashboard/mail/smtp-client.ts';
import { tlsFiles } from '../tls-files.ts';

const certificates = tlsFiles();
const folder = mkdtempSync(join(tmpdir(), 'phr-saved-'));
afterAll(() => rmSync(folder, { recursive: true }));

function saved(content) {
  writeFileSync(join(folder, 'file'), content, { mode: 0o600 });
  return join(folder, 'file');
}
const utf16 = (text) => Buffer.from(`\uFEFF${text}\r\n`, 'utf16le');
const READABLE = [(text) => `\uFEFF${text}\r\n`, utf16, (text) => utf16(text).swap16()];
const CONFIG = JSON.stringify({
  name: 'north',
  dataDir: 'données',
  listen: ['/ip4/127.0.0.1/tcp/7400'],
  api: { port: 7401 },
});

describe.each([
  ['a configuration', loadConfig],
  ["a member's file", (file) => readJsonFile(file, z.unknown())],
  ['a file of options', readJsonObject],
])('%s', (_, read) => {
  it('reads the same with a byte order mark, and in UTF-16', () => {
    const clean = read(saved(CONFIG));
    for (const encode of READABLE) expect(read(saved(encode(CONFIG)))).toEqual(clean);
  });

  it.each([
    ['{\r\n "a": 1,\r\n}', 'not JSON: see line 3, column 1'],
    ['\n{\n// north\n}', 'not JSON: see line 3, column 1'],
    ['{"a": "C:\\data"}', 'not JSON: see line 1, column 11'],
    ['{“a”: 1}', 'not JSON: see line 1, column 2'],
    ['my secret', /not JSON$/],
    ['at position 3', /not JSON$/],
    ['{"a": tr', /not JSON$/],
    ['\r\n', 'is empty'],
    [Buffer.from(CONFIG, 'latin1'), 'saved as UTF-8'],
    [Buffer.from('{}', 'utf16le'), 'saved as UTF-8'],
  ])('names the cause of fault %#', (content, cause) => {
    expect(() => read(saved(content))).toThrow(cause);
  });
});

it('reads a token or a recovery code as Windows saves it', () => {
  for (const encode of READABLE) expect(readFirstLine(saved(encode('a-token')))).toBe('a-token');
});

it('accepts a code page in a note below a secret, but not in the secret', () => {
  expect(readFirstLine(saved(Buffer.from('a-token\r\ncréé en mai', 'latin1')))).toBe('a-token');
  for (const bytes of [Buffer.from('clé', 'latin1'), Buffer.from('a-token', 'utf16le')])
    expect(() => readFirstLine(saved(bytes))).toThrow('saved as UTF-8');
});

it('reads a mail password as Windows saves it', async () => {
  for (const encode of READABLE)
    expect(await readMailPassword({ passwordFile: saved(encode('clé')) })).toBe('clé');
});

it('reads a node key as Windows saves it', () => {
  const file = join(folder, 'node.key');
  createNodeKeyFile(file, { root: new Uint8Array(32), devnet: false });
  for (const encode of READABLE)
    expect(readNodeKeyFile(saved(encode(readFileSync(file, 'utf8'))))).toEqual(readNodeKeyFile(file));
});

it.each(['certificate', 'key'])('reads a TLS %s as Windows saves it', (part) => {
  const files = { certificate: join(certificates, 'sound.pem'), key: join(certificates, 'sound.key') };
  for (const encode of [...READABLE, (text) => Buffer.from(`friendlyName: Hôpital\n${text}`, 'latin1')]) {
    const file = saved(encode(readFileSync(files[part], 'utf8')));
    expect(readCertificate({ ...files, [part]: file }).covers('phr.hospital.example')).toBe(true);
  }
});

describe('a passphrase file', () => {
  const PASSPHRASE = 'très longue phrase secrète';
  const obtain = (content, isNew, err = (_text) => {}) =>
    obtainPassphrase(
      { options: new Options({ 'passphrase-file': saved(content) }, folder), io: { err } },
      { label: '', isNew },
    );

  it('may have a byte order mark in UTF-8', async () => {
    expect(await obtain(`\uFEFF${PASSPHRASE}\r\n`, true)).toBe(PASSPHRASE);
  });

  it.each([
    ['UTF-16', utf16(PASSPHRASE)],
    ['UTF-16 without a mark', Buffer.from('оченьдлинныйпароль', 'utf16le')],
    ['a Windows code page', Buffer.from(PASSPHRASE, 'latin1')],
  ])('in %s locks no new keys, but opens those of earlier releases', async (_, bytes) => {
    await expect(obtain(bytes, true)).rejects.toThrow('saved as UTF-8');
    const warnings = [];
    expect(await obtain(bytes, false, (text) => void warnings.push(text))).toBe(
      bytes.toString().split('\n')[0],
    );
    expect(warnings).toEqual([expect.stringContaining('not saved as UTF-8')]);
  });
});

it('does not overwrite a file that was saved during an export', async () => {
  const file = join(folder, 'export');
  await expect(writeFileAtomically(file, async () => writeFileSync(file, 'mine'))).rejects.toThrow('exists');
  expect(readFileSync(file, 'utf8')).toBe('mine');
});

it('never mixes two exports to one path', async () => {
  const file = join(folder, 'twice');
  const first = writeFileAtomically(file, async (write) => write(Buffer.from('Erna')));
  const second = writeFileAtomically(file, async (write) => write(Buffer.from('Maria')));
  expect(await Promise.allSettled([first, second])).toMatchObject([
    { status: 'rejected' },
    { status: 'fulfilled' },
  ]);
  expect(readFileSync(file, 'utf8')).toBe('Maria');
});

it('never reports a file as saved after a resumed run has cut it short', async () => {
  const file = join(folder, 'resumed');
  const first = writeFileAtomically(file, async (write) => write(Buffer.from('one two')), 0);
  const second = writeFileAtomically(file, async (write) => write(Buffer.from('2')), 4);
  expect(await Promise.allSettled([first, second])).toMatchObject([
    { status: 'rejected' },
    { status: 'fulfilled' },
  ]);
  expect(readFileSync(file, 'utf8')).toBe('one 2');
});
