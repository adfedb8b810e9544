import {
  decode,
  encode,
  expectBytes,
  expectBytesUpTo,
  expectLink,
  expectList,
  expectMap,
  type CID,
} from '#crypto';
import { BLOCK_BYTES_MAX } from '#storage';
import { decodeOrMalformed, kindOf, NetworkError } from '../network/network-error.ts';

export const REPLICA_PROTOCOL = '/phr/replica/1.0.0';
/** Maximum block bytes in one `store` request. A larger batch is split. */
export const REPLICA_STORE_BYTES_MAX = 6 << 20;
export const REPLICA_STORE_BLOCKS_MAX = 256;
export const REPLICA_LINKS_MAX = 16_384;
/** Header CIDs in one receipt: the records of one anchor transaction. */
export const RECEIPT_HEADERS_MAX = 64;
/** Longest request: a full `store`, each block with its CID and framing. */
export const REPLICA_REQUEST_BYTES_MAX =
  REPLICA_STORE_BYTES_MAX + BLOCK_BYTES_MAX + REPLICA_STORE_BLOCKS_MAX * 64;
export const REPLICA_RESPONSE_BYTES_MAX = REPLICA_LINKS_MAX * 48;

export interface ReplicaBlock {
  readonly cid: CID;
  readonly bytes: Uint8Array;
}

interface ReceiptRequest {
  readonly chainId: Uint8Array;
  readonly patient: Uint8Array;
  readonly headers: readonly CID[];
}

/** `hold` is `store` and `receipt` in one. */
export type ReplicaRequest =
  | { readonly kind: 'have'; readonly cids: readonly CID[] }
  | { readonly kind: 'store'; readonly blocks: readonly ReplicaBlock[] }
  | ({ readonly kind: 'receipt' } & ReceiptRequest)
  | ({ readonly kind: 'hold'; readonly blocks: readonly ReplicaBlock[] } & ReceiptRequest);

/** The blocks that the holder lacks, or its signature if it was asked for one and has them all. */
export type ReplicaResponse =
  | { readonly kind: 'missing'; readonly cids: readonly CID[] }
  | { readonly kind: 'receipt'; readonly signature: Uint8Array };

export function encodeReplicaRequest(request: ReplicaRequest): Uint8Array {
  return encode(request);
}

/** @throws NetworkError `malformed` */
export function decodeReplicaRequest(bytes: Uint8Array): ReplicaRequest {
  return decodeOrMalformed(() => {
    const value = decode(bytes, REPLICA_REQUEST_BYTES_MAX);
    switch (kindOf(value)) {
      case 'have': {
        const { cids } = expectMap(value, ['kind', 'cids'], 'have');
        return { kind: 'have', cids: links(cids, REPLICA_LINKS_MAX) };
      }
      case 'store': {
        const { blocks } = expectMap(value, ['kind', 'blocks'], 'store');
        return { kind: 'store', blocks: blockList(blocks) };
      }
      case 'receipt':
        return { kind: 'receipt', ...receiptRequest(expectMap(value, RECEIPT_FIELDS, 'receipt')) };
      case 'hold': {
        const fields = expectMap(value, [...RECEIPT_FIELDS, 'blocks'], 'hold');
        return { kind: 'hold', ...receiptRequest(fields), blocks: blockList(fields.blocks) };
      }
      default:
        throw new NetworkError('malformed');
    }
  });
}

export function encodeReplicaResponse(answer: ReplicaResponse): Uint8Array {
  return encode(answer);
}

/** @throws NetworkError `malformed` */
export function decodeReplicaResponse(bytes: Uint8Array): ReplicaResponse {
  return decodeOrMalformed(() => {
    const value = decode(bytes, REPLICA_RESPONSE_BYTES_MAX);
    if (kindOf(value) === 'missing') {
      const { cids } = expectMap(value, ['kind', 'cids'], 'missing');
      return { kind: 'missing', cids: links(cids, REPLICA_LINKS_MAX) };
    }
    const { kind, signature } = expectMap(value, ['kind', 'signature'], 'receipt');
    if (kind !== 'receipt') throw new NetworkError('malformed');
    return { kind, signature: expectBytes(signature, 64, 'signature') };
  });
}

const RECEIPT_FIELDS = ['kind', 'chainId', 'patient', 'headers'] as const;

function receiptRequest({
  chainId,
  patient,
  headers,
}: Record<keyof ReceiptRequest, unknown>): ReceiptRequest {
  return {
    chainId: expectBytes(chainId, 32, 'chain'),
    patient: expectBytes(patient, 32, 'patient'),
    headers: links(headers, RECEIPT_HEADERS_MAX),
  };
}

function blockList(value: unknown): ReplicaBlock[] {
  return expectList(value, 0, REPLICA_STORE_BLOCKS_MAX, 'blocks').map(block);
}

function block(value: unknown): ReplicaBlock {
  const { cid, bytes } = expectMap(value, ['cid', 'bytes'], 'block');
  return { cid: expectLink(cid, 'block'), bytes: expectBytesUpTo(bytes, BLOCK_BYTES_MAX, 'block') };
}

function links(value: unknown, countMax: number): CID[] {
  return expectList(value, 0, countMax, 'links').map((link) => expectLink(link, 'link'));
}
