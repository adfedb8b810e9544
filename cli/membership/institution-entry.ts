import { readFileSync, statSync } from 'node:fs';
import { z } from 'zod';
import { CodedError, parseJsonFile } from '#base';
import {
  fromBase64Url,
  nodeIdOf,
  toBase64Url,
  verifyPublicKeys,
  type Backend,
  type NodeKeys,
  type PublicKeys,
} from '#crypto';
import type { Institution } from '#consensus/ledger';
import { institutionFingerprint } from '#client/sdk';

/**
 * An institution's entry, which it gives to the others before the first block: its public node key, its
 * addresses, and the public keys of its first administrators. The entries are combined into the genesis file.
 */
export const INSTITUTION_ENTRY_FORMAT = 'phr-mesh/institution/1';
/**
 * The recommended number of administrators. Most decisions need two, so an institution with three can afford
 * to lose one.
 */
export const ADMINISTRATORS_ADVISED = 3;
const ENTRY_FILE_BYTES_MAX = 256 * 1024;

const key = (bytes: number) => z.base64url().length(Math.ceil((bytes * 4) / 3));

export const publicKeysTextSchema = z.strictObject({
  sign: key(32),
  seal: key(1216),
  delegate: key(32),
  possession: key(64),
});
export type PublicKeysText = z.infer<typeof publicKeysTextSchema>;

export const institutionEntrySchema = z.strictObject({
  format: z.literal(INSTITUTION_ENTRY_FORMAT),
  devnet: z.boolean(),
  name: z.string().min(1).max(128),
  validatorKey: key(32),
  sealKey: key(1216),
  peerId: z.string().min(1).max(128),
  addresses: z.array(z.string().min(1).max(256)).min(1).max(8),
  administrators: z.array(publicKeysTextSchema).max(16),
});
export type InstitutionEntry = z.infer<typeof institutionEntrySchema>;

export type EntryErrorCode =
  | 'entry-unreadable'
  | 'entry-malformed'
  | 'entry-keys-invalid'
  | 'entries-conflict';

/** An entry or key file that cannot go into a genesis. */
export class EntryError extends CodedError<EntryErrorCode> {
  override readonly name = 'EntryError';
  constructor(code: EntryErrorCode, detail: string, options?: ErrorOptions) {
    super(code, { message: `${code}: ${detail}`, cause: options?.cause });
  }
}

export function createInstitutionEntry(init: {
  name: string;
  devnet: boolean;
  keys: NodeKeys;
  peerId: string;
  addresses: string[];
  administrators: PublicKeysText[];
}): InstitutionEntry {
  return {
    format: INSTITUTION_ENTRY_FORMAT,
    devnet: init.devnet,
    name: init.name,
    validatorKey: toBase64Url(init.keys.validator.publicKey),
    sealKey: toBase64Url(init.keys.seal.publicKey),
    peerId: init.peerId,
    addresses: init.addresses,
    administrators: init.administrators,
  };
}

/** The genesis entry of an institution, with every administrator's keys verified. @throws EntryError */
export function institutionFromEntry(backend: Backend, entry: InstitutionEntry): Institution {
  const institution = decodeEntry(entry);
  if (!institution.administrators.every((keys) => verifyPublicKeys(backend, keys))) {
    throw new EntryError(
      'entry-keys-invalid',
      `the keys of an administrator of ${entry.name} have an invalid proof of possession`,
    );
  }
  return institution;
}

function decodeEntry({ name, peerId, addresses, ...entry }: InstitutionEntry): Institution {
  const validatorKey = fromBase64Url(entry.validatorKey);
  const sealKey = fromBase64Url(entry.sealKey);
  const administrators = entry.administrators.map(publicKeysFromText);
  return {
    id: nodeIdOf(validatorKey, sealKey),
    name,
    validatorKey,
    sealKey,
    peerId,
    addresses,
    administrators,
  };
}

export function publicKeysToText(keys: PublicKeys): PublicKeysText {
  return {
    sign: toBase64Url(keys.sign),
    seal: toBase64Url(keys.seal),
    delegate: toBase64Url(keys.delegate),
    possession: toBase64Url(keys.possession),
  };
}

export function publicKeysFromText(text: PublicKeysText): PublicKeys {
  return {
    sign: fromBase64Url(text.sign),
    seal: fromBase64Url(text.seal),
    delegate: fromBase64Url(text.delegate),
    possession: fromBase64Url(text.possession),
  };
}

/** 16 hex digits that two people can compare by telephone. */
export function entryFingerprint(entry: InstitutionEntry): string {
  return institutionFingerprint(decodeEntry(entry), entry.devnet);
}

/**
 * Reads a JSON file and validates it against a schema.
 * @throws EntryError `entry-unreadable`, `entry-malformed`
 */
export function readJsonFile<T>(file: string, schema: z.ZodType<T>): T {
  let value: unknown;
  try {
    if (statSync(file).size > ENTRY_FILE_BYTES_MAX)
      throw new EntryError('entry-malformed', `${file} is too long`);
    value = parseJsonFile(readFileSync(file));
  } catch (cause) {
    if (cause instanceof EntryError) throw cause;
    if (cause instanceof SyntaxError) throw new EntryError('entry-malformed', `${file} is ${cause.message}`);
    throw new EntryError('entry-unreadable', file, { cause });
  }
  const parsed = schema.safeParse(value);
  if (!parsed.success) {
    const issue = parsed.error.issues[0];
    throw new EntryError(
      'entry-malformed',
      `${file}: ${issue?.path.map(String).join('.') ?? ''}: ${issue?.message ?? ''}`,
    );
  }
  return parsed.data;
}
