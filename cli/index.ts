export {
  EXIT,
  UsageError,
  flagOption,
  numberOption,
  requiredOption,
  textOption,
  textsOption,
} from './command.ts';
export type { CliIo, Command, CommandArgs, ExitCode, OptionValues } from './command.ts';
export { runCommandLine } from './command-line.ts';
export type { CommandLine } from './command-line.ts';
export { readStatus } from './fetch-status.ts';
export type { StatusAnswer, StatusFailure } from './fetch-status.ts';
export { conditionText, exitCodeOf } from './commands/status.ts';
export { ERROR_ROOMS } from './errors/guide.ts';
export { PATIENCE_HELP, PERSON_HELP, PERSON_USAGE } from './connect.ts';
export { describeError, phrCommandLine, runCli } from './program.ts';
export { foldColumns } from './terminal/text.ts';
export type { NodeParts, RunningNode, StartNode } from './commands/start.ts';
export { readNodeParts } from './commands/start.ts';
export { checkNode, verdictOf } from './commands/check/command.ts';
export type { Finding } from './commands/check/command.ts';
export {
  DEVNET_NAME_PREFIX,
  isDevnetGenesis,
  isDevnetName,
  readGenesisFile,
} from './membership/genesis-file.ts';
