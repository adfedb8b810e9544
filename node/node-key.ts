import { createHash } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  fstatSync,
  fsyncSync,
  openSync,
  readFileSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { z } from 'zod';
import { CodedError, decodeTextFileLeniently } from '#base';
import { deriveNodeKeys, fromHex, toHex, type Backend, type NodeKeys } from '#crypto';
import { syncDirectoryNow } from '#storage';

/** The file of a node's root key. Its mode is 0600; a file that others can read is refused. */
export const NODE_KEY_FORMAT = 'phr-mesh/node-key/1';
const NODE_KEY_FILE_BYTES_MAX = 32 * 1024;
const ROOT_BYTES = 32;

const hex32 = z
  .string()
  .regex(/^[0-9a-f]{64}$/)
  .transform((text) => fromHex(text));
const nodeKeySchema = z.strictObject({
  format: z.literal(NODE_KEY_FORMAT),
  /** True for a key computed from a public seed. */
  devnet: z.boolean(),
  root: z.base64url().length(43),
  lineage: z.strictObject({ institution: hex32, formerRoots: z.array(hex32) }).optional(),
});

export interface NodeKey {
  /** 32 bytes; every key of the node is derived from it. */
  root: Uint8Array;
  devnet: boolean;
  lineage?: KeyLineage | undefined;
}

/** The material that a key inherits when it replaces another. */
export interface KeyLineage {
  /** The member's id, which is the hash of its first keys. */
  readonly institution: Uint8Array;
  /**
   * The replaced roots, oldest first, going back to the last time that a root was lost. They are never used
   * to sign.
   */
  readonly formerRoots: readonly Uint8Array[];
}

/** Derives a node's keys from a root, keeping the id of the member that they belong to. */
export function nodeKeysOf(backend: Backend, root: Uint8Array, lineage: KeyLineage | undefined): NodeKeys {
  const keys = deriveNodeKeys(backend, root);
  return { ...keys, id: lineage?.institution ?? keys.id };
}

export const NODE_KEY_ERROR_CODES = [
  'key-exists',
  'key-unwritable',
  'key-unreadable',
  'key-malformed',
  'key-exposed',
] as const;
export type NodeKeyErrorCode = (typeof NODE_KEY_ERROR_CODES)[number];

export class NodeKeyError extends CodedError<NodeKeyErrorCode> {
  override readonly name = 'NodeKeyError';
  readonly file: string;
  constructor(code: NodeKeyErrorCode, file: string, options?: ErrorOptions) {
    super(code, { message: `${code}: ${file}`, cause: options?.cause });
    this.file = file;
  }
}

/**
 * Writes a new key file with mode 0600 and syncs it. It never overwrites, since a lost key is a lost
 * validator.
 *
 * @throws NodeKeyError `key-exists`, `key-unwritable`
 */
export function createNodeKeyFile(file: string, key: NodeKey): void {
  const text = JSON.stringify({
    format: NODE_KEY_FORMAT,
    devnet: key.devnet,
    root: Buffer.from(key.root).toString('base64url'),
    lineage: key.lineage && {
      institution: toHex(key.lineage.institution),
      formerRoots: key.lineage.formerRoots.map(toHex),
    },
  });
  let descriptor: number;
  try {
    descriptor = openSync(file, 'wx', 0o600);
  } catch (cause) {
    const exists = cause instanceof Error && 'code' in cause && cause.code === 'EEXIST';
    throw new NodeKeyError(exists ? 'key-exists' : 'key-unwritable', file, { cause });
  }
  try {
    // The umask may have removed the owner's bits; it cannot have added any for others.
    chmodSync(file, 0o600);
    writeFileSync(descriptor, `${text}\n`);
    fsyncSync(descriptor);
    syncDirectoryNow(dirname(file));
  } catch (cause) {
    // A partial file would block the next attempt.
    unlinkSync(file);
    throw new NodeKeyError('key-unwritable', file, { cause });
  } finally {
    closeSync(descriptor);
  }
  // Create the unused-key marker only for a first key. A member that replaces its key has voted before.
  if (key.lineage === undefined)
    writeFileSync(unusedMarkerPath(file), markerContent(key.root), { mode: 0o600 });
}

/** A marker file that exists from a key's creation until its node first starts. */
const unusedMarkerPath = (file: string): string => `${file}.unused`;

/**
 * The marker's content: a hash that identifies the key without revealing it, so that another key's marker is
 * not accepted.
 */
const markerContent = (root: Uint8Array): string => `${createHash('sha256').update(root).digest('hex')}\n`;

/**
 * Returns true only at the first start after `createNodeKeyFile`, when the key cannot have signed anything.
 * The marker is durably deleted first. Never throws: if the marker is missing or cannot be deleted, the key
 * counts as used.
 */
export function consumeUnusedKeyMarker(file: string, root: Uint8Array): boolean {
  try {
    const isOfKey = readFileSync(unusedMarkerPath(file), 'utf8') === markerContent(root);
    unlinkSync(unusedMarkerPath(file));
    syncDirectoryNow(dirname(file));
    return isOfKey;
  } catch {
    return false;
  }
}

/**
 * Reads a key file.
 *
 * @throws NodeKeyError `key-unreadable`, `key-exposed` (readable by others), `key-malformed`
 */
export function readNodeKeyFile(file: string): NodeKey {
  let text: string;
  let mode: number;
  try {
    const descriptor = openSync(file, 'r');
    try {
      const stat = fstatSync(descriptor);
      mode = stat.mode;
      if (!stat.isFile() || stat.size > NODE_KEY_FILE_BYTES_MAX)
        throw new NodeKeyError('key-malformed', file);
      text = decodeTextFileLeniently(readFileSync(descriptor));
    } finally {
      closeSync(descriptor);
    }
  } catch (cause) {
    if (cause instanceof NodeKeyError) throw cause;
    throw new NodeKeyError('key-unreadable', file, { cause });
  }
  if (process.platform !== 'win32' && (mode & 0o077) !== 0) throw new NodeKeyError('key-exposed', file);
  const parsed = nodeKeySchema.safeParse(parseJson(text));
  // Omit the cause, which would quote the file's text, including the key.
  if (!parsed.success) throw new NodeKeyError('key-malformed', file);
  const root = new Uint8Array(Buffer.from(parsed.data.root, 'base64url'));
  if (root.length !== ROOT_BYTES) throw new NodeKeyError('key-malformed', file);
  return { root, devnet: parsed.data.devnet, lineage: parsed.data.lineage };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
