/**
 * Copies a backup's ledger and accounts to a work directory, verifies them there, and discards any damaged
 * parts.
 */
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { toHex } from '#crypto';
import { decodeBlock, hashHeader } from '#consensus';
import { dataLayout } from '#node/config';
import {
  copyFileDurably,
  describeDamage,
  hashFile,
  openLedgerReader,
  openLedgerStore,
  salvageAccounts,
  syncDirectoryNow,
  type Damage,
} from '#storage';
import { formatProgressLine, type ProgressContext } from '../../terminal/progress.ts';
import { checkChain } from '../check/chain.ts';
import { ledgerSteps, runSteps } from '../check/damage.ts';
import { copyIntactChain } from '../check/salvage.ts';
import { holdsContinuousBackup, lockContinuousBackup } from './continuous.ts';
import { BACKUP_DATABASES } from './create.ts';
import { INTACT_FILES, isGood, type BackupFinding, type BackupVerification } from './finding.ts';
import { isContinuous, type BackupManifest } from './manifest.ts';
import { discardDamagedPages, discardPages } from './pages.ts';
import { findAccountsDamage } from './reread.ts';
import { EARLIER_LEDGER_DIRECTORY } from './time-jump.ts';

/** Marks a work directory whose databases differ from the backup's, so that a resumed run copies them again. */
const REDUCED_FILE = 'reduced';

type Database = keyof typeof BACKUP_DATABASES;

export interface StageOptions {
  readonly withAccounts: boolean;
  /** Rebuilds the state from the chain even if the backup has intact pages. */
  readonly rebuildsState?: boolean;
  /** The last block to keep. */
  readonly heightMax?: number | undefined;
}

export interface StagedDatabases {
  readonly files: BackupFinding[];
  readonly ledger: BackupFinding[];
  /** The staged ledger's height; 0 if there is none. */
  readonly height: number;
}

export async function stageDatabases(
  verification: BackupVerification,
  place: string,
  { withAccounts, rebuildsState = false, heightMax = Infinity }: StageOptions,
  work: ProgressContext,
): Promise<StagedDatabases> {
  const { directory, list } = verification;
  const staged = dataLayout(place);
  if (existsSync(join(place, REDUCED_FILE)))
    for (const path of [staged.ledger, dirname(staged.accounts), staged.blocks, join(place, REDUCED_FILE)])
      rmSync(path, { recursive: true, force: true });
  mkdirSync(place, { recursive: true, mode: 0o700 });
  const markReduced = (): void => writeFileSync(join(place, REDUCED_FILE), '', { flush: true });
  const databases: Database[] =
    withAccounts && hasAccounts(verification) ? ['ledger', 'accounts'] : ['ledger'];
  const faults = await copyDatabases(verification, databases, place, heightMax, work);
  const textOf = (damage: Damage | undefined): string | undefined =>
    damage && describeDamage({ ...damage, file: join(directory, relative(place, damage.file)) });
  const ledgerFault =
    faults.get('ledger') ??
    textOf(await runSteps(ledgerSteps(staged.ledger), work)) ??
    (list && heightMax >= list.height ? manifestFault(staged.ledger, list) : undefined);
  const isReduced = ledgerFault !== undefined || heightMax <= heightOf(staged.ledger);
  if (isReduced) {
    markReduced();
    await reduceLedger(staged.ledger, heightMax, work);
  }
  // Any pages beside the copy of a `create` backup are the work of an interrupted run.
  const bringsPages = list === undefined || isContinuous(list);
  const pagesFault = bringsPages ? textOf(await discardDamagedPages(staged.ledger, work)) : undefined;
  if (bringsPages && rebuildsState) discardPages(staged.ledger);
  const { findings: ledger, height } = await verifyLedger(verification, staged.ledger, work);

  const files: BackupFinding[] = [];
  const wanted = Math.min(heightMax, list?.height ?? Infinity);
  if (ledgerFault !== undefined) files.push(ledgerFinding(ledgerFault, height, wanted));
  else if (isReduced && ledger.length === 0)
    files.push({
      part: 'files',
      state: 'failed',
      text: `its state starts after block ${heightMax}, so use an older backup or another member's`,
    });
  if (databases.includes('accounts')) {
    const fault = faults.get('accounts') ?? textOf(await findAccountsDamage(staged.accounts, work));
    if (fault !== undefined) {
      markReduced();
      const text = `${fault}. ${reduceAccounts(staged.accounts)} passphrases and passkeys are intact; the node asks the other members for the rest`;
      files.push({ part: 'accounts', state: 'failed', restore: 'omits', text });
    }
  }
  if (pagesFault !== undefined)
    files.push({
      part: 'files',
      state: 'failed',
      restore: 'repairs',
      text: `${pagesFault}. Nothing is lost, because a restore rebuilds the state from the chain`,
    });
  if (files.length === 0) files.push(INTACT_FILES);
  return { files, ledger, height };
}

function hasAccounts({ directory, list }: BackupVerification): boolean {
  if (list === undefined) return existsSync(join(directory, BACKUP_DATABASES.accounts));
  return isContinuous(list) ? list.accountsStamp !== '' : list.accounts !== null;
}

function ledgerFinding(fault: string, height: number, wanted: number): BackupFinding {
  const failed = { part: 'files', state: 'failed' } as const;
  if (height >= wanted)
    return {
      ...failed,
      restore: 'repairs',
      text: `${fault}. The chain is intact, and the node rebuilds its indexes. A consultation note or refused request stored in the damaged part is lost`,
    };
  const usablePart =
    height === 0 ? 'No block of the chain can be used' : `The chain is intact up to block ${height}`;
  return {
    ...failed,
    restore: 'omits',
    text: `${fault}. ${usablePart}; the node asks the other members for the rest`,
  };
}

/** Copies the databases, and returns the faults that were found while copying each. */
async function copyDatabases(
  { directory, list }: BackupVerification,
  databases: readonly Database[],
  place: string,
  heightMax: number,
  work: ProgressContext,
): Promise<Map<Database, string>> {
  const faults = new Map<Database, string>();
  const live = list && isContinuous(list) ? list : undefined;
  using lock = new DisposableStack();
  // A read-only backup is used without its lock.
  if (holdsContinuousBackup(directory))
    lock.defer(await lockContinuousBackup(directory, work).catch(() => () => undefined));
  for (const name of databases) {
    const path = BACKUP_DATABASES[name];
    const isEarlier = name === 'ledger' && heightMax < (live?.jump?.snapshotHeight ?? 0);
    const from = join(directory, isEarlier ? join(EARLIER_LEDGER_DIRECTORY, 'ledger.sqlite') : path);
    const written = list && !isContinuous(list) ? list[name] : null;
    if (written === null) await copyFolder(dirname(from), dirname(join(place, path)), work);
    else if (existsSync(from) && !(await copyFile(from, join(place, path), written, work)))
      faults.set(name, `${from} has changed since it was written`);
    if (!existsSync(from)) faults.set(name, `${from} is missing`);
  }
  return faults;
}

/**
 * Copies a file, and returns whether it matches its recorded hash. An earlier run's copy is kept, with any
 * work done on it.
 */
async function copyFile(
  from: string,
  copy: string,
  written: { bytes: number; sha256: string },
  { signal, show }: ProgressContext,
): Promise<boolean> {
  mkdirSync(dirname(copy), { recursive: true, mode: 0o700 });
  const to = existsSync(copy) ? undefined : `${copy}.part`;
  const onBytes = (bytes: number): void => show?.(() => formatProgressLine(bytes, written.bytes, 'copying'));
  const { sha256 } = await hashFile(from, { signal, onBytes, to });
  if (to !== undefined) renameSync(to, copy);
  syncDirectoryNow(dirname(copy));
  return sha256 === written.sha256;
}

/** Replaces `to` with the files of a database's folder. */
export async function copyFolder(
  from: string,
  to: string,
  { signal, show }: ProgressContext,
  omitted?: string,
): Promise<void> {
  rmSync(to, { recursive: true, force: true });
  mkdirSync(to, { recursive: true, mode: 0o700 });
  for (const name of existsSync(from) ? readdirSync(from) : []) {
    if (name === omitted || /-shm$|\.part/.test(name)) continue;
    const onBytes = (bytes: number): void => show?.(() => formatProgressLine(bytes, undefined, name));
    await copyFileDurably(join(from, name), join(to, name), { signal, onBytes });
  }
  syncDirectoryNow(to);
}

function heightOf(directory: string): number {
  using ledger = openLedgerReader(directory, { isAtRest: true });
  return ledger.height;
}

export function manifestFault(
  directory: string,
  { height, hash, stateRoot }: BackupManifest,
): string | undefined {
  using ledger = openLedgerReader(directory, { isAtRest: true });
  const named = ledger.blockAt(height);
  const header = named && decodeBlock(named.block).header;
  const isNamed = header && toHex(hashHeader(header)) === hash && toHex(header.stateRoot) === stateRoot;
  return isNamed ? undefined : `block ${height} of the ledger does not match the manifest`;
}

async function reduceLedger(directory: string, heightMax: number, work: ProgressContext): Promise<void> {
  const reduced = `${directory}.part`;
  rmSync(reduced, { recursive: true, force: true });
  const height = await copyIntactChain(directory, reduced, work, heightMax);
  rmSync(directory, { recursive: true, force: true });
  if (height > 0) renameSync(reduced, directory);
}

/**
 * Keeps the intact wraps and returns their number. If there are none, nothing is staged, so a restore keeps
 * the node's accounts.
 */
function reduceAccounts(file: string): number {
  const reduced = `${file}.part`;
  rmSync(reduced, { force: true });
  const wraps = existsSync(file) ? salvageAccounts(file, reduced) : 0;
  if (wraps > 0) renameSync(reduced, file);
  else rmSync(dirname(file), { recursive: true, force: true });
  return wraps;
}

/** Verifies certificates and the state root, which also writes the state's pages. A ledger that fails is removed. */
async function verifyLedger(
  verification: BackupVerification,
  directory: string,
  work: ProgressContext,
): Promise<{ findings: BackupFinding[]; height: number }> {
  if (!existsSync(directory)) return { findings: [], height: 0 };
  using resources = new DisposableStack();
  const store = resources.adopt(openLedgerStore(directory), (it) => it.close());
  const head = store.head();
  const findings = head ? await checkChain({ ...verification, store, head, pages: store.pages() }, work) : [];
  resources.dispose();
  if (head && isGood(findings as BackupFinding[]))
    return {
      findings: [
        { part: 'ledger', state: 'ok', text: `height ${head.height}` },
        ...(findings as BackupFinding[]),
      ],
      height: head.height,
    };
  rmSync(directory, { recursive: true });
  const failures = findings.filter(({ state }) => state === 'failed');
  return {
    findings: failures.map(({ text }) => ({
      part: 'ledger',
      state: 'failed',
      restore: 'omits',
      text: `${text}. The ledger cannot be used`,
    })),
    height: 0,
  };
}
