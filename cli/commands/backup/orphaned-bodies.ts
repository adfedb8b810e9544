/**
 * A backup holds records that its node does not, so the node cannot tell it which body an erased header had. Nor can
 * the backup delete that body at once, because a live record may link it too. It lists the body instead, and a node
 * that is restored from the backup deletes it.
 */
import { concatBytes, linkOfDigest } from '#crypto';
import { bodyBlocks } from '#node/replication/record-dag.ts';
import { BlockReferences, REFERENCE_KIND } from '#node/retention/block-references.ts';
import { ORPHANED_BODIES } from '#node/retention/block-retention.ts';
import { absentIfUnreadable, type BlockStore, type LedgerStore, type PrivateRow } from '#storage';
import { rowsOf } from './changed-rows.ts';

/**
 * Lists, in the backup's ledger, the bodies that would outlast their erased headers. Call it before those are deleted.
 * @param erased a namespace whose keys are digests of erased blocks
 */
export async function listOrphanedBodies(
  copy: LedgerStore,
  store: BlockStore,
  erased: string,
): Promise<void> {
  const references = new BlockReferences(copy);
  for (const [digest] of rowsOf(copy, erased)) {
    const header = linkOfDigest('dag-cbor', digest);
    if (references.erasedAs(header) !== REFERENCE_KIND.header) continue;
    const body = await bodyBlocks(header, (cid) => store.find(cid).catch(absentIfUnreadable));
    const rows = (body ?? [])
      .filter((cid) => references.erasedAs(cid) === undefined)
      .map((cid): PrivateRow => [ORPHANED_BODIES, concatBytes(digest, cid.multihash.digest), cid.bytes]);
    copy.writeSoon(rows);
  }
  copy.write([]);
}
