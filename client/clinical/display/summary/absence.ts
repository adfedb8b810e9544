/** Recognises entries that state an absence, such as "no known allergies". */
import { codingsOf, resourceTypeOf, type JsonObject } from '../../resource.ts';
import { conceptName, firstConceptCode } from '../datatypes/codeable-concept.ts';
import { isEmptyPhrase, keyedPhrase, type Phrase } from '../phrase.ts';

/**
 * A resource that is no entry but a word about a whole section: that there is nothing, or that nobody knows.
 * `isWhole` is false for "no known food allergy", which says nothing about drugs.
 */
export interface AbsenceStatement {
  readonly kind: 'none' | 'no-information';
  readonly isWhole: boolean;
  readonly text: Phrase;
}

const none = (text: Phrase, isWhole = true): AbsenceStatement => ({ kind: 'none', isWhole, text });
const unknown = (text: Phrase): AbsenceStatement => ({ kind: 'no-information', isWhole: true, text });

const IPS = 'http://hl7.org/fhir/uv/ips/CodeSystem/absent-unknown-uv-ips';

/** IPS absent and unknown codes. */
const ABSENT: Readonly<Record<string, AbsenceStatement>> = {
  'no-allergy-info': unknown(keyedPhrase('no-information-allergy')),
  'no-known-allergies': none(keyedPhrase('none-known-allergy')),
  'no-known-medication-allergies': none(keyedPhrase('none-known-drug-allergy'), false),
  'no-known-environmental-allergies': none(keyedPhrase('none-known-environment-allergy'), false),
  'no-known-food-allergies': none(keyedPhrase('none-known-food-allergy'), false),
  'no-device-info': unknown(keyedPhrase('no-information-device')),
  'no-known-devices': none(keyedPhrase('none-known-device')),
  'no-immunization-info': unknown(keyedPhrase('no-information-immunization')),
  'no-known-immunizations': none(keyedPhrase('none-known-immunization')),
  'no-medication-info': unknown(keyedPhrase('no-information-drug')),
  'no-known-medications': none(keyedPhrase('none-known-drug')),
  'no-problem-info': unknown(keyedPhrase('no-information-condition')),
  'no-known-problems': none(keyedPhrase('none-known-condition')),
  'no-procedure-info': unknown(keyedPhrase('no-information-procedure')),
  'no-known-procedures': none(keyedPhrase('none-known-procedure')),
};

/** SNOMED CT situations with the same meaning. */
const SNOMED: Readonly<Record<string, keyof typeof ABSENT>> = {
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

/** What people type in place of a code, by type. Only when it is all that they typed. */
const WRITTEN: readonly (readonly [type: string, pattern: RegExp, code: string])[] = [
  [
    'AllergyIntolerance',
    /^(no known (drug|medication|medicine) allerg\w*|no drug allerg\w*|nkda)\.?$/i,
    'no-known-medication-allergies',
  ],
  ['AllergyIntolerance', /^no known food allerg\w*\.?$/i, 'no-known-food-allergies'],
  [
    'AllergyIntolerance',
    /^(no (known )?(active )?allerg\w*( (?!to\b).*)?|nka|none( known)?|nil( known)?|no known|keine( bekannten)? allergien?( bekannt)?|(aucune|pas d.|absence d.) ?allergies?( connues?)?|sin alergias( conocidas)?|geen( bekende)? allergie[ën]*( bekend)?)\.?$/i,
    'no-known-allergies',
  ],
  [
    'Condition',
    /^(no known (problems?|conditions?|diagnos[ei]s)|no (current |active )?problems?.*|none( known)?|(aucun|pas d.) ?ant[ée]c[ée]dents?( (connu|notable|particulier)s?)?|keine vorerkrankung(en)?)\.?$/i,
    'no-known-problems',
  ],
  [
    'Medication',
    /^(no known medications?|no (current |regular )?(medications?|drugs)|none( known)?|(aucun|pas de) traitement( en cours)?|keine (dauer)?medikation)\.?$/i,
    'no-known-medications',
  ],
];

/** That nobody asked; with a reaction it is one to something unknown. */
const UNASKED =
  /^(not (on file|recorded|asked|assessed)|unknown|unable to (assess|obtain)|nicht (erfragt|erhoben)|unbekannt|inconnu|(allergies? )?non (renseign|recherch)\S*|desconocid[oa]|onbekend)\.?$/i;

const CONCEPTS = ['code', 'medicationCodeableConcept', 'vaccineCode', 'type'] as const;

/** What a resource says about its whole section; undefined for an ordinary entry. */
export function absenceStatement(resource: JsonObject): AbsenceStatement | undefined {
  // "No known allergies" that was refuted, or holds no more, says the opposite.
  const states = [resource['verificationStatus'], resource['clinicalStatus']].map(firstConceptCode);
  if (states.some((state) => /^(refuted|inactive|resolved)$/i.test(state))) return undefined;
  for (const member of CONCEPTS) {
    const concept = resource[member];
    for (const { system, code } of codingsOf(concept)) {
      const key =
        system === IPS || /absent-unknown/.test(system)
          ? code
          : system.endsWith('snomed.info/sct')
            ? SNOMED[code]
            : undefined;
      if (key !== undefined && Object.hasOwn(ABSENT, key)) return ABSENT[key];
    }
    const name = conceptName(concept, 'en');
    if (isEmptyPhrase(name) || typeof name !== 'string') continue;
    const type = resourceTypeOf(resource);
    const found = WRITTEN.find(([of, pattern]) => type.startsWith(of) && pattern.test(name));
    if (found !== undefined) return ABSENT[found[2]];
    if (type === 'AllergyIntolerance' && resource['reaction'] === undefined && UNASKED.test(name))
      return ABSENT['no-allergy-info'];
    // "No known latex allergy", "Pas d'allergie à la pénicilline" and their like: of one thing alone.
    if (
      type === 'AllergyIntolerance' &&
      /^(not?|keine?|aucune|pas d.|sin|geen)\b.*(all?erg|intol)/i.test(name)
    )
      return none(name, false);
  }
  return undefined;
}
