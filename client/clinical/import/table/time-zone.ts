import { HOUR_MS, MINUTE_MS } from '#base';

/** Where local times were written: minutes ahead of UTC, or a place whose summer time counts. */
export type ImportTimeZone = number | string;

const OFFSET = /^(?:utc|gmt)?\s*(?:([+-])\s?(\d{1,2})(?::?(\d{2}))?)?$/i;

/** `+01:00`, `UTC+0100`, `UTC`, `Z` or an IANA name such as `Europe/Berlin`; undefined when it is none. */
export function parseTimeZone(text: string): ImportTimeZone | undefined {
  const written = text.trim();
  if (written === '') return undefined;
  if (/^z$/i.test(written)) return 0;
  const match = OFFSET.exec(written);
  if (match) {
    const minutes = Number(match[2] ?? 0) * 60 + Number(match[3] ?? 0);
    return minutes > 14 * 60 ? undefined : match[1] === '-' ? -minutes : minutes;
  }
  // Names alone, with the place: what "CET" or "EST" means depends on who says it.
  if (!/^[a-z_]+\/[a-z_+/-]+$/i.test(written)) return undefined;
  try {
    new Intl.DateTimeFormat('en', { timeZone: written });
    return written;
  } catch {
    return undefined;
  }
}

/** As a person answers: also by the city alone after which a zone is called. */
export function resolveTimeZoneInput(answer: string): ImportTimeZone | undefined {
  const city = `/${answer.trim().toLowerCase().replaceAll(' ', '_')}`;
  return (
    parseTimeZone(answer) ??
    Intl.supportedValuesOf('timeZone').find((zone) => zone.toLowerCase().endsWith(city))
  );
}

const formats = new Map<string, Intl.DateTimeFormat>();
const known = new Map<string, number>();
const KNOWN_MAX = 10_000;

/** Minutes ahead of UTC at a moment. Asked for whole hours, so that a table of years asks little. */
function offsetAt(place: string, timeMs: number): number {
  const hour = Math.floor(timeMs / HOUR_MS);
  const key = `${place} ${hour}`;
  const before = known.get(key);
  if (before !== undefined) return before;
  const format =
    formats.get(place) ?? new Intl.DateTimeFormat('en', { timeZone: place, timeZoneName: 'longOffset' });
  formats.set(place, format);
  const name = format.formatToParts(hour * HOUR_MS).find(({ type }) => type === 'timeZoneName')?.value;
  const offset = parseTimeZone(name ?? '');
  if (known.size >= KNOWN_MAX) known.clear();
  const minutes = typeof offset === 'number' ? offset : 0;
  known.set(key, minutes);
  return minutes;
}

/**
 * Minutes ahead of UTC of a local time, given as if it were UTC. A time in the hour that repeats when clocks are set back
 * has two offsets, the earlier moment first. A time that was skipped keeps the offset before it (RFC 5545, 3.3.5).
 */
export function utcOffsetsAtLocalTime(zone: ImportTimeZone, localMs: number): readonly [number, number?] {
  if (typeof zone === 'number') return [zone];
  const [before, after] = [offsetAt(zone, localMs - 24 * HOUR_MS), offsetAt(zone, localMs + 24 * HOUR_MS)];
  const fits = (offset: number): boolean => offsetAt(zone, localMs - offset * MINUTE_MS) === offset;
  if (before === after || !fits(after)) return [before];
  return fits(before) ? [before, after] : [after];
}

/** `+01:00`, or `Z`. */
export function formatUtcOffset(minutes: number): string {
  if (minutes === 0) return 'Z';
  const two = (value: number): string => String(value).padStart(2, '0');
  const size = Math.abs(minutes);
  return `${minutes < 0 ? '-' : '+'}${two(Math.floor(size / 60))}:${two(size % 60)}`;
}
