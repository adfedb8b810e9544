import { DAY_MS } from '#base';

/** The keywords under which a gateway files the readings of the UTC days that overlap a span. */
export function dayKeywords(fromMs: number, toMs: number): string[] {
  const first = Math.floor(fromMs / DAY_MS);
  return Array.from(
    { length: Math.floor(toMs / DAY_MS) - first + 1 },
    (_, i) => `day:${new Date((first + i) * DAY_MS).toISOString().slice(0, 10)}`,
  );
}
