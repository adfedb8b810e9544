/** Finds devices that should send vital signs and do not. It opens no records. Loaded on demand. */
import { HOUR_MS } from '#base';
import { readAcknowledgement, readLane, STATE, stateKeys } from '#consensus/ledger';
import { equalBytes } from '#crypto';
import type { Connection } from '../../network/connection.ts';
import { readListedEntries } from '../../network/ledger/counted-list.ts';
import { locateRecord } from '../../records/store/named-record.ts';
import type { SearchCompartment } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import type { Sharing } from '../../records/sharing/sharing.ts';
import { CertifiedBlocks } from '../../network/ledger/certified-blocks.ts';
import { SILENCE_HOURS_DEFAULT } from './limits-store.ts';
import type { AlertSource } from './alert-list.ts';

const MONITORED_CATEGORY = 'vital-signs';

/**
 * Day offsets at which to look for a device's last record. A gateway accepts readings up to 31 days late, so
 * the record may be filed under an earlier month.
 */
const FILED_DAYS_BEFORE = [-1, 0, 16, 32];

/** A device whose last record nobody has acknowledged. It is silent once `silentFromMs` has passed. */
export interface SilentDevice {
  readonly device: Uint8Array;
  /** The device's last record. Acknowledging it takes the device off the list until it writes again. */
  readonly record: Uint8Array;
  readonly lastMs: number;
  readonly silentFromMs: number;
}

export interface DeviceSilences {
  readonly silent: SilentDevice[];
  /** These have no record to acknowledge. They stay listed until they send or are disconnected. */
  readonly neverSent: { readonly device: Uint8Array; readonly enrolledMs: number }[];
  /** When the next device would become silent. */
  readonly nextMs: number | null;
}

/** One patient's vital signs, as far as the caller's keys reach them. */
interface Monitoring {
  readonly patient: Uint8Array;
  readonly vitalSignsIn: (months: string[]) => Promise<readonly SearchCompartment[]>;
  /** Whether a device that has written nothing is expected to send vital signs. */
  readonly isExpected: (device: Uint8Array) => Promise<boolean>;
}

export async function findSilences(
  { connection, keyrings, sharing }: { connection: Connection; keyrings: Keyrings; sharing: Sharing },
  source: AlertSource,
  options: CallOptions,
): Promise<DeviceSilences> {
  if ('patient' in source) {
    const { patient } = source;
    const vitalSignsIn = async (months: string[]): Promise<SearchCompartment[]> => {
      await keyrings.load(patient, options);
      return keyrings.compartments(patient, [MONITORED_CATEGORY], months);
    };
    const isExpected = async (id: Uint8Array): Promise<boolean> => {
      const plan = (await keyrings.load(patient, options)).devices.find(({ device }) =>
        equalBytes(device, id),
      );
      return plan?.categories.includes(MONITORED_CATEGORY) ?? true;
    };
    return await checkDevices(connection, { patient, vitalSignsIn, isExpected }, options);
  }
  const { grant, terms } = await sharing.open(source.grant, options);
  const shared = terms.compartments
    .map(({ compartment }) => compartment)
    .filter(({ name }) => name.category === MONITORED_CATEGORY);
  const monitoring = {
    patient: grant.patient,
    vitalSignsIn: () => Promise.resolve(shared),
    isExpected: () => Promise.resolve(false),
  };
  return await checkDevices(connection, monitoring, options);
}

async function checkDevices(
  connection: Connection,
  { patient, vitalSignsIn, isExpected }: Monitoring,
  options: CallOptions,
): Promise<DeviceSilences> {
  const { state, clock } = connection;
  const all = await readListedEntries(connection, STATE.person, 'devices-of', patient, options);
  const devices = all.filter(({ status }) => status === 'active');
  const found: DeviceSilences = { silent: [], neverSent: [], nextMs: null };
  if (devices.length === 0) return found;
  const laneKeys = devices.map(({ id }) => stateKeys.lane(patient, id));
  const lanes = await state.read([stateKeys.limits(patient), ...laneKeys], options);
  const hours = STATE.limits.read(lanes.get, patient)?.silenceHours ?? SILENCE_HOURS_DEFAULT;
  if (hours === 0) return found;
  const deadlines: number[] = [];
  const ids: Uint8Array[] = [];
  for (const { id: device, registeredHeight } of devices) {
    const last = readLane(lanes.get, patient, device)?.lastRecord;
    if (last) ids.push(last);
    if (last || !(await isExpected(device))) continue;
    const { header } = await new CertifiedBlocks(connection).block(registeredHeight, options);
    const silentFromMs = header.time + hours * HOUR_MS;
    if (clock.now() < silentFromMs) deadlines.push(silentFromMs);
    else found.neverSent.push({ device, enrolledMs: header.time });
  }
  const recordKeys = ids.flatMap((id) => [stateKeys.record(id), stateKeys.acknowledgement(id)]);
  const { get } = ids.length === 0 ? lanes : await state.read(recordKeys, options);
  for (const record of ids.flatMap((id) => STATE.record.read(get, id) ?? [])) {
    const { id, writer: device, timeMs: lastMs } = record;
    const silentFromMs = lastMs + hours * HOUR_MS;
    if (clock.now() < silentFromMs) {
      deadlines.push(silentFromMs);
      continue;
    }
    // An acknowledgement from before the device went silent referred to the record's value, so it does not
    // count.
    const isAcknowledged = (readAcknowledgement(get, id)?.lastMs ?? 0) >= silentFromMs;
    if (isAcknowledged || record.erasedHeight !== null) continue;
    // A laboratory is enrolled as a device too, and is not expected to write every day.
    const months = FILED_DAYS_BEFORE.map((days) =>
      new Date(lastMs - days * 24 * HOUR_MS).toISOString().slice(0, 7),
    );
    const hit = await locateRecord(connection, record, await vitalSignsIn([...new Set(months)]), options);
    if (hit !== undefined) found.silent.push({ device, record: id, lastMs, silentFromMs });
  }
  return { ...found, nextMs: deadlines.length === 0 ? null : Math.min(...deadlines) };
}
