import { runCommandLine, type CliIo, type CommandLine } from '#cli';
import { DEVNET_COMMANDS } from './commands/index.ts';
import { DevnetError } from './devnet-error.ts';
import { DEVNET_COMMAND } from './entry-points.ts';

const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => stop.abort());

// `devnet logs | head`: whoever reads has had enough.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit(0);
});

const DEVNET: CommandLine = {
  program: DEVNET_COMMAND,
  about: 'A PHR Mesh network on this machine, for development: real processes, public keys.',
  commands: DEVNET_COMMANDS,
  describeError: (error) =>
    stop.signal.aborted
      ? 'ended as you asked'
      : error instanceof DevnetError
        ? error.message
        : error instanceof Error
          ? (error.stack ?? error.message)
          : 'an unknown failure',
};

const io: CliIo = {
  out: (text) => process.stdout.write(text),
  err: (text) => process.stderr.write(text),
  get columns() {
    return process.stderr.isTTY ? process.stderr.columns : undefined;
  },
  cwd: process.cwd(),
  signal: stop.signal,
};
process.exitCode = await runCommandLine(DEVNET, process.argv.slice(2), io);
