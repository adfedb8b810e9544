/** Recognises entries that state an absence, such as "no known allergies". */
import { codingsOf, lookupOwn, objectsOf, resourceTypeOf, type JsonObject } from '../resource.ts';
import { absenceCodesOf, BARE_NONE, ONE_DENIED, WRITTEN_ABSENCES } from '../codes/absence-codes.ts';
import { conceptName, stripSemanticTag } from '../datatypes/codeable-concept.ts';
import { ENGLISH_DISPLAY_MESSAGES, type DisplayMessageKey } from '../wording/english.ts';
import { isEmptyPhrase, keyedPhrase, renderPhrase, type Phrase } from '../wording/phrase.ts';
import { codedAllergens } from './allergy-match.ts';
import { codedStatus } from './status.ts';

type Section = 'allergies' | 'conditions' | 'drugs' | 'devices' | 'immunizations' | 'procedures';

/**
 * A statement that a whole section is empty, or that there is no information about it. `isWhole` is false for
 * a partial statement such as "no known food allergy", which says nothing about drugs.
 */
export interface AbsenceStatement {
  readonly kind: 'none' | 'no-information';
  /**
   * The section that the statement refers to. A problem list, for example, may contain "no known allergies".
   */
  readonly section: Section;
  readonly isWhole: boolean;
  readonly text: Phrase;
}

const none = (section: Section, word: DisplayMessageKey, isWhole = true): AbsenceStatement => ({
  kind: 'none',
  section,
  isWhole,
  text: keyedPhrase(word),
});
const unknown = (section: Section, word: DisplayMessageKey): AbsenceStatement => ({
  ...none(section, word),
  kind: 'no-information',
});

/** IPS absent and unknown codes. */
const ABSENT: Readonly<Record<string, AbsenceStatement>> = {
  'no-allergy-info': unknown('allergies', 'no-information-allergy'),
  'no-known-allergies': none('allergies', 'none-known-allergy'),
  'no-known-medication-allergies': none('allergies', 'none-known-drug-allergy', false),
  'no-known-environmental-allergies': none('allergies', 'none-known-environment-allergy', false),
  'no-known-food-allergies': none('allergies', 'none-known-food-allergy', false),
  'no-device-info': unknown('devices', 'no-information-device'),
  'no-known-devices': none('devices', 'none-known-device'),
  'no-immunization-info': unknown('immunizations', 'no-information-immunization'),
  'no-known-immunizations': none('immunizations', 'none-known-immunization'),
  'no-medication-info': unknown('drugs', 'no-information-drug'),
  'no-known-medications': none('drugs', 'none-known-drug'),
  'no-problem-info': unknown('conditions', 'no-information-condition'),
  'no-known-problems': none('conditions', 'none-known-condition'),
  'no-procedure-info': unknown('procedures', 'no-information-procedure'),
  'no-known-procedures': none('procedures', 'none-known-procedure'),
};

/** The statements by their English names, which sources also send without the code. */
const BY_NAME = new Map(
  Object.values(ABSENT).map((one) => [renderPhrase(one.text, ENGLISH_DISPLAY_MESSAGES), one]),
);

/** The "none known" statement for a whole section. */
export const noneKnownIn = (section: string): AbsenceStatement | undefined =>
  Object.values(ABSENT).find((one) => one.section === section && one.kind === 'none' && one.isWhole);

/** Phrases that mean that allergies were not asked about. */
const UNASKED =
  /^(not (on file|recorded|asked|assessed)|no allerg\w+ (information|on file|recorded)|unknown|unable to (assess|obtain)|nicht (erfragt|erhoben)|unbekannt|inconnu|(allergies? )?non (renseign|recherch)\S*|desconocid[oa]|onbekend)$/i;

/** Maximum length of an absence statement. A longer text is assumed to say more than "none". */
const ABSENCE_LENGTH_MAX = 80;

/** Parses a text that consists only of an absence statement. `section` is where the text was found. */
export function writtenAbsence(written: string, section: string): AbsenceStatement | undefined {
  if (written.length > ABSENCE_LENGTH_MAX) return undefined;
  const text = written.trim().replace(/\.$/, '');
  if (BY_NAME.has(text.toLowerCase())) return BY_NAME.get(text.toLowerCase());
  if (BARE_NONE.test(text)) return noneKnownIn(section);
  const [, code = ''] = WRITTEN_ABSENCES.find(([pattern]) => pattern.test(text)) ?? [];
  if (code !== '' || section !== 'allergies') return lookupOwn(ABSENT, code);
  if (UNASKED.test(text)) return ABSENT['no-allergy-info'];
  return ONE_DENIED.test(text) ? { kind: 'none', section, isWhole: false, text } : undefined;
}

const ENDED = ['refuted', 'inactive', 'resolved', 'stopped'];
const CONCEPTS = ['code', 'medicationCodeableConcept', 'vaccineCode', 'type'] as const;
/** The resource types whose free text can state an absence. */
const SECTIONS: Readonly<Record<string, Section | 'alerts'>> = {
  AllergyIntolerance: 'allergies',
  Condition: 'conditions',
  Flag: 'alerts',
  Medication: 'drugs',
};

const codedAbsence = (concept: unknown): AbsenceStatement | undefined =>
  absenceCodesOf(concept)
    .map((key) => lookupOwn(ABSENT, key))
    .find((absence) => absence !== undefined);

/** Whether an allergy names a reaction or its substance. Converters add reactions that only say "not applicable". */
const namesReaction = (allergy: JsonObject): boolean =>
  objectsOf(allergy['reaction'])
    .flatMap(({ manifestation, substance, description }) => [manifestation, substance, description].flat())
    .filter((one) => !codingsOf(one).some(({ system }) => /NullFlavor|absent/i.test(system)))
    .map((one) => conceptName(one, 'en'))
    .some(
      (name) =>
        !isEmptyPhrase(name) && (typeof name !== 'string' || writtenAbsence(name, 'allergies') === undefined),
    );

/** Whether a text such as "unknown" or "none" stands beside the code of a substance. */
const hidesAllergen = (concept: unknown, name: Phrase): boolean =>
  typeof name === 'string' &&
  [BARE_NONE, UNASKED].some((pattern) => pattern.test(name.replace(/\.$/, ''))) &&
  codedAllergens(concept, name).some((one) => writtenAbsence(one, 'allergies') === undefined);

/**
 * The absence that a resource states for its whole section; undefined for an ordinary entry, or if the
 * resource has other content too.
 */
export function absenceStatement(resource: JsonObject): AbsenceStatement | undefined {
  const type = resourceTypeOf(resource).replace(/^Medication.*/, 'Medication');
  const section = lookupOwn(SECTIONS, type);
  // "No known allergies" is not an absence if it was refuted or is no longer active.
  const states = section === undefined ? [] : ['verificationStatus', 'clinicalStatus', 'status'];
  if (states.some((one) => ENDED.includes(codedStatus(resource[one], ENDED, 'en').code))) return undefined;
  for (const member of CONCEPTS) {
    const concept = resource[member];
    const coded = codedAbsence(concept);
    if (coded === undefined && section === undefined) continue;
    const name = conceptName(concept, 'en');
    if (coded === undefined && section === 'allergies' && hidesAllergen(concept, name)) return undefined;
    const written =
      typeof name === 'string' ? writtenAbsence(name, coded?.section ?? section ?? '') : undefined;
    const isCodeAlone = coded !== undefined && (section === undefined || saysOnlyItsCode(concept));
    // If both the code and the text state an absence, the narrower one is used.
    const isCodeNarrower = coded !== undefined && (!coded.isWhole || coded.kind === 'no-information');
    const found =
      written === undefined ? (isCodeAlone ? coded : undefined) : isCodeNarrower ? coded : written;
    // A high risk from an unknown substance is an allergy all the same.
    if (!coded && found?.kind === 'no-information' && resource['criticality'] === 'high') return undefined;
    if (found !== undefined) return namesReaction(resource) ? undefined : found;
  }
  return undefined;
}

/** Whether an entry is coded as "no information", whatever its text says. */
export const isCodedUnknown = (resource: JsonObject): boolean =>
  CONCEPTS.some((member) => codedAbsence(resource[member])?.kind === 'no-information') &&
  !namesReaction(resource);

/** Whether a concept's text is missing, or only repeats a code or its display. */
function saysOnlyItsCode(concept: unknown): boolean {
  const plain = (text: string): string => stripSemanticTag(text.trim()).toLowerCase();
  const text = objectsOf(concept)[0]?.['text'];
  return (
    typeof text !== 'string' ||
    codingsOf(concept).some(({ code, display = code }) => [code, display].map(plain).includes(plain(text)))
  );
}
