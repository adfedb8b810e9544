/** The wire format of messages between validators: votes, head statements and block ranges. */

import { decode, encode } from '#crypto';
import {
  asArray,
  asBytes,
  asHash,
  asInteger,
  BLOCK_BYTES_MAX,
  CERTIFICATE_BYTES_MAX,
  HEIGHT_MAX,
  SIGNATURE_BYTES,
  TIME_MS_MAX,
  VALIDATORS_MAX,
} from '#consensus';
import { MESSAGE_BYTES_MAX } from '#consensus/pbft';

/** Maximum bytes of blocks in a range. The first block is always included. */
export const RANGE_BYTES_MAX = 4 * 1024 * 1024;
export const RANGE_BLOCKS_MAX = 64;
/** Maximum size of a message between validators: enough for the largest vote message or a full range. */
export const PEER_MESSAGE_BYTES_MAX =
  RANGE_BYTES_MAX + BLOCK_BYTES_MAX + RANGE_BLOCKS_MAX * CERTIFICATE_BYTES_MAX + 4096;

/** The largest gossiped block with its certificate and their CBOR framing. */
export const CERTIFIED_BYTES_MAX = BLOCK_BYTES_MAX + CERTIFICATE_BYTES_MAX + 16;

/** A block and its certificate, both in canonical bytes. */
export interface CertifiedBytes {
  readonly block: Uint8Array;
  readonly certificate: Uint8Array;
}

/** A validator's signed statement of its newest block at a given time. */
export interface HeadStatement {
  readonly height: number;
  /** Hash of the block of that height; the chain id at height 0. */
  readonly hash: Uint8Array;
  readonly timeMs: number;
  readonly signature: Uint8Array;
}

/** The messages between validators: the consensus protocol's own, and those that support it. */
export type PeerMessage =
  /** `standby` comes with a proposal and names the validators to leave out of the votes. */
  | { readonly kind: 'vote'; readonly message: Uint8Array; readonly standby?: readonly number[] }
  /**
   * The sender signs no votes if it may have lost some (`isSilent`), or if its clock has jumped (`isPaused`).
   */
  | {
      readonly kind: 'head';
      readonly statement: HeadStatement;
      readonly isSilent?: boolean;
      readonly isPaused?: boolean;
    }
  | { readonly kind: 'sync'; readonly from: number }
  | { readonly kind: 'range'; readonly blocks: readonly CertifiedBytes[] }
  | { readonly kind: 'need'; readonly height: number; readonly hash: Uint8Array }
  | { readonly kind: 'body'; readonly block: Uint8Array }
  /** Announces that the sender will vote again only above this height. */
  | { readonly kind: 'await'; readonly height: number };

const KINDS = ['vote', 'head', 'sync', 'range', 'need', 'body', 'await'] as const;

/** The last field of a head statement from a paused validator. For one that is only silent, the field is `true`. */
const PAUSED = 1;
const PAUSED_AND_SILENT = 2;

/** Canonical bytes: [kind, fields...]. */
export function encodePeerMessage(message: PeerMessage): Uint8Array {
  return encode([KINDS.indexOf(message.kind), ...fieldsOf(message)]);
}

function fieldsOf(message: PeerMessage): unknown[] {
  switch (message.kind) {
    case 'vote':
      return message.standby?.length ? [message.message, message.standby] : [message.message];
    case 'head': {
      const { height, hash, timeMs, signature } = message.statement;
      if (message.isPaused)
        return [height, hash, timeMs, signature, message.isSilent ? PAUSED_AND_SILENT : PAUSED];
      return [height, hash, timeMs, signature, ...(message.isSilent ? [true] : [])];
    }
    case 'sync':
      return [message.from];
    case 'range':
      return [message.blocks.map(({ block, certificate }) => [block, certificate])];
    case 'need':
      return [message.height, message.hash];
    case 'body':
      return [message.block];
    case 'await':
      return [message.height];
  }
}

/** Inverse of `encodePeerMessage`; throws ConsensusError or CryptoError on anything else. */
export function decodePeerMessage(bytes: Uint8Array): PeerMessage {
  const fields = asArray(decode(bytes, PEER_MESSAGE_BYTES_MAX), 2, 6, 'wire message');
  const kind = KINDS[asInteger(fields[0], 0, KINDS.length - 1, 'wire kind')] ?? 'vote';
  asArray(fields, kind === 'head' ? 5 : kind === 'need' ? 3 : 2, kind === 'head' ? 6 : 5, 'wire fields');
  switch (kind) {
    case 'vote': {
      const message = asBytes(fields[1], 1, MESSAGE_BYTES_MAX, 'vote');
      if (fields.length === 2) return { kind, message };
      const standby = asArray(fields[2], 1, VALIDATORS_MAX, 'standby');
      return {
        kind,
        message,
        standby: standby.map((one) => asInteger(one, 0, VALIDATORS_MAX - 1, 'standby')),
      };
    }
    case 'head': {
      const height = asInteger(fields[1], 0, HEIGHT_MAX, 'head height');
      const hash = asHash(fields[2], 'head hash');
      const timeMs = asInteger(fields[3], 0, TIME_MS_MAX, 'head time');
      const signature = asBytes(fields[4], SIGNATURE_BYTES, SIGNATURE_BYTES, 'head signature');
      return {
        kind,
        statement: { height, hash, timeMs, signature },
        ...(fields.length === 6 && fields[5] !== PAUSED && { isSilent: true }),
        ...((fields[5] === PAUSED || fields[5] === PAUSED_AND_SILENT) && { isPaused: true }),
      };
    }
    case 'sync':
      return { kind, from: asInteger(fields[1], 1, HEIGHT_MAX, 'sync height') };
    case 'range':
      return { kind, blocks: asArray(fields[1], 1, RANGE_BLOCKS_MAX, 'range').map(certifiedFrom) };
    case 'need':
      return {
        kind,
        height: asInteger(fields[1], 1, HEIGHT_MAX, 'need height'),
        hash: asHash(fields[2], 'need hash'),
      };
    case 'body':
      return { kind, block: asBytes(fields[1], 1, BLOCK_BYTES_MAX, 'body') };
    case 'await':
      return { kind, height: asInteger(fields[1], 1, HEIGHT_MAX, 'awaited height') };
  }
}

/** Canonical bytes of a gossiped block: [block, certificate]. */
export function encodeCertified({ block, certificate }: CertifiedBytes): Uint8Array {
  return encode([block, certificate]);
}

/** Inverse of `encodeCertified`; throws ConsensusError or CryptoError on anything else. */
export function decodeCertified(bytes: Uint8Array): CertifiedBytes {
  return certifiedFrom(decode(bytes, CERTIFIED_BYTES_MAX));
}

function certifiedFrom(value: unknown): CertifiedBytes {
  const pair = asArray(value, 2, 2, 'range item');
  return {
    block: asBytes(pair[0], 1, BLOCK_BYTES_MAX, 'range block'),
    certificate: asBytes(pair[1], 1, CERTIFICATE_BYTES_MAX, 'range certificate'),
  };
}
