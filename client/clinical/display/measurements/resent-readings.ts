/** Finds the readings that a device sent twice, as an app does when it is given a new address. */
import { DIASTOLIC, SYSTOLIC, type VitalSign } from '../../codes/vital-sign-codes.ts';
import type { SeriesReading } from './series.ts';

type BySign = ReadonlyMap<VitalSign, readonly SeriesReading[]>;

/**
 * A sign's readings in order of time, without those of a device that an earlier record has in exactly the same
 * form. A blood pressure is a repeat only if both of its parts are.
 */
export function withoutResent(sign: VitalSign, all: BySign): SeriesReading[] {
  const readings = (all.get(sign) ?? []).toSorted((a, b) => a.timeMs - b.timeMs);
  const partner = sign === SYSTOLIC ? DIASTOLIC : sign === DIASTOLIC ? SYSTOLIC : undefined;
  const partners = Map.groupBy((partner && all.get(partner)) ?? [], placeOf);
  const holders = new Map<string, string>();
  return readings.filter((reading, i) => {
    const { timeMs, recordId, origin } = reading;
    const isAlone = readings[i - 1]?.timeMs !== timeMs && readings[i + 1]?.timeMs !== timeMs;
    if (isAlone || origin !== 'sensed') return true;
    const form = [reading, ...(partners.get(placeOf(reading)) ?? [])].map(formOf).join(' ');
    if (!holders.has(form)) holders.set(form, recordId);
    return holders.get(form) === recordId;
  });
}

const placeOf = ({ recordId, timeMs }: SeriesReading): string => `${recordId} ${timeMs}`;

/** Flags are part of the form, so that a doubted copy never stands in for a believed reading. */
const formOf = ({ timeMs, value, bound, flags, outside, mayBeOtherPatient }: SeriesReading): string =>
  [timeMs, value, bound, flags, outside, mayBeOtherPatient].join('/');
