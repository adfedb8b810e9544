import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { EXIT } from '../../../cli/command.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { phr } from './run-phr.ts';

it.each([
  ['--backup copies', 'an option of "phr gateway serve"'],
  ['--mqtt broker.example', '--mqtt takes a URL'],
  ['--other-node http://east.example', '--other-node takes https://'],
  ['--mqtt-password-file empty', 'needs --mqtt'],
  ['--mqtt mqtts://broker.example --mqtt-password-file empty', 'mqtts://<user>@<broker>'],
  ['--mqtt mqtts://ward:hunter2@broker.example --mqtt-password-file empty', 'mqtts://<user>@<broker>'],
  ['--mqtt mqtts://ward@broker.example --mqtt-password-file empty', 'is empty'],
  ['--mqtt mqtts://ward@broker.example --mqtt-password-file missing', 'cannot be read'],
])('phr gateway run refuses %s before it asks for a passphrase', async (words, message) => {
  const cwd = scratchDirectory();
  writeFileSync(join(cwd, 'empty'), '\n');
  const { code, err } = await phr(['gateway', 'run', '--data', '.', ...words.split(' ')], { cwd });
  expect(err).toContain(message);
  expect(err).not.toContain('hunter2');
  expect(code).toBe(EXIT.usage);
});

it.each([
  ['--public-url http://apps.example', '--public-url takes https://'],
  ['--public-url https://apps.example/gateway', 'without a path'],
  ['--public-url https://apps.example --host 0.0.0.0', '--host needs --tls-cert'],
  ['--public-url https://apps.example --tls-cert cert.pem', 'give both'],
])('phr gateway serve refuses %s before it signs in', async (words, message) => {
  const { code, err } = await phr(['gateway', 'serve', '--data', '.', ...words.split(' ')], {
    cwd: scratchDirectory(),
  });
  expect(err).toContain(message);
  expect(code).toBe(EXIT.usage);
});

it.each([
  [
    'run --tls-cert a --tls-key b',
    /Warning: --tls-cert is ignored.*plain HTTP.*--passphrase-file is missing/s,
  ],
  [
    'serve --public-url https://apps.example --mqtt mqtts://broker.example',
    /Warning: --mqtt is ignored.*--node is missing/s,
  ],
])('phr gateway %s warns, and goes on', async (words, expected) => {
  const { err } = await phr(`gateway ${words} --data .`.split(' '), { cwd: scratchDirectory() });
  expect(err).toMatch(expected);
});
