import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { CryptoError } from '#crypto';
import type { TeamAccount } from '#servers/fhir';
import type { PhrClient } from '#client/sdk';
import { jsonLine, UsageError, type CommandArgs } from '../../command.ts';
import { namingDirectory } from './disk-failure.ts';

const INDEX_FILE = 'index.sqlite';
const PROGRESS_EVERY_MS = 10_000;
const SQLITE = { busy: 5, corrupt: 11, notADatabase: 26 };

/** Opens the index that `--index` specifies, and logs the progress of its first pass. */
export async function openTeamAccount(
  client: PhrClient,
  directory: string,
  io: CommandArgs['io'],
  onFailure: (error: unknown) => void,
): Promise<TeamAccount> {
  const fhir = await import('#servers/fhir');
  if ((await client.teams.mine({ signal: io.signal })).every(({ job }) => job === 'receptionist'))
    io.err(
      'Warning: this account is in no care team. It has no patients until the lead of a team adds it with the job "program".\n',
    );
  let nextLogMs = 0;
  const onProgress = (waiting: number, patients: number): void => {
    if (!Number.isFinite(nextLogMs) || (waiting > 0 && performance.now() < nextLogMs)) return;
    nextLogMs = waiting === 0 ? Number.POSITIVE_INFINITY : performance.now() + PROGRESS_EVERY_MS;
    io.err(
      jsonLine(waiting === 0 ? { event: 'indexed', patients } : { event: 'indexing', waiting, patients }),
    );
  };
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  try {
    return new fhir.TeamAccount(client, { file: join(directory, INDEX_FILE), onFailure, onProgress });
  } catch (error) {
    const code = error instanceof Error && 'errcode' in error ? error.errcode : undefined;
    if (code === SQLITE.busy) throw new UsageError('another server is using the --index directory');
    if (error instanceof CryptoError || code === SQLITE.corrupt || code === SQLITE.notADatabase)
      throw new UsageError(
        `the index is damaged: delete ${INDEX_FILE}* in --index, and the server rebuilds it`,
      );
    throw namingDirectory(error, '--index', directory);
  }
}
