/** Admission and enrolment by a receptionist, who holds the patient's keys only for as long as those acts take. */
import { verifyLockedBox, wipe } from '#crypto';
import {
  findReceptionist,
  isBoxFor,
  lockedReaders,
  readLockedBoxes,
  isSameId,
  STATE,
} from '#consensus/ledger';
import { ClientError, errorFor, hasReason, isLedgerRefusal } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { Keyrings } from '../../keys/keyring/keyring.ts';
import { fetchIfStored } from '../../keys/keyring/stored-block.ts';
import { readCountedList } from '../../network/ledger/counted-list.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { Records } from '../../records/store/records.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { retryOnRefusal } from '../../network/transport/retry.ts';
import { sealLockedBoxes } from '../../keys/team-keys/locked-boxes.ts';
import type { ScannedCard } from './scanned-card.ts';

const ATTEMPTS_MAX = 5;

/**
 * Unlocks the card's box, seals its secret to the team, and lets `read` open records. It uses a temporary
 * vault and caches, so nothing reaches this client's vault or the device's storage.
 * @throws ClientError `no-access` if the card opens nothing yet
 */
export async function passKeysToTeam(
  connection: Connection,
  { card, team }: { readonly card: ScannedCard; readonly team: Uint8Array },
  read: (records: Records) => Promise<void>,
  options: CallOptions,
): Promise<void> {
  const temporary = withoutStorage(connection);
  const keyrings = new Keyrings(temporary);
  const readOnly = { upload: () => Promise.reject(errorFor('receptionist')) };
  try {
    await keyrings.unlocker.withCard(card.keys, async () => {
      await retryOnRefusal(['kit-serial-wrong', 'readers-changed'], ATTEMPTS_MAX, () =>
        sealToTeam(temporary, keyrings, { patient: card.patient, team }, options),
      );
      await read(new Records(temporary, keyrings, readOnly));
    });
  } finally {
    for (const { seeds, committed } of temporary.vault.keyrings)
      wipe(...seeds.map(({ seed }) => seed), ...(committed?.secrets ?? []));
    wipe(card.keys.seal.secretKey, card.keys.sign.secretKey);
  }
}

/**
 * Runs the part of an enrolment that needs the patient's first keys, and then drops them if the caller is a
 * receptionist. After a failure the keys are kept, so that a retry can finish.
 */
export async function forgettingAfterEnrolment(
  connection: Connection,
  keyrings: Keyrings,
  patient: Uint8Array,
  writeName: () => Promise<void>,
  options: CallOptions,
): Promise<void> {
  const { keys, state } = connection;
  // A receptionist may enrol for any team of the institution, so check all the caller's teams.
  const teams = await readCountedList(connection, 'teams-of', keys.id, options);
  const isReceptionist = await followState(
    state,
    (get) => teams.filter((team) => findReceptionist(get, team, keys.id)).length > 0,
    options,
  );
  await writeName().catch((error: unknown) => {
    throw hasReason(error, 'receptionist') ? errorFor('enrolment-unfinished') : error;
  });
  if (isReceptionist) keyrings.forget(patient);
}

/**
 * A copy of the connection with the same session, state and nonces, but no keyrings in the vault and no cache
 * on the device.
 */
function withoutStorage(connection: Connection): Connection {
  const own: Partial<Connection> = { vault: { ...connection.vault, keyrings: [] }, keptKeyrings: undefined };
  return new Proxy(connection, {
    get: (shared, name): unknown => Reflect.get(name in own ? own : shared, name),
  });
}

async function sealToTeam(
  connection: Connection,
  keyrings: Keyrings,
  { patient, team }: { readonly patient: Uint8Array; readonly team: Uint8Array },
  options: CallOptions,
): Promise<void> {
  const { backend, state, submission } = connection;
  const generation = await keyrings.loadNewest(patient, options);
  if (generation === undefined) throw errorFor('card-not-active');
  const { reader, boxes } = await followState(
    state,
    (get, { timeMs }) => ({
      reader: lockedReaders(get, patient, timeMs).find(({ id }) => isSameId(id, team)),
      boxes: readLockedBoxes(get, patient, generation.serial).boxes,
    }),
    options,
  );
  if (reader === undefined) throw new ClientError('not-found', { what: 'key of the team or the network' });
  // The team may have a box from an earlier stay or attempt, and a generation has room for only a few.
  for (const { box: link, E } of boxes.filter((box) => isBoxFor(reader, box))) {
    const box = await fetchIfStored(connection, link, options);
    if (box instanceof Uint8Array && verifyLockedBox(backend, generation, reader, { box, E })) return;
  }
  const sealing = await sealLockedBoxes(connection, generation, [reader], options);
  await submission.submit('keyring.seal', sealing, options);
}

/** Records a new patient's answer about alert emails, if the caller may. A resumed enrolment undoes no later choice. */
export async function recordAnswer(
  { state, submission }: Connection,
  patient: Uint8Array,
  isOn: boolean,
  options: CallOptions,
): Promise<void> {
  if ((await state.entry(STATE.notices, patient, options)) !== undefined) return;
  await submission.submit('alert.consent', { patient, isOn }, options).catch((error: unknown) => {
    if (!isLedgerRefusal(error, 'not-permitted', 'role-not-allowed')) throw error;
  });
}
