/**
 * The store with which a server signs in and queues audit lines while the network has no quorum. It holds no
 * patient's keys: with those on its disk, the server could read without an audit line.
 */
import { join } from 'node:path';
import type { OfflineStore } from '#client/sdk';
import type { CliIo } from '../command.ts';
import { lazyOfflineDirectory, warningOnce } from '../files/offline-directory.ts';
import { OFFLINE_DIRECTORY, stateDirectory, type Server } from './layout.ts';

export function serverOfflineStore(server: Server, io: CliIo): OfflineStore | undefined {
  // A server with a backup keeps its state where the backup looks for it, however it was started.
  const state = server.options.text('backup') === undefined ? io.stateDir : stateDirectory(server);
  const directory = server.options.path('offline-dir') ?? (state && join(state, OFFLINE_DIRECTORY));
  if (directory === undefined) return undefined;
  return warningOnce(lazyOfflineDirectory(directory), () =>
    io.err(
      `Warning: cannot write to ${directory}, so this server cannot start or read during an outage. Name another directory with --offline-dir.\n`,
    ),
  );
}
