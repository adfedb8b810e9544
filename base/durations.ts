export const MINUTE_MS = 60_000;
export const HOUR_MS = 3_600_000;
/** Always 24 hours. A local calendar day is shorter or longer when the clocks change. */
export const DAY_MS = 86_400_000;
