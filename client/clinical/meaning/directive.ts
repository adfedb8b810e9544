/**
 * Recognises advance directives and refusals of treatment. Structured data is checked first: a denying
 * Consent, `doNotPerform`, a code or a category. Free text can only add matches, and is given the least
 * weight in findings, which report past events.
 */
import { at, codingsOf, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { conceptCodes, conceptName } from '../datatypes/codeable-concept.ts';
import { isDoNotPerform } from './status.ts';

/** LOINC and SNOMED CT. */
export const DIRECTIVE_CODES: readonly string[] = [
  ...'42348-3 75320-2 81334-5 93037-0 304253006 439569004'.split(' '),
  // Orders on a form such as POLST: resuscitation, first treatment, other instructions, nutrition.
  ...'100822-6 100823-4 100824-2 100825-9'.split(' '),
  // Advance care plan.
  '736366004',
  // Dutch categories: advance directive, treatment directive.
  ...'11341000146107 11291000146105'.split(' '),
];
/** `DIRECTIVE_CODES` plus FHIR's consent and flag categories, ICD-10-CM's DNR and SNOMED CT's "for resuscitation". */
const CODES = [...DIRECTIVE_CODES, 'dnr', 'polst', 'advance-directive', 'z66', '304252001'];
/** FHIR's codes for a directive. Elsewhere they are other abbreviations, such as "adverse drug reaction". */
const CONSENT_CODES = ['hcd', 'acd', 'adr'];
/** Scopes and categories of consents about data or studies. */
const NOT_TREATMENT = ['patient-privacy', 'research', '57016-8', 'idscl', 'infa', 'npp'];
const PROVISION_DEPTH_MAX = 8;

export const DIRECTIVE_NAME =
  /advance (care |health ?care )?(directive|decision)|living will|\b[mp]olst\b|patientenverfügung|wilsverklaring|directives? anticip|(?<!(fasciae?|[ck]ond[iy]lom\w{1,3})[ -])\blata\b|limitation .*th[ée]rapeuti/i;
/** Matches wording that is clearly an instruction, as opposed to a report such as "not intubated". */
const INSTRUCTION =
  /\b(dna?r|dnacpr|full code|allow natural death|attempt (cpr|resuscitation))\b|\b(do[ -]not|don['’]t|not[ -]for|not to be)[ -](\w+[ -])?(cardio-?pulmonary )?(resuscitat|intubat|cpr\b)|\b(ne pas|nicht|niet|no) (r[ée]anim|intub)(er|ieren|eren|ar)\b/i;
const REFUSAL =
  /\b(no|keine?|geen|pas d.) ?(cpr|hlw|resuscitation|r[ée]animati|wiederbelebung|intubation)|(refus|declin)\w* (\w+ ){0,2}(transfusion|blood products)|transfusion (\w+ ){0,3}(refused|declined)/i;
const RESUSCITATION = /resuscit|r[ée]anim|\bcpr\b|\bhlw\b|wiederbelebung/i;
const NEGATION = /\b(not|no|nicht|kein\w*|niet|geen|pas|refus\w*)\b/i;
/**
 * Matches the name of a code status finding. Such a finding is a directive whatever its value, since "full
 * code" revokes an earlier directive.
 */
const CODE_STATUS = /\b(code|resuscitation|cpr) status\b|reanimationsstatus|reanimatie/i;
/** A code status as the name of an order. As a document, "DNI" is Spain's identity card. */
const STATUS_ORDER = /^(for (cpr|resuscitation)|dni|(code|resuscitation|cpr) status( ?[:-].*)?)$/i;
/** A whole description. A letter that only mentions a directive must not be shared with the problem list. */
const FORM_TITLE =
  /^(signed )?(dna?r|dnacpr|do not resuscitate|[mp]olst|living will|advance (directive|decision)|patientenverfügung)( form| order)?[\d ,./()-]*$/i;

export const isCoded = (concept: unknown, codes: readonly string[]): boolean =>
  conceptCodes(concept).some((code) => codes.includes(code.toLowerCase()));

const hasDirectiveCode = (concepts: unknown): boolean =>
  isCoded(concepts, CODES) ||
  codingsOf(concepts).some(
    ({ system, code }) => /consent/i.test(system) && CONSENT_CODES.includes(code.toLowerCase()),
  );

const namesOf = (concepts: readonly unknown[]): string[] =>
  concepts
    .flat()
    .map((concept) => conceptName(concept, 'en'))
    .filter((name) => typeof name === 'string');

export const isNamed = (concepts: readonly unknown[], ...patterns: readonly RegExp[]): boolean =>
  namesOf(concepts).some((name) => patterns.some((pattern) => pattern.test(name)));

/**
 * In resource types that always state a wish or a warning, any negated mention of resuscitation is a
 * directive.
 */
const statesWish = (concepts: readonly unknown[]): boolean =>
  isNamed(concepts, DIRECTIVE_NAME, INSTRUCTION, REFUSAL) ||
  namesOf(concepts).some((name) => RESUSCITATION.test(name) && NEGATION.test(name));

/** `except` is STU3's name for a provision. */
const denies = (holder: JsonObject, depth = 0): boolean =>
  depth < PROVISION_DEPTH_MAX &&
  [...objectsOf(holder['provision']), ...objectsOf(holder['except'])].some(
    (provision) => isCoded(provision['type'], ['deny']) || denies(provision, depth + 1),
  );

function refusesTreatment(consent: JsonObject): boolean {
  const { scope, category, policyRule } = consent;
  if (isCoded(scope, ['treatment'])) return denies(consent) || isCoded(policyRule, ['optout']);
  return denies(consent) && !isCoded([scope, category].flat(), NOT_TREATMENT);
}

/** Whether a directive is about resuscitation, by its words or by the SNOMED CT and LOINC codes for that. */
export const mentionsResuscitation = (directive: Resource): boolean =>
  [
    RESUSCITATION,
    CODE_STATUS,
    /\b(dna?r|dnacpr|full code|z66|304252001|304253006|439569004|100822-6)\b/i,
  ].some((pattern) => pattern.test(JSON.stringify(directive)));

/** Maximum length of an answer. A longer text is a note, which must not be shared with the problem list. */
const ANSWER_LENGTH_MAX = 60;

/** Whether an answer begins with an instruction. Laboratories also write "DNR", so that needs a fitting question. */
function isWrittenInstruction({ code, valueString }: Resource): boolean {
  const answer = textOf(valueString)?.trim() ?? '';
  if (answer.length > ANSWER_LENGTH_MAX || answer.search(INSTRUCTION) !== 0) return false;
  return !/^dnr(?!\W+dni)/i.test(answer) || isNamed([code], RESUSCITATION, /\b(goal|ceiling)s? of care/i);
}

export function isDirective(resource: Resource): boolean {
  const { code, category, type, scope, provision, valueCodeableConcept } = resource;
  switch (resource.resourceType) {
    case 'Consent':
      return (
        refusesTreatment(resource) ||
        isCoded([scope, category].flat(), [...CODES, ...CONSENT_CODES]) ||
        statesWish([category, at(provision, 'code')])
      );
    case 'ServiceRequest':
    case 'Flag':
      if (isNamed([code], STATUS_ORDER)) return true;
      return isDoNotPerform(resource) || hasDirectiveCode([code, category].flat()) || statesWish([code]);
    case 'DocumentReference':
      return (
        hasDirectiveCode([type, category].flat()) ||
        statesWish([type]) ||
        isNamed([resource['description']], FORM_TITLE)
      );
    case 'CarePlan':
      return (
        hasDirectiveCode(category) ||
        isNamed([category, resource['title'], resource['description']], DIRECTIVE_NAME, INSTRUCTION)
      );
    case 'Condition':
      return hasDirectiveCode(code) || isNamed([code], DIRECTIVE_NAME, INSTRUCTION, REFUSAL);
    case 'Observation': {
      if (isWrittenInstruction(resource)) return true;
      // As the result of a test, "DNR" means "do not report".
      const isTest =
        (resource['specimen'] ?? resource['referenceRange']) !== undefined && !isNamed([code], RESUSCITATION);
      const said =
        isTest && isNamed([valueCodeableConcept], /^(dnr|do not report)$/i)
          ? [code]
          : [code, valueCodeableConcept];
      return (
        hasDirectiveCode(said) || isNamed([code], CODE_STATUS) || isNamed(said, DIRECTIVE_NAME, INSTRUCTION)
      );
    }
    default:
      return false;
  }
}
