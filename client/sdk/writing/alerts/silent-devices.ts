/** Finds devices whose expected readings are missing, or soon will be. Loaded on demand. */
import { HOUR_MS } from '#base';
import { readLane, STATE, stateKeys, type RecordEntry } from '#consensus/ledger';
import { equalBytes, fromHex } from '#crypto';
import type { Connection } from '../../network/connection.ts';
import { readListedEntries } from '../../network/ledger/counted-list.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { CertifiedBlocks } from '../../network/ledger/certified-blocks.ts';
import { SILENCE_HOURS_DEFAULT } from './limits-store.ts';
import type { AlertSource } from './alert-list.ts';
import { AlertReader, type AlertReaderParts } from './alert-reader.ts';
import { DEVICE_NOTICE_MS, monthsEndMs } from '../../people/care/device-months.ts';
import type { VaultKeyring } from '../../network/vault/vault.ts';
import { isAcknowledged, readLastReading } from './last-reading.ts';
import { checkSensor } from './silent-sensor.ts';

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
  /** Set if the device goes on sending other measures. The other fields are then those of its glucose. */
  readonly measure?: 'glucose';
}

export interface DeviceSilences {
  readonly silent: SilentDevice[];
  /** These have no record to acknowledge. They stay listed until they send or are disconnected. */
  readonly neverSent: { readonly device: Uint8Array; readonly enrolledMs: number }[];
  /** The devices whose permission to write has ended, or ends within 30 days. */
  readonly ending: { readonly device: Uint8Array; readonly endMs: number }[];
  /** No further device is listed, and no permission ends, before this time. */
  readonly nextMs: number | null;
}

export interface SilenceQuery {
  readonly reader: AlertReader;
  /** The device's last record. */
  readonly record: RecordEntry;
  readonly sinceMs: number;
  readonly chosenHours: number | undefined;
}

/** A device's unacknowledged silence, and the time of its next check. */
export interface SilenceCheck {
  readonly silence?: SilentDevice;
  readonly nextMs?: number;
}

/** One patient's vital signs, as far as the caller's keys reach them. */
interface Monitoring {
  readonly patient: Uint8Array;
  readonly reader: AlertReader;
  readonly sinceMs: number;
  /** Loads the devices' plans. A share has none. */
  readonly loadKeyring?: () => Promise<VaultKeyring>;
}

export async function findSilences(
  parts: AlertReaderParts & { readonly keyrings: Keyrings },
  { sinceMs = Infinity, ...source }: AlertSource & { readonly sinceMs?: number },
  options: CallOptions,
): Promise<DeviceSilences> {
  const { connection, keyrings, sharing } = parts;
  const reader = new AlertReader(parts, source, options);
  if ('patient' in source) {
    const { patient } = source;
    const loadKeyring = () => keyrings.load(patient, options);
    return await checkDevices(connection, { patient, reader, sinceMs, loadKeyring }, options);
  }
  const { grant } = await sharing.open(source.grant, options);
  const monitoring = { patient: grant.patient, reader, sinceMs };
  return await checkDevices(connection, monitoring, options);
}

async function checkDevices(
  connection: Connection,
  { patient, reader, sinceMs, loadKeyring }: Monitoring,
  options: CallOptions,
): Promise<DeviceSilences> {
  const { state, clock } = connection;
  const all = await readListedEntries(connection, STATE.person, 'devices-of', patient, options);
  const devices = all.filter(({ status }) => status === 'active');
  const found: DeviceSilences = { silent: [], neverSent: [], ending: [], nextMs: null };
  if (devices.length === 0) return found;
  const laneKeys = devices.map(({ id }) => stateKeys.lane(patient, id));
  const [lanes, keyring] = await Promise.all([
    state.read([stateKeys.limits(patient), ...laneKeys], options),
    loadKeyring?.(),
  ]);
  const planOf = (id: Uint8Array) => keyring?.devices.find(({ device }) => equalBytes(device, id));
  const deadlines: number[] = [];
  for (const { id: device } of devices) {
    const endMs = monthsEndMs(planOf(device)?.months ?? []);
    if (reader.nowMs >= endMs - DEVICE_NOTICE_MS) found.ending.push({ device, endMs });
    deadlines.push(...[endMs - DEVICE_NOTICE_MS, endMs].filter((timeMs) => reader.nowMs < timeMs));
  }
  const chosenHours = STATE.limits.read(lanes.get, patient)?.silenceHours ?? undefined;
  const hours = chosenHours ?? SILENCE_HOURS_DEFAULT;
  const ids: Uint8Array[] = [];
  for (const { id: device, registeredHeight } of hours === 0 ? [] : devices) {
    const last = readLane(lanes.get, patient, device)?.lastRecord;
    if (last) ids.push(last);
    if (last || !keyring || planOf(device)?.categories.includes(MONITORED_CATEGORY) === false) continue;
    const { header } = await new CertifiedBlocks(connection).block(registeredHeight, options);
    const silentFromMs = header.time + hours * HOUR_MS;
    if (clock.now() < silentFromMs) deadlines.push(silentFromMs);
    else found.neverSent.push({ device, enrolledMs: header.time });
  }
  const { get } = ids.length === 0 ? lanes : await state.read(ids.map(stateKeys.record), options);
  for (const record of ids.flatMap((id) => STATE.record.read(get, id) ?? [])) {
    const { silence, nextMs = Infinity } = await checkDevice(
      connection,
      { reader, record, sinceMs, chosenHours },
      options,
    );
    if (silence) found.silent.push(silence);
    deadlines.push(nextMs);
  }
  const nextMs = Math.min(...deadlines);
  return { ...found, nextMs: nextMs === Infinity ? null : nextMs };
}

/** A laboratory is enrolled as a device too, but sends no vital signs and is never silent. */
async function checkDevice(
  connection: Connection,
  query: SilenceQuery,
  options: CallOptions,
): Promise<SilenceCheck> {
  const { reader, record, chosenHours } = query;
  const recentFromMs = reader.nowMs - (chosenHours ?? SILENCE_HOURS_DEFAULT) * HOUR_MS;
  const last = await readLastReading(connection, reader, record, recentFromMs);
  if (last === undefined) return {};
  const hours = chosenHours ?? (last.isSpotApp ? SPOT_SILENCE_HOURS : SILENCE_HOURS_DEFAULT);
  const silentFromMs = last.timeMs + hours * HOUR_MS;
  if (reader.nowMs < silentFromMs) {
    const sensor = await checkSensor(connection, { ...query, glucoseMs: last.glucoseMs ?? 0 }, options);
    return { ...sensor, nextMs: Math.min(silentFromMs, sensor.nextMs ?? Infinity) };
  }
  if (await isAcknowledged(connection, [last.record, ...last.earlier], silentFromMs, options)) return {};
  return {
    silence: { device: record.writer, record: fromHex(last.record), lastMs: last.timeMs, silentFromMs },
  };
}
