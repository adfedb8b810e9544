export {
  EXIT,
  UsageError,
  flagOption,
  numberOption,
  requiredOption,
  textOption,
  textListOption,
} from './command.ts';
export type { CliIo, Command, CommandArgs, ExitCode, OptionValues } from './command.ts';
export { runCommandLine } from './command-line.ts';
export type { CommandLine } from './command-line.ts';
export { fetchNodeStatus } from './fetch-status.ts';
export type { StatusResult, StatusFailure } from './fetch-status.ts';
export { describeNetworkCondition, exitCodeForStatus } from './commands/status.ts';
export { ERROR_GROUPS } from './errors/guide.ts';
export { RETRY_HELP, PERSON_HELP, PERSON_USAGE } from './connect.ts';
export { describeError, phrCommandLine, runCli } from './program.ts';
export { wrapWidth } from './terminal/text.ts';
export type { NodeStartInputs, RunningNode, StartNode } from './commands/start.ts';
export { readNodeStartInputs } from './commands/start.ts';
export { checkNode, exitCodeForFindings } from './commands/check/command.ts';
export type { CheckFinding } from './commands/check/command.ts';
export {
  DEVNET_NAME_PREFIX,
  isDevnetGenesis,
  isDevnetName,
  readGenesisFile,
} from './membership/genesis-file.ts';
