/** Walks the blocks of a record: header, body root and leaves. */

import {
  CryptoError,
  decode,
  decodeRecordHeader,
  equalBytes,
  expectLink,
  expectList,
  isLink,
  toHex,
  type CID,
} from '#crypto';
import { BLOCK_BYTES_MAX } from '#storage';
import { decodeOrMalformed, NetworkError } from '../network/network-error.ts';

/** Maximum links in a body root. A body of 1 GiB has 1,093 blocks of 960 KiB. */
export const BODY_LINKS_MAX = 2048;

/** The record id and body links in a record header. */
export interface RecordHeaderSummary {
  readonly recordId: Uint8Array;
  readonly links: readonly CID[];
}

/**
 * Parses a record header of `patient`. It throws if the bytes are not a header or name another patient, so
 * that nobody can collect receipts for another person's record.
 */
export type RecordHeaderParser = (header: Uint8Array, patient: Uint8Array) => RecordHeaderSummary;

/** Parses the record headers of SCHEME 4. Checking the signature is left to the ledger and the reader. */
export const summarizeRecordHeader: RecordHeaderParser = (header, patient) => {
  const { patient: named, recordId, bodyCid } = decodeRecordHeader(header);
  if (!equalBytes(named, patient)) throw new NetworkError('refused');
  return { recordId, links: [bodyCid] };
};

export interface RecordDag {
  /** Every block reached, headers first; each CID once. */
  readonly present: ReadonlyMap<string, CID>;
  /** Blocks that `read` did not return. */
  readonly missing: readonly CID[];
  /** The headers that `read` returned, in order, with their record ids. */
  readonly records: readonly { readonly recordId: Uint8Array; readonly header: CID }[];
}

/**
 * Walks records from their headers through the body root to the leaves. A raw root is the whole body; a
 * dag-cbor root is a list of raw links. Leaves are read too, since only reading shows that a block is intact.
 *
 * @param read returns the verified bytes of a block, or undefined if it cannot
 * @throws NetworkError `malformed` if a block is not a header of `patient` or not a body root
 */
export async function walkRecords(
  headers: readonly CID[],
  patient: Uint8Array,
  parseHeader: RecordHeaderParser,
  read: (cid: CID) => Promise<Uint8Array | undefined>,
): Promise<RecordDag> {
  const present = new Map<string, CID>();
  const missing: CID[] = [];
  const records: { recordId: Uint8Array; header: CID }[] = [];
  const visit = async (cid: CID): Promise<Uint8Array | undefined> => {
    const bytes = await read(cid);
    if (bytes === undefined) missing.push(cid);
    else present.set(toHex(cid.bytes), cid);
    return bytes;
  };
  for (const header of headers) {
    const headerBytes = await visit(header);
    if (headerBytes === undefined) continue;
    const { recordId, links } = decodeOrMalformed(() => parseHeader(headerBytes, patient));
    records.push({ recordId, header });
    for (const root of links) {
      const rootBytes = await visit(root);
      if (rootBytes === undefined || isLink(root, 'raw')) continue;
      for (const leaf of decodeOrMalformed(() => bodyLinks(rootBytes))) await visit(leaf);
    }
  }
  return { present, missing, records };
}

/**
 * Lists the body blocks that a record header links, root first.
 * @returns undefined if `read` lacks the header or the body's block list, and no blocks if either is
 * malformed
 */
export async function bodyBlocks(
  header: CID,
  read: (cid: CID) => Promise<Uint8Array | undefined>,
): Promise<CID[] | undefined> {
  const bytes = await read(header);
  if (bytes === undefined) return undefined;
  try {
    const { bodyCid } = decodeRecordHeader(bytes);
    if (isLink(bodyCid, 'raw')) return [bodyCid];
    const root = await read(bodyCid);
    return root === undefined ? undefined : [bodyCid, ...bodyLinks(root)];
  } catch (error) {
    // A record with a malformed header or block list can never be opened, so it needs no blocks.
    if (error instanceof CryptoError) return [];
    throw error;
  }
}

function bodyLinks(root: Uint8Array): CID[] {
  return expectList(decode(root, BLOCK_BYTES_MAX), 1, BODY_LINKS_MAX, 'body').map((link) =>
    expectLink(link, 'body block', 'raw'),
  );
}
