/** Unix milliseconds for sorting and curves; a date without a time is its midnight in UTC. Undefined when it is none. */
export function fhirDateStartMs(written: string | null | undefined): number | undefined {
  const timeMs = Date.parse(written ?? '');
  return Number.isNaN(timeMs) ? undefined : timeMs;
}

/** The last millisecond that a date names: of the day, the month, the year. */
export function fhirDateEndMs(written: string): number | undefined {
  const startMs = fhirDateStartMs(written);
  if (startMs === undefined || written.length > 10) return startMs;
  const end = new Date(startMs);
  if (written.length <= 4) end.setUTCFullYear(end.getUTCFullYear() + 1);
  else if (written.length <= 7) end.setUTCMonth(end.getUTCMonth() + 1);
  else end.setUTCDate(end.getUTCDate() + 1);
  return end.getTime() - 1;
}
