/** The store for the encrypted journal of writes that the network has acknowledged to `phr`. */
import { join } from 'node:path';
import { ClientError, type PhrClient, type OfflineStore } from '#client/sdk';
import type { CliIo } from './command.ts';
import { lazyOfflineDirectory, warningOnce } from './files/offline-directory.ts';

export function journalStoreOf(io: CliIo): OfflineStore | undefined {
  if (io.stateDir === undefined) return undefined;
  const directory = join(io.stateDir, 'journal');
  return warningOnce(lazyOfflineDirectory(directory), () =>
    io.err(
      `Warning: cannot write to ${directory}, so "phr lost" will not know of this change. Set PHR_STATE_DIR.\n`,
    ),
  );
}

/**
 * Resubmits revocations that a network restart undid, and tells the user to run `phr lost` until its report
 * is dismissed.
 */
export async function warnOfRestart(client: PhrClient, io: CliIo): Promise<void> {
  if (io.stateDir === undefined) return;
  try {
    await client.head({ signal: io.signal });
    if (client.vault.term !== undefined && (await client.restarts.check({ signal: io.signal })))
      io.err(
        'Warning: the network was restored from backups. Run "phr lost" to see what you must enter again.\n',
      );
  } catch (error) {
    // Ignore client errors here: the command itself reports or retries them.
    if (!(error instanceof ClientError)) throw error;
  }
}
