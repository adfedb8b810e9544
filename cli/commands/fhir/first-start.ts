/** Migrates the recent results of a server's patients, in the background, until one start has checked every chart. */
import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { replaceFileNow } from '#storage';
import { jsonLine, type CommandContext } from '../../command.ts';

const MIGRATED_MS = 90 * DAY_MS;

export async function migrateAtFirstStart(client: PhrClient, { options, io }: CommandContext): Promise<void> {
  const { chainId, keys } = client;
  const directory = options.path('index') ?? (io.stateDir && join(io.stateDir, 'migrations'));
  const file =
    directory &&
    join(directory, `results-${toHex(chainId).slice(0, 8)}-${toHex(keys.id).slice(0, 16)}.migrated`);
  if (file && existsSync(file)) return;
  const sinceMs = Date.now() - MIGRATED_MS;
  const { unchecked, ...counts } = await client.worklist.migrateResults({ sinceMs }, { signal: io.signal });
  const outcome = jsonLine({ event: 'results-migrated', ...counts, unchecked: unchecked.length });
  if (counts.listed + unchecked.length > 0) io.err(outcome);
  // An account without patients may not have joined its teams yet.
  if (!file || counts.patients === 0 || unchecked.length > 0) return;
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  replaceFileNow(file, outcome);
}
