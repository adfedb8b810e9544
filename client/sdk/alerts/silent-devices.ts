/** Finds devices that used to send vital signs and have stopped. It opens no records. */
import { HOUR_MS } from '#base';
import { readAcknowledgement, readLane, STATE, stateKeys } from '#consensus/ledger';
import type { Connection } from '../connection.ts';
import { readListedEntries } from '../ledger/counted-list.ts';
import { locateRecord } from '../records/named-record.ts';
import type { SearchCompartment } from '../search/search.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { SILENCE_HOURS_DEFAULT } from './limits-store.ts';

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

/**
 * The silent devices, and the time at which the next one would become silent.
 * @param vitalSignsIn the compartments of vital signs that the caller has for these months
 */
export async function findSilentDevices(
  connection: Connection,
  patient: Uint8Array,
  vitalSignsIn: (months: string[]) => Promise<readonly SearchCompartment[]>,
  options: CallOptions,
): Promise<{ silent: SilentDevice[]; nextMs: number | null }> {
  const { state, clock } = connection;
  const all = await readListedEntries(connection, STATE.person, 'devices-of', patient, options);
  const devices = all.filter(({ status }) => status === 'active').map(({ id }) => id);
  if (devices.length === 0) return { silent: [], nextMs: null };
  const laneKeys = devices.map((device) => stateKeys.lane(patient, device));
  const lanes = await state.read([stateKeys.limits(patient), ...laneKeys], options);
  const hours = STATE.limits.read(lanes.get, patient)?.silenceHours ?? SILENCE_HOURS_DEFAULT;
  const ids = devices.flatMap((device) => readLane(lanes.get, patient, device)?.lastRecord ?? []);
  if (hours === 0 || ids.length === 0) return { silent: [], nextMs: null };
  const { get } = await state.read(
    ids.flatMap((id) => [stateKeys.record(id), stateKeys.acknowledgement(id)]),
    options,
  );
  const silent: SilentDevice[] = [];
  let nextMs: number | null = null;
  for (const record of ids.flatMap((id) => STATE.record.read(get, id) ?? [])) {
    const { id, writer: device, timeMs: lastMs } = record;
    const silentFromMs = lastMs + hours * HOUR_MS;
    if (clock.now() < silentFromMs) {
      nextMs = Math.min(nextMs ?? silentFromMs, silentFromMs);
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
    if (hit !== undefined) silent.push({ device, record: id, lastMs, silentFromMs });
  }
  return { silent, nextMs };
}
