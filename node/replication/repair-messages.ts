import {
  decode,
  encode,
  expectBytes,
  expectBytesUpTo,
  expectInteger,
  expectLink,
  expectMap,
  type CID,
} from '#crypto';
import { decodeOrMalformed, kindOf, NetworkError } from '../network/network-error.ts';
import { SECTION_RECORDS } from './record-bitmap.ts';

/** The protocol with which nodes exchange inventories and proofs of possession. */
export const REPAIR_PROTOCOL = '/phr/copies/1.0.0';
const REPAIR_REQUEST_BYTES_MAX = 256;
/** Record numbers have 32 bits. A summary of the maximum number of records takes 512 KiB. */
const RECORDS_MAX = 2 ** 32;
export const SECTIONS_MAX = RECORDS_MAX / SECTION_RECORDS;
/** Size of the digest that shows whether a section has changed. */
export const SECTION_DIGEST_BYTES = 8;
export const REPAIR_RESPONSE_BYTES_MAX = SECTIONS_MAX * SECTION_DIGEST_BYTES + 256;
export const REPAIR_LIMITS = {
  requestBytesMax: REPAIR_REQUEST_BYTES_MAX,
  responseBytesMax: REPAIR_RESPONSE_BYTES_MAX,
  concurrentMax: 32,
};

export type RepairRequest =
  /** Asks how many records the peer has checked, and for the digest of each section. */
  | { readonly kind: 'summary' }
  | { readonly kind: 'section'; readonly section: number }
  /** Asks the peer to prove that it has this block of the record now. */
  | { readonly kind: 'prove'; readonly record: number; readonly cid: CID; readonly nonce: Uint8Array };

/** `through` is the number of records checked, and `marks` has a digest for each section. */
export interface InventorySummary {
  readonly through: number;
  readonly marks: Uint8Array;
}

export function encodeRepairMessage(
  value: RepairRequest | InventorySummary | { bits: Uint8Array } | PossessionProof,
): Uint8Array {
  return encode(value);
}

/** The proof is empty if the node does not have the block. */
export interface PossessionProof {
  readonly proof: Uint8Array;
}

/** @throws NetworkError `malformed` */
export function decodeRepairRequest(bytes: Uint8Array): RepairRequest {
  return decodeOrMalformed(() => {
    const value = decode(bytes, REPAIR_REQUEST_BYTES_MAX);
    const kind = kindOf(value);
    switch (kind) {
      case 'summary':
        expectMap(value, ['kind'], 'summary');
        return { kind };
      case 'section': {
        const { section } = expectMap(value, ['kind', 'section'], 'section');
        return { kind, section: expectInteger(section, 0, SECTIONS_MAX - 1, 'section') };
      }
      case 'prove': {
        const { record, cid, nonce } = expectMap(value, ['kind', 'record', 'cid', 'nonce'], 'prove');
        return {
          kind,
          record: expectInteger(record, 0, RECORDS_MAX - 1, 'record'),
          cid: expectLink(cid, 'block'),
          nonce: expectBytes(nonce, 32, 'nonce'),
        };
      }
      default:
        throw new NetworkError('malformed');
    }
  });
}

/** @throws NetworkError `malformed` */
export function decodeInventorySummary(bytes: Uint8Array): InventorySummary {
  return decodeOrMalformed(() => {
    const { through, marks } = expectMap(
      decode(bytes, REPAIR_RESPONSE_BYTES_MAX),
      ['through', 'marks'],
      'summary',
    );
    const records = expectInteger(through, 0, RECORDS_MAX, 'through');
    const sections = Math.ceil(records / SECTION_RECORDS);
    return { through: records, marks: expectBytes(marks, sections * SECTION_DIGEST_BYTES, 'marks') };
  });
}

/** @throws NetworkError `malformed` */
export function decodeInventorySection(bytes: Uint8Array): Uint8Array {
  return decodeOrMalformed(() => {
    const { bits } = expectMap(decode(bytes, REPAIR_RESPONSE_BYTES_MAX), ['bits'], 'section');
    return expectBytes(bits, SECTION_RECORDS / 8, 'bits');
  });
}

/** @throws NetworkError `malformed` */
export function decodePossessionProof(bytes: Uint8Array): Uint8Array {
  return decodeOrMalformed(() => {
    const { proof } = expectMap(decode(bytes, REPAIR_RESPONSE_BYTES_MAX), ['proof'], 'proof');
    return expectBytesUpTo(proof, 32, 'proof');
  });
}
