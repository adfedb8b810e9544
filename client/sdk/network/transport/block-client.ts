import {
  encode,
  fromBase64Url,
  fromHex,
  linkOf,
  matchesDigest,
  toHex,
  webBodies,
  type Backend,
  type CID,
} from '#crypto';
import type { Receipt } from '#consensus/ledger';
import { BlockPrefetcher, FETCHED_BLOCK_BYTES_MAX } from './block-prefetcher.ts';
import { ClientError, receiptsSchema, STORE_CONTENT_TYPE, storedSchema } from '#node/api';
import type { CallOptions } from './call-options.ts';
import type { NodeHttpClient } from './http-client.ts';

/**
 * The size limit for a request, unless a single block is larger. At 256 kbit/s it arrives well within the
 * node's one-minute limit.
 */
const BATCH_BYTES_MAX = 1024 * 1024;
/**
 * CBOR overhead per block of a store request: map heads, the names `codec` and `bytes`, the codec and
 * lengths.
 */
const BLOCK_FRAME_BYTES = 48;
const REQUEST_FRAME_BYTES = 64;
/** The number of blocks at which reads are batched. Fewer are requested one by one. */
const BATCH_READ_MIN = 8;

/** A block's bytes with their codec. */
export interface StoredBlock {
  readonly codec: 'raw' | 'dag-cbor';
  readonly bytes: Uint8Array;
  /** The block's CID, if the caller has already computed it. */
  readonly cid?: CID;
}

export interface BlockReader {
  get(cid: CID, options: CallOptions): Promise<Uint8Array>;
}

/**
 * Stores and fetches blocks. Each fetched block is checked against its CID, so the node can withhold it but
 * not alter it.
 */
export class BlockClient {
  readonly #api: NodeHttpClient;
  readonly #sha256: (bytes: Uint8Array) => Uint8Array | Promise<Uint8Array>;
  readonly #prefetcher: BlockPrefetcher;
  /** Set once this client has read many blocks at a time. Until then, a read does not wait for others to join it. */
  #isBatching = false;
  #inFlight = 0;

  constructor(api: NodeHttpClient, backend: Backend) {
    this.#api = api;
    this.#prefetcher = new BlockPrefetcher(api);
    this.#sha256 = (backend.bodies ?? webBodies).sha256;
  }

  /** Lets even a few concurrent reads share a request from now on. A browser has only six connections to its node. */
  startBatching(): void {
    this.#isBatching = true;
  }

  /** A reader that fetches these small blocks in batches, as they are read in about this order. It reads any other block too. */
  readAhead(links: readonly CID[]): BlockReader {
    if (links.length < BATCH_READ_MIN) return this;
    this.#isBatching = true;
    const take = this.#prefetcher.list(links.map(String));
    return {
      get: async (cid, options) => await this.#verified(cid, await take(String(cid), options), options),
    };
  }

  /** Like `readAhead`, but requests the first blocks at once. A failure is reported only if that block is read. */
  startReading(links: readonly CID[], options: CallOptions): BlockReader {
    const reader = this.readAhead(links);
    const started = new Map(
      links.slice(0, BATCH_READ_MIN).map((cid) => {
        const block = reader.get(cid, options);
        block.catch(() => undefined);
        return [String(cid), block];
      }),
    );
    return {
      get(cid, later) {
        const block = started.get(String(cid));
        started.delete(String(cid));
        return block ?? reader.get(cid, later);
      },
    };
  }

  /** Stores blocks, batching small ones, and returns their links in the same order. */
  async put(blocks: readonly StoredBlock[], options: CallOptions = {}): Promise<CID[]> {
    const links = blocks.map((block) => block.cid ?? linkOf(block.codec, block.bytes));
    let done = 0;
    for (const batch of batchesOf(blocks)) {
      const body = { type: STORE_CONTENT_TYPE, bytes: encode({ blocks: batch }) };
      const answer = await this.#api.json({ method: 'POST', path: '/store', body }, storedSchema, options);
      const expected = links.slice(done, done + batch.length).map(String);
      if (answer.cids.length !== expected.length || expected.some((cid, i) => answer.cids[i] !== cid)) {
        throw new ClientError('proof-invalid', { what: 'links of stored blocks' });
      }
      done += batch.length;
      options.onProgress?.({ what: 'stored', done, total: blocks.length });
    }
    return links;
  }

  /** Stores one block of opaque bytes and returns its link. */
  async putRaw(bytes: Uint8Array, options: CallOptions): Promise<CID> {
    const cid = linkOf('raw', bytes);
    await this.put([{ codec: 'raw', bytes, cid }], options);
    return cid;
  }

  /** Fetches one block. @throws ClientError `proof-invalid` if the bytes do not match the link */
  async get(cid: CID, options: CallOptions = {}): Promise<Uint8Array> {
    this.#inFlight += 1;
    this.#isBatching ||= this.#inFlight > BATCH_READ_MIN;
    try {
      const batched = this.#isBatching ? await this.#prefetcher.take(String(cid), options) : undefined;
      return await this.#verified(cid, batched, options);
    } finally {
      this.#inFlight -= 1;
    }
  }

  async #verified(cid: CID, batched: Uint8Array | undefined, options: CallOptions): Promise<Uint8Array> {
    const bytes =
      batched ??
      (await this.#api.bytes(
        { method: 'GET', path: `/store/${cid.toString()}`, lineBytes: FETCHED_BLOCK_BYTES_MAX },
        FETCHED_BLOCK_BYTES_MAX,
        options,
      ));
    if (!matchesDigest(cid, await this.#sha256(bytes)))
      throw new ClientError('proof-invalid', { what: 'block hash' });
    return bytes;
  }

  /** Receipts of the institutions that hold these headers and their bodies; the ledger verifies each. */
  async receipts(
    args: { patient: Uint8Array; headers: readonly CID[] },
    options: CallOptions = {},
  ): Promise<Receipt[]> {
    return (await this.receiptsWithOffer(args, options)).receipts;
  }

  /** Like `receipts`, with the node's `CopyOffer` if `accept` asks for it and the writer has an archive. */
  async receiptsWithOffer(
    {
      patient,
      headers,
      accept,
    }: { patient: Uint8Array; headers: readonly CID[]; accept?: string | undefined },
    options: CallOptions,
  ): Promise<{ receipts: Receipt[]; offer: string | undefined }> {
    const json = { patient: toHex(patient), headers: headers.map(String) };
    const request = { method: 'POST', path: '/receipts', json, accept } as const;
    const { receipts, offer } = await this.#api.json(request, receiptsSchema, options);
    return {
      receipts: receipts.map((r) => ({ node: fromHex(r.node), signature: fromBase64Url(r.signature) })),
      offer,
    };
  }
}

function* batchesOf(blocks: readonly StoredBlock[]): Generator<StoredBlock[]> {
  let batch: StoredBlock[] = [];
  let bytes = REQUEST_FRAME_BYTES;
  for (const { codec, bytes: content } of blocks) {
    if (content.length > FETCHED_BLOCK_BYTES_MAX)
      throw new ClientError('input-invalid', { what: 'block too large' });
    const size = content.length + BLOCK_FRAME_BYTES;
    if (batch.length > 0 && bytes + size > BATCH_BYTES_MAX) {
      yield batch;
      batch = [];
      bytes = REQUEST_FRAME_BYTES;
    }
    batch.push({ codec, bytes: content });
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}
