import { decode, encode, encodeUserData, equalBytes, expectList, expectMap, type CID } from '#crypto';
import { readPerson, stateKeys, type Guardianship, type Person } from '#consensus/ledger';
import { Profiles } from '../registration/profile.ts';
import { ClientError } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { fetchNoteBlock, findNoteSender, messageContext, openNote, sealTo } from '../../keys/sealed-note.ts';

const NAME_LENGTH_MAX = 200;
const BLOCK_BYTES_MAX = 8 * 1024;

/**
 * Seals the guardian's name to the patient and the patient's name to the guardian, in the block that the
 * proposal links. This is needed because only a patient's own administrators can read her name. Returns null
 * if this administrator knows neither name.
 */
export async function storeGuardianshipNames(
  connection: Connection,
  pair: { readonly patient: Uint8Array; readonly guardian: Uint8Array },
  options: CallOptions,
): Promise<CID | null> {
  const { backend, blocks, keys, state } = connection;
  const { get } = await state.read(
    [stateKeys.person(pair.patient), stateKeys.person(pair.guardian)],
    options,
  );
  const [patient, guardian] = [readPerson(get, pair.patient), readPerson(get, pair.guardian)];
  if (patient === undefined || guardian === undefined) return null;
  const profiles = new Profiles(connection);
  const boxFor = async (to: Person, other: Person) => {
    const name = await nameOf(profiles, other, options);
    if (name === '') return [];
    const plaintext = encodeUserData({ name, salt: backend.random(16) });
    const box = sealTo(connection, to.keys, messageContext(connection, keys.id, to.id), plaintext);
    return [{ to: to.id, box }];
  };
  const boxes = [...(await boxFor(patient, guardian)), ...(await boxFor(guardian, patient))];
  if (boxes.length === 0) return null;
  return await blocks.putRaw(encode({ version: 1, boxes }), options);
}

async function nameOf(profiles: Profiles, person: Person, options: CallOptions): Promise<string> {
  try {
    const profile = await profiles.of(person, options);
    return profile === undefined ? '' : `${profile.family.toUpperCase()}, ${profile.given}`;
  } catch (error) {
    // An unreadable name must not block the guardianship.
    if (error instanceof ClientError && options.signal?.aborted !== true) return '';
    throw error;
  }
}

/** Decrypts the other party's name, for the patient or the guardian. It is empty if none was recorded. */
export async function openGuardianshipName(
  connection: Connection,
  { reason, createdBy }: Pick<Guardianship, 'reason' | 'createdBy'>,
  options: CallOptions,
): Promise<string> {
  if (reason === null) return '';
  const block = await fetchNoteBlock(connection, reason, options);
  const box = block && boxIn(block, connection.keys.id);
  if (box === undefined) return '';
  const from = await findNoteSender(connection, createdBy, {}, options);
  const note = openNote(connection, { from, box }, (plaintext) => {
    const { name } = expectMap(decode(plaintext, BLOCK_BYTES_MAX), ['name', 'salt'], 'name');
    return typeof name === 'string' ? name.slice(0, NAME_LENGTH_MAX) : '';
  });
  return note.kind === 'opened' ? note.value : '';
}

function boxIn(block: Uint8Array, reader: Uint8Array): Uint8Array | undefined {
  try {
    const { boxes } = expectMap(decode(block, BLOCK_BYTES_MAX), ['version', 'boxes'], 'names');
    const entries = expectList(boxes, 1, 2, 'boxes').map((value) => expectMap(value, ['to', 'box'], 'box'));
    const box = entries.find(({ to }) => to instanceof Uint8Array && equalBytes(to, reader))?.box;
    return box instanceof Uint8Array ? box : undefined;
  } catch {
    // Another program may have linked any sealed block as the guardianship's reason.
    return undefined;
  }
}
