import { decode, encode, expectBytes, expectBytesUpTo, expectInteger, expectMap } from '#crypto';
import { decodeOrMalformed, kindOf, NetworkError } from '../network/network-error.ts';

/** The protocol with which institutions store backups of each other's local data. */
export const PEER_BACKUP_PROTOCOL = '/phr/safekeeping/1.0.0';
export const PEER_BACKUP_PAGES = 256;
/** Maximum size of a sealed page. With a million credentials, a page holds about 4,000. */
export const PEER_BACKUP_PAGE_BYTES_MAX = 7 * 1024 * 1024;
export const PEER_BACKUP_MESSAGE_BYTES_MAX = PEER_BACKUP_PAGE_BYTES_MAX + 256;
export const PEER_BACKUP_LIMITS = {
  requestBytesMax: PEER_BACKUP_MESSAGE_BYTES_MAX,
  responseBytesMax: PEER_BACKUP_MESSAGE_BYTES_MAX,
  concurrentMax: 8,
};
const REVISION_BYTES = 8;

export type PeerBackupRequest =
  /** Asks which revision of each of the sender's pages the peer has. */
  | { readonly kind: 'revisions' }
  | { readonly kind: 'give'; readonly page: number }
  | { readonly kind: 'keep'; readonly page: number; readonly revision: number; readonly box: Uint8Array };

export function encodePeerBackupMessage(
  value: PeerBackupRequest | { revisions: Uint8Array } | { box: Uint8Array } | Record<string, never>,
): Uint8Array {
  return encode(value);
}

/** @throws NetworkError `malformed` */
export function decodePeerBackupRequest(bytes: Uint8Array): PeerBackupRequest {
  return decodeOrMalformed(() => {
    const value = decode(bytes, PEER_BACKUP_MESSAGE_BYTES_MAX);
    const kind = kindOf(value);
    switch (kind) {
      case 'revisions':
        expectMap(value, ['kind'], 'revisions');
        return { kind };
      case 'give': {
        const { page } = expectMap(value, ['kind', 'page'], 'give');
        return { kind, page: expectInteger(page, 0, PEER_BACKUP_PAGES - 1, 'page') };
      }
      case 'keep': {
        const { page, revision, box } = expectMap(value, ['kind', 'page', 'revision', 'box'], 'keep');
        return {
          kind,
          page: expectInteger(page, 0, PEER_BACKUP_PAGES - 1, 'page'),
          revision: expectInteger(revision, 1, Number.MAX_SAFE_INTEGER, 'revision'),
          box: expectBytesUpTo(box, PEER_BACKUP_PAGE_BYTES_MAX, 'box'),
        };
      }
      default:
        throw new NetworkError('malformed');
    }
  });
}

/**
 * Decodes a revision for each page, with 0 for a page that is not stored.
 * @throws NetworkError `malformed`
 */
export function decodeRevisions(bytes: Uint8Array): number[] {
  return decodeOrMalformed(() => {
    const { revisions } = expectMap(decode(bytes, PEER_BACKUP_MESSAGE_BYTES_MAX), ['revisions'], 'revisions');
    const all = expectBytes(revisions, PEER_BACKUP_PAGES * REVISION_BYTES, 'revisions');
    const view = new DataView(all.buffer, all.byteOffset);
    return Array.from({ length: PEER_BACKUP_PAGES }, (_, i) => Number(view.getBigUint64(i * REVISION_BYTES)));
  });
}

/** @throws NetworkError `malformed` */
export function decodeBackupPage(bytes: Uint8Array): Uint8Array {
  return decodeOrMalformed(() => {
    const { box } = expectMap(decode(bytes, PEER_BACKUP_MESSAGE_BYTES_MAX), ['box'], 'given');
    return expectBytesUpTo(box, PEER_BACKUP_PAGE_BYTES_MAX, 'box');
  });
}
