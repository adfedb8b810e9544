import {
  decode,
  encodeUserData,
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
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { readRoster } from '../../network/consortium/roster.ts';
import {
  findBox,
  findNoteSender,
  NOTE_READERS_MAX,
  openNote,
  purposeCommitment,
  sealToEach,
} from '../../keys/sealed-note.ts';
import { uniqueIds } from '../../network/collections.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { Directory } from '../../network/directory/directory.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';

/** The maximum length of a reason, in characters. */
const REASON_LENGTH_MAX = 2000;
const REASON_BYTES_MAX = 16 * 1024;
const DIRECTORY_MS = 2_000;

/** `sealed`: there is a reason, but the reader's keys cannot open it. `none`: the request had no text. */
export type EmergencyReasonText =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'sealed' }
  | { readonly kind: 'none' };

/**
 * Seals a doctor's reason to everybody who may review it, and stores the block that the request links. The
 * recipients are the patient, her guardians, her doctors and their cover, the requesting doctor, the
 * administrators and auditors of both institutions, and `readers`. Each box includes the salt of the ledger's commitment,
 * so every recipient can verify that she has the same text (SCHEME 7).
 *
 * @throws ClientError `input-invalid` if the text is too long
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
  const plaintext = encodeUserData({ version: 1, text, salt });
  return await connection.blocks.putRaw(sealToEach(connection, readers, plaintext), options);
}

/** The distinct active recipients, in order of priority because their number is limited. */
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
      homes: uniqueIds([readPerson(get, keys.id)?.home ?? patient.home, patient.home]),
      entitled: peopleWith(get, patient.id, 'emergency-reason', block),
    }),
    options,
  );
  // Use the roster instead of the genesis, because either institution may have joined later.
  const [roster, reviewers] = await Promise.all([
    readRoster(connection, options),
    reviewersAt(connection, homes, options),
  ]);
  const administrators = roster
    .filter(({ id }) => homes.some((home) => equalBytes(home, id)))
    .flatMap((institution) => institution.administrators.map(personIdOf));
  const ids = [keys.id, patient.id, ...administrators, ...entitled, ...named, ...reviewers];
  const distinct = uniqueIds(ids).slice(0, NOTE_READERS_MAX);
  const people = await state.entries(STATE.person, distinct, options);
  return people.filter(({ id, status }) => status === 'active' || equalBytes(id, patient.id));
}

/**
 * The people who may countersign or review an emergency. A failure to list them never blocks the request, since
 * the founding administrators can always read the reason.
 */
async function reviewersAt(
  connection: Connection,
  homes: readonly Uint8Array[],
  options: CallOptions,
): Promise<Uint8Array[]> {
  const signal = AbortSignal.any([options.signal ?? [], AbortSignal.timeout(DIRECTORY_MS)].flat());
  const listed = await new Directory(connection)
    .people(homes, ['administrator', 'auditor'], { signal, withoutChain: options.withoutChain })
    .catch(tolerateFailure(options));
  return listed?.entries.flatMap(({ person }) => (person.status === 'active' ? person.id : [])) ?? [];
}

/**
 * Decrypts the doctor's reason for an emergency, if it was sealed to the caller.
 *
 * @throws ClientError `record-invalid` if the block is not a reason from that doctor, or does not match the
 * ledger's commitment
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
