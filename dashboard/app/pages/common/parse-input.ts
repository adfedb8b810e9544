import { wallClockMs } from '#base';

/** Parses a typed number with a decimal point or comma, in Latin or Arabic-Indic digits. */
export function parseTypedNumber(text: string): number {
  const latin = text
    .trim()
    .replaceAll(/[٠-٩]/g, (digit) => String('٠١٢٣٤٥٦٧٨٩'.indexOf(digit)))
    .replace(/[,٫]/, '.');
  return /^\d{1,6}(\.\d{1,4})?$/.test(latin) ? Number(latin) : Number.NaN;
}

/** Adds this browser's UTC offset to a `datetime-local` value, e.g. `2026-11-22T10:30:00+01:00`. */
export function withLocalOffset(local: string): string {
  const offset = -new Date(local).getTimezoneOffset();
  const two = (value: number): string => String(Math.trunc(Math.abs(value))).padStart(2, '0');
  return `${local}${local.length === 16 ? ':00' : ''}${offset < 0 ? '-' : '+'}${two(offset / 60)}:${two(offset % 60)}`;
}

/** The current time as a `datetime-local` value. */
export function localNow(nowMs: number): string {
  return new Date(wallClockMs(nowMs)).toISOString().slice(0, 16);
}
