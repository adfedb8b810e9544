/** Finds the encrypted blocks that the chain refers to but that the backup lacks, and fetches them. */
import { isLink, toHex, type CID } from '#crypto';
import { decodeBlock } from '#consensus';
import { anchoredIn, attachmentsOf, decodeTransaction } from '#consensus/ledger';
import { bodyBlocks } from '#node/replication/record-dag.ts';
import { BlockReferences, REFERENCE_KIND } from '#node/retention/block-references.ts';
import { createTimeSlicer, systemClock } from '#node/runtime/clock.ts';
import {
  absentIfUnreadable,
  deleteBlocks,
  forEachBlock,
  openLedgerReader,
  StorageError,
  type BlockStore,
  type LedgerReader,
} from '#storage';
import type { ProgressContext } from '../../terminal/progress.ts';
import type { BlockSet } from './block-set.ts';
import type { Missing } from './manifest.ts';

const BATCH_LINKS = 128;
const IDS_MAX = 10_000;

/** Fetches as many of the blocks as it can, and stores them. */
export type BlockSupplier = (cids: readonly CID[], store: BlockStore) => Promise<void>;

/** Takes blocks from `local`, and asks `supply` for the rest. */
export const localFirst =
  (local: BlockStore, supply: BlockSupplier | undefined): BlockSupplier =>
  async (cids, store) => {
    const elsewhere: CID[] = [];
    await forEachBlock(cids, async (cid) => {
      const bytes = await local.find(cid).catch(absentIfUnreadable);
      if (bytes === undefined) elsewhere.push(cid);
      else await store.put(cid, bytes);
    });
    await supply?.(elsewhere, store);
  };

export interface Coverage {
  readonly missing: Missing;
  /** The heights at which something is missing. */
  readonly gaps: number[];
  /** The ids of the first missing records, and the CIDs of missing attachments. */
  readonly ids: string[];
}

interface Collection {
  readonly ledger: LedgerReader;
  readonly store: BlockStore;
  /** Fetches missing blocks. If unset, they are only counted. */
  readonly supply?: BlockSupplier | undefined;
  /** Collects every block that the ledger needs. */
  readonly needed?: BlockSet | undefined;
  /** Holds the digests (hex) of the attachments that are being fetched. */
  readonly attachments?: Set<string>;
}

/** A record's header, or an attachment such as a keyring. */
interface Link {
  readonly kind: 'records' | 'attachments';
  readonly cid: CID;
  readonly height: number;
  readonly recordId?: Uint8Array;
  readonly isOptional?: boolean;
}

export const countMissing = ({ records, attachments, ledgerBlocks }: Missing): number =>
  records + attachments + ledgerBlocks;

export function describeCoverage(missing: Missing): string {
  if (countMissing(missing) === 0) return 'complete: it holds every record of the network up to its height';
  const parts = [
    ['records', missing.records],
    ['keyrings and key shares', missing.attachments],
    ['ledger blocks, with their records', missing.ledgerBlocks],
  ] as const;
  const missingParts = parts.filter(([, count]) => count > 0).map(([what, count]) => `${what}: ${count}`);
  return `INCOMPLETE: it is not enough on its own (missing ${missingParts.join('; ')})`;
}

/** The given heights, then those above `after` up to `last`. */
export function* heightsAfter(
  after: number,
  last: number,
  earlier: readonly number[] = [],
): Generator<number> {
  yield* earlier;
  for (let height = after + 1; height <= last; height += 1) yield height;
}

/**
 * Fetches the missing records of the ledger blocks at these heights, where possible. Erased records are
 * skipped.
 */
export async function collectRecords(
  collection: Collection,
  heights: Iterable<number>,
  { signal, show }: ProgressContext,
): Promise<Coverage> {
  const { ledger } = collection;
  const references = new BlockReferences(ledger);
  const missing = { records: 0, attachments: 0, ledgerBlocks: 0 };
  const gaps = new Set<number>();
  const ids: string[] = [];
  const batch: Link[] = [];
  const flush = async (): Promise<void> => {
    for (const { kind, cid, recordId, height, isOptional } of await complete(
      batch.splice(0, BATCH_LINKS),
      collection,
    )) {
      if (isOptional === true) continue;
      missing[kind] += 1;
      if (ids.length < IDS_MAX) ids.push(recordId ? toHex(recordId) : String(cid));
      gaps.add(height);
    }
  };
  const pause = createTimeSlicer(systemClock);
  for (const height of heights) {
    const found = ledger.blockAt(height);
    if (found === undefined) {
      missing.ledgerBlocks += 1;
      gaps.add(height);
    } else batch.push(...linksIn(found.block, references));
    while (batch.length >= BATCH_LINKS) await flush();
    show?.(() => `records: block ${height} of ${ledger.height}`);
    await pause();
    signal?.throwIfAborted();
  }
  await flush();
  return { missing, gaps: [...gaps], ids };
}

/**
 * Like `collectRecords`, for a whole copied ledger. Gaps are retried against the ledger in `original`, which
 * lists the records erased since the copy was made.
 */
export async function collectAllRecords(
  { copy, original, ...rest }: Omit<Collection, 'ledger'> & { copy: string; original?: string | undefined },
  work: ProgressContext,
): Promise<Coverage> {
  using ledger = openLedgerReader(copy);
  const coverage = await collectRecords({ ...rest, ledger }, heightsAfter(0, ledger.height), work);
  if (coverage.gaps.length === 0 || original === undefined) return coverage;
  using newer = tryOpen(original);
  const get: LedgerReader['get'] = (namespace, key) => {
    try {
      return (newer ?? ledger).get(namespace, key);
    } catch {
      // Fall back to the copy, which has been repaired, if the original is damaged.
      return ledger.get(namespace, key);
    }
  };
  return await collectRecords({ ...rest, ledger: { ...ledger, get } }, coverage.gaps, work);
}

/** Undefined for the ledger of an earlier release, or one on a read-only disk. */
function tryOpen(directory: string): LedgerReader | undefined {
  try {
    return openLedgerReader(directory);
  } catch (error) {
    if (error instanceof StorageError || (error instanceof Error && 'errcode' in error)) return undefined;
    throw error;
  }
}

function linksIn(block: Uint8Array, references: BlockReferences): Link[] {
  const {
    header: { height },
    transactions,
  } = decodeBlock(block);
  const links = transactions.flatMap((wire): Link[] => {
    const { transaction } = decodeTransaction(wire);
    if (transaction.kind === 'record.anchor')
      return anchoredIn(transaction).map(({ header, recordId }) => ({
        kind: 'records',
        cid: header,
        recordId,
        height,
      }));
    return attachmentsOf(transaction).map((cid) => {
      // The boxes of a re-sharing deal are optional, because a node that receives the deal after it became
      // obsolete neither stores them nor marks them as erased.
      const isOptional = transaction.kind === 'reshare.deal' && !references.isLinked(cid.multihash.digest);
      return { kind: 'attachments', cid, height, isOptional };
    });
  });
  return links.filter(({ cid }) => !references.isErased(cid.multihash.digest));
}

/**
 * Fetches blocks level by level, since a header links a body and a body may link its parts. Returns the links
 * that remain incomplete.
 */
async function complete(
  links: readonly Link[],
  { store, supply, needed, attachments }: Collection,
): Promise<readonly Link[]> {
  attachments?.clear();
  for (const { kind, cid } of links)
    if (kind === 'attachments') attachments?.add(toHex(cid.multihash.digest));
  const asked = new Set<string>();
  for (let open = links; ;) {
    const missingParts = await Promise.all(open.map((link) => missingBlocks(link, store, needed)));
    open = open.filter((_, i) => missingParts[i]?.length !== 0);
    const wanted = missingParts.flat().filter((cid) => !asked.has(String(cid)));
    if (supply === undefined || wanted.length === 0) return open;
    for (const cid of wanted) asked.add(String(cid));
    await supply(wanted, store);
  }
}

async function missingBlocks({ kind, cid }: Link, store: BlockStore, needed?: BlockSet): Promise<CID[]> {
  needed?.add(cid);
  if (kind === 'attachments') return (await store.has(cid)) ? [] : [cid];
  const missingParts: CID[] = [];
  const body = await bodyBlocks(cid, async (link) => {
    needed?.add(link);
    const bytes = await store.find(link);
    if (bytes === undefined) missingParts.push(link);
    return bytes;
  });
  for (const part of body ?? []) {
    needed?.add(part);
    if (isLink(part, 'raw') && !(await store.has(part))) missingParts.push(part);
  }
  return missingParts;
}

/** Deletes the blocks that the ledger in this directory knows to be erased. */
export async function dropErased(
  store: BlockStore,
  directory: string,
  { keepsAttachments = false } = {},
): Promise<void> {
  using ledger = tryOpen(directory);
  if (ledger)
    await deleteBlocks(store, (cid) => isDueForDeletion(ledger, cid.multihash.digest, keepsAttachments));
}

/**
 * @param keepsAttachments keeps erased keyrings and key shares, which a restore to an earlier block may need
 */
export function isDueForDeletion(
  rows: Pick<LedgerReader, 'get' | 'range'>,
  digest: Uint8Array,
  keepsAttachments: boolean,
): boolean {
  if (keepsAttachments && rows.get('erased-blocks', digest)?.[0] === REFERENCE_KIND.attachment) return false;
  return new BlockReferences(rows).isErased(digest);
}
