/** Turns an app's upload into readings. An entry that cannot be used is counted, and costs no other entry. */
import { DAY_MS } from '#base';
import { readAppEntry, sideOfValue, type AppUpload, type WriterLimits } from '#client/clinical';
import { GatewayError } from '../gateway-error.ts';
import {
  flagReading,
  isCrossed,
  isWithinSensorLimits,
  READING_BEHIND_MS_MAX,
  vitalSignsForCode,
  type FlaggedReading,
} from './device-reading.ts';
import { thinReadings } from './thinning.ts';

/** Bounds the time that one upload takes. Two days of a pulse every second are 172,800 entries. */
const ENTRIES_MAX = 250_000;
const RANGE_FLAGS = { '<': 'below-range', '>': 'above-range' } as const;

export interface AppBatch {
  readonly readings: readonly FlaggedReading[];
  /** Everything that is left out, including `thinned` and `averaged`. */
  readonly skipped: number;
  readonly thinned: number;
  /** The entries that are left out because they look like averages. */
  readonly averaged: number;
  /** The latest time that an entry claims, even one that is left out. */
  readonly newestMs: number | undefined;
  readonly isUrgent: (reading: FlaggedReading) => boolean;
}

/** @throws GatewayError `message-too-large`; `readings-averaged` if averages are all that it could store */
export function toAppBatch(
  { lists }: AppUpload,
  nowMs: number,
  limits: WriterLimits = { limits: {} },
): AppBatch {
  const known = lists.reduce((sum, { read, entries }) => sum + (read ? entries.length : 0), 0);
  if (known > ENTRIES_MAX) throw new GatewayError('message-too-large', { readingsMax: ENTRIES_MAX });
  const isUrgent = (reading: FlaggedReading): boolean => isPastLimits(reading, limits);
  const all: FlaggedReading[] = [];
  let [unused, averaged] = [0, 0];
  let newestMs: number | undefined;
  for (const list of lists)
    for (const entry of list.entries) {
      const read = readAppEntry(list, entry);
      const sent = typeof read === 'string' ? [] : read;
      for (const { effective } of sent) newestMs = Math.max(newestMs ?? 0, Date.parse(effective));
      const found = flaggedReadings(sent, nowMs);
      if (found.length === 0) unused += 1;
      // An average is only suspected, so an urgent value that may be a single measurement stays.
      else if (list.averagedBy !== undefined && (found.length > 1 || !found.some(isUrgent))) averaged += 1;
      else all.push(...found);
    }
  if (averaged > 0 && all.length === 0)
    throw new GatewayError('readings-averaged', { skipped: unused + averaged });
  const readings = thinReadings(all, isUrgent);
  const thinned = all.length - readings.length;
  return { readings, skipped: unused + averaged + thinned, thinned, averaged, newestMs, isUrgent };
}

function flaggedReadings(
  entry: Exclude<ReturnType<typeof readAppEntry>, string>,
  nowMs: number,
): FlaggedReading[] {
  return entry.flatMap(({ code, values, effective, comparator }) => {
    const timeMs = Date.parse(effective);
    // A phone's old reading is history, not a wrong clock. Filed under today, it could raise a false alert.
    if (timeMs < nowMs - READING_BEHIND_MS_MAX || timeMs > nowMs + DAY_MS) return [];
    const reading = flagReading({ n: 0, timeMs, code, values }, nowMs);
    return comparator ? { ...reading, flags: [...reading.flags, RANGE_FLAGS[comparator]] } : reading;
  });
}

/** Whether a plausible value of the reading is urgent for the patient, however old it is. */
const isPastLimits = ({ code, values, timeMs }: FlaggedReading, limits: WriterLimits): boolean =>
  !isCrossed(values) &&
  (vitalSignsForCode(code) ?? []).some((sign, i) => {
    const value = values[i] ?? Number.NaN;
    return (
      isWithinSensorLimits(values, i, sign) &&
      sideOfValue({ code: sign.code, value, timeMs }, limits) !== undefined
    );
  });
