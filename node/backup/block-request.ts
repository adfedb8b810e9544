/**
 * Lets `phr backup` fetch other members' blocks through its own node, with a request sealed by the node's
 * key.
 */
import {
  CID,
  CryptoError,
  decode,
  encode,
  expectList,
  isLink,
  utf8,
  type Backend,
  type NodeKeys,
} from '#crypto';
import type { NetworkBlocks, TransferOptions } from '../network/network.ts';
import type { BlockRetention } from '../retention/block-retention.ts';
import { ServiceError } from '../services/service-types.ts';
import { createSelfSealer } from './self-sealed-box.ts';

export const BLOCK_REQUEST_LINKS_MAX = 128;
const REQUEST_BYTES_MAX = 8 * 1024;
const CONTEXT = utf8('backup-block-request');
const CONCURRENCY = 8;
/** The size and time limits of one response. Once either is reached, no further blocks are added. */
const ANSWER_BYTES = 4 * 1024 * 1024;
const ANSWER_MS = 10_000;

/** Only the current key is accepted, because a replaced key may have been stolen. */
interface Signer {
  readonly backend: Backend;
  readonly keys: NodeKeys;
}

export const sealBlockRequest = ({ backend, keys }: Signer, cids: readonly CID[]): Uint8Array =>
  createSelfSealer({ backend, keys }).seal(CONTEXT, encode([...cids]));

/**
 * Returns as many of the requested blocks as fit, in order, with null for each that no member supplied.
 * @throws ServiceError `forbidden`
 */
export async function answerBlockRequest(
  signer: Signer,
  { blocks, retention }: { blocks: Pick<NetworkBlocks, 'get'>; retention: Pick<BlockRetention, 'seen'> },
  request: Uint8Array,
  options: TransferOptions,
): Promise<(Uint8Array | null)[]> {
  const cids = openRequest(signer, request);
  const get = async (cid: CID): Promise<Uint8Array | null> => {
    // Headers and block lists are stored locally, so that the node can tell which blocks an erasure must delete.
    const keep = !isLink(cid, 'raw');
    const block = await blocks.get(cid, { ...options, keep }).catch(() => null);
    // A list is stored only once retention has seen its header. The backup gets its block even if that fails.
    if (keep && block !== null) await retention.seen(cid).catch(() => undefined);
    return block;
  };
  const answer: (Uint8Array | null)[] = [];
  const endMs = performance.now() + ANSWER_MS;
  for (let bytes = 0; cids.length > 0 && bytes < ANSWER_BYTES && performance.now() < endMs;) {
    for (const block of await Promise.all(cids.splice(0, CONCURRENCY).map(get))) {
      answer.push(block);
      bytes += block?.length ?? 0;
    }
  }
  return answer;
}

function openRequest({ backend, keys }: Signer, request: Uint8Array): CID[] {
  try {
    const links = decode(createSelfSealer({ backend, keys }).open(CONTEXT, request), REQUEST_BYTES_MAX);
    return expectList(links, 1, BLOCK_REQUEST_LINKS_MAX, 'links').flatMap((link) => CID.asCID(link) ?? []);
  } catch (cause) {
    throw cause instanceof CryptoError ? new ServiceError('forbidden', {}, { cause }) : cause;
  }
}
