/**
 * Emergency access by deposit (SCHEME 7): the key of one generation of the emergency compartment, split among the
 * institutions. Only networks without a network key need it. It keeps working and gains no features.
 */
import { emergencySecret, equalBytes, sharingIdOf } from '#crypto';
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
import { errorFor } from '#node/api';
import type { Connection } from '../../../network/connection.ts';
import { Consortium } from '../../../network/consortium/consortium.ts';
import { readNewest } from '../../../network/ledger/counted-list.ts';
import { storeDeposit } from '../../../keys/threshold/store-deposit.ts';
import type { CallOptions } from '../../../network/transport/call-options.ts';
import { recordAuthorship } from '../../../records/store/versions.ts';
import { skippingUnreadable, type OpenedRecord } from '../../../records/store/open-record.ts';
import { isSummary } from '../summary-document.ts';
import { EMERGENCY_COMPARTMENT, type EmergencyDependencies } from '../compartment.ts';
import type { Renewal } from '../summary-audience.ts';

export interface EmergencyDepositInit {
  readonly patient: Uint8Array;
  readonly threshold?: number;
}

interface HeldDeposit {
  readonly sharing: EmergencySharing;
  /** Whether the ledger's rules have renewals and `emergency.confirm`. */
  readonly hasRenewals: boolean;
  /** The kit serial of the newest key generation. */
  readonly serial: number;
}

export async function renewDeposit(
  parts: EmergencyDependencies,
  held: HeldDeposit,
  options: CallOptions,
): Promise<Renewal | undefined> {
  const { connection, keyrings } = parts;
  const { sharing, hasRenewals, serial } = held;
  const { patient } = sharing;
  if (keyrings.kitSerial(patient) !== serial || !(await mayRenewDeposit(connection, held, options)))
    return undefined;
  // Move the records first, or the new deposit would briefly give access to an empty compartment.
  const written = await moveToNewestGeneration(parts, patient, options);
  const threshold = await currentDepositThreshold(connection, sharing, options);
  const body = await createEmergencyDeposit(parts, { patient, threshold }, options);
  await connection.submission.submit(
    'emergency.share',
    hasRenewals ? { ...body, renewsFor: serial } : body,
    options,
  );
  return { emergencyAccess: sharingIdOf(connection.keys.id, patient, body.nonce), written };
}

/**
 * Splits the key of the newest generation of the patient's emergency compartment among all institutions.
 *
 * @throws ClientError `no-access` if the caller has no seed for it
 */
export async function createEmergencyDeposit(
  { connection, keyrings }: EmergencyDependencies,
  init: EmergencyDepositInit,
  options: CallOptions,
): Promise<EmergencyShareBody> {
  const { category, period } = EMERGENCY_COMPARTMENT;
  const [compartment] = keyrings.compartments(init.patient, [category], [period]);
  if (!compartment) throw errorFor('compartment-locked');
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

/**
 * Whether this reader may renew the deposit now: no emergency is using it, and the rules let a doctor renew
 * it.
 */
async function mayRenewDeposit(
  connection: Connection,
  { sharing, hasRenewals }: HeldDeposit,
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
 * Rewrites the emergency records of former generations into the newest, which is the one that a deposit
 * opens.
 *
 * @returns the number of records moved
 */
export async function moveToNewestGeneration(
  { connection, keyrings, records, uploader }: EmergencyDependencies,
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
  const opened = left.length === 0 ? [] : await records.openAll(left, skippingUnreadable(options));
  if (opened.length === 0) return 0;
  const hasOtherAuthor = (record: OpenedRecord): boolean =>
    !equalBytes(record.hit.writer, connection.keys.id) || recordAuthorship(record)?.isImported === true;
  const moved = opened.map((record) => ({
    resource: record.resource,
    mediaType: record.mediaType,
    ...(record.origin && { origin: record.origin }),
    category,
    month: period,
    keywords: record.keywords.map(({ keyword }) => keyword),
    amends: { recordId: record.hit.recordId, header: record.hit.header },
    // The nonce marks a copy; see `isMoved`. A summary names the authors of its entries itself.
    ...(!isSummary(record) && hasOtherAuthor(record) && { nonce: record.hit.recordId }),
  }));
  await uploader.upload({ patient, records: moved }, options);
  return moved.length;
}
