import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes, toHex, type Backend } from '#crypto';
import { chainIdOf, decodeGenesis, verifyGenesis, type Genesis } from '#consensus/ledger';
import {
  describeDamage,
  LOCK_FILE,
  lockDirectory,
  openLedgerReader,
  openStatePages,
  readJournal,
  StorageError,
  type Damage,
  type LedgerReader,
  type PackBucket,
  type StoredBlock,
} from '#storage';
import { dataLayout, type Config } from '#node/config';
import { nodeKeysOf, type NodeKey } from '#node/node-key.ts';
import { detectDataLoss, estimateLostBlockFraction } from '#node/startup/data-loss-check.ts';
import { DamageLog } from '#node/monitoring/damage-log.ts';
import { openNodeBucket } from '../../node-bucket.ts';
import { checkBucket } from './bucket.ts';
import { checkChain } from './chain.ts';
import { DAMAGE_REMEDIES, findDamage } from './damage.ts';
import { openLedgerView } from './ledger-view.ts';
import { repairNode } from './repair.ts';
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
import { requireNodeUser } from '../../files/owner.ts';

/**
 * The fraction of encrypted blocks that may be missing, because they may have been in transit when the node
 * stopped.
 */
const MISSING_FRACTION_MAX = 0.05;
const DAMAGE_SHOWN_MAX = 20;
const CHECK_PAGES = /^check-\d+\.pages$/;
const REPLACE_LEDGER =
  'If the genesis is right, rename the ledger directory to ledger-damaged and start the node, which fetches the chain from the other members.';
const RESTORE_KEY =
  'If the key, the configuration or the genesis is lost or damaged, put back the copy that "phr backup key" made.';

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
valid, and that the journal, the chain, the indexes, the state pages, the accounts and every encrypted block match their checksums. It
also checks a sample of certificates, the state root, and that accounts and records are present. For each damaged file it
names the place and the remedy.

Without --repair it changes nothing. It rebuilds the state in a temporary file beside the ledger, and checks the ledger of an
earlier release in a temporary copy. If the check is interrupted, run it again to resume it.

Exit codes: 0 all is well, or repaired and ready to start; 1 something is damaged or inconsistent; 3 the node is running, so its files were skipped, the bucket was not read, or the
certificate needs attention.`,
  options: {
    ...CONFIG_OPTION,
    '--repair': 'discard whatever is damaged, which the node then rebuilds or fetches from the other members',
    '--skip-bucket': 'do not download the packs in the bucket',
    '--forget-bucket': 'with --repair: abandon the packs in a bucket that is permanently lost',
    ...JSON_OPTION,
  },
  async run({ options, io }) {
    const [file, backend] = [options.requiredPath('config'), await loadNativeBackend()];
    try {
      verifyGenesis(backend, decodeGenesis(readNodeStartInputs(file).genesis));
    } catch (error) {
      if (!options.flag('json')) io.err(`${RESTORE_KEY}\n`);
      throw error;
    }
    if (options.flag('repair')) requireNodeUser(readNodeStartInputs(file).config);
    const [skipsBucket, forgetsBucket] = [options.flag('skip-bucket'), options.flag('forget-bucket')];
    if (forgetsBucket && !options.flag('repair')) throw new UsageError('--forget-bucket needs --repair');
    const bucket = skipsBucket || forgetsBucket ? undefined : openNodeBucket(file, backend, io.signal);
    const findings = await withProgress(io, options.flag('json'), async (work) => {
      if (options.flag('repair'))
        await repairNode(readNodeStartInputs(file).config.dataDir, { bucket, forgetsBucket }, work);
      // After a repair, missing data is only a warning, because the node fetches it when it starts.
      return checkNode(file, backend, work, bucket, options.flag('repair') ? 'warning' : 'failed');
    });
    if (options.flag('json')) io.out(jsonLine(findings));
    else for (const finding of findings) printFinding(io, finding);
    return exitCodeForFindings(findings);
  },
};

export function exitCodeForFindings(findings: readonly CheckFinding[]): ExitCode {
  // A TLS failure is not fatal: a node works without browsers, and picks up a renewed certificate while it
  // runs.
  if (findings.some(({ part, state }) => state === 'failed' && part !== 'tls')) return EXIT.error;
  return findings.some(({ state }) => state === 'failed' || state === 'skipped') ? EXIT.degraded : EXIT.ok;
}

/**
 * @param whenMissing the state of a finding about data that the node must fetch from the other members
 * @throws ConfigError, NodeKeyError, LedgerError when there is nothing to check
 */
export async function checkNode(
  configFile: string,
  backend: Backend,
  work: ProgressContext = {},
  bucket?: PackBucket,
  whenMissing: 'failed' | 'warning' = 'failed',
): Promise<CheckFinding[]> {
  const { config, genesis: genesisBytes, nodeRoot, lineage } = readNodeStartInputs(configFile);
  const genesis = decodeGenesis(genesisBytes);
  verifyGenesis(backend, genesis);
  const findings: CheckFinding[] = [
    { part: 'config', state: 'ok', text: configFile },
    { part: 'genesis', state: 'ok', text: `${genesis.name}, chain ${toHex(chainIdOf(genesis))}` },
    await checkNodeKey(backend, config, genesis, { root: nodeRoot, lineage }),
    ...diagnoseCertificate(config).map(({ state, text, mend }): CheckFinding => ({
      part: 'tls',
      state,
      text: mend === undefined ? text : `${text}. ${mend}`,
    })),
  ];
  const layout = dataLayout(config.dataDir);
  if (!existsSync(layout.lock)) {
    return [...findings, { part: 'lock', state: 'ok', text: 'the node has not run yet: no data directory' }];
  }
  // Taking the lock creates its file, which excludes nobody unless the node can write to it.
  if (!existsSync(join(layout.lock, LOCK_FILE))) requireNodeUser(config);
  let release: () => void;
  try {
    release = lockDirectory(layout.lock);
  } catch (error) {
    if (!(error instanceof StorageError) || error.code !== 'directory-locked') throw error;
    const pid = String(error.facts['pid']);
    return [
      ...findings,
      {
        part: 'lock',
        state: 'skipped',
        text: `the node is running as pid ${pid}, so its files were not checked`,
      },
    ];
  }
  try {
    findings.push({ part: 'lock', state: 'ok', text: 'no process is using the data directory' });
    findings.push(...(await checkFiles(backend, config.dataDir, genesis, work, whenMissing)));
    findings.push(...(await checkBucket(config.dataDir, bucket, work, 'read', whenMissing)));
  } finally {
    release();
  }
  return findings;
}

/** Reports missing parts. The checks of the individual parts would accept an empty store. */
async function checkFiles(
  backend: Backend,
  dataDir: string,
  genesis: Genesis,
  work: ProgressContext,
  whenMissing: 'failed' | 'warning',
): Promise<CheckFinding[]> {
  const layout = dataLayout(dataDir);
  using view = openLedgerView(dataDir);
  const damage = await findDamage(dataDir, work, view);
  const isIntact = damage.every(({ part }) => part !== 'chain' && part !== 'indexes');
  const ledger = isIntact ? await checkLedger(backend, view.directory, genesis, work) : [];
  const isReadable = isIntact && ledger.every(({ part, state }) => part !== 'ledger' || state === 'ok');
  const lost = isReadable ? detectDataLoss(dataDir, view.directory) : [];
  const gone = lost.map((part): CheckFinding => {
    return { part: part === 'blocks' ? 'records' : part, state: whenMissing, text: DATA_LOSS_MESSAGES[part] };
  });
  const share =
    isReadable && !lost.includes('blocks') ? await estimateLostBlockFraction(dataDir, view.directory) : 0;
  if (share > MISSING_FRACTION_MAX) {
    const text = lostBlocksMessage(`about ${Math.ceil(share * 100)} % of the sealed records`);
    gone.push({ part: 'records', state: whenMissing, text });
  }
  const accounts: CheckFinding[] = damage.some(({ file }) => file === layout.accounts)
    ? [
        {
          part: 'accounts',
          state: 'failed',
          text: 'damaged, so some passphrases or passkeys may not work. Records and recovery codes are safe.',
        },
      ]
    : [{ part: 'accounts', state: 'ok', text: existsSync(layout.accounts) ? 'no damage found' : 'none yet' }];
  const found = [checkJournal(layout.journal), ...ledger, ...accounts];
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
  return [
    finding('ok', 'ledger, state pages, accounts and encrypted blocks match their checksums'),
    ...earlier,
  ];
}

/** Checks that the key belongs to an institution in the genesis, under the configured name. */
export async function checkNodeKey(
  backend: Backend,
  config: Config,
  genesis: Genesis,
  { root, lineage }: Pick<NodeKey, 'root' | 'lineage'>,
): Promise<CheckFinding> {
  const keys = nodeKeysOf(backend, root, lineage);
  const self = genesis.institutions.find((institution) => equalBytes(institution.id, keys.id));
  if (self === undefined) {
    // An institution that joined later is on the ledger, not in the genesis.
    return config.peers.length > 0
      ? { part: 'key', state: 'ok', text: `node ${toHex(keys.id)}, which joins a running network` }
      : {
          part: 'key',
          state: 'failed',
          text: `the genesis has no institution with this key. ${RESTORE_KEY}`,
        };
  }
  const { peerIdFromSeed } = await import('#node/network/peer-key.ts');
  if (lineage === undefined && (await peerIdFromSeed(keys.peerSeed)) !== self.peerId) {
    return {
      part: 'key',
      state: 'failed',
      text: `the genesis gives ${self.name} another peer id. ${RESTORE_KEY}`,
    };
  }
  return self.name === config.name
    ? { part: 'key', state: 'ok', text: `${self.name}, node ${toHex(self.id)}` }
    : {
        part: 'key',
        state: 'failed',
        text: `the key belongs to ${self.name}, but the configuration belongs to ${config.name}. ${RESTORE_KEY}`,
      };
}

function checkJournal(directory: string): CheckFinding {
  try {
    const { records, wholeBytes } = readJournal(directory);
    const text = wholeBytes === 0 ? 'empty' : `${records.length} records, ${wholeBytes} bytes`;
    return { part: 'journal', state: 'ok', text };
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    const { offset } = error.facts;
    const place = offset === undefined ? 'unreadable' : `entry at byte ${offset}`;
    const text = `${join(directory, 'journal.log')} is damaged (${place}). Run "phr check --repair" and start the node, which does not vote until the network has moved past its earlier votes.`;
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
    using store = openLedgerReader(directory, { isAtRest: true });
    const { height } = store;
    const head = store.blockAt(height);
    if (head === undefined) return [{ part: 'ledger', state: 'ok', text: 'no block yet' }];
    const findings = await checkBeside(
      directory,
      { backend, genesis, store, head: { ...head, height } },
      work,
    );
    return [
      { part: 'ledger', state: 'ok', text: `height ${height}` },
      ...findings.map((one) =>
        one.state === 'ok' ? one : { ...one, text: `${one.text}. ${REPLACE_LEDGER}` },
      ),
    ];
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return [{ part: 'ledger', state: 'failed', text: `${error.code}: ${error.message}` }];
  }
}

/**
 * Checks the chain with scratch files next to the ledger. Temporary directories are often in memory, and the
 * state may be many gigabytes.
 */
async function checkBeside(
  directory: string,
  init: { backend: Backend; genesis: Genesis; store: LedgerReader; head: StoredBlock },
  work: ProgressContext,
): Promise<CheckFinding[]> {
  const name = `check-${init.head.height}.pages`;
  // If the node has run since an interrupted check, start again from the beginning.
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
