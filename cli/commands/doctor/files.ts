import { existsSync, readdirSync, statSync, type Stats } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { chainIdOf, decodeGenesis, verifyGenesis, type Genesis } from '#consensus/ledger';
import { toHex, type Backend } from '#crypto';
import { DISK_RESERVE_BYTES, DiskSpace } from '#storage';
import { readBackupJob } from '#node/backup/backup-jobs.ts';
import { readContinuousBackup } from '#node/backup/backup-log.ts';
import { loadConfig, requireSameNetworkKind, type Config } from '#node/config';
import { checkNodeKey } from '../check/command.ts';
import { UsageError } from '../../command.ts';
import { isHanging } from '../../files/disks.ts';
import { isDevnetGenesis, readGenesisFile } from '../../membership/genesis-file.ts';
import { nodeKeysOf, readNodeKeyFile, type NodeKey } from '#node/node-key.ts';
import { diagnosticFromError, okDiagnostic, type Diagnostic } from './diagnostic.ts';

/** The findings from a node's files; parts that cannot be read are omitted. */
interface FileDiagnostics {
  diagnostics: Diagnostic[];
  config?: Config;
  genesis?: Genesis;
  /** Id of the node, in hex. */
  self?: string;
}

export async function diagnoseFiles(configFile: string, backend: Backend): Promise<FileDiagnostics> {
  const diagnostics: Diagnostic[] = [];
  const attempt = <T>(part: Diagnostic['part'], read: () => T): T | undefined => {
    try {
      return read();
    } catch (error) {
      diagnostics.push(diagnosticFromError(part, error));
      return undefined;
    }
  };
  const hangingConfig = await findHanging([['config', configFile]]);
  if (hangingConfig) return { diagnostics: [hangingConfig] };
  const config = attempt('config', () => loadConfig(configFile));
  if (config === undefined) return { diagnostics };
  diagnostics.push(okDiagnostic('config', configFile));
  const hangingOwn = await findHanging(ownFilesOf(config));
  if (hangingOwn) return { diagnostics: [...diagnostics, hangingOwn] };
  diagnostics.push(...(await localCodesDiagnostics(config)));
  const genesis = attempt('genesis', () => {
    const decoded = decodeGenesis(readGenesisFile(config.genesisFile));
    verifyGenesis(backend, decoded);
    diagnostics.push(okDiagnostic('genesis', `${decoded.name}, chain ${toHex(chainIdOf(decoded))}`));
    return decoded;
  });
  const key = attempt('key', () => readNodeKeyFile(config.nodeKeyFile));
  if (key !== undefined && genesis !== undefined) {
    const isSameKind = attempt('key', () => {
      requireSameNetworkKind(config, { genesis: isDevnetGenesis(genesis), nodeKey: key.devnet });
      return true;
    });
    if (isSameKind) diagnostics.push(await keyDiagnostic(backend, config, genesis, key));
  }
  if (key !== undefined && genesis === undefined)
    diagnostics.push(okDiagnostic('key', 'readable by its owner only'));
  diagnostics.push(await permissionsDiagnostic(configFile, config), await diskDiagnostic(config));
  const hangingSide = await findHanging(sideFilesOf(config), KEEPS_WORKING);
  if (hangingSide) return { diagnostics: [...diagnostics, hangingSide] };
  return {
    diagnostics,
    config,
    ...(genesis && { genesis }),
    ...(key && { self: toHex(nodeKeysOf(backend, key.root, key.lineage).id) }),
  };
}

type CheckedPath = [part: Diagnostic['part'], path: string | undefined];

const KEEPS_WORKING = 'The node keeps working with the other institutions.';

/** The checks read files synchronously, so a disk that hangs must be found before them. */
async function findHanging(paths: readonly CheckedPath[], safe?: string): Promise<Diagnostic | undefined> {
  for (const [part, path] of paths)
    if (path !== undefined && (await isHanging(path)))
      return hangingDiagnostic(part, `${path} does not answer, so the other checks were not run`, safe);
  return undefined;
}

const ownFilesOf = ({ localCodesFile, genesisFile, nodeKeyFile, dataDir }: Config): CheckedPath[] => [
  ['config', localCodesFile],
  ['genesis', genesisFile],
  ['key', nodeKeyFile],
  ['disk', dataDir],
];

const sideFilesOf = ({ api, mail, openid, bucket }: Config): CheckedPath[] => [
  ['tls', api.tls?.certificate],
  ['tls', api.tls?.key],
  ['mail', mail?.passwordFile],
  ['openid', openid?.clientSecretFile],
  ['bucket', bucket?.secretKeyFile],
];

const hangingDiagnostic = (part: Diagnostic['part'], text: string, safe?: string): Diagnostic => ({
  part,
  state: 'failed',
  text,
  ...(safe !== undefined && { safe }),
  mend: 'Check its disk or mount, and run this command again.',
});

async function localCodesDiagnostics({ localCodesFile }: Config): Promise<Diagnostic[]> {
  if (localCodesFile === undefined) return [];
  const { readLocalCodesFile } = await import('../../local-codes.ts');
  const warnings: Diagnostic[] = [];
  try {
    readLocalCodesFile(
      localCodesFile,
      (text) => void warnings.push({ part: 'config', state: 'warning', text }),
    );
    return warnings;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const mend = `Correct ${localCodesFile}, or the setting localCodesFile. The node cannot start until then.`;
    return [{ part: 'config', state: 'failed', text: error.message, mend }];
  }
}

async function keyDiagnostic(
  backend: Backend,
  config: Config,
  genesis: Genesis,
  key: NodeKey,
): Promise<Diagnostic> {
  const { state, text } = await checkNodeKey(backend, config, genesis, key);
  if (state !== 'failed') return okDiagnostic('key', text);
  return {
    part: 'key',
    state,
    text,
    safe: 'A node with the wrong key does not start, and signs nothing.',
    mend:
      'Use the key, configuration and genesis of the same institution. A node that joins a running network must list ' +
      'the members as "peers" in its configuration.',
  };
}

/**
 * Checks ownership and permissions. A node that was once started as root leaves files that its own user
 * cannot write, and anybody who can write the configuration controls which key the node uses.
 */
async function permissionsDiagnostic(configFile: string, config: Config): Promise<Diagnostic> {
  if (process.platform === 'win32')
    return { part: 'rights', state: 'skipped', text: 'not checked on Windows' };
  const owner = statSync(existsSync(config.nodeKeyFile) ? config.nodeKeyFile : configFile);
  const isForeign = (file: string): boolean => {
    const { uid, gid, mode } = statOf(file) ?? owner;
    // A container's volume belongs to root and is shared through its group.
    const isShared = uid === 0 && gid === owner.gid && (mode & 0o070) === 0o070;
    return uid !== owner.uid && !isShared && basename(file) !== 'lost+found';
  };
  const foreign = filesBelow(config.dataDir).find(isForeign);
  if (foreign !== undefined)
    return {
      part: 'rights',
      state: 'failed',
      text: `${foreign} has a different owner from the node's key`,
      safe: 'The files’ contents are intact.',
      mend: `Stop the node, then "sudo chown -R --reference=${config.nodeKeyFile} ${config.dataDir}".`,
    };
  // A network disk may map users, so a backup's owner matters only once the backup fails.
  const failing = [readContinuousBackup(config.dataDir), readBackupJob(config.dataDir, 'daily')].flatMap(
    (note) => (note?.error ? note.directory : []),
  );
  for (const directory of failing)
    if (await isHanging(directory))
      return hangingDiagnostic('backup', `${directory} does not answer`, KEEPS_WORKING);
  const backup = failing.find((directory) => filesBelow(directory).some(isForeign));
  if (backup !== undefined)
    return {
      part: 'rights',
      state: 'failed',
      text: `files in ${backup} have a different owner from the node's key`,
      safe: 'The files’ contents are intact.',
      mend: `Run "sudo chown -R --reference=${config.nodeKeyFile} ${backup}".`,
    };
  const open = [configFile, config.genesisFile].find(
    (file) => existsSync(file) && (statSync(file).mode & 0o002) !== 0,
  );
  if (open !== undefined)
    return {
      part: 'rights',
      state: 'failed',
      text: `other users of this machine can change ${open}`,
      safe: 'The key is readable by its owner only.',
      mend: `Check that nobody has changed it, then run "chmod o-w ${open}".`,
    };
  return okDiagnostic(
    'rights',
    'the files belong to one user, and the configuration and genesis are not world-writable',
  );
}

/** A running node may delete files while they are being inspected, and a backup's disk may be unreadable. */
const statOf = (file: string): Stats | undefined =>
  existsSync(file) ? statSync(file, { throwIfNoEntry: false }) : undefined;

/** The data directory, its parts, and the files in them. */
function filesBelow(directory: string, depth = 2): string[] {
  const stat = statOf(directory);
  if (stat === undefined) return [];
  if (depth === 0 || !stat.isDirectory()) return [directory];
  try {
    return [
      directory,
      ...readdirSync(directory).flatMap((name) => filesBelow(join(directory, name), depth - 1)),
    ];
  } catch {
    // The directory cannot be listed, but its owner is enough for the check.
    return [directory];
  }
}

async function diskDiagnostic({ dataDir }: Config): Promise<Diagnostic> {
  let directory = dataDir;
  while (!existsSync(directory)) directory = dirname(directory);
  const freeBytes = await new DiskSpace(directory).freeBytes();
  const text = `${gigabytes(freeBytes)} free for ${dataDir}, at least ${gigabytes(DISK_RESERVE_BYTES)} needed`;
  if (freeBytes >= DISK_RESERVE_BYTES) return okDiagnostic('disk', text);
  return {
    part: 'disk',
    state: 'failed',
    text,
    safe: 'Committed data is safe; the node refuses uploads until there is space.',
    mend: 'Free some space or enlarge the volume. A volume that is out of inodes (df -i) counts as full. Do not delete anything in the data directory.',
  };
}

const gigabytes = (bytes: number): string => `${(bytes / 1e9).toFixed(1)} GB`;
