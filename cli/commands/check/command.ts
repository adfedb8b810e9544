import { existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes, toHex, type Backend } from '#crypto';
import { chainIdOf, decodeGenesis, verifyGenesis, type Genesis } from '#consensus/ledger';
import {
  checkDatabaseIntegrity,
  describeDamage,
  lockDirectory,
  openJournal,
  openLedgerStore,
  openStatePages,
  StorageError,
  type Damage,
  type LedgerStore,
  type PackBucket,
  type StoredBlock,
} from '#storage';
import { dataLayout, type Config } from '#node/config';
import { nodeKeysOf, type NodeKey } from '#node/node-key.ts';
import { detectDataLoss, estimateLostBlockFraction } from '#node/startup/data-loss-check.ts';
import { DamageLog } from '#node/monitoring/damage-log.ts';
import { repairDerivedData } from '#node/startup/repair.ts';
import { openNodeBucket } from '../../node-bucket.ts';
import { checkBucket, forgetBucket } from './bucket.ts';
import { checkChain } from './chain.ts';
import { DAMAGE_REMEDIES, findDamage, repairBlocks } from './damage.ts';
import {
  CONFIG_OPTION,
  EXIT,
  JSON_OPTION,
  jsonLine,
  UsageError,
  type Command,
  type ExitCode,
} from '../../command.ts';
import { diagnoseCertificate } from '../doctor/certificate.ts';
import { DATA_LOSS_MESSAGES, lostBlocksMessage } from './data-loss-messages.ts';
import { withProgress, type ProgressContext } from '../../terminal/progress.ts';
import { readNodeStartInputs } from '../start.ts';
import { printFinding } from '../../terminal/text.ts';
import { loadNativeBackend } from '../../native-backend.ts';

/** Of the sealed blocks: fewer can have been on their way when the node stopped. */
const MISSING_FRACTION_MAX = 0.05;
const DAMAGE_SHOWN_MAX = 20;
const CHECK_PAGES = /^check-\d+\.pages$/;

export interface CheckFinding {
  part:
    | 'config'
    | 'genesis'
    | 'key'
    | 'tls'
    | 'lock'
    | 'journal'
    | 'ledger'
    | 'blocks'
    | 'state'
    | 'accounts'
    | 'records'
    | 'bucket'
    | 'disk';
  state: 'ok' | 'skipped' | 'warning' | 'failed';
  text: string;
}

export const checkCommand: Command = {
  name: 'check',
  summary: "verify a stopped node's key, journal and ledger",
  description: `
Verifies a stopped node. It checks that the configuration, genesis and key belong together, that the TLS certificate is
valid, and that the journal, the chain, the indexes, the state pages and every encrypted block match their checksums. It
also checks a sample of certificates, the state root, and that accounts and records are present. For each damaged file it
names the place and the remedy.

The state is rebuilt in a temporary file beside the ledger. If the check is interrupted, run it again to resume it.

Exit codes: 0 all is well; 1 something is damaged or inconsistent; 3 the node is running, so its files were skipped, the bucket was not read, or the
certificate needs attention.`,
  options: {
    ...CONFIG_OPTION,
    '--repair': 'discard damaged indexes, state pages and blocks, which the node then rebuilds or fetches',
    '--skip-bucket': 'do not download the packs in the bucket',
    '--forget-bucket': 'with --repair: give up the packs in a bucket that is gone for good',
    ...JSON_OPTION,
  },
  async run({ options, io }) {
    const [file, backend] = [options.requiredPath('config'), await loadNativeBackend()];
    const [skipsBucket, forgetsBucket] = [options.flag('skip-bucket'), options.flag('forget-bucket')];
    if (forgetsBucket && !options.flag('repair')) throw new UsageError('--forget-bucket needs --repair');
    const bucket = skipsBucket || forgetsBucket ? undefined : openNodeBucket(file, backend, io.signal);
    const findings = await withProgress(io, options.flag('json'), async (work) => {
      if (options.flag('repair'))
        await repair(readNodeStartInputs(file).config.dataDir, { bucket, forgetsBucket }, work);
      return checkNode(file, backend, work, bucket);
    });
    if (options.flag('json')) io.out(jsonLine(findings));
    else for (const finding of findings) printFinding(io, finding);
    return exitCodeForFindings(findings);
  },
};

export function exitCodeForFindings(findings: readonly CheckFinding[]): ExitCode {
  // A node runs without browsers too, and it takes a renewed certificate while it runs.
  if (findings.some(({ part, state }) => state === 'failed' && part !== 'tls')) return EXIT.error;
  return findings.some(({ state }) => state === 'failed' || state === 'skipped') ? EXIT.degraded : EXIT.ok;
}

async function repair(
  dataDir: string,
  { bucket, forgetsBucket }: { bucket: PackBucket | undefined; forgetsBucket: boolean },
  work: ProgressContext,
): Promise<void> {
  if (!existsSync(dataDir)) return;
  if (process.getuid !== undefined && process.getuid() !== statSync(dataDir).uid)
    throw new UsageError('run --repair as the user of the node, who must own the new files');
  const release = lockDirectory(dataDir);
  try {
    const log = new DamageLog(dataDir);
    const found = await findDamage(dataDir, work);
    for (const damage of found) if (damage.part !== 'records') log.report(damage);
    if (log.isPending('indexes') || log.isPending('state')) repairDerivedData(dataDir, log);
    if (found.some(({ part }) => part === 'records')) await repairBlocks(dataDir, log.report, work);
    if (forgetsBucket) await forgetBucket(dataDir);
    if (bucket) await checkBucket(dataDir, bucket, work, 'live');
  } finally {
    release();
  }
}

/** @throws ConfigError, NodeKeyError, LedgerError when there is nothing to check */
export async function checkNode(
  configFile: string,
  backend: Backend,
  work: ProgressContext = {},
  bucket?: PackBucket,
): Promise<CheckFinding[]> {
  const { config, genesis: genesisBytes, nodeRoot, lineage } = readNodeStartInputs(configFile);
  const genesis = decodeGenesis(genesisBytes);
  verifyGenesis(backend, genesis);
  const findings: CheckFinding[] = [
    { part: 'config', state: 'ok', text: configFile },
    { part: 'genesis', state: 'ok', text: `${genesis.name}, chain ${toHex(chainIdOf(genesis))}` },
    await checkNodeKey(backend, config, genesis, { root: nodeRoot, lineage }),
    ...diagnoseCertificate(config).map(({ state, text, mend }): CheckFinding => {
      return { part: 'tls', state, text: mend === undefined ? text : `${text}. ${mend}` };
    }),
  ];
  const layout = dataLayout(config.dataDir);
  if (!existsSync(layout.lock)) {
    return [...findings, { part: 'lock', state: 'ok', text: 'the node has not run yet: no data directory' }];
  }
  let release: () => void;
  try {
    release = lockDirectory(layout.lock);
  } catch (error) {
    if (!(error instanceof StorageError) || error.code !== 'directory-locked') throw error;
    const pid = String(error.facts['pid']);
    return [
      ...findings,
      { part: 'lock', state: 'skipped', text: `the node runs as pid ${pid}: its files were left alone` },
    ];
  }
  try {
    findings.push({ part: 'lock', state: 'ok', text: 'no process holds the data directory' });
    findings.push(...(await checkFiles(backend, config.dataDir, genesis, work)));
    findings.push(...(await checkBucket(config.dataDir, bucket, work)));
  } finally {
    release();
  }
  return findings;
}

/** Where a part is gone, its own check would find nothing wrong with nothing. */
async function checkFiles(
  backend: Backend,
  dataDir: string,
  genesis: Genesis,
  work: ProgressContext,
): Promise<CheckFinding[]> {
  const layout = dataLayout(dataDir);
  const damage = await findDamage(dataDir, work);
  const isIntact = damage.every(({ part }) => part !== 'chain' && part !== 'indexes');
  const ledger = isIntact ? await checkLedger(backend, layout.ledger, genesis, work) : [];
  const isReadable = isIntact && ledger.every(({ part, state }) => part !== 'ledger' || state === 'ok');
  const lost = isReadable ? detectDataLoss(dataDir) : [];
  const gone = lost.map((part): CheckFinding => {
    return { part: part === 'blocks' ? 'records' : part, state: 'failed', text: DATA_LOSS_MESSAGES[part] };
  });
  const share = isReadable && !lost.includes('blocks') ? await estimateLostBlockFraction(dataDir) : 0;
  if (share > MISSING_FRACTION_MAX) {
    const text = lostBlocksMessage(`some ${Math.ceil(share * 100)} % of the sealed records`);
    gone.push({ part: 'records', state: 'failed', text });
  }
  const found = [await checkJournal(layout.journal), ...ledger, checkAccounts(layout.accounts)];
  return [
    ...found.filter(({ part }) => !gone.some((one) => one.part === part)),
    ...gone,
    ...diskFindings(dataDir, damage),
  ];
}

function diskFindings(dataDir: string, damage: readonly Damage[]): CheckFinding[] {
  const finding = (state: CheckFinding['state'], text: string): CheckFinding => ({
    part: 'disk',
    state,
    text,
  });
  const shown = damage
    .slice(0, DAMAGE_SHOWN_MAX)
    .map((one) => finding('failed', `${describeDamage(one)}. ${DAMAGE_REMEDIES[one.part]}`));
  if (damage.length > shown.length) shown.push(finding('failed', `${damage.length} damaged files in all`));
  if (shown.length > 0) return shown;
  const earlier = new DamageLog(dataDir)
    .entries()
    .map(({ file, place, foundAtMs }) =>
      finding(
        'warning',
        `${file} was damaged on ${new Date(foundAtMs).toISOString()} (${place}). Check the disk.`,
      ),
    );
  return [finding('ok', 'ledger, state pages and encrypted blocks match their checksums'), ...earlier];
}

function checkAccounts(file: string): CheckFinding {
  if (!existsSync(file)) return { part: 'accounts', state: 'ok', text: 'none yet' };
  const damage = checkDatabaseIntegrity(file);
  return damage === undefined
    ? { part: 'accounts', state: 'ok', text: 'whole' }
    : {
        part: 'accounts',
        state: 'failed',
        text:
          `${file} is damaged (${damage}). Start the node: it moves the file aside and restores the accounts from the other members. ` +
          'Records and recovery codes are safe.',
      };
}

/** Whether the key is that of an institution of the genesis, under the configured name. */
export async function checkNodeKey(
  backend: Backend,
  config: Config,
  genesis: Genesis,
  { root, lineage }: Pick<NodeKey, 'root' | 'lineage'>,
): Promise<CheckFinding> {
  const keys = nodeKeysOf(backend, root, lineage);
  const self = genesis.institutions.find((institution) => equalBytes(institution.id, keys.id));
  if (self === undefined) {
    // One that joined later is on the ledger, not in the genesis.
    return config.peers.length > 0
      ? { part: 'key', state: 'ok', text: `node ${toHex(keys.id)}, which joins a running network` }
      : { part: 'key', state: 'failed', text: 'the genesis has no institution with this key' };
  }
  const { peerIdFromSeed } = await import('#node/network/libp2p-host.ts');
  if (lineage === undefined && (await peerIdFromSeed(keys.peerSeed)) !== self.peerId) {
    return { part: 'key', state: 'failed', text: `the genesis gives ${self.name} another peer id` };
  }
  return self.name === config.name
    ? { part: 'key', state: 'ok', text: `${self.name}, node ${toHex(self.id)}` }
    : {
        part: 'key',
        state: 'failed',
        text: `the key is that of ${self.name}, the configuration that of ${config.name}`,
      };
}

async function checkJournal(directory: string): Promise<CheckFinding> {
  if (!existsSync(directory)) return { part: 'journal', state: 'ok', text: 'empty' };
  try {
    const journal = openJournal(directory);
    try {
      let records = 0;
      for (const _ of journal.replay()) records += 1;
      return { part: 'journal', state: 'ok', text: `${records} records, ${journal.bytes} bytes` };
    } finally {
      await journal.close();
    }
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    const text =
      error.code === 'journal-corrupt'
        ? `${join(directory, 'journal.log')} is damaged (entry at byte ${error.facts['offset']}). Move the journal directory aside and start the node, which stays silent until it is past its earlier votes.`
        : error.message;
    return { part: 'journal', state: 'failed', text: `${error.code}: ${text}` };
  }
}

async function checkLedger(
  backend: Backend,
  directory: string,
  genesis: Genesis,
  work: ProgressContext,
): Promise<CheckFinding[]> {
  if (!existsSync(join(directory, 'ledger.sqlite'))) return [{ part: 'ledger', state: 'ok', text: 'empty' }];
  try {
    const store = openLedgerStore(directory);
    try {
      const head = store.head();
      if (head === undefined) return [{ part: 'ledger', state: 'ok', text: 'no block yet' }];
      return [
        { part: 'ledger', state: 'ok', text: `height ${head.height}` },
        ...(await checkBeside(directory, { backend, genesis, store, head }, work)),
      ];
    } finally {
      store.close();
    }
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return [{ part: 'ledger', state: 'failed', text: `${error.code}: ${error.message}` }];
  }
}

/** Not among the temporary files: these are often in memory, and a state may have many gigabytes. */
async function checkBeside(
  directory: string,
  init: { backend: Backend; genesis: Genesis; store: LedgerStore; head: StoredBlock },
  work: ProgressContext,
): Promise<CheckFinding[]> {
  const name = `check-${init.head.height}.pages`;
  // A node that has run since is checked from its beginning.
  for (const other of readdirSync(directory))
    if (CHECK_PAGES.test(other) && other !== name) rmSync(join(directory, other));
  const pages = openStatePages(directory, name);
  try {
    return await checkChain({ ...init, pages }, work);
  } finally {
    pages.close();
    if (work.signal?.aborted !== true) rmSync(join(directory, name));
  }
}
