/**
 * Replaces the platform under the product: time, randomness, threads, files and sockets. Node must load this file
 * first, with `--import`.
 */
import { syncBuiltinESMExports } from 'node:module';
import { installClocks } from './clocks.ts';
import { currentProcess, loop } from './event-loop.ts';
import { installFiles } from './files.ts';
import { installRandomness } from './randomness.ts';
import { installSockets } from './sockets.ts';
import { installSourcePatches } from './source-patches.ts';
import { installThreads } from './threads.ts';

installRandomness();
installClocks();
installThreads();
installFiles();
installSockets();
installSourcePatches();
syncBuiltinESMExports();

const onUncaught = (error: unknown): void => (currentProcess() ?? loop).onUncaught(error);
process.on('uncaughtException', onUncaught).on('unhandledRejection', onUncaught);
