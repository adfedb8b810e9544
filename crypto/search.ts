import { uint64, utf8 } from './bytes.ts';
import { SEARCH_TAG_BYTES } from './bounds.ts';
import { CryptoError } from './crypto-error.ts';
import { DOMAIN } from './domain-tags.ts';
import { prf } from './hash.ts';

export const KEYWORD_BYTES_MAX = 256;

/** Long names of code systems and their short prefixes; FHIR `system|code` becomes `prefix:code`. */
const CODE_SYSTEMS: readonly (readonly [system: string, prefix: string])[] = [
  ['http://loinc.org', 'loinc'],
  ['urn:oid:2.16.840.1.113883.6.1', 'loinc'],
  ['http://snomed.info/sct', 'snomed'],
  ['urn:oid:2.16.840.1.113883.6.96', 'snomed'],
  ['http://www.nlm.nih.gov/research/umls/rxnorm', 'rxnorm'],
  ['urn:oid:2.16.840.1.113883.6.88', 'rxnorm'],
  ['http://hl7.org/fhir/sid/icd-10-cm', 'icd-10-cm'],
  ['http://hl7.org/fhir/sid/icd-10', 'icd-10'],
  ['http://hl7.org/fhir/sid/cvx', 'cvx'],
  ['http://unitsofmeasure.org', 'ucum'],
];

/**
 * Every prefix is an alias of itself, so that the space is removed from `loinc: 4548-4` as it is from `ln:
 * 4548-4`.
 */
const PREFIX_ALIASES: readonly (readonly [alias: string, prefix: string])[] = [
  ...CODE_SYSTEMS.map(([, prefix]) => [prefix, prefix] as const),
  ['sct', 'snomed'],
  ['snomed-ct', 'snomed'],
  ['ln', 'loinc'],
  ['rxn', 'rxnorm'],
];

const PASSES_MAX = 8;

const RENAMED_PREFIXES = PREFIX_ALIASES.flatMap(([alias, prefix]) => (alias === prefix ? [] : alias));
/**
 * Matches keywords that `fold` would leave unchanged, which is most of them: printable ASCII without
 * capitals, spaces, `|` or a renamed prefix.
 */
const ALREADY_NORMAL = new RegExp(
  `^(?!(?:${RENAMED_PREFIXES.join('|')}):)[!-@[-{}~]{1,${KEYWORD_BYTES_MAX}}$`,
);

/**
 * The normal form of a keyword, used by both writers and searchers (SCHEME 6): NFKC, lower case with `ss` and
 * `σ` for `ß` and `ς`, no control or formatting characters, single spaces, and FHIR code systems as short
 * prefixes (`loinc:4548-4`). Idempotent. Throws CryptoError('input-invalid') if the result is empty or above
 * 256 bytes, or if it does not converge.
 */
export function normaliseKeyword(text: string): string {
  if (text.length > 16 * KEYWORD_BYTES_MAX) throw new CryptoError('input-invalid', 'keyword too long');
  let keyword = text.toWellFormed();
  if (ALREADY_NORMAL.test(keyword)) return keyword;
  let next = fold(keyword);
  // Removing a joiner lets NFKC compose the characters around it, so repeat until nothing changes.
  for (let pass = 1; next !== keyword; pass++) {
    if (pass > PASSES_MAX) throw new CryptoError('input-invalid', 'keyword has no form');
    [keyword, next] = [next, fold(next)];
  }
  if (keyword.length === 0) throw new CryptoError('input-invalid', 'keyword is empty');
  if (utf8(keyword).length > KEYWORD_BYTES_MAX) throw new CryptoError('input-invalid', 'keyword too long');
  return keyword;
}

/**
 * One normalisation pass. It also case-folds `ß` and `ς`, because lower-casing alone would keep `STRASSE` and
 * `Straße` distinct.
 */
function fold(text: string): string {
  const folded = text
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll('ß', 'ss')
    .replaceAll('ς', 'σ')
    .normalize('NFKC')
    .replace(/\p{Cf}/gu, '')
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim();
  for (const [system, prefix] of CODE_SYSTEMS) {
    if (folded.startsWith(`${system}|`)) return `${prefix}:${folded.slice(system.length + 1).trim()}`;
  }
  for (const [alias, prefix] of PREFIX_ALIASES) {
    if (folded.startsWith(`${alias}:`)) return `${prefix}:${folded.slice(alias.length + 1).trim()}`;
  }
  return folded;
}

/**
 * PRF(ix_m, keyword) of SCHEME 6: a 32-byte key from a 32-byte one. It normalises the keyword. Throws
 * CryptoError('input-invalid').
 */
export function keywordKey(ixLane: Uint8Array, keyword: string): Uint8Array {
  return prf(DOMAIN.keyword, ixLane, utf8(normaliseKeyword(keyword)));
}

/**
 * The 16-byte tag of the n-th record (n = 0, 1, 2, ...) with this keyword in this lane (SCHEME 6). Throws
 * CryptoError('input-invalid') unless n is a non-negative safe integer.
 */
export function searchTag(key: Uint8Array, n: number): Uint8Array {
  return prf(DOMAIN.searchTag, key, uint64(n)).slice(0, SEARCH_TAG_BYTES);
}
