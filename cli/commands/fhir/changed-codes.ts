/** Recodes the stored results whose local code has been withdrawn or corrected since the server last started. */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { replaceFileNow } from '#storage';
import { jsonLine, type CommandContext } from '../../command.ts';

export async function recodeAfterChange(client: PhrClient, { options, io }: CommandContext): Promise<void> {
  const { chainId, keys } = client;
  const directory = options.path('index') ?? (io.stateDir && join(io.stateDir, 'migrations'));
  const local = await client.alerts.localCodes({ signal: io.signal });
  if (!directory || local === undefined) return;
  // Each line is a mapping that stored results may have: a LOINC code, and the key of a local code.
  const file = join(directory, `codes-${toHex(chainId).slice(0, 8)}-${toHex(keys.id).slice(0, 16)}.applied`);
  const today = new Set([...local.codes].map(([key, { loinc }]) => `${loinc} ${key}`));
  const earlier = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  const save = (lines: Iterable<string>): void => {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    replaceFileNow(file, [...lines].join('\n'));
  };
  const outdated = earlier.filter((line) => line !== '' && !today.has(line));
  save([...outdated, ...today]);
  if (outdated.length === 0) return;
  const loinc = [...new Set(outdated.map((line) => line.slice(0, line.indexOf(' '))))];
  const { unchecked, ...counts } = await client.worklist.recodeResults({ loinc }, { signal: io.signal });
  io.err(jsonLine({ event: 'results-recoded', ...counts, unchecked: unchecked.length }));
  if (unchecked.length === 0) save(today);
}
