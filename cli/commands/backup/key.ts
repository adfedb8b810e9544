import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { sha256, toHex } from '#crypto';
import { tryReadJson, writeJson } from '#node/runtime/json-file.ts';
import { syncDirectoryNow } from '#storage';
import { EXIT, UsageError, type CommandArgs, type ExitCode } from '../../command.ts';
import { readNodeStartInputs } from '../start.ts';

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
  const { nodeKeyFile, genesisFile } = readNodeStartInputs(configFile).config;
  const directory = options.path('backup');
  if ((directory === undefined) !== options.flag('confirm'))
    throw new UsageError('give either --backup <directory> or --confirm');
  if (directory === undefined) io.out('noted that you keep a copy of the node key\n');
  else {
    copyFiles({ 'node.key': nodeKeyFile, 'config.json': configFile, 'genesis.cbor': genesisFile }, directory);
    io.out(`copied node.key, config.json and genesis.cbor to ${directory}\n`);
    io.out('the key is not encrypted: keep it offline, and apart from the other backups\n');
    if (statSync(directory).dev === statSync(nodeKeyFile).dev) {
      io.out('this copy is on the same disk as the key: move it away, then run "phr backup key --confirm"\n');
      return EXIT.ok;
    }
  }
  writeJson(notePath(nodeKeyFile), { digest: digestOf(nodeKeyFile), atMs: Date.now() });
  return EXIT.ok;
}

function copyFiles(files: Readonly<Record<string, string>>, directory: string): void {
  const taken = Object.keys(files).find((name) => existsSync(join(directory, name)));
  if (taken !== undefined) throw new UsageError(`${join(directory, taken)} exists, and is not overwritten`);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  for (const [name, file] of Object.entries(files))
    writeFileSync(join(directory, name), readFileSync(file), { mode: 0o600, flush: true });
  syncDirectoryNow(directory);
}
