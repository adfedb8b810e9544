import { HOUR_MS, MINUTE_MS } from '#base';

/** The zone of local times: a UTC offset in minutes, or an IANA zone with its daylight saving rules. */
export type ImportTimeZone = number | string;

const OFFSET = /^(?:utc|gmt)?\s*(?:([+-])\s?(\d{1,2})(?::?(\d{2}))?)?$/i;

/**
 * Parses `+01:00`, `UTC+0100`, `UTC`, `Z` or an IANA name such as `Europe/Berlin`; undefined for anything
 * else.
 */
export function parseTimeZone(text: string): ImportTimeZone | undefined {
  const written = text.trim();
  if (written === '') return undefined;
  if (/^z$/i.test(written)) return 0;
  const match = OFFSET.exec(written);
  if (match) {
    const minutes = Number(match[2] ?? 0) * 60 + Number(match[3] ?? 0);
    return minutes > 14 * 60 ? undefined : match[1] === '-' ? -minutes : minutes;
  }
  // Only Area/Location names are accepted, because abbreviations such as "CET" or "EST" are ambiguous.
  if (!/^[a-z_]+\/[a-z_+/-]+$/i.test(written)) return undefined;
  try {
    new Intl.DateTimeFormat('en', { timeZone: written });
    return written;
  } catch {
    return undefined;
  }
}

/** Parses a zone that the user entered, which may be just the city in an IANA name. */
export function resolveTimeZoneInput(answer: string): ImportTimeZone | undefined {
  // A device may report a zone such as Etc/GMT-3, whose sign is reversed.
  const [, sign, hours] = /^Etc\/GMT([+-])([1-9]\d?)$/i.exec(answer.trim()) ?? [];
  if (hours !== undefined) return parseTimeZone(`${sign === '+' ? '-' : '+'}${hours}`);
  const city = `/${answer.trim().normalize('NFD').replaceAll(/\p{M}/gu, '').replaceAll(' ', '_')}`;
  return (
    parseTimeZone(answer) ??
    Intl.supportedValuesOf('timeZone').find((zone) => zone.toLowerCase().endsWith(city.toLowerCase())) ??
    // That list has former names, such as Calcutta for Kolkata.
    ['Africa', 'America', 'Asia', 'Atlantic', 'Europe', 'Pacific']
      .map((area) => area + city)
      .find((zone) => parseTimeZone(zone) !== undefined)
  );
}

const formats = new Map<string, Intl.DateTimeFormat>();
const known = new Map<string, number>();
const KNOWN_MAX = 10_000;

/**
 * The UTC offset in minutes at an instant. It is cached by the hour, so that a table covering years needs few
 * look-ups.
 */
export function offsetAt(place: string, timeMs: number): number {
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
 * The UTC offsets in minutes of a local time, which is given as if it were UTC. A time in the hour that
 * repeats when clocks go back has two offsets, the earlier instant first. A skipped time keeps the preceding
 * offset (RFC 5545, 3.3.5).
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
