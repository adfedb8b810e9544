import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readClientSecret, watchSecret } from '../../../node/client-secret.ts';
import { SettingWatcher } from '../../../node/runtime/setting-watcher.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const SETTING = 'openid.clientSecretFile';

function fileWith(text: string): string {
  const file = join(scratchDirectory(), 'secret');
  writeFileSync(file, text);
  return file;
}

/** The secret that a running node takes from a file, and the fault that its status reports. */
async function watched(file: string) {
  const clock = { setTimeout: () => () => undefined };
  const settings = new SettingWatcher({ clock, logger: { info() {}, error() {} } });
  using secret = await watchSecret(settings, SETTING, file);
  return { secret: secret.current(), code: settings.status.unusableSettings?.[0]?.code };
}

it('reads a secret without its line end', async () => {
  const file = fileWith('s3cret\r\n');
  expect(readClientSecret(file)).toBe('s3cret');
  expect(await watched(file)).toEqual({ secret: 's3cret', code: undefined });
});

it.each([
  ['is empty', ''],
  ['is blank', ' \n'],
  ['has two lines', 'one\ntwo'],
  ['is not ASCII', 'gehéim'],
  ['is too long', 'x'.repeat(4097)],
])('refuses a secret that %s', async (_case, text) => {
  const file = fileWith(text);
  expect(() => readClientSecret(file)).toThrow('must hold the secret as one line');
  expect(await watched(file)).toEqual({ secret: undefined, code: 'secret-malformed' });
});

it('says so if the file is missing', () => {
  expect(() => readClientSecret(join(scratchDirectory(), 'absent'))).toThrow('cannot be read');
});
