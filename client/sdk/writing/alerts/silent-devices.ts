/** Finds devices whose expected readings are missing. Loaded on demand. */
import { HOUR_MS } from '#base';
import { readAcknowledgement, readLane, STATE, stateKeys, type RecordEntry } from '#consensus/ledger';
import { equalBytes, fromHex } from '#crypto';
import type { Connection } from '../../network/connection.ts';
import { readListedEntries } from '../../network/ledger/counted-list.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { CertifiedBlocks } from '../../network/ledger/certified-blocks.ts';
import { SILENCE_HOURS_DEFAULT } from './limits-store.ts';
import type { AlertSource } from './alert-list.ts';
import { AlertReader, type AlertReaderParts } from './alert-reader.ts';
import { readLastReading } from './last-reading.ts';

const MONITORED_CATEGORY = 'vital-signs';
/**
 * The default for an app that sends only spot readings, such as a daily cuff. Each reader decides this, because a default on the
 * ledger would hint at the patient's illness.
 */
const SPOT_SILENCE_HOURS = 72;

/** A device whose silence nobody has acknowledged. It is silent once `silentFromMs` has passed. */
export interface SilentDevice {
  readonly device: Uint8Array;
  /** The device's last record. Acknowledging it takes the device off the list until it sends a newer reading. */
  readonly record: Uint8Array;
  /** When its last reading was measured. */
  readonly lastMs: number;
  readonly silentFromMs: number;
}

export interface DeviceSilences {
  readonly silent: SilentDevice[];
  /** These have no record to acknowledge. They stay listed until they send or are disconnected. */
  readonly neverSent: { readonly device: Uint8Array; readonly enrolledMs: number }[];
  /** No further device becomes silent before this time. */
  readonly nextMs: number | null;
}

/** One patient's vital signs, as far as the caller's keys reach them. */
interface Monitoring {
  readonly patient: Uint8Array;
  readonly reader: AlertReader;
  /** Whether a device that has written nothing is expected to send vital signs. */
  readonly isExpected: (device: Uint8Array) => Promise<boolean>;
}

export async function findSilences(
  parts: AlertReaderParts & { readonly keyrings: Keyrings },
  source: AlertSource,
  options: CallOptions,
): Promise<DeviceSilences> {
  const { connection, keyrings, sharing } = parts;
  const reader = new AlertReader(parts, source, options);
  if ('patient' in source) {
    const { patient } = source;
    const isExpected = async (id: Uint8Array): Promise<boolean> => {
      const plan = (await keyrings.load(patient, options)).devices.find(({ device }) =>
        equalBytes(device, id),
      );
      return plan?.categories.includes(MONITORED_CATEGORY) ?? true;
    };
    return await checkDevices(connection, { patient, reader, isExpected }, options);
  }
  const { grant } = await sharing.open(source.grant, options);
  const monitoring = { patient: grant.patient, reader, isExpected: () => Promise.resolve(false) };
  return await checkDevices(connection, monitoring, options);
}

async function checkDevices(
  connection: Connection,
  { patient, reader, isExpected }: Monitoring,
  options: CallOptions,
): Promise<DeviceSilences> {
  const { state, clock } = connection;
  const all = await readListedEntries(connection, STATE.person, 'devices-of', patient, options);
  const devices = all.filter(({ status }) => status === 'active');
  const found: DeviceSilences = { silent: [], neverSent: [], nextMs: null };
  if (devices.length === 0) return found;
  const laneKeys = devices.map(({ id }) => stateKeys.lane(patient, id));
  const lanes = await state.read([stateKeys.limits(patient), ...laneKeys], options);
  const chosenHours = STATE.limits.read(lanes.get, patient)?.silenceHours ?? undefined;
  const hours = chosenHours ?? SILENCE_HOURS_DEFAULT;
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
  const { get } = ids.length === 0 ? lanes : await state.read(ids.map(stateKeys.record), options);
  for (const record of ids.flatMap((id) => STATE.record.read(get, id) ?? [])) {
    const silence = await silenceAfter(connection, { reader, record, chosenHours }, options);
    if (silence && reader.nowMs < silence.silentFromMs) deadlines.push(silence.silentFromMs);
    else if (silence) found.silent.push(silence);
  }
  return { ...found, nextMs: deadlines.length === 0 ? null : Math.min(...deadlines) };
}

/**
 * The present or coming silence of the device whose last record this is. Undefined if it was acknowledged, and for a
 * laboratory, which is enrolled as a device too but is not expected to write every day.
 */
async function silenceAfter(
  connection: Connection,
  {
    reader,
    record,
    chosenHours,
  }: { reader: AlertReader; record: RecordEntry; chosenHours: number | undefined },
  options: CallOptions,
): Promise<SilentDevice | undefined> {
  if (record.erasedHeight !== null) return undefined;
  const recentFromMs = reader.nowMs - (chosenHours ?? SILENCE_HOURS_DEFAULT) * HOUR_MS;
  const last = await readLastReading(connection, reader, record, recentFromMs);
  if (last === undefined) return undefined;
  const hours = chosenHours ?? (last.isSpotApp ? SPOT_SILENCE_HOURS : SILENCE_HOURS_DEFAULT);
  const silentFromMs = last.timeMs + hours * HOUR_MS;
  const silence = { device: record.writer, record: record.id, lastMs: last.timeMs, silentFromMs };
  if (reader.nowMs < silentFromMs) return silence;
  const ids = [record.id, ...last.earlier.map((id) => fromHex(id))];
  const { get } = await connection.state.read(ids.map(stateKeys.acknowledgement), options);
  // An acknowledgement from before the device went silent referred to the record's value, so it does not count.
  return ids.some((id) => (readAcknowledgement(get, id)?.lastMs ?? 0) >= silentFromMs) ? undefined : silence;
}
