import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { LostPart } from '#node/api';
import { BlockReferences } from '../retention/block-references.ts';
import { isBlockstoreEmpty, openBlockstore, openLedgerReader, type LedgerReader } from '#storage';
import { dataLayout } from '../config.ts';

/**
 * Number of links to sample. Attachments are among a network's first blocks, and every node keeps all of
 * them.
 */
const LINK_SAMPLE_SIZE = 4096;

/**
 * Detects which parts a stopped node has lost, judging by the parts that remain. Call it before opening the
 * stores, because that creates them.
 * @param ledger a migrated copy, if the node's own ledger is of an earlier release
 * @throws StorageError when the ledger cannot be read
 */
export function detectDataLoss(dataDir: string, ledger = dataLayout(dataDir).ledger): LostPart[] {
  const { journal, blocks, accounts } = dataLayout(dataDir);
  const hasJournal = isFilled(join(journal, 'journal.log'));
  if (!isFilled(join(ledger, 'ledger.sqlite'))) return hasJournal ? ['ledger'] : [];
  using reader = openLedgerReader(ledger, { isAtRest: true });
  if (reader.height === 0) return [];
  return [
    ...(hasJournal ? [] : ['journal' as const]),
    ...(isFilled(accounts) ? [] : ['accounts' as const]),
    ...(sampleAttachments(reader).length > 0 && isBlockstoreEmpty(blocks) ? ['blocks' as const] : []),
  ];
}

/**
 * Estimates the fraction of a stopped node's encrypted blocks that is gone, from the attachments that every
 * node keeps. A few of those may simply not have arrived yet.
 */
export async function estimateLostBlockFraction(
  dataDir: string,
  ledger = dataLayout(dataDir).ledger,
): Promise<number> {
  if (!isFilled(join(ledger, 'ledger.sqlite'))) return 0;
  using reader = openLedgerReader(ledger, { isAtRest: true });
  const cids = sampleAttachments(reader);
  await using blockstore = await openBlockstore(dataLayout(dataDir).blocks, { mode: 'read' });
  // After an index rebuild, the blocks in the bucket are unknown until the node has read its packs.
  if (blockstore.packs().some(({ place, bytes }) => place === 'remote' && bytes === 0)) return 0;
  let gone = 0;
  for (const cid of cids) if (!(await blockstore.has(cid))) gone += 1;
  return cids.length === 0 ? 0 : gone / cids.length;
}

const sampleAttachments = (reader: LedgerReader) =>
  new BlockReferences(reader).attachments(new Uint8Array(0), LINK_SAMPLE_SIZE).cids;

const isFilled = (file: string): boolean => (statSync(file, { throwIfNoEntry: false })?.size ?? 0) > 0;
