/**
 * Sealed notes: boxes that one person signs and seals to another. Requests, refusals, consultations, emergency reasons, profiles,
 * guardians' names and devices' limits all use them. Either person's keys may have changed since a note was written.
 */
import {
  decode,
  DOMAIN,
  encode,
  encodeUserData,
  equalBytes,
  expectBytes,
  expectInteger,
  expectList,
  expectMap,
  expectText,
  hash,
  personIdOf,
  sealBox,
  unsealBox,
  utf8,
  type CID,
  type PublicKeys,
  type SealKeyPair,
} from '#crypto';
import { readFormerKeys, readPerson, stateKeys, type Get } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../network/connection.ts';
import type { CallOptions } from '../network/transport/call-options.ts';

/**
 * The length limit for messages and reasons. These short texts are sealed to their reader, and the ledger
 * holds only their links.
 */
export const SEALED_NOTE_LENGTH_MAX = 4000;
const NOTE_BYTES_MAX = 32 * 1024;
/** The limits of a block that holds one box for each of several readers. */
export const NOTE_READERS_MAX = 64;
const BOXES_BYTES_MAX = 1024 * 1024;

interface NoteReader {
  readonly id: Uint8Array;
  readonly keys: Pick<PublicKeys, 'seal'>;
  /** This reader's own version of the note's text. */
  readonly text?: string;
}

/** Binds a box to the chain, its sender and its recipient. */
export const messageContext = ({ chainId }: Connection, from: Uint8Array, to: Uint8Array): Uint8Array =>
  hash(DOMAIN.message, chainId, from, to);

/** Seals a box from the signed-in person. */
export function sealTo(
  { backend, keys }: Connection,
  recipient: Pick<PublicKeys, 'seal'>,
  context: Uint8Array,
  plaintext: Uint8Array,
): Uint8Array {
  const sender = { id: keys.id, secretKey: keys.sign.secretKey };
  return sealBox(backend, { sender, recipientSeal: recipient.seal, context, plaintext });
}

/** Seals a plaintext to each reader, and returns one block with all the boxes. */
export function sealToEach(
  connection: Connection,
  readers: readonly NoteReader[],
  plaintext: Uint8Array,
): Uint8Array {
  const boxes = readers.map(({ id, keys, text }) => ({
    to: id,
    box: sealTo(
      connection,
      keys,
      messageContext(connection, connection.keys.id, id),
      text === undefined ? plaintext : encodeText(connection, text),
    ),
  }));
  return encode({ version: 1, boxes });
}

/** Finds a reader's box in a block of `sealToEach`. @throws if the block is of another kind */
export function findBox(block: Uint8Array, reader: Uint8Array): Uint8Array | undefined {
  const map = expectMap(decode(block, BOXES_BYTES_MAX), ['version', 'boxes'], 'note');
  expectInteger(map.version, 1, 1, 'version');
  const boxes = expectList(map.boxes, 1, NOTE_READERS_MAX, 'boxes').map((value) => {
    const { to, box } = expectMap(value, ['to', 'box'], 'box');
    if (!(box instanceof Uint8Array)) throw new ClientError('record-invalid', { what: 'note' });
    return { to: expectBytes(to, 32, 'to'), box };
  });
  return boxes.find(({ to }) => equalBytes(to, reader))?.box;
}

/** The range of blocks in which a note may have been written. An unknown bound is omitted. */
export interface NoteTime {
  readonly fromHeight?: number;
  readonly toHeight?: number;
}

/** The sender of a note, with the keys that signed for that person when it was written. */
export interface NoteSender {
  readonly id: Uint8Array;
  readonly signKeys: readonly Uint8Array[];
}

/**
 * `sealed`: the reader's keys have changed, and no available key opens the note. `invalid`: it is damaged, or
 * not from the sender.
 */
export type OpenedNote<T> =
  | { readonly kind: 'opened'; readonly value: T }
  | { readonly kind: 'sealed' | 'invalid' };

/** Looks up the keys that a note's sender had at that time. */
export async function findNoteSender(
  { state }: Connection,
  id: Uint8Array,
  time: NoteTime,
  options: CallOptions,
): Promise<NoteSender> {
  const { get } = await state.read(noteSenderKeys(id), options);
  return readNoteSender(get, id, time);
}

/** The state keys that `readNoteSender` reads. */
export const noteSenderKeys = (id: Uint8Array): Uint8Array[] => [
  stateKeys.person(id),
  stateKeys.keyHistory(id),
];

/** Like `findNoteSender`, on state that is already proven. */
export function readNoteSender(
  get: Get,
  id: Uint8Array,
  { fromHeight = 0, toHeight = Infinity }: NoteTime,
): NoteSender {
  const current = readPerson(get, id)?.keys.sign;
  const all = current ? [...readFormerKeys(get, id), { sign: current, untilHeight: Infinity }] : [];
  const used = all.filter(
    ({ untilHeight }, i) => fromHeight <= untilHeight && (all[i - 1]?.untilHeight ?? 0) <= toHeight,
  );
  return { id, signKeys: used.map(({ sign }) => sign) };
}

/**
 * Opens a note to the signed-in person, with the current or former keys, or to one of her teams. It never throws for a bad note, so
 * that one note cannot fail a list.
 * @param parse throws if the plaintext is malformed
 */
export function openNote<T>(
  connection: Connection,
  note: {
    readonly from: NoteSender;
    readonly box: Uint8Array;
    readonly context?: Uint8Array;
    readonly team?: { readonly id: Uint8Array; readonly seal: SealKeyPair };
  },
  parse: (plaintext: Uint8Array) => T,
): OpenedNote<T> {
  const { backend, keys } = connection;
  const reader = note.team ?? keys;
  const { from, box, context = messageContext(connection, from.id, reader.id) } = note;
  let unsealed: ReturnType<typeof unsealBox>;
  try {
    unsealed = unsealBox({ senderId: from.id, recipient: reader.seal, context, box });
  } catch {
    return { kind: equalBytes(keys.id, personIdOf(keys.publicKeys)) ? 'invalid' : 'sealed' };
  }
  const { plaintext, signature, message } = unsealed;
  if (!from.signKeys.some((key) => backend.signatures.verify(signature, message, key)))
    return { kind: 'invalid' };
  try {
    return { kind: 'opened', value: parse(plaintext) };
  } catch {
    return { kind: 'invalid' };
  }
}

/**
 * Seals a text and stores it.
 * @throws ClientError `input-invalid` when it is too long
 */
export async function storeSealedNote(
  connection: Connection,
  text: string,
  to: NoteReader | NoteReader[],
  options: CallOptions,
): Promise<CID> {
  const { keys, blocks } = connection;
  const plaintext = encodeText(connection, text);
  const block = Array.isArray(to)
    ? sealToEach(connection, to, plaintext)
    : sealTo(connection, to.keys, messageContext(connection, keys.id, to.id), plaintext);
  return await blocks.putRaw(block, options);
}

/** Opens a text that one of `senders` stored with `storeSealedNote`. Undefined if it does not open, or no node has it. */
export async function openSealedNote(
  connection: Connection,
  link: CID,
  { senders, ...time }: NoteTime & { readonly senders: readonly Uint8Array[] },
  options: CallOptions,
): Promise<string | undefined> {
  const block = await fetchNoteBlock(connection, link, options);
  const box = block && boxOfNote(block, connection.keys.id);
  if (box === undefined) return undefined;
  const { get } = await connection.state.read(senders.flatMap(noteSenderKeys), options);
  for (const id of senders) {
    const note = openNote(connection, { from: readNoteSender(get, id, time), box }, parseText);
    if (note.kind === 'opened') return note.value;
  }
  return undefined;
}

/**
 * Fetches the block of a note. Returns undefined if no node has it, because a sender can link a block that
 * was never stored.
 */
export async function fetchNoteBlock(
  { blocks }: Connection,
  link: CID,
  options: CallOptions,
): Promise<Uint8Array | undefined> {
  return await blocks.get(link, options).catch((error: unknown) => {
    if (error instanceof ClientError && error.api?.code === 'block-unavailable') return undefined;
    throw error;
  });
}

function boxOfNote(block: Uint8Array, reader: Uint8Array): Uint8Array | undefined {
  try {
    return findBox(block, reader);
  } catch {
    // A note with a single recipient is stored as a bare box, not as a list of boxes.
    return block;
  }
}

function encodeText({ backend }: Connection, text: string): Uint8Array {
  if (text.length > SEALED_NOTE_LENGTH_MAX) throw new ClientError('input-invalid', { what: 'text too long' });
  return encodeUserData({ version: 1, text, salt: backend.random(16) });
}

export function parseText(plaintext: Uint8Array): string {
  const map = expectMap(decode(plaintext, NOTE_BYTES_MAX), ['version', 'text', 'salt'], 'note');
  expectInteger(map.version, 1, 1, 'version');
  return expectText(map.text, SEALED_NOTE_LENGTH_MAX, 'text');
}

/** A salted commitment to a purpose. It reveals nothing until the salt is disclosed. */
export function purposeCommitment(salt: Uint8Array, purpose: string): Uint8Array {
  return hash(DOMAIN.purpose, salt, utf8(purpose));
}
