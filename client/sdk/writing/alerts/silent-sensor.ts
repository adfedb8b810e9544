/**
 * Finds a glucose sensor that has stopped while its app goes on sending other measures. No other measure is judged by itself,
 * because a watch takes some only at night. Loaded on demand.
 */
import { DAY_MS, HOUR_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { anyValueKeywords, GLUCOSE, hasContinuousStretch, monthAt, monthsBetween } from '#client/clinical';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import {
  acknowledgeable,
  glucoseTimes,
  HISTORY_MS,
  isAcknowledged,
  keptFinding,
  newestFirst,
  openWhole,
  RECORDS_MAX,
} from './last-reading.ts';
import { SILENCE_HOURS_DEFAULT } from './limits-store.ts';
import type { SilenceCheck, SilenceQuery } from './silent-devices.ts';

/** How far back a first check looks. Every watch pays for it, so it is short unless the caller asks for more. */
const SEARCH_MS_MIN = 14 * DAY_MS;
const SEARCH_MS_MAX = 92 * DAY_MS;
/** Minimum time between two searches of a device without a running sensor. */
const RECHECK_MS = HOUR_MS;

interface LastGlucose {
  /** The hex id of the device's last glucose record. */
  readonly record: string;
  readonly timeMs: number;
  /** Undefined if only that record was opened. */
  readonly isContinuous?: boolean;
  readonly earlier: readonly string[];
}

interface SensorFinding {
  /** How far back the first search looked. A caller who asks for more starts anew. */
  readonly firstMs?: number;
  readonly last?: LastGlucose | undefined;
  /** Set if there was no sensor to wait for: the time of that check, and the device's last record then. */
  readonly idle?: { readonly checkedMs: number; readonly sequence: number };
}

/** @param query `glucoseMs` is the time of a glucose reading that is already known, or 0 */
export async function checkSensor(
  connection: Connection,
  query: SilenceQuery & { readonly glucoseMs: number },
  options: CallOptions,
): Promise<SilenceCheck> {
  const {
    reader: { nowMs },
    record: { writer: device, sequence },
  } = query;
  const silenceMs = (query.chosenHours ?? SILENCE_HOURS_DEFAULT) * HOUR_MS;
  const { known: kept = {}, keep } = await keptFinding<SensorFinding>(
    connection,
    `sensor/${toHex(device)}/${query.reader.share}`,
  );
  const wantedMs = Math.max(
    Math.min(query.sinceMs, nowMs - silenceMs - SEARCH_MS_MIN),
    nowMs - SEARCH_MS_MAX,
  );
  const known: SensorFinding = kept.last === undefined && wantedMs < (kept.firstMs ?? 0) ? {} : kept;
  const dueMs = Math.max(query.glucoseMs, known.last?.timeMs ?? 0) + silenceMs;
  if (nowMs < dueMs) return { nextMs: dueMs };
  const { idle, firstMs = wantedMs } = known;
  if (idle?.sequence === sequence) return {};
  if (idle && nowMs < idle.checkedMs + RECHECK_MS) return { nextMs: idle.checkedMs + RECHECK_MS };

  const fromMs = idle?.checkedMs ?? known.last?.timeMs ?? wantedMs;
  const sinceMs = Math.max(Math.max(fromMs, query.glucoseMs) - HISTORY_MS, nowMs - SEARCH_MS_MAX);
  const last = await readLastGlucose({ ...query, sinceMs }, known.last, nowMs - silenceMs);
  const silentFromMs = (last?.timeMs ?? 0) + silenceMs;
  const isSending = nowMs < silentFromMs;
  const isSilent =
    !isSending &&
    last?.isContinuous === true &&
    !(await isAcknowledged(connection, [last.record, ...last.earlier], silentFromMs, options));
  keep(isSending || isSilent ? { firstMs, last } : { firstMs, last, idle: { checkedMs: nowMs, sequence } });
  if (!isSilent) return isSending ? { nextMs: silentFromMs } : {};
  return {
    silence: { device, record: fromHex(last.record), lastMs: last.timeMs, silentFromMs, measure: 'glucose' },
  };
}

async function readLastGlucose(
  { reader, record: { writer }, sinceMs }: SilenceQuery,
  known: LastGlucose | undefined,
  recentFromMs: number,
): Promise<LastGlucose | undefined> {
  const months = monthsBetween(monthAt(sinceMs), monthAt(reader.nowMs + DAY_MS));
  const found = await reader.findSigns({
    months,
    sinceMs,
    anyOf: [`loinc:${GLUCOSE.code}`, ...anyValueKeywords(GLUCOSE)],
  });
  const [newest, ...older] = newestFirst(found.hits, writer);
  if (newest === undefined) return undefined;
  const record = toHex(newest.recordId);
  if (known?.record === record && known.isContinuous !== undefined) return known;
  const opened = await openWhole(reader, [newest]);
  const timeMs = glucoseTimes(opened).at(-1) ?? 0;
  if (timeMs > recentFromMs) return { record, timeMs, earlier: [] };
  const near = older.filter((hit) => hit.timeMs >= newest.timeMs - HISTORY_MS).slice(0, RECORDS_MAX - 1);
  const records = [...opened, ...(await openWhole(reader, near))];
  const times = glucoseTimes(records);
  return {
    record,
    timeMs: times.at(-1) ?? 0,
    isContinuous: hasContinuousStretch(times),
    earlier: acknowledgeable(records),
  };
}
