import { capsuleIn, DOMAIN, equalBytes, hash, toHex, unsealBox, type SealKeyPair } from '#crypto';
import type { KeyringEntry } from '#consensus/ledger';
import { openedCapsule } from '#crypto/words';
import { assertProof, errorFor } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { decodeKeyringContents, type KeyringContents } from '../../network/vault/keyring-contents.ts';

interface OpenEntry {
  readonly patient: Uint8Array;
  readonly signKeys: readonly Uint8Array[];
}

/** The context that binds a keyring box to its network, patient and recipient. */
export const keyringEntryContext = (
  chainId: Uint8Array,
  patient: Uint8Array,
  recipient: Uint8Array,
): Uint8Array => hash(DOMAIN.keyring, chainId, patient, recipient);

interface Opening {
  readonly signal: AbortSignal | undefined;
  readonly contents: Promise<KeyringContents>;
}

/** Boxes that are currently being opened, by the name of their entry. */
const openings = new WeakMap<Connection, Map<string, Opening>>();

/**
 * Returns the contents of a keyring entry, from the device's cache or else by opening its box. Concurrent
 * calls for the same entry open it only once.
 *
 * @throws ClientError `record-invalid` unless one of `signKeys` signed the box for this recipient
 */
export async function openKeyring(
  connection: Connection,
  entry: KeyringEntry,
  recipient: SealKeyPair,
  sealed: OpenEntry,
  options: CallOptions,
): Promise<KeyringContents> {
  const { signal } = options;
  // The box, sender and height identify the entry, so an earlier verification of it still holds.
  const name = `${entry.box.toString()}/${toHex(entry.by)}/${entry.height}`;
  if (recipient !== connection.keys.seal)
    return await openKeyringBox(connection, name, { entry, recipient, ...sealed }, options);
  const connectionOpenings = openings.get(connection) ?? new Map<string, Opening>();
  openings.set(connection, connectionOpenings);
  const known = connectionOpenings.get(name);
  if (known && known.signal === signal) return await known.contents;
  const contents = openKeyringBox(connection, name, { entry, recipient, ...sealed }, options);
  connectionOpenings.set(name, { signal, contents });
  try {
    return await contents;
  } finally {
    connectionOpenings.delete(name);
  }
}

async function openKeyringBox(
  { backend, blocks, chainId, keptKeyrings, keys, signatures }: Connection,
  name: string,
  { entry, recipient, patient, signKeys }: OpenEntry & { entry: KeyringEntry; recipient: SealKeyPair },
  options: CallOptions,
): Promise<KeyringContents> {
  const isOfOthers = recipient === keys.seal && !equalBytes(patient, keys.id);
  const cache = isOfOthers ? await keptKeyrings?.() : undefined;
  const cached = await cache?.get(name, { patient, scope: 'full' });
  if (cached !== undefined) return decodeKeyringContents(cached);
  const box = await blocks.get(entry.box, options);
  const context = keyringEntryContext(chainId, patient, keys.id);
  try {
    // The platform's native curve operations are worth using for a doctor, who opens many patients' keyrings.
    const shared = isOfOthers ? await openedCapsule(capsuleIn(box), recipient) : undefined;
    const sealed = { senderId: entry.by, recipient, context, box, shared };
    const { plaintext, signature, message } = unsealBox(sealed);
    await signatures.expect(signKeys.map((publicKey) => ({ signature, message, publicKey })));
    assertProof(
      signKeys.some((publicKey) => backend.signatures.verify(signature, message, publicKey)),
      'signature',
    );
    const contents = decodeKeyringContents(plaintext);
    void cache?.keep(name, plaintext, { patient, scope: 'full' });
    return contents;
  } catch (cause) {
    throw errorFor('keyring-shut', {}, { cause });
  }
}
