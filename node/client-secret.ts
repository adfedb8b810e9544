import { readFileSync, statSync } from 'node:fs';
import { decodeTextFile } from '#base';
import { ConfigError } from './config.ts';

const SECRET_BYTES_MAX = 4096;

/** Reads a secret from the file that a setting points to. @throws ConfigError `config-invalid` */
export function readClientSecret(file: string, setting = 'openid.clientSecretFile'): string {
  const invalid = (problem: string, cause?: unknown): ConfigError =>
    new ConfigError('config-invalid', [`${setting}: ${file} ${problem}`], { cause });
  let secret = '';
  try {
    const stats = statSync(file);
    if (stats.isFile() && stats.size <= SECRET_BYTES_MAX) secret = decodeTextFile(readFileSync(file)).trim();
  } catch (cause) {
    throw invalid(cause instanceof SyntaxError ? `is ${cause.message}` : 'cannot be read', cause);
  }
  // RFC 6749, appendix A.2.
  if (!/^[ -~]+$/.test(secret)) throw invalid('must hold the secret as one line of ASCII text');
  return secret;
}
