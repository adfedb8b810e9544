import * as z from 'zod/mini';
import {
  CryptoError,
  decode,
  derivePersonKeys,
  DOMAIN,
  encode,
  expectBytes,
  expectInteger,
  expectList,
  expectMap,
  expectText,
  fromBase64Url,
  fromHex,
  hash,
  openBox,
  sealBox,
  toBase64Url,
  toHex,
  unwrapRoot,
  wrapRoot,
  type Backend,
  type PassphraseKdf,
  type PersonKeys,
} from '#crypto';
import { TERM_MAX } from '#consensus';
import { KEYRING_PLACES } from '#consensus/ledger';
import { base64Url, boundedBase64Url, ClientError, hex32 } from '#node/api';
import { keysUnderId } from './former-keys.ts';
import { decodeKeyringContents, encodeKeyringContents, type KeyringContents } from './keyring-contents.ts';
import type { MemberTrust } from '../ledger/member-history.ts';

/** The client's cached copy of one patient's keyring. */
export interface VaultKeyring extends KeyringContents {
  /**
   * CIDs, as strings, of the newest entries that were read or written. There is at most one for each keyring
   * place.
   */
  boxes: string[];
  /**
   * False while some seeds or device plans exist only on this device. They must be published before they are
   * used to encrypt anything.
   */
  isPublished: boolean;
  /** The seeds from `firstSerial` on are derived from these secrets. Not stored: every session opens them again. */
  committed?: { firstSerial: number; secrets: Uint8Array[] } | undefined;
}

export const emptyKeyring = (patient: Uint8Array): VaultKeyring => ({
  patient: Uint8Array.from(patient),
  boxes: [],
  seeds: [],
  kits: [],
  devices: [],
  isPublished: true,
});

/** A grant that this person issued. The ledger holds only a commitment to its scope. */
export interface VaultGrant {
  grant: Uint8Array;
  patient: Uint8Array;
  categories: string[];
  months: string[];
}

/**
 * The state that a device keeps between sessions. It is unencrypted, so store it only through `sealVault`. Everything
 * except `newestHeight`, `term`, `trust`, `grants` and `journal` can be fetched again with the person's keys.
 */
export interface Vault {
  version: 1;
  newestHeight: number;
  /** The term of `newestHeight`. Absent until the network has been restarted by agreement. */
  term?: number;
  /** The newest verified set of members; null before the first head. */
  trust: MemberTrust | null;
  keyrings: VaultKeyring[];
  grants: VaultGrant[];
  /** The sealed write journal of a client that has no store for it. */
  journal?: Map<string, Uint8Array>;
}

/** The vault of a device that has not connected yet. */
export const emptyVault = (): Vault => ({
  version: 1,
  newestHeight: 0,
  trust: null,
  keyrings: [],
  grants: [],
});

type Position = Pick<Vault, 'newestHeight' | 'term'>;

/** Whether one verified position on the ledger is past another. A later term wins even at a lower height. */
export function isNewerPosition(one: Position, other: Position): boolean {
  const termsAhead = (one.term ?? 0) - (other.term ?? 0);
  return termsAhead === 0 ? one.newestHeight > other.newestHeight : termsAhead > 0;
}

/**
 * The stored form of a vault, as JSON. The root is wrapped under a passphrase, and the rest is sealed to the
 * root's keys.
 */
export const sealedVaultSchema = z.strictObject({
  version: z.literal(1),
  person: hex32,
  wrappedRoot: boundedBase64Url(0, 2048),
  contents: base64Url,
});
/** An encrypted vault, which can be stored as JSON. */
export type SealedVault = z.infer<typeof sealedVaultSchema>;

const VAULT_BYTES_MAX = 16 * 1024 * 1024;
/** Only the size limits a list, so that every vault that was sealed also opens. */
const LIST_MAX = VAULT_BYTES_MAX;
/**
 * Maximum number of derived seeds to store. The number of generations is unbounded, so only the newest seeds
 * are stored and the rest are derived again when the keyring is loaded.
 */
const DERIVED_SEEDS_MAX = 4096;

const contextOf = (person: Uint8Array): Uint8Array =>
  hash(DOMAIN.keyring, new TextEncoder().encode('vault'), person);

function encodeVault(vault: Vault): Uint8Array {
  return encode({
    ...vault,
    ...(vault.journal && { journal: [...vault.journal].map(([name, box]) => ({ name, box })) }),
    keyrings: vault.keyrings.map((keyring) => ({
      boxes: keyring.boxes,
      published: keyring.isPublished,
      contents: encodeKeyringContents(
        keyring.committed ? { ...keyring, seeds: keyring.seeds.slice(-DERIVED_SEEDS_MAX) } : keyring,
      ),
    })),
  });
}

const expectTextList = (value: unknown, field: string): string[] =>
  expectList(value, 0, LIST_MAX, field).map((text) => expectText(text, 64, field));

function decodeVault(bytes: Uint8Array): Vault {
  const value = decode(bytes, VAULT_BYTES_MAX);
  // Vaults from before institutions could join have no `trust`.
  const optional = (['trust', 'term', 'journal'] as const).filter((name) => Object.hasOwn(value ?? {}, name));
  const map = expectMap(value, ['version', 'newestHeight', ...optional, 'keyrings', 'grants'], 'vault');
  expectInteger(map.version, 1, 1, 'version');
  return {
    version: 1,
    newestHeight: expectInteger(map.newestHeight, 0, Number.MAX_SAFE_INTEGER, 'newestHeight'),
    ...(optional.includes('term') && { term: expectInteger(map.term, 1, TERM_MAX, 'term') }),
    ...(optional.includes('journal') && { journal: parseJournal(map.journal) }),
    trust: optional.includes('trust') ? parseMemberTrust(map.trust) : null,
    keyrings: expectList(map.keyrings, 0, LIST_MAX, 'keyrings').map((value) => {
      const { boxes, published, contents } = expectMap(value, ['boxes', 'published', 'contents'], 'keyring');
      if (!(contents instanceof Uint8Array)) throw new CryptoError('encoding', 'keyring');
      return {
        ...decodeKeyringContents(contents),
        boxes: expectList(boxes, 0, KEYRING_PLACES.length, 'boxes').map((box) => expectText(box, 128, 'box')),
        isPublished: published === true,
      };
    }),
    grants: expectList(map.grants, 0, LIST_MAX, 'grants').map((value) => {
      const grant = expectMap(value, ['grant', 'patient', 'categories', 'months'], 'grant');
      return {
        grant: expectBytes(grant.grant, 32, 'grant'),
        patient: expectBytes(grant.patient, 32, 'patient'),
        categories: expectTextList(grant.categories, 'categories'),
        months: expectTextList(grant.months, 'months'),
      };
    }),
  };
}

const parseJournal = (value: unknown): Map<string, Uint8Array> =>
  new Map(
    expectList(value, 0, LIST_MAX, 'journal').map((entry) => {
      const { name, box } = expectMap(entry, ['name', 'box'], 'journal');
      if (!(box instanceof Uint8Array)) throw new CryptoError('encoding', 'journal');
      return [expectText(name, 128, 'journal'), box];
    }),
  );

function parseMemberTrust(value: unknown): MemberTrust | null {
  if (value === null) return null;
  const { fromHeight, hash: setHash, timeMs } = expectMap(value, ['fromHeight', 'hash', 'timeMs'], 'trust');
  return {
    fromHeight: expectInteger(fromHeight, 1, Number.MAX_SAFE_INTEGER, 'fromHeight'),
    hash: expectBytes(setHash, 32, 'hash'),
    timeMs: expectInteger(timeMs, 0, Number.MAX_SAFE_INTEGER, 'timeMs'),
  };
}

/** Encrypts the keys and the vault under a passphrase, for storage. It takes about a second of CPU time. */
export async function sealVault(
  backend: Backend,
  init: { keys: PersonKeys; vault: Vault; passphrase: string; kdf?: PassphraseKdf },
): Promise<SealedVault> {
  const { keys, vault, passphrase, kdf } = init;
  const wrapped = await wrapRoot({ root: keys.root, passphrase, ...(kdf === undefined ? {} : { kdf }) });
  const box = sealBox(backend, {
    sender: { id: keys.id, secretKey: keys.sign.secretKey },
    recipientSeal: keys.seal.publicKey,
    context: contextOf(keys.id),
    plaintext: encodeVault(vault),
  });
  return {
    version: 1,
    person: toHex(keys.id),
    wrappedRoot: toBase64Url(wrapped),
    contents: toBase64Url(box),
  };
}

/**
 * Decrypts the keys and the vault that `sealVault` encrypted.
 * @throws CryptoError `open-failed` (wrong passphrase or changed file), ClientError `input-invalid`.
 */
export async function openVault(
  backend: Backend,
  init: { sealed: unknown; passphrase: string },
): Promise<{ keys: PersonKeys; vault: Vault }> {
  const parsed = sealedVaultSchema.safeParse(init.sealed);
  if (!parsed.success) throw new ClientError('input-invalid', { what: 'vault' });
  const { person, wrappedRoot, contents } = parsed.data;
  const root = await unwrapRoot({ wrapped: fromBase64Url(wrappedRoot), passphrase: init.passphrase });
  // After a key change the id cannot be derived from the root. The box below opens only under the correct id.
  const keys = keysUnderId(derivePersonKeys(backend, root), fromHex(person));
  const bytes = openBox(backend, {
    senderPublicKey: keys.sign.publicKey,
    senderId: keys.id,
    recipient: keys.seal,
    context: contextOf(keys.id),
    box: fromBase64Url(contents),
  });
  return { keys, vault: decodeVault(bytes) };
}
