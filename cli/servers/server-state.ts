/** A server with a backup keeps its state where the backup looks for it, however it was started. */
import { cpSync, existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { CliIo } from '../command.ts';
import { stateDirectory, type Server } from './layout.ts';

/** Call it after the backup's check, which would take a new journal for data that was not lost. */
export function withServerState(server: Server, io: CliIo): CliIo {
  if (server.options.text('backup') === undefined) return io;
  const stateDir = stateDirectory(server);
  const journal = join(stateDir, 'journal');
  const former = io.stateDir && join(io.stateDir, 'journal');
  // The former directory stays, because it also has the journals of this user's other accounts.
  if (former && existsSync(former) && !existsSync(journal)) {
    cpSync(former, `${journal}.new`, { recursive: true });
    renameSync(`${journal}.new`, journal);
  }
  return { ...io, stateDir };
}
