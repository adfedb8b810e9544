/** What the devnet shares with `phr`: one way to read a command line and one way to ask a node for its status. */
export {
  describeNetworkCondition,
  DEVNET_NAME_PREFIX,
  EXIT,
  flagOption,
  numberOption,
  fetchNodeStatus,
  runCommandLine,
  textOption,
  UsageError,
} from '#cli';
export type { CliIo, Command, CommandLine, ExitCode, OptionValues } from '#cli';
