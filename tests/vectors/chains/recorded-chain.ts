import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { decode, encode } from '#crypto';

const CHAIN_BYTES_MAX = 64 * 1024 * 1024;

/** A chain from its first block on, as the nodes of a release stored it. */
export interface RecordedChain {
  readonly genesis: Uint8Array;
  readonly blocks: readonly { readonly block: Uint8Array; readonly certificate: Uint8Array }[];
  /**
   * Transactions that the rules must keep refusing. They are stored separately, because blocks contain only
   * accepted transactions.
   */
  readonly refusals: readonly RecordedRefusal[];
}

/** A transaction that the rules refused with `code` when it was offered for the block at `height`. */
export interface RecordedRefusal {
  readonly height: number;
  readonly timeMs: number;
  readonly transaction: Uint8Array;
  readonly code: string;
}

/** DAG-CBOR `[genesis, [[block, certificate], ...], refusals]` under Brotli. The oldest file has no refusals. */
export function encodeChain({ genesis, blocks, refusals }: RecordedChain): Uint8Array {
  const plain = encode([genesis, blocks.map(({ block, certificate }) => [block, certificate]), refusals]);
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: constants.BROTLI_MAX_QUALITY,
    [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS,
    [constants.BROTLI_PARAM_SIZE_HINT]: plain.length,
  };
  return brotliCompressSync(plain, { params });
}

export function decodeChain(bytes: Uint8Array): RecordedChain {
  const [genesis, blocks, refusals = []] = decode(
    new Uint8Array(brotliDecompressSync(bytes)),
    CHAIN_BYTES_MAX,
  ) as [Uint8Array, [Uint8Array, Uint8Array][], RecordedRefusal[]?];
  return { genesis, blocks: blocks.map(([block, certificate]) => ({ block, certificate })), refusals };
}
