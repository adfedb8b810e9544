import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { LOCAL_NAMESPACES } from '#node/ledger/local-rows.ts';
import { backfillRowsAt } from '#node/startup/repair.ts';
import { createTimeSlicer, systemClock } from '#node/runtime/clock.ts';
import { DATABASE_FILE, isLedgerOutdated, openLedgerStore, salvageLedger, StorageError } from '#storage';
import type { ProgressContext } from '../../terminal/progress.ts';
import { isBlockConsistent } from './chain.ts';

/**
 * Writes the intact part of a ledger, up to `heightMax`, to the new directory `to`. The node rebuilds the indexes when it
 * starts. Returns the height of the new ledger, which is 0 if no block could be used.
 */
export async function copyIntactChain(
  from: string,
  to: string,
  { signal, show }: ProgressContext,
  heightMax = Infinity,
): Promise<number> {
  try {
    if (existsSync(join(from, DATABASE_FILE)) && isLedgerOutdated(from)) openLedgerStore(from).close();
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
  }
  using resources = new DisposableStack();
  const steps = salvageLedger(from, to, {
    keep: LOCAL_NAMESPACES,
    rowsAt: backfillRowsAt,
    accepts: (entry) => entry.height <= heightMax && isBlockConsistent(entry),
  });
  resources.defer(() => void steps.return(0));
  const pause = createTimeSlicer(systemClock);
  for (;;) {
    const { done, value: height } = steps.next();
    if (done) return height;
    show?.(() => `copying the chain: block ${height}`);
    await pause();
    signal?.throwIfAborted();
  }
}
