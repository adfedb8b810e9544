import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, parse, relative } from 'node:path';
import * as z from 'zod/mini';
import { sha256, toHex } from '#crypto';
import type { Config } from '#node/config';
import { tryReadJson, writeJson } from '#node/runtime/json-file.ts';
import { syncDirectoryNow } from '#storage';
import { EXIT, UsageError, type CliIo, type CommandArgs, type ExitCode } from '../../command.ts';
import { readNodeStartInputs } from '../start.ts';
import { isWithin } from '../../files/disks.ts';
import { matchOwner } from '../../files/owner.ts';
import { settingsFiles, unlockingFiles } from '../../servers/layout.ts';
import { readServer } from '../../servers/read-server.ts';

/** The folder of a key backup for files from outside the configuration's folder, under their full paths. */
const ELSEWHERE = 'elsewhere';

const noteSchema = z.object({ digest: z.string(), atMs: z.int() });
const notePath = (keyFile: string): string => `${keyFile}.backed-up`;
const digestOf = (keyFile: string): string => toHex(sha256(readFileSync(keyFile)));

/** When the key in this file was last backed up, or its backup was last confirmed. */
export function keyBackedUpAtMs(keyFile: string): number | undefined {
  const note = tryReadJson(notePath(keyFile), noteSchema);
  return note?.digest === digestOf(keyFile) ? note.atMs : undefined;
}

export function backUpKey({ options, io }: CommandArgs): ExitCode {
  const configFile = options.requiredPath('config');
  const { config } = readNodeStartInputs(configFile);
  const { nodeKeyFile, genesisFile } = config;
  let code: ExitCode = EXIT.ok;
  const directory = options.path('backup');
  if ((directory === undefined) !== options.flag('confirm'))
    throw new UsageError('give either --backup <directory> or --confirm');
  if (directory === undefined) io.out('noted that you keep a copy of the node key\n');
  else {
    const own = { 'node.key': nodeKeyFile, 'config.json': configFile, 'genesis.cbor': genesisFile };
    const keyFiles = [nodeKeyFile, `${nodeKeyFile}.next`].filter((file) => existsSync(file));
    const named = byPlace([...namedFiles(config), ...keyFiles, genesisFile], dirname(configFile));
    code = copyFiles({ ...named, ...own }, directory, io);
    io.out('the key is not encrypted: keep it offline, and apart from the other backups\n');
    if (statSync(directory).dev === statSync(nodeKeyFile).dev) {
      io.out('this copy is on the same disk as the key: move it away, then run "phr backup key --confirm"\n');
      return code;
    }
  }
  writeJson(notePath(nodeKeyFile), { digest: digestOf(nodeKeyFile), atMs: Date.now() });
  // Root may run this command, since a removable drive is often writable by root alone.
  matchOwner(notePath(nodeKeyFile), nodeKeyFile);
  return code;
}

/** The files that a configuration names, apart from the node's key and the genesis. */
export const namedFiles = ({ api, mail, openid, bucket, localCodesFile }: Config): string[] =>
  [
    api.tls?.certificate,
    api.tls?.key,
    mail?.passwordFile,
    openid?.clientSecretFile,
    bucket?.secretKeyFile,
    localCodesFile,
  ].filter((file) => file !== undefined);

export function backUpServerKey({ options, io }: CommandArgs): ExitCode {
  const [file, directory] = [options.requiredPath('options'), options.requiredPath('backup')];
  const server = readServer(file);
  const secrets = unlockingFiles(server);
  if (secrets.some((secret) => isWithin(directory, secret) || existsSync(join(directory, basename(secret)))))
    throw new UsageError(`${directory} holds the passphrase, which must be kept apart from what it opens`);
  const named = [file, ...settingsFiles(server)];
  const code = copyFiles(
    byPlace(
      named.filter((one) => !secrets.includes(one)),
      dirname(file),
    ),
    directory,
    io,
  );
  for (const secret of secrets)
    io.out(`left out ${secret}, which opens the keys: keep it in another place\n`);
  io.out('the copies are not encrypted: keep them offline, and apart from the other backups\n');
  return code;
}

/** The files by their path in the backup, which mirrors `home` so that it can be copied back. */
const byPlace = (files: readonly string[], home: string): Record<string, string> =>
  Object.fromEntries(
    files.map((file) => [
      isWithin(home, file) ? relative(home, file) : join(ELSEWHERE, relative(parse(file).root, file)),
      file,
    ]),
  );

/** An unreadable file is reported, and does not keep the others from being copied. */
function copyFiles(files: Readonly<Record<string, string>>, directory: string, io: CliIo): ExitCode {
  const taken = Object.keys(files).find((name) => existsSync(join(directory, name)));
  if (taken !== undefined) throw new UsageError(`${join(directory, taken)} exists, and is not overwritten`);
  let code: ExitCode = EXIT.ok;
  for (const [name, file] of Object.entries(files)) {
    const [bytes, copy] = [tryRead(file), join(directory, name)];
    if (bytes === undefined) {
      io.out(`NOT COPIED: ${file} is missing or cannot be read\n`, 'red');
      code = EXIT.degraded;
      continue;
    }
    mkdirSync(dirname(copy), { recursive: true, mode: 0o700 });
    writeFileSync(copy, bytes, { mode: 0o600, flush: true });
    syncDirectoryNow(dirname(copy));
    io.out(`copied ${file} to ${copy}\n`);
  }
  return code;
}

function tryRead(file: string): Uint8Array | undefined {
  try {
    return readFileSync(file);
  } catch {
    return undefined;
  }
}
