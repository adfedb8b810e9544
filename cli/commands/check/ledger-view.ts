import { constants, cpSync, existsSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { dataLayout } from '#node/config';
import { DATABASE_FILE, isLedgerOutdated } from '#storage';

/** A stopped node's ledger, opened for a check. */
export interface LedgerView extends Disposable {
  readonly directory: string;
}

/**
 * Opens the ledger, or a temporary copy of it if an earlier release wrote it. Opening migrates a ledger,
 * after which that release could no longer read it.
 */
export function openLedgerView(dataDir: string): LedgerView {
  const { ledger } = dataLayout(dataDir);
  if (!existsSync(join(ledger, DATABASE_FILE)) || !isLedgerOutdated(ledger, { isAtRest: true }))
    return { directory: ledger, [Symbol.dispose]: () => undefined };
  const directory = join(dataDir, 'ledger-copy');
  const remove = (): void => rmSync(directory, { recursive: true, force: true });
  remove();
  try {
    cpSync(realpathSync(ledger), directory, { recursive: true, mode: constants.COPYFILE_FICLONE });
  } catch (error) {
    remove();
    throw error;
  }
  return { directory, [Symbol.dispose]: remove };
}
