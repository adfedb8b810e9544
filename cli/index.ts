export {
  EXIT,
  JSON_OPTION,
  UsageError,
  type CliIo,
  type Command,
  type CommandArgs,
  type ExitCode,
} from './command.ts';
export { Options } from './options.ts';
export { allCommands, buildProgram, commandPath, runCommandLine, type CommandLine } from './command-line.ts';
export { fetchNodeStatus, type StatusFailure, type StatusResult } from './fetch-status.ts';
export { describeNetworkCondition, exitCodeForStatus } from './commands/status.ts';
export { ERROR_GROUPS } from './errors/guide.ts';
export { SIGN_IN_GROUP } from './connect.ts';
export { describeError, phrCommandLine, runCli } from './program.ts';
export { createProcessIo } from './terminal/process-io.ts';
export {
  readNodeStartInputs,
  type NodeStartInputs,
  type RunningNode,
  type StartNode,
} from './commands/start.ts';
export { checkNode, exitCodeForFindings, type CheckFinding } from './commands/check/command.ts';
export { isDevnetGenesis, readGenesisFile } from './membership/genesis-file.ts';
export { DEVNET_NAME_PREFIX, isDevnetName } from '#consensus/ledger';
export { exemptLoopbackFromProxy } from './loopback-proxy.ts';
export { loadNativeBackend } from './native-backend.ts';
