import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { toHex, type Backend } from '#crypto';
import { decodeBlock, hashHeader } from '#consensus';
import { chainIdOf, type Genesis } from '#consensus/ledger';
import {
  copyBlocks,
  countBlocks,
  hashFile,
  lockDirectory,
  openLedgerStore,
  syncDirectoryNow,
  type BlockCount,
} from '#storage';
import {
  BACKUP_BLOCKS_DIRECTORY,
  BACKUP_DATABASES,
  blockCopyOptions,
  type BackupManifest,
} from './create.ts';
import { checkChain } from '../check/chain.ts';
import { formatProgressLine, type ProgressContext } from '../../terminal/progress.ts';

const RESTORE = 'restore-';
/** As in a data directory. The ledger moves last: a node that has it has the rest. */
const PARTS = [BACKUP_BLOCKS_DIRECTORY, dirname(BACKUP_DATABASES.accounts), dirname(BACKUP_DATABASES.ledger)];

/** A backup, and what it is judged by. */
export interface BackupVerification {
  readonly directory: string;
  readonly list: BackupManifest;
  readonly genesis: Genesis;
  readonly backend: Backend;
}

export interface BackupFinding {
  part: 'files' | 'chain' | 'ledger' | 'blocks' | 'state' | 'records';
  state: 'ok' | 'failed';
  text: string;
}

/**
 * Puts a backup's databases into a directory of their own and looks at them there: files, chain, certificates and parents of a
 * sample of blocks, the state root; then at every sealed block's hash. Nothing of the backup itself is changed.
 * @param scratch where that directory is made; by default beside the backup, since temporary files often lie in memory
 */
export async function verifyBackup(
  verification: BackupVerification,
  scratch: string | undefined,
  work: ProgressContext = {},
): Promise<BackupFinding[]> {
  const { directory, list } = verification;
  const name = `phr-verify-${workDirectoryName(list)}`;
  const place = scratch === undefined ? createWorkDirectory(directory, name) : join(scratch, name);
  mkdirSync(place, { recursive: true, mode: 0o700 });
  const release = lockDirectory(place);
  try {
    const findings = await verifyDatabases(verification, place, work);
    const found = await countBlocks(
      join(directory, BACKUP_BLOCKS_DIRECTORY),
      blockCopyOptions(work, list.blocks.bytes),
    );
    return [...findings, blocksFinding(list, found, found.damaged)];
  } finally {
    release();
    if (work.signal?.aborted !== true || !place.endsWith(name))
      rmSync(place, { recursive: true, force: true });
  }
}

/**
 * Copies a backup into the data directory, which the caller has locked, and verifies the copy. Only a whole one takes the place
 * of what is there, with the pages of its state: the node starts at once. What was there is put aside, never overwritten; the
 * journal stays, so that no vote is forgotten.
 */
export async function restoreBackup(
  verification: BackupVerification,
  dataDir: string,
  work: ProgressContext = {},
): Promise<{ findings: BackupFinding[]; aside: string | null }> {
  const { directory, list } = verification;
  const name = `${RESTORE}${workDirectoryName(list)}`;
  mkdirSync(dataDir, { recursive: true, mode: 0o700 });
  for (const other of readdirSync(dataDir))
    if (/^restore-[0-9a-f]{16}$/.test(other) && other !== name)
      rmSync(join(dataDir, other), { recursive: true });
  const place = join(dataDir, name);
  const findings = await verifyDatabases(verification, place, work);
  if (isGood(findings)) {
    const options = blockCopyOptions(work, list.blocks.bytes);
    findings.push(
      blocksFinding(
        list,
        await copyBlocks(
          join(directory, BACKUP_BLOCKS_DIRECTORY),
          join(place, BACKUP_BLOCKS_DIRECTORY),
          options,
        ),
      ),
    );
  }
  const aside = isGood(findings) ? swapIntoPlace(place, dataDir) : null;
  rmSync(place, { recursive: true, force: true });
  return { findings, aside };
}

const isGood = (findings: readonly BackupFinding[]): boolean => findings.every(({ state }) => state === 'ok');

/** What was broken off is found again by it, and never taken for another backup. */
const workDirectoryName = ({ ledger, accounts }: BackupManifest): string =>
  `${ledger.sha256.slice(0, 8)}${(accounts ?? ledger).sha256.slice(-8)}`;

function createWorkDirectory(directory: string, name: string): string {
  const place = join(dirname(directory), name);
  try {
    mkdirSync(place, { recursive: true, mode: 0o700 });
    return place;
  } catch {
    // Backups are often kept where nobody writes.
    return mkdtempSync(join(tmpdir(), 'phr-backup-'));
  }
}

/** Gives where that lies which was there. */
function swapIntoPlace(place: string, dataDir: string): string | null {
  const there = PARTS.filter((part) => existsSync(join(dataDir, part))).toReversed();
  const aside = there.length === 0 ? null : join(dataDir, `before-restore-${Date.now()}`);
  if (aside !== null) {
    mkdirSync(aside, { mode: 0o700 });
    for (const part of there) renameSync(join(dataDir, part), join(aside, part));
    syncDirectoryNow(aside);
  }
  for (const part of PARTS)
    if (existsSync(join(place, part))) renameSync(join(place, part), join(dataDir, part));
  syncDirectoryNow(dataDir);
  return aside;
}

async function verifyDatabases(
  verification: BackupVerification,
  place: string,
  work: ProgressContext,
): Promise<BackupFinding[]> {
  const { list, genesis } = verification;
  const isChain = list.chainId === toHex(chainIdOf(genesis));
  const findings: BackupFinding[] = [
    await copyFiles(verification, place, work),
    {
      part: 'chain',
      state: isChain ? 'ok' : 'failed',
      text: isChain ? genesis.name : 'the backup is of another network',
    },
  ];
  return isGood(findings) ? [...findings, ...(await verifyLedger(verification, place, work))] : findings;
}

async function copyFiles(
  { directory, list }: BackupVerification,
  place: string,
  work: ProgressContext,
): Promise<BackupFinding> {
  const { signal, show } = work;
  for (const name of ['ledger', 'accounts'] as const) {
    const [wanted, path] = [list[name], BACKUP_DATABASES[name]];
    if (wanted === null) continue;
    const [from, copy] = [join(directory, path), join(place, path)];
    mkdirSync(dirname(copy), { recursive: true, mode: 0o700 });
    // A copy has its name once it is whole.
    const to = existsSync(copy) ? undefined : `${copy}.part`;
    const onBytes = (bytes: number): void => show?.(() => formatProgressLine(bytes, wanted.bytes, name));
    const found = existsSync(from) ? await hashFile(from, { signal, onBytes, to }) : undefined;
    if (found?.sha256 !== wanted.sha256)
      return { part: 'files', state: 'failed', text: `${path} is not what was written` };
    if (to !== undefined) renameSync(to, copy);
    syncDirectoryNow(dirname(copy));
  }
  return { part: 'files', state: 'ok', text: 'as they were written' };
}

async function verifyLedger(
  verification: BackupVerification,
  place: string,
  work: ProgressContext,
): Promise<BackupFinding[]> {
  const { list } = verification;
  const store = openLedgerStore(dirname(join(place, BACKUP_DATABASES.ledger)));
  try {
    const head = store.head();
    const header = head && decodeBlock(head.block).header;
    if (header === undefined || head?.height !== list.height || toHex(hashHeader(header)) !== list.hash)
      return [{ part: 'ledger', state: 'failed', text: 'it ends at another block than it says' }];
    const isRoot = toHex(header.stateRoot) === list.stateRoot;
    return [
      { part: 'ledger', state: isRoot ? 'ok' : 'failed', text: `height ${head.height}` },
      ...((await checkChain(
        { ...verification, store, head, pages: store.pages() },
        work,
      )) as BackupFinding[]),
    ];
  } finally {
    store.close();
  }
}

/** Damaged ones are not copied, so in a copy they are missing. */
function blocksFinding({ blocks }: BackupManifest, { count, bytes }: BlockCount, damaged = 0): BackupFinding {
  if (damaged === 0 && count === blocks.count && bytes === blocks.bytes)
    return { part: 'records', state: 'ok', text: `${count} encrypted blocks, ${bytes} bytes` };
  const text = `${count - damaged} of ${blocks.count} encrypted blocks are whole`;
  return { part: 'records', state: 'failed', text };
}
