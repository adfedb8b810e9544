import { codingsOf, lookupOwn } from '../resource.ts';

/** SNOMED CT situations with the meaning of an IPS code. */
const SNOMED: Readonly<Record<string, string>> = {
  '716186003': 'no-known-allergies',
  '160244002': 'no-known-allergies',
  '409137002': 'no-known-medication-allergies',
  '429625007': 'no-known-food-allergies',
  '428607008': 'no-known-environmental-allergies',
  '160245001': 'no-known-problems',
  '787481004': 'no-known-medications',
  '787480003': 'no-known-procedures',
  '787482006': 'no-known-immunizations',
  '787483001': 'no-known-devices',
};

/** The IPS absent and unknown codes that a concept has or implies. */
export const absenceCodesOf = (concept: unknown): string[] =>
  codingsOf(concept).flatMap(({ system, code }) => {
    if (/absent-unknown/.test(system)) return code;
    return /(snomed\.info\/sct|113883\.6\.96)$/.test(system) ? (lookupOwn(SNOMED, code) ?? []) : [];
  });

/**
 * Free-text forms of the absence codes. Each pattern must match the whole text, because trailing words could
 * reverse the meaning.
 */
export const WRITTEN_ABSENCES: readonly (readonly [pattern: RegExp, code: string])[] = [
  [/^(no (known )?(drug|medication|medicine) allerg(y|ies)|nkda)$/i, 'no-known-medication-allergies'],
  [/^no known food allerg(y|ies)$/i, 'no-known-food-allergies'],
  [
    /^(no (known )?(active )?allerg(y|ies)( (known|reported|(and|or) (intolerances?|adverse reactions?)))?|nka|keine( bekannten)? allergien?( bekannt)?|(aucune|pas d.|absence d.) ?allergies?( connues?)?|sin alergias( conocidas)?|geen( bekende)? allergie[ën]*( bekend)?)$/i,
    'no-known-allergies',
  ],
  [
    /^(no known (problems?|conditions?|diagnos[ei]s)|no (known )?(current |active )?problems?( or disability)?|(aucun|pas d.) ?ant[ée]c[ée]dents?( (connu|notable|particulier)s?)?|keine vorerkrankung(en)?)$/i,
    'no-known-problems',
  ],
  [
    /^(no (known )?(current |regular )?(medications?|medicines|drugs)|(aucun|pas de) traitement( en cours)?|keine (dauer)?medikation)$/i,
    'no-known-medications',
  ],
];
/** Matches a bare "none" that does not name its section. */
export const BARE_NONE = /^(none( known)?|nil( known)?|no known)$/i;

/**
 * Matches the denial of a single allergy, such as "No known latex allergy" or "Pas d'allergie à la
 * pénicilline". The denial must be a word of its own, unlike in "Novocaine allergy".
 */
export const ONE_DENIED =
  /^((not?|keine?|aucune|sin|geen) |pas d. ?)(known )?([\p{L}-]+ ?)?(all?erg|intol)\p{L}*( (to|à la|au|aux|à|a|gegen|auf|voor) [\p{L}-]+)?$/iu;

/** Whether a whole text says that there is nothing to report. */
export const isWrittenAbsence = (text: string): boolean =>
  [BARE_NONE, ONE_DENIED, /^no known \w+$/i, ...WRITTEN_ABSENCES.map(([pattern]) => pattern)].some(
    (pattern) => pattern.test(text.trim().replace(/\.$/, '')),
  );
