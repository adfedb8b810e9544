/** Making and renewing the deposit that opens a patient's emergency compartment (SCHEME 7). */
import { emergencySecret } from '#crypto';
import {
  holdsDeposit,
  readEmergency,
  readPerson,
  readRunningEmergencies,
  reshareThreshold,
  RUNNING_EMERGENCIES_MAX,
  stateKeys,
  type EmergencyShareBody,
  type EmergencySharing,
} from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { Consortium } from '../consortium/consortium.ts';
import { storeDeposit } from '../threshold/store-deposit.ts';
import { readNewest } from '../ledger/counted-list.ts';
import { EMERGENCY_COMPARTMENT } from './open-records.ts';
import type { DepositState } from './summary-status.ts';
import type { Keyrings } from '../keyring/keyring.ts';
import type { Records } from '../records/records.ts';
import type { Uploader } from '../records/seal-and-upload.ts';

/** The parts of a client that the emergency compartment is kept with. */
export interface EmergencyDependencies {
  readonly connection: Connection;
  readonly keyrings: Keyrings;
  readonly records: Pick<Records, 'search' | 'openAll'>;
  /** Writes under the keys that are loaded, and sets off no further steps. */
  readonly uploader: Pick<Uploader, 'upload'>;
}

export interface EmergencyDepositInit {
  readonly patient: Uint8Array;
  readonly threshold?: number;
}

/**
 * Shares the newest generation of the patient's emergency compartment among all institutions.
 * @throws ClientError `no-access` for who holds no seed of it
 */
export async function createEmergencyDeposit(
  { connection, keyrings }: EmergencyDependencies,
  init: EmergencyDepositInit,
  options: CallOptions,
): Promise<EmergencyShareBody> {
  const { category, period } = EMERGENCY_COMPARTMENT;
  const [compartment] = keyrings.compartments(init.patient, [category], [period]);
  if (!compartment) throw new ClientError('no-access', { what: 'no seed' });
  return await storeDeposit(connection, { ...init, secret: emergencySecret(compartment) }, options);
}

/** The threshold that the patient chose, among the present members. */
export async function currentDepositThreshold(
  connection: Connection,
  sharing: EmergencySharing,
  options: CallOptions,
): Promise<number> {
  const members = await new Consortium(connection).members(options);
  return reshareThreshold(connection.genesis, sharing, members.length);
}

/** Whether this reader may renew the deposit now: no emergency holds it, and the rules let a doctor do it. */
export async function mayRenewDeposit(
  connection: Connection,
  { sharing, hasRenewals }: DepositState,
  options: CallOptions,
): Promise<boolean> {
  const { state, keys, genesis } = connection;
  const { patient } = sharing;
  const first = await state.read([stateKeys.person(keys.id), stateKeys.runningEmergencies(patient)], options);
  if (!hasRenewals && readPerson(first.get, keys.id)?.role !== 'patient') return false;
  const running = readRunningEmergencies(first.get, patient);
  const newest = { ...options, limit: RUNNING_EMERGENCIES_MAX };
  const ids =
    running?.ids ??
    (await readNewest(connection, [{ list: 'emergencies-of', owner: patient }], newest)).entries;
  if (ids.length === 0) return true;
  const { get, header } = await state.read(ids.map(stateKeys.emergency), options);
  const deposit = { id: sharing.id, firstRequestMs: running?.firstRequestMs ?? null };
  return !ids
    .flatMap((id) => readEmergency(get, id) ?? [])
    .some((one) => holdsDeposit(one, deposit, header?.time ?? genesis.timeMs));
}

/**
 * Writes the emergency records of former generations anew into the newest, which is the one that a deposit opens.
 *
 * @returns how many records moved
 */
export async function moveToNewestGeneration(
  { keyrings, records, uploader }: EmergencyDependencies,
  patient: Uint8Array,
  options: CallOptions,
): Promise<number> {
  const { category, period } = EMERGENCY_COMPARTMENT;
  const [newest] = keyrings.compartments(patient, [category], [period]);
  if (newest === undefined || newest.name.generation === 0) return 0;
  const selection = { patient, categories: [category], months: [period], keywords: '*' };
  const { hits } = await records.search(selection, options);
  const left = hits.filter(
    ({ amendedBy, compartment }) => amendedBy === null && compartment.generation < newest.name.generation,
  );
  const opened = left.length === 0 ? [] : await records.openAll(left, options);
  if (opened.length === 0) return 0;
  const moved = opened.map((record) => ({
    resource: record.resource,
    mediaType: record.mediaType,
    ...(record.origin && { origin: record.origin }),
    category,
    month: period,
    keywords: record.keywords.map(({ keyword }) => keyword),
    amends: { recordId: record.hit.recordId, header: record.hit.header },
  }));
  await uploader.upload({ patient, records: moved }, options);
  return moved.length;
}
