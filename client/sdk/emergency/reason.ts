import {
  decode,
  encode,
  equalBytes,
  expectBytes,
  expectInteger,
  expectList,
  expectMap,
  expectText,
  personIdOf,
  type CID,
} from '#crypto';
import {
  guardianKeys,
  readCovers,
  readCustodians,
  readGuardians,
  readPerson,
  STATE,
  stateKeys,
  type Emergency,
  type Person,
} from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { readRoster } from '../consortium/roster.ts';
import {
  findNoteSender,
  messageContext,
  openNote,
  purposeCommitment,
  sealTo,
} from '../sharing/sealed-note.ts';
import { uniqueIds } from '../collections.ts';

/** Letters of a reason. */
const REASON_LENGTH_MAX = 2000;
/** Boxes in one block: patient, doctor, guardians, doctors in charge, and who reviews at two institutions. */
const READERS_MAX = 64;
const REASON_BYTES_MAX = 16 * 1024;
const BLOCK_READ_BYTES_MAX = 1024 * 1024;

/** `sealed`: there is a reason, and it was not sealed to keys that the reader has. `none`: the request named no text. */
export type EmergencyReasonText =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'sealed' }
  | { readonly kind: 'none' };

/**
 * Seals a doctor's reason to everybody who may judge it, and stores the block that the request links: patient and
 * guardians, her doctors in charge and who covers for them, the doctor himself, the first administrators of both
 * institutions, and `readers`. Each box holds the salt of the commitment on the ledger, so all of them are shown to have
 * read the same text (SCHEME 7).
 * @throws ClientError `input-invalid` when the text is too long
 */
export async function storeSealedReason(
  connection: Connection,
  init: {
    readonly text: string;
    readonly salt: Uint8Array;
    readonly patient: Person;
    readonly readers: readonly Uint8Array[];
  },
  options: CallOptions,
): Promise<CID> {
  const { text, salt, patient } = init;
  if (text.length > REASON_LENGTH_MAX) throw new ClientError('input-invalid', { what: 'text too long' });
  const { keys, blocks } = connection;
  const readers = await readersOf(connection, patient, init.readers, options);
  const plaintext = encode({ version: 1, text, salt });
  const boxes = readers.map((reader) => ({
    to: reader.id,
    box: sealTo(connection, reader.keys, messageContext(connection, keys.id, reader.id), plaintext),
  }));
  return await blocks.putRaw(encode({ version: 1, boxes }), options);
}

/** People who are active now, each once, in the order in which they must not be left out. */
async function readersOf(
  connection: Connection,
  patient: Person,
  named: readonly Uint8Array[],
  options: CallOptions,
): Promise<Person[]> {
  const { keys, state } = connection;
  const proven = await state.read(
    [
      stateKeys.custodians(patient.id),
      ...guardianKeys(patient.id),
      stateKeys.covers(patient.id),
      stateKeys.person(keys.id),
    ],
    options,
  );
  const nowMs = proven.header?.time ?? 0;
  const homes = [readPerson(proven.get, keys.id)?.home, patient.home];
  // Of the roster, not of the genesis: one of the two may have joined later.
  const administrators = (await readRoster(connection, options))
    .filter(({ id }) => homes.some((home) => home !== undefined && equalBytes(home, id)))
    .flatMap((institution) => institution.administrators.map(personIdOf));
  const ids = [
    keys.id,
    patient.id,
    ...readGuardians(proven.get, patient.id, nowMs),
    ...readCustodians(proven.get, patient.id),
    ...administrators,
    ...named,
    ...readCovers(proven.get, patient.id).map(({ doctor }) => doctor),
  ];
  const distinct = uniqueIds(ids).slice(0, READERS_MAX);
  const people = await state.entries(STATE.person, distinct, options);
  return people.filter(({ id, status }) => status === 'active' || equalBytes(id, patient.id));
}

/**
 * What the doctor of an emergency wrote, if it was sealed to the reader.
 * @throws ClientError `record-invalid` when the block is no reason of that doctor, or not the one that the ledger commits to
 */
export async function openSealedReason(
  connection: Connection,
  emergency: Emergency,
  options: CallOptions,
): Promise<EmergencyReasonText> {
  const { doctor, text: link, textCommitment, height } = emergency;
  if (link === null) return { kind: 'none' };
  const box = boxIn(await connection.blocks.get(link, options), connection.keys.id);
  if (box === undefined) return { kind: 'sealed' };
  const from = await findNoteSender(connection, doctor, { fromHeight: height, toHeight: height }, options);
  const note = openNote(connection, { from, box }, parseReason);
  if (note.kind === 'sealed') return { kind: 'sealed' };
  if (note.kind !== 'opened') throw new ClientError('record-invalid', { what: 'reason' });
  const { text, salt } = note.value;
  if (!equalBytes(purposeCommitment(salt, text), textCommitment))
    throw new ClientError('record-invalid', { what: 'reason: not what the ledger commits to' });
  return { kind: 'text', text };
}

function parseReason(plaintext: Uint8Array): { text: string; salt: Uint8Array } {
  const map = expectMap(decode(plaintext, REASON_BYTES_MAX), ['version', 'text', 'salt'], 'reason');
  expectInteger(map.version, 1, 1, 'version');
  return { text: expectText(map.text, REASON_LENGTH_MAX, 'text'), salt: expectBytes(map.salt, 32, 'salt') };
}

/** @throws ClientError `record-invalid` */
function boxIn(block: Uint8Array, reader: Uint8Array): Uint8Array | undefined {
  try {
    return boxesOf(block).find(({ to }) => equalBytes(to, reader))?.box;
  } catch (cause) {
    throw new ClientError('record-invalid', { what: 'reason' }, { cause });
  }
}

function boxesOf(block: Uint8Array): { to: Uint8Array; box: Uint8Array }[] {
  const map = expectMap(decode(block, BLOCK_READ_BYTES_MAX), ['version', 'boxes'], 'reason');
  expectInteger(map.version, 1, 1, 'version');
  return expectList(map.boxes, 1, READERS_MAX, 'boxes').map((value) => {
    const entry = expectMap(value, ['to', 'box'], 'box');
    if (!(entry.box instanceof Uint8Array)) throw new ClientError('record-invalid', { what: 'reason' });
    return { to: expectBytes(entry.to, 32, 'to'), box: entry.box };
  });
}
