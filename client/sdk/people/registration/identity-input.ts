import { identityInput } from '#crypto/identity';
import { ClientError } from '#node/api';
import { isYear } from './profile.ts';
import { TRANSLITERATIONS } from './transliterations.ts';

/** The details of an identity document. They leave the client only in blinded form. */
export interface Identity {
  readonly familyName: string;
  readonly givenNames: string;
  /** `YYYY-MM-DD`, or `YYYY` if no more is known. A year matches only the same year given alone. */
  readonly birthDate: string;
  /** A number that the person keeps for life (insurance, national register), with its country (ISO 3166, 2 letters). */
  readonly number?: { readonly country: string; readonly value: string };
}

export type IdentityBasis = 'names' | 'number';

const NAME_LENGTH_MAX = 200;

/**
 * Normalises a name and splits it into words. Case, diacritics and punctuation are ignored, and the spelling
 * in a passport's machine-readable zone (ICAO 9303: Müller is MUELLER) matches the plain one (Muller). Some
 * different names collide, so a person must judge each match.
 */
export function nameWords(name: string): string[] {
  if (name.length > NAME_LENGTH_MAX) throw new ClientError('input-invalid', { what: 'name too long' });
  const folded = name
    .toLowerCase()
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .replaceAll(/[ßæœøđðþłı]/g, (letter) => TRANSLITERATIONS[letter] ?? letter)
    .replaceAll(/([aou])e/g, '$1')
    .replaceAll('aa', 'a')
    .replaceAll(/['’ʼ`.]/g, '');
  return folded.split(/[^\p{L}\p{N}]+/u).filter((word) => word !== '');
}

/** ICAO 9303's two-letter spellings that `nameWords` shortens. */
const EXPANSIONS: Readonly<Record<string, string>> = {
  ä: 'ae',
  ö: 'oe',
  ü: 'ue',
  ø: 'oe',
  æ: 'ae',
  œ: 'oe',
  å: 'aa',
};

/**
 * The names under which the same person may have been registered from another document, if they give another input.
 * `nameWords` drops only one letter of a pair, so it parts Rüegg from RUEEGG. It cannot change, because the ledger's
 * tags depend on it.
 */
export function otherSpelling(identity: Identity): Identity | undefined {
  const expand = (name: string): string =>
    name
      .toLowerCase()
      .normalize()
      .replaceAll(/[äöüøæœå]/g, (letter) => EXPANSIONS[letter] ?? letter)
      .slice(0, NAME_LENGTH_MAX);
  const shorten = (name: string): string => name.replaceAll(/([aou]e)e+|(aa)a+/gi, '$1$2');
  const { birthDate } = identity;
  const own = namesOf(identity).join(' ');
  return [expand, shorten]
    .map((respell) => ({
      familyName: respell(identity.familyName),
      givenNames: respell(identity.givenNames),
      birthDate,
    }))
    .find((other) => namesOf(other).join(' ') !== own);
}

const namesOf = ({ familyName, givenNames }: Identity): [family: string, given: string] => [
  nameWords(familyName).join(''),
  nameWords(givenNames)[0] ?? '',
];

/**
 * The 32-byte inputs of the oblivious PRF. One combines the whole family name, the first given name and the
 * date of birth, because further given names are often omitted. The other is the identity number, if there is
 * one.
 *
 * @throws ClientError `input-invalid`
 */
export function identityInputs(identity: Identity): { basis: IdentityBasis; input: Uint8Array }[] {
  const [family, given] = namesOf(identity);
  if (family === '' || given === '') throw new ClientError('input-invalid', { what: 'name' });
  const { birthDate, number } = identity;
  const day = new Date(`${birthDate}T00:00:00Z`);
  const isDay = /^\d{4}-\d\d-\d\d$/.test(birthDate) && !Number.isNaN(day.getTime());
  if (!isYear(birthDate) && (!isDay || day.toISOString().slice(0, 10) !== birthDate))
    throw new ClientError('input-invalid', { what: 'date of birth' });
  const names = { basis: 'names' as const, input: identityInput('names', family, given, birthDate) };
  if (number === undefined) return [names];
  const country = number.country.toUpperCase();
  const value = number.value.toUpperCase().replaceAll(/[^A-Z0-9]/g, '');
  if (!/^[A-Z]{2}$/.test(country) || value.length < 4 || value.length > 40)
    throw new ClientError('input-invalid', { what: 'number' });
  return [names, { basis: 'number', input: identityInput('number', country, value) }];
}
