import { existsSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { randomBytes } from 'node:crypto';
import { dirname } from 'node:path';
import {
  derivePersonKeys,
  nobleBackend,
  recoveryCodeOf,
  rootFromRecoveryCode,
  toHex,
  wrapRoot,
} from '#crypto';
import { syncDirectoryNow } from '#storage';
import {
  EXIT,
  JSON_OPTION,
  jsonLine,
  required,
  UsageError,
  type Command,
  type CommandContext,
} from '../command.ts';
import { publicKeysTextSchema, publicKeysToText, readJsonFile } from '../membership/institution-entry.ts';
import { obtainPassphrase, PASSPHRASE_CHARACTERS_MIN } from '../passphrase.ts';
import { readFirstLine } from '../files/small-file.ts';

const ROOT_BYTES = 32;

export const keysCommand: Command = {
  name: 'keys',
  summary: "create a person's keys, protected by a passphrase",
  description: `
Creates a root key, encrypts it with a passphrase (Argon2id), and writes the public keys to a file for "phr init" or a
registration. The recovery code is printed once: write it on paper.

With --recovery-code-file, the keystore holds the keys of that existing account, and the code still opens the account. To
take over an account with a code that someone gave you, use "phr replace-keys" instead.`,
  options: {
    '--out <keystore>': required('where to write the encrypted key; never overwritten'),
    '--public <file>': required('where to write the public keys'),
    '--passphrase-file <file>': `file whose first line is the new passphrase, of at least ${PASSPHRASE_CHARACTERS_MIN} characters; without it, a terminal prompts for it`,
    '--recovery-code-file <file>': "file whose first line is an existing account's recovery code",
    ...JSON_OPTION,
  },
  async run(args) {
    // Check the output path before prompting for a passphrase.
    if (existsSync(args.options.requiredPath('out')))
      throw new UsageError('--out names a file that already exists: choose another name');
    const publicFile = args.options.requiredPath('public');
    if (publicFile === args.options.path('out') || !isReplaceable(publicFile))
      throw new UsageError(
        '--public would overwrite a file that is not for public keys: choose another name',
      );
    await createKeys(args, await obtainPassphrase(args, { label: 'New passphrase', isNew: true }));
    return EXIT.ok;
  },
};

/** Whether a file is absent or empty, or holds only public keys. */
function isReplaceable(file: string): boolean {
  if (!statSync(file, { throwIfNoEntry: false })?.size) return true;
  try {
    readJsonFile(file, publicKeysTextSchema);
    return true;
  } catch {
    return false;
  }
}

/** Writes the keystore and the public keys that the options name, and prints the recovery code. */
export async function createKeys({ options, io }: CommandContext, passphrase: string): Promise<void> {
  const keystoreFile = options.requiredPath('out');
  const publicFile = options.requiredPath('public');
  const codeFile = options.path('recovery-code-file');
  const root =
    codeFile === undefined
      ? new Uint8Array(randomBytes(ROOT_BYTES))
      : rootFromRecoveryCode(readFirstLine(codeFile));
  const keys = derivePersonKeys(nobleBackend, root);
  writeFileSync(keystoreFile, await wrapRoot({ root, passphrase }), { flag: 'wx', mode: 0o600, flush: true });
  try {
    syncDirectoryNow(dirname(keystoreFile));
    writeFileSync(publicFile, `${JSON.stringify(publicKeysToText(keys.publicKeys), undefined, 2)}\n`);
  } catch (error) {
    rmSync(keystoreFile);
    throw error;
  }
  const person = toHex(keys.id);
  const recoveryCode = recoveryCodeOf(root);
  if (options.flag('json')) io.out(jsonLine({ person, recoveryCode }));
  else io.out(`person         ${person}\nrecovery code  ${recoveryCode}\n`);
  if (codeFile !== undefined)
    io.err('This code still opens the account. If anybody else has seen it, run "phr replace-keys".\n');
  root.fill(0);
}
