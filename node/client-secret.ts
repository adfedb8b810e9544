import { readFileSync, statSync } from 'node:fs';
import { CodedError, decodeTextFile, decodeTextFileLeniently } from '#base';
import { ConfigError } from './config.ts';
import type { SettingWatcher, WatchedSetting } from './runtime/setting-watcher.ts';
import { readSideFile } from './runtime/side-file.ts';

const SECRET_BYTES_MAX = 4096;
/** RFC 6749, appendix A.2. */
const SECRET = /^[ -~]+$/;

export interface WatchedSecret extends Disposable {
  /** The secret that was last read; undefined until the file has been usable once. */
  readonly current: () => string | undefined;
}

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
  if (!SECRET.test(secret)) throw invalid('must hold the secret as one line of ASCII text');
  return secret;
}

/** Follows a secret's file for a running node, which must start without it and needs no restart for a new one. */
export async function watchSecret(
  settings: SettingWatcher,
  setting: WatchedSetting,
  file: string,
): Promise<WatchedSecret> {
  let secret: string | undefined;
  const watch = await settings.watch(setting, async () => {
    const bytes = await readSideFile(file);
    const found = decodeTextFileLeniently(bytes).trim();
    if (bytes.length > SECRET_BYTES_MAX || !SECRET.test(found)) throw new CodedError('secret-malformed');
    secret = found;
  });
  return { ...watch, current: () => secret };
}
