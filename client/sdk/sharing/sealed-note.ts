import {
  decode,
  DOMAIN,
  encode,
  expectInteger,
  expectMap,
  expectText,
  hash,
  openBox,
  sealBox,
  utf8,
  type CID,
  type PublicKeys,
} from '#crypto';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { tryEachKey } from '../key-rotation/former-keys.ts';

/** Messages, reasons and profiles: short texts that only one person may read; the ledger has their links. */
export const SEALED_NOTE_LENGTH_MAX = 4000;
const NOTE_BYTES_MAX = 32 * 1024;

/** Binds a box to the chain, its sender and its recipient. */
export const messageContext = ({ chainId }: Connection, from: Uint8Array, to: Uint8Array): Uint8Array =>
  hash(DOMAIN.message, chainId, from, to);

/** Seals a box from the signed-in person. */
export function sealTo(
  { backend, keys }: Connection,
  recipient: PublicKeys,
  context: Uint8Array,
  plaintext: Uint8Array,
): Uint8Array {
  const sender = { id: keys.id, secretKey: keys.sign.secretKey };
  return sealBox(backend, { sender, recipientSeal: recipient.seal, context, plaintext });
}

/** Opens a box to the signed-in person that one of the sender's keys signed. @throws as `tryEachKey` */
export function openFrom(
  { backend, keys }: Connection,
  { id, signKeys }: { readonly id: Uint8Array; readonly signKeys: readonly Uint8Array[] },
  context: Uint8Array,
  box: Uint8Array,
): Uint8Array {
  return tryEachKey(signKeys, (senderPublicKey) =>
    openBox(backend, { senderPublicKey, senderId: id, recipient: keys.seal, context, box }),
  );
}

/** Seals a text to one person and stores it. @throws ClientError `input-invalid` when it is too long. */
export async function storeSealedNote(
  connection: Connection,
  text: string,
  to: { readonly id: Uint8Array; readonly keys: PublicKeys },
  options: CallOptions,
): Promise<CID> {
  if (text.length > SEALED_NOTE_LENGTH_MAX) throw new ClientError('input-invalid', { what: 'text too long' });
  const { backend, keys, blocks } = connection;
  const plaintext = encode({ version: 1, text, salt: backend.random(16) });
  const box = sealTo(connection, to.keys, messageContext(connection, keys.id, to.id), plaintext);
  return await blocks.putRaw(box, options);
}

/** Opens a text that `from` sealed to us. @throws ClientError `record-invalid` */
export async function openSealedNote(
  connection: Connection,
  link: CID,
  from: { readonly id: Uint8Array; readonly keys: PublicKeys },
  options: CallOptions,
): Promise<string> {
  const box = await connection.blocks.get(link, options);
  const context = messageContext(connection, from.id, connection.keys.id);
  try {
    const plaintext = openFrom(connection, { id: from.id, signKeys: [from.keys.sign] }, context, box);
    const map = expectMap(decode(plaintext, NOTE_BYTES_MAX), ['version', 'text', 'salt'], 'note');
    expectInteger(map.version, 1, 1, 'version');
    return expectText(map.text, SEALED_NOTE_LENGTH_MAX, 'text');
  } catch (cause) {
    throw new ClientError('record-invalid', { what: 'sealed text' }, { cause });
  }
}

/** A salted commitment to a purpose: the salt shows later what was committed to, and nothing before. */
export function purposeCommitment(salt: Uint8Array, purpose: string): Uint8Array {
  return hash(DOMAIN.purpose, salt, utf8(purpose));
}
