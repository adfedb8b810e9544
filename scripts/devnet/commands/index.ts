import { CodedError } from '#base';
import {
  createProcessIo,
  describeError,
  exemptLoopbackFromProxy,
  EXIT,
  runCommandLine,
  type CommandLine,
} from '#cli';
import { DevnetError } from '../devnet-error.ts';
import { DEVNET_COMMAND } from '../entry-points.ts';
import { isUnderNohup } from '../processes/nohup.ts';
import { addNodeCommand } from './add-node.ts';
import { accountsCommand, devnetStatusCommand, envCommand, logsCommand } from './inspect.ts';
import { demoCommand } from '../demo/command.ts';
import { downCommand, faultCommand, resetCommand } from './fault.ts';
import { upCommand } from './up.ts';

export const DEVNET_COMMAND_LINE: CommandLine = {
  name: DEVNET_COMMAND,
  description:
    'Runs a PHR Mesh network on this machine, for development. Anyone can compute its keys, so never store real data in it.',
  commands: [
    demoCommand,
    upCommand,
    devnetStatusCommand,
    accountsCommand,
    envCommand,
    logsCommand,
    addNodeCommand,
    faultCommand,
    downCommand,
    resetCommand,
  ],
  describeError: (error) => ({
    ...(error instanceof DevnetError
      ? { code: error.code, message: error.message }
      : error instanceof CodedError
        ? describeError(error)
        : {
            code: 'failed',
            message: error instanceof Error ? (error.stack ?? error.message) : String(error),
          }),
    exitCode: EXIT.error,
  }),
};

/** Runs the command line as this process, until it ends or a signal arrives. */
export async function runDevnetCommandLine(
  args: string[],
  overrides: Partial<CommandLine> = {},
): Promise<void> {
  const stop = new AbortController();
  const end = (): void => stop.abort();
  const hangUp = isUnderNohup() ? (): void => undefined : end;
  process.on('SIGINT', end).on('SIGTERM', end).on('SIGHUP', hangUp);
  // Writing to a closed terminal or pipe fails, which must not end this process before its nodes.
  process.stderr.on('error', hangUp);
  exemptLoopbackFromProxy();
  const commandLine: CommandLine = {
    ...DEVNET_COMMAND_LINE,
    ...overrides,
    // After a signal, the operation in progress fails, and the error details are not useful.
    describeError: (error) => DEVNET_COMMAND_LINE.describeError(stop.signal.aborted ? 'interrupted' : error),
  };
  process.exitCode = await runCommandLine(commandLine, args, createProcessIo(stop, hangUp));
}
