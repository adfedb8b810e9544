/** What the devnet shares with `phr`: one way to read a command line and one way to ask a node for its status. */
export {
  describeNetworkCondition,
  DEVNET_NAME_PREFIX,
  EXIT,
  fetchNodeStatus,
  flagOption,
  numberOption,
  runCommandLine,
  textOption,
  UsageError,
  type CliIo,
  type Command,
  type CommandLine,
  type ExitCode,
  type OptionValues,
} from '#cli';
