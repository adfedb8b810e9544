import { renameSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { LostPart } from '#node/api';
import { BlockReferences } from '../retention/block-references.ts';
import {
  checkDatabaseIntegrity,
  isBlockstoreEmpty,
  openBlockstore,
  openLedgerStore,
  type DamageListener,
} from '#storage';
import { dataLayout } from '../config.ts';

/** Attachments are among the first blocks that a network has, and every node keeps all of them. */
const LINK_SAMPLE_SIZE = 4096;

/**
 * What a data directory had and has no more, as far as what is left tells. To be asked before anything is opened: what is
 * opened is made when it is not there.
 * @throws StorageError when the ledger can not be read
 */
export function detectDataLoss(dataDir: string): LostPart[] {
  const { ledger, journal, blocks, accounts } = dataLayout(dataDir);
  const hasLedger = isFilled(join(ledger, 'ledger.sqlite'));
  const hasJournal = isFilled(join(journal, 'journal.log'));
  if (!hasLedger) return hasJournal ? ['ledger'] : [];
  const store = openLedgerStore(ledger);
  try {
    if (store.head() === undefined) return [];
    const isLinked =
      new BlockReferences(store).attachments(new Uint8Array(0), LINK_SAMPLE_SIZE).cids.length > 0;
    return [
      ...(hasJournal ? [] : ['journal' as const]),
      ...(isFilled(accounts) ? [] : ['accounts' as const]),
      ...(isLinked && isBlockstoreEmpty(blocks) ? ['blocks' as const] : []),
    ];
  } finally {
    store.close();
  }
}

/**
 * What share of the sealed blocks that lay here is gone, judged by those that every node keeps. A few can be on their way
 * when a node stops.
 */
export async function estimateLostBlockFraction(dataDir: string): Promise<number> {
  const { ledger, blocks } = dataLayout(dataDir);
  if (!isFilled(join(ledger, 'ledger.sqlite'))) return 0;
  const store = openLedgerStore(ledger);
  try {
    const { cids } = new BlockReferences(store).attachments(new Uint8Array(0), LINK_SAMPLE_SIZE);
    await using blockstore = await openBlockstore(blocks, { mode: 'read' });
    // After an index rebuild, the blocks in the bucket are unknown until the node has read its packs.
    if (blockstore.packs().some(({ place, bytes }) => place === 'remote' && bytes === 0)) return 0;
    let gone = 0;
    for (const cid of cids) if (!(await blockstore.has(cid))) gone += 1;
    return cids.length === 0 ? 0 : gone / cids.length;
  } finally {
    store.close();
  }
}

/**
 * Accounts that can not be read are put aside, so that the node begins a new file and gets from the others what was in them:
 * with the damaged one it would fail whoever signs in. To be asked before the accounts are opened.
 */
export function quarantineDamagedAccounts(dataDir: string, nowMs: number, onDamage?: DamageListener): void {
  const { accounts } = dataLayout(dataDir);
  if (!isFilled(accounts) || checkDatabaseIntegrity(accounts) === undefined) return;
  onDamage?.({ part: 'accounts', file: accounts, place: 'database structure' });
  renameSync(dirname(accounts), join(dataDir, `accounts-damaged-${nowMs}`));
}

const isFilled = (file: string): boolean => (statSync(file, { throwIfNoEntry: false })?.size ?? 0) > 0;
