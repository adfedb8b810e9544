import { createProcessIo, runCommandLine } from '#cli';
import { DEVNET_COMMAND_LINE } from './commands/index.ts';

const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => stop.abort());

process.exitCode = await runCommandLine(
  {
    ...DEVNET_COMMAND_LINE,
    // After a signal, the operation in progress fails, and the error details are not useful.
    describeError: (error) => DEVNET_COMMAND_LINE.describeError(stop.signal.aborted ? 'interrupted' : error),
  },
  process.argv.slice(2),
  createProcessIo(stop),
);
