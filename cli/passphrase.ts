import { UsageError } from '../command.ts';
import { readSmallFile } from './small-file.ts';

const PASSPHRASE_FILE_BYTES_MAX = 1024;
export const PASSPHRASE_CHARACTERS_MIN = 12;

/** The first line of a file. @throws UsageError */
export function readPassphrase(file: string): string {
  const bytes = readSmallFile(file, PASSPHRASE_FILE_BYTES_MAX, '--passphrase-file');
  const text = new TextDecoder().decode(bytes);
  const passphrase = (text.split(/\r?\n/)[0] ?? '').normalize('NFKC');
  if (passphrase.length < PASSPHRASE_CHARACTERS_MIN) {
    throw new UsageError(`a passphrase has at least ${PASSPHRASE_CHARACTERS_MIN} characters`);
  }
  return passphrase;
}
