import { existsSync, writeFileSync } from 'node:fs';
import { randomBytes } from 'node:crypto';
import { resolve } from 'node:path';
import {
  derivePersonKeys,
  nobleBackend,
  recoveryCodeOf,
  rootFromRecoveryCode,
  toHex,
  wrapRoot,
} from '#crypto';
import { EXIT, flagOption, requiredOption, textOption, UsageError, type Command } from '../command.ts';
import { publicKeysToText } from '../membership/institution-entry.ts';
import { PASSPHRASE_CHARACTERS_MIN, readPassphrase } from '../files/passphrase-file.ts';
import { readSmallTextFile } from '../files/small-file.ts';

const ROOT_BYTES = 32;

export const keysCommand: Command = {
  name: 'keys',
  summary: 'make the keys of a person on this device, wrapped by a passphrase',
  usage: '--passphrase-file <file> --out <keystore> --public <file> [--recovery-code-file <file>] [--json]',
  help: `
Draws a new root key, writes it wrapped by the passphrase (Argon2id), and writes the public keys to a file that
"phr init --administrator" and a registration take. Prints the recovery code once: write it on paper. With the
recovery code of an account that there is, the keystore holds that account's keys, and the code goes on opening it. To take
over an account with a code that somebody gave you, use "phr replace-keys" instead.

  --passphrase-file <file>   first line is the passphrase, at least ${PASSPHRASE_CHARACTERS_MIN} characters
  --out <keystore>           where the wrapped key goes; not overwritten
  --public <file>            where the public keys go
  --recovery-code-file <file>  first line is the recovery code of an account, in place of new keys
  --json                     person id and recovery code as one line of JSON`,
  options: {
    'passphrase-file': { type: 'string' },
    out: { type: 'string' },
    public: { type: 'string' },
    'recovery-code-file': { type: 'string' },
    json: { type: 'boolean' },
  },
  positionals: { min: 0, max: 0 },
  async run({ values, io }) {
    const passphrase = readPassphrase(resolve(io.cwd, requiredOption(values, 'passphrase-file')));
    const keystoreFile = resolve(io.cwd, requiredOption(values, 'out'));
    const publicFile = resolve(io.cwd, requiredOption(values, 'public'));
    const codeFile = textOption(values, 'recovery-code-file');
    // Before the passphrase costs its seconds.
    if (existsSync(keystoreFile))
      throw new UsageError('--out names a file that is there already: choose another name');
    const root =
      codeFile === undefined
        ? new Uint8Array(randomBytes(ROOT_BYTES))
        : rootFromRecoveryCode(readSmallTextFile(resolve(io.cwd, codeFile)).split(/\r?\n/)[0] ?? '');
    const keys = derivePersonKeys(nobleBackend, root);
    writeFileSync(keystoreFile, await wrapRoot({ root, passphrase }), { flag: 'wx', mode: 0o600 });
    writeFileSync(publicFile, `${JSON.stringify(publicKeysToText(keys.publicKeys), undefined, 2)}\n`);
    const person = toHex(keys.id);
    const recoveryCode = recoveryCodeOf(root);
    if (flagOption(values, 'json')) io.out(`${JSON.stringify({ person, recoveryCode })}\n`);
    else io.out(`person         ${person}\nrecovery code  ${recoveryCode}\n`);
    if (codeFile !== undefined)
      io.err('This code still opens the account. If anybody else has seen it, run "phr replace-keys".\n');
    root.fill(0);
    return EXIT.ok;
  },
};
