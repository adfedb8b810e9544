import { DAY_MS } from '#base';
import { at, lookupOwn, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { conceptCodes, firstConceptCode, nonEmptyText } from './codeable-concept.ts';
import { dayOn, hasPassed, isAhead, type Clock } from './clock.ts';
import { fhirDateEndMs, fhirDateStartMs } from './date.ts';
import type { DisplayMessageKey } from '../wording/english.ts';
import { joinPhrases, keyedPhrase, type Phrase } from '../wording/phrase.ts';

/** Name uses in order of preference, current names before former ones (HumanName.use is a modifier). */
const USES = ['official', 'usual', 'nickname', 'temp', 'anonymous', 'maiden', 'old'];

/** Joins name parts. In DSTU2, the family name is a list as well as the given name. */
const nameParts = (parts: unknown): string =>
  [parts]
    .flat()
    .flatMap((part) => nonEmptyText(part) ?? [])
    .join(' ');

/**
 * Formats a name as `MAIER, Eva`. The family name comes first and in capitals, so that it is not mistaken for
 * the given name.
 */
function humanName(name: JsonObject): string {
  const family = nameParts(name['family']).toLocaleUpperCase('en');
  const parts = [family, nameParts(name['given'])].filter((part) => part !== '');
  const [full, text] = [parts.join(', '), nonEmptyText(name['text']) ?? ''];
  const isTextFuller = text.length > full.length && text.toUpperCase().includes(full.toUpperCase());
  return parts.length < 2 && isTextFuller ? text : full;
}

export const currentNameOf = (person: JsonObject, clock: Clock): string =>
  humanName(currentName(person, clock) ?? {});

/** The current name: official is preferred, then usual. Expired names come last. */
export function currentName(person: JsonObject, clock: Clock): JsonObject | undefined {
  const rank = (name: JsonObject): number => {
    const place = USES.indexOf(firstConceptCode(name['use']));
    const isExpired = hasPassed(textOf(at(name, 'period', 'end')), clock);
    return (place < 0 ? 1 : place) + (isExpired ? USES.length : 0);
  };
  const names = typeof person['name'] === 'string' ? [{ text: person['name'] }] : objectsOf(person['name']);
  return names.toSorted((a, b) => rank(a) - rank(b)).find((name) => humanName(name) !== '');
}

/** The contact details in use, followed by permanent ones that have not begun. */
function inUse(elements: unknown, clock: Clock = { nowMs: Date.now() }): JsonObject[] {
  const isFuture = (one: JsonObject): boolean => isAhead(textOf(at(one, 'period', 'start')), clock);
  return objectsOf(elements)
    .filter((one) => {
      const end = textOf(at(one, 'period', 'end'));
      return one['use'] !== 'old' && (end === undefined || (isAhead(end, clock) && !isFuture(one)));
    })
    .toSorted((a, b) => Number(isFuture(a)) - Number(isFuture(b)));
}

/** The current telephone numbers, or else the other ways to reach the person. */
export function contactPointsOf(person: JsonObject, clock?: Clock): JsonObject[] {
  const all = inUse(person['telecom'], clock).filter(({ value }) => nonEmptyText(value));
  const phones = all.filter(({ system }) => system === 'phone');
  return phones.length > 0 ? phones : all;
}

/** The current address on one line; '' if there is none. */
export function addressOf(person: JsonObject, clock?: Clock): string {
  const all = inUse(person['address'], clock);
  const { text, line, city, state, postalCode, country } =
    all.find(({ use }) => use === 'home') ?? all[0] ?? {};
  const parts = [line, city, state, postalCode, country].flat().flatMap((part) => nonEmptyText(part) ?? []);
  return nonEmptyText(text) ?? parts.join(', ');
}

/** The institution's number for the patient, preferring identifiers of type MR or PI. */
export function medicalRecordNumber(person: JsonObject): string | undefined {
  const number = shownIdentifier(person);
  return number && !isSocialSecurityNumber(number) ? nonEmptyText(number['value']) : undefined;
}

const isRecordNumber = ({ type }: JsonObject): boolean =>
  conceptCodes(type).some((code) => /^(MR|PI)$/.test(code));

const isSocialSecurityNumber = ({ type, system }: JsonObject): boolean =>
  system === 'http://hl7.org/fhir/sid/us-ssn' || conceptCodes(type).some((code) => /^S[SB]$/.test(code));

function shownIdentifier(person: JsonObject): JsonObject | undefined {
  const numbers = objectsOf(person['identifier']).filter(
    ({ use, value }) => firstConceptCode(use) !== 'old' && nonEmptyText(value) !== undefined,
  );
  return numbers.find(isRecordNumber) ?? numbers.find((one) => !isSocialSecurityNumber(one)) ?? numbers[0];
}

/** The patient's number, under the name of its type if it is no record number. */
function numberPhrase(person: JsonObject): Phrase {
  const identifier = shownIdentifier(person) ?? {};
  const number = nonEmptyText(identifier['value']);
  if (number === undefined || TECHNICAL.test(number)) return '';
  if (isRecordNumber(identifier)) return keyedPhrase('number', { number });
  if (isSocialSecurityNumber(identifier)) return keyedPhrase('social-security-number', { number });
  const type = nonEmptyText(at(identifier, 'type', 'text') ?? at(identifier, 'type', 'coding', 'display'));
  return type === undefined ? keyedPhrase('number', { number }) : [type, ' ', number];
}

export interface Age {
  readonly unit: 'd' | 'wk' | 'mo' | 'a';
  readonly count: number;
  /** Age in fractional years, for age-dependent limits. */
  readonly years: number;
}

/**
 * The age at a given time: in days up to four weeks, in weeks up to three months, and in months up to two
 * years.
 */
export function ageOf(birthDate: unknown, atMs: number): Age | undefined {
  const written = textOf(birthDate);
  const bornMs = fhirDateStartMs(written);
  if (written === undefined || bornMs === undefined || atMs < bornMs) return undefined;
  const [born, now] = [new Date(bornMs), new Date(atMs)];
  const isBefore = now.getUTCDate() < born.getUTCDate();
  const months =
    (now.getUTCFullYear() - born.getUTCFullYear()) * 12 +
    now.getUTCMonth() -
    born.getUTCMonth() -
    (isBefore ? 1 : 0);
  const days = Math.floor((atMs - bornMs) / DAY_MS);
  const years = days / 365.2425;
  if (written.length < 10) return { unit: 'a', count: Math.floor(months / 12), years };
  if (days < 28) return { unit: 'd', count: days, years };
  if (months < 3) return { unit: 'wk', count: Math.floor(days / 7), years };
  return months < 24
    ? { unit: 'mo', count: months, years }
    : { unit: 'a', count: Math.floor(months / 12), years };
}

/**
 * The age in years. A date of birth has no time zone, so a newborn's first values can appear to precede the
 * birth; they must not be checked against adult limits.
 */
export const ageInYears = (birthDate: unknown, atMs: number): number | undefined =>
  ageOf(birthDate, Math.max(atMs, fhirDateStartMs(textOf(birthDate)) ?? atMs))?.years;

export const ageText = ({ unit, count }: Age): Phrase =>
  keyedPhrase(`length.${unit}` as DisplayMessageKey, { count });

/** Returns null if the record does not report a death. */
export function deathOf(person: JsonObject): { date: string | null } | null {
  const date = nonEmptyText(person['deceasedDateTime']);
  if (date !== undefined) return { date };
  return person['deceasedBoolean'] === true || firstConceptCode(person['deceasedBoolean']) === 'true'
    ? { date: null }
    : null;
}

export function sexText(person: JsonObject): Phrase {
  const code = firstConceptCode(person['gender']).toLowerCase();
  const words: Readonly<Record<string, DisplayMessageKey>> = {
    male: 'male',
    m: 'male',
    female: 'female',
    f: 'female',
    other: 'other-sex',
  };
  const word = lookupOwn(words, code);
  return word === undefined ? '' : keyedPhrase(word);
}

/** Notes that the patient record was replaced by another or is inactive. */
function stateOf(person: JsonObject): Phrase {
  if (objectsOf(person['link']).some(({ type }) => firstConceptCode(type) === 'replaced-by'))
    return keyedPhrase('replaced-record');
  return person['active'] === false ? keyedPhrase('inactive-record') : '';
}

/** Machine-generated identifiers, which do not help a reader to tell patients apart. */
const TECHNICAL = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

/** Phrases for sex, date of birth with age, death and record number. */
export function demographicPhrases(person: JsonObject, clock: Clock): Phrase[] {
  const death = deathOf(person);
  const born = nonEmptyText(person['birthDate']);
  const until = death === null ? new Date(clock.nowMs).toISOString() : death.date;
  const untilMs = fhirDateStartMs(until && dayOn(until, clock));
  const age = untilMs === undefined ? undefined : ageOf(born && dayOn(born, clock), untilMs);
  // Some systems export an empty date as their epoch, such as 30 December 1899.
  const isBeforeBirth = (fhirDateEndMs(death?.date ?? '') ?? Infinity) < (fhirDateStartMs(born) ?? -Infinity);
  const died =
    death === null
      ? ''
      : death.date === null
        ? keyedPhrase('died')
        : keyedPhrase(isBeforeBirth ? 'died-before-birth' : 'died-on', { date: { date: death.date } });
  return [
    sexText(person),
    born === undefined
      ? ''
      : joinPhrases(
          [keyedPhrase('born', { date: { date: born } }), age === undefined ? '' : ['(', ageText(age), ')']],
          ' ',
        ),
    died,
    numberPhrase(person),
    stateOf(person),
  ].filter((part) => part !== '');
}
