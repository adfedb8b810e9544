import { UsageError, type CliIo, type CommandContext } from './command.ts';
import { readSmallFile } from './files/small-file.ts';

const PASSPHRASE_FILE_BYTES_MAX = 1024;
export const PASSPHRASE_CHARACTERS_MIN = 12;
const NEW_PASSPHRASE_ATTEMPTS_MAX = 3;
const TOO_SHORT = `a passphrase needs at least ${PASSPHRASE_CHARACTERS_MIN} characters`;
/** Characters that UTF-16 and code pages leave in a text that is read as UTF-8. */
const GARBLED = /(?!\t)[\p{Cc}\uFFFD]/u;

interface PassphraseRequest {
  /** The prompt's label, such as "Passphrase for anna". */
  readonly label: string;
  /** The option that names the passphrase file. */
  readonly option?: string;
  /** A new passphrase is typed twice. */
  readonly isNew?: boolean;
  /** The SDK sets no minimum length, so a person's existing passphrase may be short. */
  readonly mayBeShort?: boolean;
}

/** The passphrase from the file that the option names, or else from a hidden prompt. @throws UsageError */
export async function obtainPassphrase(
  { options, io }: CommandContext,
  { label, option = 'passphrase-file', isNew = false, mayBeShort = false }: PassphraseRequest,
): Promise<string> {
  const file = options.path(option);
  if (file !== undefined) {
    if (isNew) return readNewPassphraseFile(file, option);
    // Earlier releases locked keys with the garbled text of such a file, so it must still read the same.
    const line = firstLineOf(file, option);
    if (GARBLED.test(line))
      io.err(`--${option} is not saved as UTF-8, so it opens only keys that were locked with such a file.\n`);
    return normalized(line, mayBeShort);
  }
  const { askSecret } = io;
  if (askSecret === undefined)
    throw new UsageError(`--${option} is missing, and there is no terminal to ask for the passphrase`);
  return isNew ? await askTwice(askSecret, io, label) : normalized(await askSecret(`${label}: `), mayBeShort);
}

/** The first line of a file, which must be text that somebody could also type. @throws UsageError */
export function readNewPassphraseFile(file: string, option = 'passphrase-file'): string {
  const line = firstLineOf(file, option);
  if (GARBLED.test(line))
    throw new UsageError(
      `--${option} must be plain text that is saved as UTF-8; in PowerShell, use "Set-Content -Encoding utf8"`,
    );
  return normalized(line);
}

function firstLineOf(file: string, option: string): string {
  const text = new TextDecoder().decode(readSmallFile(file, PASSPHRASE_FILE_BYTES_MAX, `--${option}`));
  return text.split(/\r?\n/)[0] ?? '';
}

async function askTwice(
  ask: (question: string) => Promise<string>,
  io: CliIo,
  label: string,
): Promise<string> {
  for (let attempt = 0; attempt < NEW_PASSPHRASE_ATTEMPTS_MAX; attempt += 1) {
    const passphrase = (await ask(`${label}: `)).normalize('NFKC');
    if (passphrase.length < PASSPHRASE_CHARACTERS_MIN) io.err(`  ${TOO_SHORT}\n`);
    else if ((await ask('Repeat it: ')).normalize('NFKC') === passphrase) return passphrase;
    else io.err('  the passphrases do not match\n');
  }
  throw new UsageError(`no passphrase was set after ${NEW_PASSPHRASE_ATTEMPTS_MAX} attempts`);
}

function normalized(text: string, mayBeShort = false): string {
  const passphrase = text.normalize('NFKC');
  if (passphrase.length < (mayBeShort ? 1 : PASSPHRASE_CHARACTERS_MIN)) throw new UsageError(TOO_SHORT);
  return passphrase;
}
