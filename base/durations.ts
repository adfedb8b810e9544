export const MINUTE_MS = 60_000;
export const HOUR_MS = 3_600_000;
/** Always 24 hours. A local calendar day is shorter or longer when the clocks change. */
export const DAY_MS = 86_400_000;
/**
 * How long a server behind a reverse proxy keeps an idle connection. Caddy reuses one for two minutes, and answers 502
 * if the server closes it just then.
 */
export const PROXY_KEEP_ALIVE_MS = 130_000;
