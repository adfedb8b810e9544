/** Carries a node's history over a restore, because neither the chain nor another member has it. */
import { existsSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { decodeBlock } from '#consensus';
import { StoredStates } from '#consensus/ledger';
import { dataLayout } from '#node/config';
import { HISTORY_NAMESPACES } from '#node/ledger/local-rows.ts';
import { excessRefusalRows } from '#node/proxy/refusal-log.ts';
import { listSetAside } from '#node/retention/set-aside.ts';
import { errorCode } from '#node/runtime/logger.ts';
import { expiredConsultRows, isBoxListed } from '#node/services/consult-store.ts';
import { rewoundSearchRows } from '#node/services/identity-log.ts';
import { DATABASE_FILE, findLastBlock, isLedgerOutdated, openLedgerStore, salvageRows } from '#storage';
import { changedHistoryRows } from './changed-rows.ts';
import type { BackupFinding } from './finding.ts';

/** Adds the node's intact history to the ledger staged in `place`. An unreadable ledger gives only a warning. */
export function keepHistory(dataDir: string, place: string): BackupFinding[] {
  const previous = findPreviousLedger(dataDir);
  if (previous === undefined) return [];
  const salvaged = join(place, 'history');
  rmSync(salvaged, { recursive: true, force: true });
  openLedgerStore(salvaged).close();
  try {
    if (isLedgerOutdated(previous)) openLedgerStore(previous).close();
    salvageRows(previous, salvaged, HISTORY_NAMESPACES);
  } catch (error) {
    const text = `consultation notes, refused requests and emergency searches that the backup lacks could not be copied from the previous ledger (${errorCode(error)}). Keep a copy of the previous data`;
    return [{ part: 'ledger', state: 'warning', text }];
  }
  const last = findLastBlock(previous);
  mergeHistory(salvaged, dataLayout(place).ledger, typeof last === 'string' ? 0 : last.height);
  return [];
}

/** An interrupted restore may have set the ledger aside already. */
function findPreviousLedger(dataDir: string): string | undefined {
  const aside = listSetAside(dataDir).filter((path) => basename(path).startsWith('before-restore'));
  return [...aside.toSorted(), dataDir]
    .map((folder) => dataLayout(folder).ledger)
    .findLast((ledger) => existsSync(join(ledger, DATABASE_FILE)));
}

function mergeHistory(from: string, to: string, previousHeight: number): void {
  using resources = new DisposableStack();
  const history = resources.adopt(openLedgerStore(from), (it) => it.close());
  const restored = resources.adopt(openLedgerStore(to), (it) => it.close());
  const head = restored.head();
  if (head === undefined) return;
  const { time } = decodeBlock(head.block).header;
  // The backup's version of a row wins over that of a ledger that is behind it, such as a standby's.
  if (previousHeight < head.height)
    for (const row of changedHistoryRows(restored, history)) history.writeSoon([row]);
  history.write(rewoundSearchRows(history, restored, time));
  const pages = restored.pages();
  const { stored } = new StoredStates(pages, pages.saved.name, 0);
  history.write(expiredConsultRows(history, (key) => stored.get(key), Math.min(time, Date.now())));
  for (const row of changedHistoryRows(history, restored)) {
    const [namespace, key, value] = row;
    // Erasure would never find a box whose thread was damaged.
    if (namespace !== 'advice-boxes' || value === null || isBoxListed(history, key))
      restored.writeSoon([row]);
  }
  restored.write(excessRefusalRows(restored));
}
