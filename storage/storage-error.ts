import { CodedError } from '#base';

/** The error codes of #storage. Their facts are numbers and ids, never contents. */
export const STORAGE_ERROR_CODES = [
  'block-erased',
  'block-mismatch',
  'block-too-large',
  'block-unsupported',
  'directory-locked',
  'disk-full',
  'height-out-of-order',
  'journal-closed',
  'journal-corrupt',
  'journal-failed',
  'journal-record-too-large',
  'read-failed',
  'schema-unknown',
  'store-closed',
  'write-failed',
] as const;

export type StorageErrorCode = (typeof STORAGE_ERROR_CODES)[number];

const TEXT: Record<StorageErrorCode, string> = {
  'block-erased': 'the block belongs to erased data and cannot be stored again',
  'block-mismatch': 'the bytes do not hash to the given CID',
  'block-too-large': 'the block is larger than the limit',
  'block-unsupported': 'only SHA-256 CIDs are stored',
  'directory-locked': 'another process uses this data directory',
  'disk-full':
    'the disk is full or nearly full; the remaining space is reserved for the ledger and the journal',
  'height-out-of-order': 'a block may only be committed right after its parent',
  'journal-closed': 'the journal is closed',
  'journal-corrupt': 'the journal is damaged before its last group: the node must not sign from it',
  'journal-failed': 'the journal accepts no more records, because an earlier write failed',
  'journal-record-too-large': 'the journal record is larger than the limit',
  'read-failed': 'the disk could not be read',
  'schema-unknown': 'the store was written by an unknown release',
  'store-closed': 'the store is closed',
  'write-failed': 'the write to the disk failed',
};

export type StorageFacts = Readonly<Record<string, string | number>>;

/** The error class of the stores. `code` is stable; `facts` hold sizes, heights and offsets. */
export class StorageError extends CodedError<StorageErrorCode, StorageFacts> {
  override readonly name = 'StorageError';

  constructor(code: StorageErrorCode, options: { facts?: StorageFacts; cause?: unknown } = {}) {
    super(code, { message: TEXT[code], facts: options.facts ?? {}, cause: options.cause });
  }
}

/** A `catch` handler that treats a temporarily unreadable block as absent, so that another copy is used. */
export function absentIfUnreadable(error: unknown): undefined {
  if (error instanceof StorageError && error.code === 'read-failed') return undefined;
  throw error;
}
