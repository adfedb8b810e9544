import {
  decode,
  encode,
  equalBytes,
  expectBytes,
  expectInteger,
  expectMap,
  expectText,
  personIdOf,
  type CID,
} from '#crypto';
import { peopleWith, readPerson, STATE, type Emergency, type Person } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { readRoster } from '../consortium/roster.ts';
import {
  findBox,
  findNoteSender,
  NOTE_READERS_MAX,
  openNote,
  purposeCommitment,
  sealToEach,
} from '../sharing/sealed-note.ts';
import { uniqueIds } from '../collections.ts';
import { followState } from '../ledger/follow-state.ts';

/** Letters of a reason. */
const REASON_LENGTH_MAX = 2000;
const REASON_BYTES_MAX = 16 * 1024;

/** `sealed`: there is a reason, and it was not sealed to keys that the reader has. `none`: the request named no text. */
export type EmergencyReasonText =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'sealed' }
  | { readonly kind: 'none' };

/**
 * Seals a doctor's reason to everybody who may judge it, and stores the block that the request links: patient and
 * guardians, her own doctors and their cover, the doctor himself, the first administrators of both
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
  const readers = await readersOf(connection, patient, init.readers, options);
  const plaintext = encode({ version: 1, text, salt });
  return await connection.blocks.putRaw(sealToEach(connection, readers, plaintext), options);
}

/** People who are active now, each once, in the order in which they must not be left out. */
async function readersOf(
  connection: Connection,
  patient: Person,
  named: readonly Uint8Array[],
  options: CallOptions,
): Promise<Person[]> {
  const { keys, state } = connection;
  const { homes, entitled } = await followState(
    state,
    (get, block) => ({
      homes: [readPerson(get, keys.id)?.home, patient.home],
      entitled: peopleWith(get, patient.id, 'emergency-reason', block),
    }),
    options,
  );
  // Of the roster, not of the genesis: one of the two may have joined later.
  const administrators = (await readRoster(connection, options))
    .filter(({ id }) => homes.some((home) => home !== undefined && equalBytes(home, id)))
    .flatMap((institution) => institution.administrators.map(personIdOf));
  const ids = [keys.id, patient.id, ...administrators, ...entitled, ...named];
  const distinct = uniqueIds(ids).slice(0, NOTE_READERS_MAX);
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
    return findBox(block, reader);
  } catch (cause) {
    throw new ClientError('record-invalid', { what: 'reason' }, { cause });
  }
}
