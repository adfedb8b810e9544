/** Keeps erased records out of the copies that other members send, which may have been under way for a long time. */
import { equalBytes, isLink, sha256, type CID } from '#crypto';
import { absentIfUnreadable } from '#storage';
import { bodyBlocks } from '../replication/record-dag.ts';
import type { ReplicaBlock } from '../replication/replica-messages.ts';
import { REFERENCE_KIND, type BlockReferences } from './block-references.ts';
import type { BlockRetention } from './block-retention.ts';

export interface LateCopiesInit {
  readonly references: Pick<BlockReferences, 'erasedAs'>;
  readonly retention: Pick<BlockRetention, 'eraseLateBody'>;
  /** Reads a local block, even if it is erased. */
  readonly read: (cid: CID) => Promise<Uint8Array | undefined>;
}

/**
 * Returns the blocks that are no part of an erased record. An erased header names its body, so that body is deleted
 * if it is stored already, and refused if it comes later.
 */
export async function withoutErasedRecords(
  { references, retention, read }: LateCopiesInit,
  blocks: readonly ReplicaBlock[],
): Promise<ReplicaBlock[]> {
  const find = async (cid: CID): Promise<Uint8Array | undefined> => {
    const offered = blocks.find((block) => block.cid.equals(cid))?.bytes;
    const isGenuine = offered !== undefined && equalBytes(sha256(offered), cid.multihash.digest);
    return isGenuine ? offered : await read(cid).catch(absentIfUnreadable);
  };
  for (const { cid } of blocks)
    if (!isLink(cid, 'raw') && references.erasedAs(cid) === REFERENCE_KIND.header)
      retention.eraseLateBody(cid, (await bodyBlocks(cid, find)) ?? []);
  return blocks.filter(({ cid }) => {
    const kind = references.erasedAs(cid);
    return kind !== REFERENCE_KIND.header && kind !== REFERENCE_KIND.body;
  });
}
