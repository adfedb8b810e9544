/**
 * One version of a fact as its sender puts it, before it has a format. Spellings change the plain wording, then a
 * writer turns it into a draft in its format, and that format's spellings change the draft.
 */
import type { Event, Format, RouteName } from './entrances.ts';
import type { Person, Subject } from './people.ts';
import { inUnit, type Kind, type Meaning, type Topic, type Unit } from './topics.ts';

export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
/** The zone of the hospital, which its servers and imports are told. */
export const SITE_ZONE = 'Europe/Berlin';

/**
 * What a spelling leaves open for a careful reader who has only the message. A place may then say that it does not
 * know, and a route may refuse it. Neither may be wrong or silent.
 */
export type Doubt = 'test' | 'value' | 'unit' | 'range' | 'flag' | 'time' | 'person' | 'layout';

export interface Wording {
  readonly topic: Topic;
  readonly route: RouteName;
  readonly format: Format;
  readonly subject: Subject;
  meaning: Meaning;
  /** The event that made this version. A fact may also arrive stopped or withdrawn. */
  event: Event;
  /** Unique to the fact, and the same in all its versions. */
  readonly serial: number;
  /** Counts from 1. A version that the first has overtaken is 0. */
  readonly version: number;
  /** When the source made this version. */
  readonly writtenMs: number;
  readonly doubts: Set<Doubt>;
  /** What a line that shows it in full must say besides, because it changes the meaning. */
  readonly qualifiers: RegExp[];

  person: Person;
  /** Who types it, or calls the SDK. */
  author: 'doctor' | 'nurse' | 'patient' | 'colleague';
  name: string;
  /** `confirmed` is a sender's own code that the site's local codes map, and `local` is one that they do not. */
  coding: 'standard' | 'local' | 'confirmed' | 'none';
  code: string;
  /** A text, or a decimal with a point and all its digits, or two of them with a slash. */
  value: string;
  comparator?: '<' | '>' | '<=' | '>=';
  /** What stands instead of the bare number, if the value is sent as a text. */
  valueText?: string;
  /** The unit that the numbers are in, whether or not it is sent. */
  scale?: Unit | undefined;
  /** The unit as it is sent. */
  unit?: { text: string; ucum?: string | undefined } | undefined;
  range?: { low?: string | undefined; high?: string | undefined } | undefined;
  /** Set if the range is sent as this text, even where the format has a structure for it. */
  rangeText?: string;
  /** Prints a decimal where it is part of a text. */
  print: (decimal: string) => string;
  /** From HL7 table 0078. */
  flag?: string | undefined;
  isPreliminary?: boolean;
  comment?: string;
  severity?: 'severe';
  /** When it happened. */
  timeMs: number;
  /** `site` is the site's local time without an offset. A number is an offset in minutes. */
  clock: 'site' | 'day' | number;
  /** When it was reported; undefined if that is not sent. */
  issuedMs: number | undefined;
}

/**
 * A way in which real senders depart from the plainest message. Its name is `slot:variant`, and a fact has at most
 * one spelling of each slot.
 */
export interface Spelling<Draft = Wording> {
  /** Default: all kinds. */
  readonly kinds?: readonly Kind[];
  readonly when?: (wording: Wording) => unknown;
  readonly doubt?: Doubt;
  readonly apply: (draft: Draft, wording: Wording) => unknown;
}

/** They apply in the order in which they are listed. */
export type Spellings<Draft = Wording> = Readonly<Record<string, Spelling<Draft>>>;

/** Makes a spelling `slot:variant` of each entry. */
export const variants = <T, Draft = Wording>(
  slot: string,
  entries: Readonly<Record<string, T>>,
  spelling: (entry: T) => Spelling<Draft>,
): Spellings<Draft> =>
  Object.fromEntries(Object.entries(entries).map(([name, entry]) => [`${slot}:${name}`, spelling(entry)]));

/** Expresses a plain wording's numbers in a unit, with the decimals that laboratories report in it. */
export function setUnit(wording: Wording, unit: Unit, value = wording.value): void {
  const convert = (number: number | null | undefined) =>
    typeof number === 'number' ? inUnit(number, unit).toFixed(unit.decimals) : undefined;
  const { normal, kind, code } = wording.topic;
  wording.value = value
    .split('/')
    .map((part) => convert(Number(part)))
    .join('/');
  wording.scale = unit;
  wording.unit = { text: unit.printed[0], ucum: unit.ucum };
  wording.code = unit.loinc ?? code;
  if (kind === 'result') wording.range = { low: convert(normal?.[0]), high: convert(normal?.[1]) };
}

/** Whether a careful reader could leave the number itself unjudged. */
export const isUnreadable = ({ doubts }: Wording): boolean =>
  doubts.has('test') || doubts.has('value') || doubts.has('unit');

/** Whether it must raise an alert if it is urgent: it is plain, or a plain range shows its test and its scale. */
export const isCheckable = (wording: Wording): boolean =>
  !isUnreadable(wording) ||
  (Boolean(wording.range?.low && wording.range.high) &&
    wording.topic.urgent !== undefined &&
    wording.valueText === undefined &&
    !wording.doubts.has('value') &&
    !wording.doubts.has('range'));

/** The value as a text, without its unit. */
export const printedValue = ({ valueText, comparator, scale, value, print }: Wording): string =>
  valueText ?? (scale ? (comparator ?? '') + value.split('/').map(print).join('/') : value);

export function printedRange({ rangeText, range, print }: Wording): string {
  if (rangeText !== undefined || !range) return rangeText ?? '';
  const { low, high } = range;
  return low && high ? `${print(low)}-${print(high)}` : high ? `<${print(high)}` : `>${print(low ?? '')}`;
}

const SITE_CLOCK = new Intl.DateTimeFormat('sv', {
  timeZone: SITE_ZONE,
  dateStyle: 'short',
  timeStyle: 'medium',
});

export function siteOffsetMinutes(timeMs: number): number {
  const local = SITE_CLOCK.format(timeMs).replace(' ', 'T');
  return Math.round((Date.parse(`${local}Z`) - timeMs) / 60_000);
}

/** An ISO 8601 date, or a time to the second with or without its offset. */
export function isoTime(timeMs: number, clock: Wording['clock']): string {
  const minutes = typeof clock === 'number' ? clock : siteOffsetMinutes(timeMs);
  const local = new Date(timeMs + minutes * 60_000).toISOString().slice(0, clock === 'day' ? 10 : 19);
  if (typeof clock !== 'number') return local;
  const offset = new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16);
  return local + (minutes === 0 ? 'Z' : `${minutes < 0 ? '-' : '+'}${offset}`);
}

export const escapeXml = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');

/** The code by which the hospital's own systems know a test. */
export const localCode = ({ topic, coding, scale }: Pick<Wording, 'topic' | 'coding' | 'scale'>): string =>
  `${coding === 'confirmed' ? 'C' : 'L'}${(scale?.loinc ?? topic.code).replace('-', '')}`;
export const LOCAL_SYSTEM = 'https://east.example/codes';
export const NUMBER_SYSTEM = 'https://east.example/mrn';
