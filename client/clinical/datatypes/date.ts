/**
 * Unix milliseconds for sorting and charts. A date without a time is midnight UTC. Undefined if the date is
 * invalid.
 */
export function fhirDateStartMs(written: string | null | undefined): number | undefined {
  const timeMs = Date.parse(written ?? '');
  return Number.isNaN(timeMs) ? undefined : timeMs;
}

/** The last millisecond of the day, month or year that a date denotes. */
export function fhirDateEndMs(written: string): number | undefined {
  const startMs = fhirDateStartMs(written);
  if (startMs === undefined || written.length > 10) return startMs;
  const end = new Date(startMs);
  if (written.length <= 4) end.setUTCFullYear(end.getUTCFullYear() + 1);
  else if (written.length <= 7) end.setUTCMonth(end.getUTCMonth() + 1);
  else end.setUTCDate(end.getUTCDate() + 1);
  return end.getTime() - 1;
}
