/** Formats times and durations for operators. */

export function describeDuration(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  for (const [unit, size] of [
    ['days', 86_400],
    ['hours', 3600],
    ['minutes', 60],
  ] as const)
    if (seconds >= 2 * size) return `${Math.round(seconds / size)} ${unit}`;
  return seconds === 1 ? '1 second' : `${seconds} seconds`;
}

/** Formats a clock offset, including fractions of a second. */
export function describeOffset(aheadMs: number): string {
  const ms = Math.abs(aheadMs);
  return `${ms < 10_000 ? `${ms / 1000} s` : describeDuration(ms)} ${aheadMs < 0 ? 'behind' : 'ahead of'}`;
}

/** ISO 8601 in UTC, to the second. */
export const describeTime = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+Z$/, 'Z');
