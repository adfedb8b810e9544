/**
 * Parses a heading into name, unit and qualifiers. The name determines a column's meaning; a unit alone never
 * does.
 */
import { namesBlood } from '../../laboratory/analytes.ts';
import { parseLabUnit } from '../../laboratory/lab-units.ts';
import { namesOtherTest } from '../../laboratory/specimen-names.ts';
import { convertUnit, knownUnit } from '../../codes/units.ts';
import { DIASTOLIC, SYSTOLIC, type VitalSign } from '../../codes/vital-sign-codes.ts';
import {
  columnRoleFor,
  isAggregateHeading,
  isFillerWord,
  isVitalRole,
  phraseRole,
  type ColumnRole,
  type VitalRole,
} from './column-names.ts';
import { parseZoneName, type DateOrder } from './parse-time.ts';
import { isDayPart, isEvening, isNeutralWord, isPlannedWord } from './qualifiers.ts';
import type { ImportTimeZone } from '../../datatypes/time-zone.ts';

/** The half of the day, for a 12-hour clock. */
export type Meridiem = 'am' | 'pm' | 'evening';

/** A parsed column heading. */
export interface ColumnHeading {
  /** As written in the file. */
  readonly text: string;
  /** The heading without its unit. */
  readonly name: string;
  /** The heading without brackets, accents, case and punctuation. */
  readonly words: string;
  readonly role?: ColumnRole | undefined;
  /** Set instead of `role` if the heading names a vital sign with a qualifier that may change its meaning. */
  readonly qualified?: { readonly role: VitalRole; readonly qualifier: string } | undefined;
  /** The UCUM code, or the unit as written if we do not know it. */
  readonly unit?: string | undefined;
  /** The unit as it was written, with or without brackets. */
  readonly writtenUnit?: string | undefined;
  /** The text in brackets. It is part of a reading's id, so it must not change between releases. */
  readonly unitText?: string | undefined;
  /** An average or an extreme of several readings. */
  readonly isSummary?: boolean;
  /** The time zone that a time column's heading gives for its cells. */
  readonly zone?: ImportTimeZone | undefined;
  readonly order?: DateOrder | undefined;
  readonly meridiem?: Meridiem | undefined;
}

const BRACKETS = /[([{<]([^)\]}>]*)[)\]}>]?/g;
/** Bracketed text that is not part of a reading's id. */
const NO_UNIT = /^(?:[ymdhs:./\-\sta]+|utc|gmt|local|optional|manual|oral|ear|forehead)$/i;
/** The headings of limits that releases up to 0.10.0 did not know. */
export const ADDED_LIMIT = /^(?:normal(?= m)|range(?= m)|(?:normal|ref|reference) range) (min|max|low|high)$/;
const HEADING_LENGTH_MAX = 200;
const PHRASE_WORDS_MAX = 4;

/**
 * Normalises to lower-case words separated by single spaces, so that `HeartRate`, `heart_rate` and `Heart
 * rate` are equal.
 */
export const normalizeHeading = (text: string): string =>
  text
    .replaceAll(/(\p{Ll})(\p{Lu})/gu, '$1 $2')
    .toLowerCase()
    .normalize('NFD')
    .replaceAll(/[\u0300-\u036F]/g, '')
    .replaceAll(/[łøđ]/g, (letter) => ({ ł: 'l', ø: 'o', đ: 'd' })[letter] ?? letter)
    .normalize('NFKC')
    .replaceAll(/[^\p{L}\p{N}]+/gu, ' ')
    .trim();

export const parseHeading = (heading: string): ColumnHeading => parseHeadingWith(heading, {});

/** @param hasEarlierSpecimens whether to read remarks as earlier releases did; see `hasMisreadRemark` */
export function parseHeadingWith(heading: string, { hasEarlierSpecimens = false }): ColumnHeading {
  const text = heading.trim();
  // Samsung prefixes each column name with the table name.
  const written = text
    .slice(0, HEADING_LENGTH_MAX)
    .normalize('NFKC')
    .replace(/^com\.[a-z_.]+\.(?=\w+$)/, '');
  const brackets = [...written.matchAll(BRACKETS)].map(([, inner = '']) => inner.trim());
  const outside = written.replaceAll(BRACKETS, ' ').trim();
  const time = timeHeading(outside, brackets);
  if (time) return { text, name: outside, ...time };

  const split = columnRoleFor(normalizeHeading(outside)) === undefined ? splitUnit(outside) : undefined;
  const [bare, trailingUnit] = split ?? [outside];
  const words = normalizeHeading(bare);
  const notes = brackets
    .flatMap((inner) => (isUnit(inner) ? inner : inner.split(/[,;]/)))
    .map((note) => note.trim());
  const hasKnownUnit = trailingUnit !== undefined || notes.some(isKnownUnit);
  const isRemark = (note: string): boolean =>
    !isUnit(note) ||
    (!hasEarlierSpecimens && !isKnownUnit(note) && (hasKnownUnit ? namesOtherTest(note) : isRatio(note)));
  const writtenUnit =
    trailingUnit ??
    notes.find((note) => knownUnit(note) !== undefined) ??
    notes.find((note) => !isRemark(note));
  const remarks = notes.filter((note) => note !== '' && isRemark(note));
  const unit = writtenUnit === undefined ? knownUnit(outside) : (knownUnit(writtenUnit) ?? writtenUnit);
  const unitText =
    brackets.find((inner) => knownUnit(inner) !== undefined) ??
    brackets.find((inner) => inner !== '' && !NO_UNIT.test(inner));
  const name = [bare, ...remarks.map((remark) => `(${remark})`)].join(' ');
  const parsed = { text, name, words, unit, writtenUnit, unitText: split ? undefined : unitText };

  const plain = columnRoleFor(words);
  const isSummary = [words, ...remarks.map(normalizeHeading)].some(isAggregateHeading);
  const limit = hasEarlierSpecimens ? undefined : ADDED_LIMIT.exec(words)?.[1];
  if (limit !== undefined) return { ...parsed, role: /min|low/.test(limit) ? 'low' : 'high' };
  if (isSummary && plain !== 'low' && plain !== 'high') return { ...parsed, isSummary };
  if (plain !== undefined && remarks.length === 0) return { ...parsed, role: plain };
  if (plain !== undefined && plain !== 'value' && !isVitalRole(plain)) return { ...parsed, role: plain };
  const vital = vitalSignIn(name);
  if (vital && columnRoleFor(normalizeHeading(vital.qualifier)) === 'unit')
    return { ...parsed, role: 'unit' };
  if (vital)
    return vital.qualifier === '' ? { ...parsed, role: vital.role } : { ...parsed, qualified: vital };
  if (plain === undefined && outside.includes('/') && isUnit(outside))
    return { ...parsed, role: 'value', writtenUnit: outside };
  // A value column may have an unknown unit, which is kept as written.
  const isValue = plain === 'value' && !hasPlannedWord(name);
  return isValue ? { ...parsed, role: 'value' } : parsed;
}

export const hasPlannedWord = (text: string): boolean =>
  normalizeHeading(text).split(' ').some(isPlannedWord);

export const fitsSign = (unit: string, sign: VitalSign): boolean =>
  convertUnit(1, knownUnit(unit) ?? unit, sign.ucum) !== undefined;

const isKnownUnit = (text: string): boolean =>
  knownUnit(text) !== undefined || (!/^(?:inr|1|)$/i.test(text) && parseLabUnit(text) !== undefined);

/** Whether a text is a known unit, or has the form of one, such as `mg/24h` or `°R`. */
const isUnit = (text: string): boolean =>
  isKnownUnit(text) ||
  (/^(?:°\S+|[^\s/,]{0,7}\/[^\s,]{1,12}|pg|s|sec)$/.test(text) && vitalSignIn(text) === undefined);

/** Whether a text such as "total/HDL" has only words around its slash, and none of them is a unit or is short like one. */
const isRatio = (text: string): boolean =>
  /^\p{L}{2,}\/\p{L}{2,}$/u.test(text) &&
  !namesBlood(text) &&
  !text
    .split('/')
    .some((side) => /^\p{Ll}{1,3}$/u.test(side) || [side, `/${side}`, `${side}/L`].some(isKnownUnit));

/** Splits off a unit that follows the name without brackets, as in `Glucose mg/dL` and `weight_kg`. */
function splitUnit(name: string): readonly [string, string] | undefined {
  const parts = name.split(/[\s_,:]+/).filter((part) => part !== '');
  for (const count of [1, 2, 3]) {
    const [before, unit] = [parts.slice(0, -count).join(' '), parts.slice(-count).join(' ')];
    if (normalizeHeading(before) === '') continue;
    if (unit.includes('/') && (knownUnit(unit) ?? parseLabUnit(unit)) !== undefined) return [before, unit];
    // A single letter is a unit only after a vital sign: "Vitamin K" is not in kelvin.
    if (knownUnit(unit) !== undefined && (!/^[a-z]$/i.test(unit) || vitalSignIn(before)))
      return [before, unit];
  }
  return undefined;
}

/** The vital sign in a name, with the remaining words as a qualifier unless they are all neutral. */
function vitalSignIn(name: string): ColumnHeading['qualified'] {
  const written = name.replaceAll(/(\p{Ll})(\p{Lu})/gu, '$1 $2').match(/[\p{L}\p{M}\p{N}]+/gu) ?? [];
  const words = written.map(normalizeHeading);
  const roles = new Set<VitalRole>();
  const rest: number[] = [];
  for (let at = 0; at < words.length;) {
    const [role, length = 1] = phraseAt(words, at) ?? [];
    if (role === undefined) rest.push(at);
    else roles.add(role);
    at += length;
  }
  if (roles.has(SYSTOLIC) && roles.has(DIASTOLIC)) {
    roles.add('pressure').delete(SYSTOLIC);
    roles.delete(DIASTOLIC);
  } else if (roles.has(SYSTOLIC) || roles.has(DIASTOLIC)) roles.delete('pressure');
  const [role, other] = roles;
  if (role === undefined || other !== undefined) return undefined;
  const isTelling = (word = ''): boolean => !isFillerWord(word) && !isNeutralWord(word, role);
  const telling = rest.filter((at) => isTelling(words[at]));
  // The number in "User 2" is part of the qualifier.
  const kept = rest.filter(
    (at) => telling.includes(at) || (telling.includes(at - 1) && /^\d+$/.test(words[at] ?? '')),
  );
  return { role, qualifier: kept.map((at) => written[at]).join(' ') };
}

function phraseAt(words: readonly string[], at: number): readonly [VitalRole, number] | undefined {
  for (let length = Math.min(PHRASE_WORDS_MAX, words.length - at); length > 0; length -= 1) {
    const role = phraseRole(words.slice(at, at + length).join(' '));
    if (isVitalRole(role)) return [role, length];
  }
  // Match by prefix, because these adjectives have many endings.
  if (/^(?:systol|sistol|skurcz)/.test(words[at] ?? '')) return [SYSTOLIC, 1];
  return /^(?:diastol|rozkurcz)/.test(words[at] ?? '') ? [DIASTOLIC, 1] : undefined;
}

/** "est." means estimated. */
const ZONE_IN_NAME =
  /(?<![a-z])(?!est\.)(?:(?:utc|gmt)(?:\s*[+-][\d:]+)?|zulu|[CEMP][SD]T|[CEW]ES?T|MES?Z)(?![a-z])/i;
const ORDERS: readonly (readonly [DateOrder, RegExp])[] = [
  ['dmy', /^(?:dd?|tt|jj)[./-]mm?[./-][yja]{2}/i],
  ['mdy', /^mm?[./-]dd?[./-]yy/i],
  ['ymd', /^yy[./-]mm[./-]dd/i],
];

/**
 * Parses a time heading such as `Time (UTC)`, `Date (DD/MM/YYYY)`, `Evening time` or `Time 2`. Returns
 * undefined for any other heading.
 */
function timeHeading(
  outside: string,
  brackets: readonly string[],
): Omit<ColumnHeading, 'text' | 'name'> | undefined {
  const spaced = outside.replaceAll(/(\p{Ll})(\p{Lu})/gu, '$1 $2');
  const all = normalizeHeading(spaced.replace(ZONE_IN_NAME, ' ')).split(' ');
  const words = all.filter((word) => !isDayPart(word) && !/^\d$/.test(word)).join(' ');
  if (columnRoleFor(words) !== 'time') return undefined;
  const notes = brackets.flatMap((inner) => inner.split(',')).map((note) => note.trim());
  const named = [...notes, ...[spaced, ...notes].map((text) => ZONE_IN_NAME.exec(text)?.[0] ?? '')];
  return {
    words,
    role: 'time',
    zone: named.map((text) => parseZoneName(text.replace(/^zulu$/i, 'Z'))).find((zone) => zone !== undefined),
    order: ORDERS.find(([, pattern]) => notes.some((note) => pattern.test(note)))?.[0],
    meridiem: parseMeridiem([outside, ...brackets].join(' ')),
  };
}

/**
 * Finds AM, PM or evening in a text. Returns undefined if the text names both halves of the day, or neither.
 */
export function parseMeridiem(text: string): Meridiem | undefined {
  const words = normalizeHeading(text.replaceAll(/\b([ap])\.\s?m\b/gi, '$1m')).split(' ');
  const isAm = words.some((word) => /^(?:am|上午|午前|오전)$/.test(word));
  const isPm = words.some((word) => /^(?:pm|下午|午後|오후)$/.test(word));
  // The German "am" of "am Abend" and "am Mittag" is not AM.
  if (isAm && words.some((word) => word === 'abend' || word.endsWith('mittag'))) return undefined;
  if (isAm !== isPm) return isAm ? 'am' : 'pm';
  return words.some(isEvening) ? 'evening' : undefined;
}

/**
 * Whether a table's name marks it as goals or examples: "Goals" and "Example 1", but not "Weight and goal".
 */
export function isPlanned(name: string): boolean {
  const words = normalizeHeading(name).split(' ');
  return words.some(isPlannedWord) && words.every((word) => isPlannedWord(word) || isNeutralWord(word));
}
