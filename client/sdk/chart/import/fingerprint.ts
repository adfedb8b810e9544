/** The short digests by which a journal tells a repeated import from another file with the same name. */
import { concatBytes, sha256, toHex, utf8 } from '#crypto';
import { toFileSource, type FileInput } from '../../records/files/file-input.ts';

export const FINGERPRINT_BYTES = 64 * 1024;

export const fingerprintOf = (...parts: Uint8Array[]): string =>
  toHex(sha256(concatBytes(...parts))).slice(0, 16);

/** Covers a file's size and first bytes. @internal */
export async function fileFingerprint(file: FileInput): Promise<string> {
  const source = toFileSource(file);
  return fingerprintOf(
    utf8(`${source.size}/`),
    await source.read(0, Math.min(source.size, FINGERPRINT_BYTES)),
  );
}
