/**
 * The work phone number of a doctor or an administrator. Unlike a profile's `contact`, it is not encrypted.
 */
import { CryptoError, decode, encode, expectMap, expectText, type CID } from '#crypto';
import { STATE } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

const PHONE_LENGTH_MAX = 60;
const BLOCK_BYTES_MAX = 512;

/** Words are allowed, as in "ext. 12". Control characters are not, because they can reorder the digits on a screen. */
const isPhone = (text: string): boolean =>
  text.length <= PHONE_LENGTH_MAX && /(\p{Nd}\P{Nd}*){3}/u.test(text) && !/\p{C}/u.test(text);

/** Stores the phone number as a block. Returns null for an empty text. */
export async function storeWorkPhone(
  { blocks, backend }: Connection,
  text: string,
  options: CallOptions,
): Promise<CID | null> {
  // Strip Unicode direction marks, which numbers copied from an address book often contain.
  const phone = text.replaceAll(/\p{Cf}/gu, '').trim();
  if (phone === '') return null;
  if (!isPhone(phone)) throw new ClientError('input-invalid', { what: 'phone' });
  return await blocks.putRaw(encode({ version: 1, phone, salt: backend.random(16) }), options);
}

/** A block that is not a valid phone number is treated as absent. */
export async function readWorkPhone(
  { state, blocks }: Connection,
  person: Uint8Array,
  options: CallOptions,
): Promise<string | undefined> {
  const link = (await state.entry(STATE.phone, person, options))?.phone ?? null;
  if (link === null) return undefined;
  const block = await blocks.get(link, options);
  try {
    const map = expectMap(decode(block, BLOCK_BYTES_MAX), ['version', 'phone', 'salt'], 'phone');
    const phone = expectText(map.phone, BLOCK_BYTES_MAX, 'phone');
    return map.version === 1 && isPhone(phone) ? phone : undefined;
  } catch (error) {
    if (error instanceof CryptoError) return undefined;
    throw error;
  }
}
