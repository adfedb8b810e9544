import type { ConsensusErrorCode } from '#consensus';
import type { StartRefusedCode } from '#node/runtime/start-refused.ts';
import type { ErrorHelp } from '#node/api/error-help.ts';

/** Errors that prevent a node from starting, or make it stop. */
export const NODE_ERROR_TEXTS: Readonly<
  Record<StartRefusedCode | Exclude<ConsensusErrorCode, 'malformed' | 'too-large'>, ErrorHelp>
> = {
  'not-a-member': [
    'This node key is not in the genesis, and the configuration lists no peers to join through.',
    'Point nodeKeyFile to this institution’s key. To join a running network, set peers as described in docs/GENESIS.md.',
  ],
  'key-of-another': [
    'The node key belongs to a different institution from the one in the configuration.',
    'Point nodeKeyFile to the right key. Never run two nodes with one key: they would sign conflicting votes.',
  ],
  'store-head-missing': [
    'The ledger on this disk has a head without a certificate.',
    'Move the ledger directory aside, keep the journal, and start the node. It fetches the chain from the others.',
  ],
  'store-of-another-chain': [
    'The ledger on this disk belongs to another network.',
    'Correct dataDir or genesisFile. A new network needs an empty data directory.',
  ],
  'store-state-damaged': [
    'The state on this disk does not match its newest block.',
    'Check the disk. Move the ledger directory aside, keep the journal, and start the node. It fetches the chain from the others.',
  ],
  'store-head-uncertified': [
    'The newest block on this disk has no valid certificate of this network.',
    'Check the disk and who wrote to it. Move the ledger directory aside, keep the journal, and start the node.',
  ],
  'certified-block-does-not-apply': [
    'This node cannot apply a block that the others committed.',
    'Compare the version with the other institutions ("phr member list" shows their releases), and install theirs.',
  ],
  'version-unknown': [
    'The ledger has a newer format than this program knows. Its data is intact.',
    'Install the newest release.',
  ],
  'branch-abandoned': [
    'The members restarted the network from an earlier block than this node has, so the node stopped.',
    'Keep a copy of the data directory: it holds the only trace of the abandoned blocks. Then move its `ledger` and `journal` folders aside and start the node, which fetches the chain from the others.',
  ],
  'state-diverged': [
    'A committed block produced a different state on this node, so the node stopped signing.',
    'Compare the version with the other institutions ("phr member list" shows their releases), and install theirs.',
  ],
  'journal-foreign': [
    'The journal in the data directory belongs to another node or another network.',
    'Correct dataDir or nodeKeyFile. A data directory is never shared and never moved to another node.',
  ],
  stopped: ['This node’s consensus engine was started twice.', 'Start the node again.'],
};

/** Operating system errors, by their Node.js codes. */
export const SYSTEM_ERROR_TEXTS: Readonly<Record<string, ErrorHelp>> = {
  EADDRINUSE: [
    'The port is already in use, perhaps by this program.',
    'Stop the process that is using the port, or change the port: with an option such as --port, or in a node’s configuration.',
  ],
  EADDRNOTAVAIL: [
    'This machine does not have the address.',
    'Correct listen or api.host. A public address behind a router goes in --announce, not in listen.',
  ],
  EACCES: [
    'The operating system denied this user access.',
    'Run the command as a user that may use this file or folder. If the error names a port below 1024, the service needs the CAP_NET_BIND_SERVICE capability.',
  ],
  EPERM: [
    'The operating system did not permit the operation.',
    'Run the command as the user that owns the files.',
  ],
  EROFS: [
    'The disk is mounted read-only.',
    'Find the cause in the system log, then remount the disk as writable.',
  ],
  ENOSPC: [
    'The disk is full.',
    'Free some space, but do not delete anything in a data directory. Then run the command again.',
  ],
  EDQUOT: ['The disk quota is exceeded.', 'Raise the quota. Do not delete anything in the data directory.'],
  EIO: ['The disk failed.', 'Check the system log. Do not start the node from this disk again.'],
  EEXIST: ['A file exists where a directory is expected.', 'Correct the path, or move the file away.'],
  ENOTDIR: ['A file exists where a directory is expected.', 'Correct the path, or move the file away.'],
  EMFILE: ['The process has too many open files.', 'Raise its limit (ulimit -n), and run the command again.'],
};
