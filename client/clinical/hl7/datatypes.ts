/** Converts HL7 v2 data types (v2.5.1, chapter 2A) to those of FHIR R4. */
import { sha256 } from '@noble/hashes/sha2.js';
import { DAY_MS } from '#base';
import { toHex, utf8 } from '#crypto';
import {
  formatUtcOffset,
  parseTimeZone,
  utcOffsetsAtLocalTime,
  type ImportTimeZone,
} from '../datatypes/time-zone.ts';
import { isImpliedLoinc } from '../laboratory/implied-loinc.ts';
import { LOINC } from '../codes/vital-sign-codes.ts';
import { loincCodesOf } from '../codes/standard-codes.ts';
import { isObject, lookupOwn, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { Hl7Error } from './hl7-error.ts';
import { HL7_ID_PREFIX, HL7_SYSTEM } from '../codes/hl7-names.ts';
import type { Field, Segment } from './segments.ts';
import type { SenderContext } from './sender.ts';

export const TERMINOLOGY = 'http://terminology.hl7.org/CodeSystem';
export const UCUM = 'http://unitsofmeasure.org';

/** HL7 table 0396. */
const CODE_SYSTEMS: Readonly<Record<string, string>> = {
  LN: 'http://loinc.org',
  LOINC: 'http://loinc.org',
  SCT: 'http://snomed.info/sct',
  I10: 'http://hl7.org/fhir/sid/icd-10',
  UCUM,
};

/** Some senders leave out the point before the fraction of a second. Each part needs those before it. */
const TIME =
  /^(\d{4})(?:(\d\d)(?:(\d\d)(?:(\d\d)(?:(\d\d)(?:(\d\d)(?:\.?(\d{1,6}))?)?)?)?)?)?([+-]\d\d[0-5]\d)?$/;

/** Derives a deterministic id from the parts, so that applying a message twice is idempotent. */
export const derivedId = (...parts: readonly unknown[]): string =>
  HL7_ID_PREFIX + toHex(sha256(utf8(JSON.stringify(parts)))).slice(0, 40);

/** Removes empty strings, lists and objects, which FHIR forbids. */
export const compact = <T extends JsonObject>(value: T): T => (pruned(value) ?? {}) as T;

function pruned(value: unknown): unknown {
  if (Array.isArray(value)) {
    const items = value.map(pruned).filter((item) => item !== undefined);
    return items.length === 0 ? undefined : items;
  }
  if (typeof value === 'string') return value.trim() === '' ? undefined : value;
  if (!isObject(value) || 'rawJSON' in value) return value ?? undefined;
  const members: [string, unknown][] = [];
  for (const name of Object.keys(value)) {
    const member = pruned(value[name]);
    if (member !== undefined) members.push([name, member]);
  }
  return members.length === 0 ? undefined : Object.fromEntries(members);
}

/** Parses an NM value. Trailing zeros indicate precision, and are kept if the engine has `JSON.rawJSON`. */
export function decimal(text: string): unknown {
  const [, sign, whole = '', fraction = ''] = /^([+-]?)(\d{0,18})(?:\.(\d{0,18}))?$/.exec(text) ?? [];
  if (whole + fraction === '') return undefined;
  const json = `${sign === '-' ? '-' : ''}${BigInt(whole)}${fraction && `.${fraction}`}`;
  const { rawJSON = Number } = JSON as { rawJSON?: (text: string) => unknown };
  return String(Number(json)) === json ? Number(json) : rawJSON(json);
}

/** Strips ISO 8601 punctuation, which some senders use in times. */
const withoutPunctuation = (time: string): string =>
  time
    .replace(/^(\d{4})-(\d\d)-(\d\d)[T ]?/, '$1$2$3')
    .replaceAll(':', '')
    .replace(/Z$/, '+0000');

export const offsetOf = (time: string): ImportTimeZone | undefined =>
  parseTimeZone(TIME.exec(withoutPunctuation(time))?.[8] ?? '');

/**
 * Parses a DTM or TS value at its original precision. An invalid time is reported and treated as absent.
 * @throws Hl7Error if the time zone is unknown
 */
export function dateTime(
  segment: Segment | undefined,
  position: number,
  { zone, problems, hasStrictTimes }: Pick<SenderContext, 'zone' | 'problems' | 'hasStrictTimes'>,
): string | undefined {
  const text = withoutPunctuation(segment?.field(position).at(1, 1) ?? '');
  // Zeros are a common way to say "no date".
  if (/^0*$/.test(text)) return undefined;
  const place = `${segment?.name}-${position}`;
  const [, year, month, day, hour, minute = '00', second = '00', fraction, offset] = TIME.exec(text) ?? [];
  // 2400 is the midnight that ends the day.
  const endsDay = `${hour}${minute}${second}` === '240000';
  const written = `${year}-${month ?? '01'}-${day ?? '01'}T${endsDay ? '00' : (hour ?? '00')}:${minute}:${second}`;
  const writtenMs = Date.parse(`${written}Z`);
  const isReal =
    Number(year) >= 1800 && !Number.isNaN(writtenMs) && new Date(writtenMs).toISOString().startsWith(written);
  const isRefused = hasStrictTimes === true && (endsDay || /^\d{15}/.test(text));
  if (!isReal || isRefused || (offset !== undefined && offsetOf(text) === undefined)) {
    problems.add(`${place} is not a valid time`);
    return undefined;
  }
  if (hour === undefined) return [year, month, day].filter(Boolean).join('-');
  const applied = offsetOf(text) ?? zone;
  if (applied === undefined) throw new Hl7Error('zone-missing', `${place} has no time zone`);
  const localMs = writtenMs + (endsDay ? DAY_MS : 0);
  const local = new Date(localMs).toISOString().slice(0, 19) + (fraction === undefined ? '' : `.${fraction}`);
  return local + formatUtcOffset(utcOffsetsAtLocalTime(applied, localMs)[0]);
}

/** Returns the time only if it includes a time of day, as FHIR's `instant` requires. */
export const instant = (time: string | undefined): string | undefined =>
  time?.includes('T') ? time : undefined;

/** Builds a system URI for codes or identifiers that are local to one sender. */
export const localSystem = (...names: readonly string[]): string =>
  [HL7_SYSTEM, ...names.map((name) => encodeURIComponent(name))].join(':');

/** CE, CWE or CNE, with the alternate code. */
export function concept(field: Field, facility: string): JsonObject {
  const coding = [1, 4]
    .filter((first) => field.at(first) !== '')
    .map((first) => {
      const name = field.at(first + 2).toUpperCase();
      const system = /^HL7\d{4}$/.test(name)
        ? `${TERMINOLOGY}/v2-${name.slice(3)}`
        : lookupOwn(CODE_SYSTEMS, name);
      return {
        system: system ?? localSystem('code', facility, name || 'L'),
        code: field.at(first).replaceAll(/\s+/g, ' '),
        display: field.at(first + 1),
      };
    });
  return compact({ coding, text: conceptText(field) });
}

/**
 * OBX-3. A LOINC code without a system is accepted if its name agrees. It also stays a local code, which the
 * institution can map.
 */
export function testConcept(field: Field, facility: string): JsonObject {
  const sent = concept(field, facility);
  const first = [1, 4].find(
    (at) => field.at(at + 2) === '' && isImpliedLoinc(field.at(at), field.at(at + 1)),
  );
  if (first === undefined || loincCodesOf(sent).length > 0) return sent;
  const implied = { system: LOINC, code: field.at(first), display: field.at(first + 1) };
  // The first coding has the code by which later messages name the result.
  const codings = objectsOf(sent['coding']);
  return { ...sent, coding: first === 1 ? [implied, ...codings] : [...codings, implied] };
}

export const conceptText = (field: Field): string =>
  field.at(9) || field.at(2) || field.at(5) || field.at(1) || field.at(4);

/** The free text and the coded comments of an NTE segment. */
export const commentOf = (nte: Segment): string =>
  [nte.text(3), ...nte.repetitions(9).map(conceptText)].filter(Boolean).join('\n');

/** Adds the notes that an entry does not have yet. */
export const withNotes = (stored: unknown, sent: unknown): JsonObject[] => [
  ...objectsOf(stored),
  ...objectsOf(sent).filter(
    ({ text }) =>
      !objectsOf(stored).some((one) => `\n${textOf(one['text'])}\n`.includes(`\n${String(text)}\n`)),
  ),
];
