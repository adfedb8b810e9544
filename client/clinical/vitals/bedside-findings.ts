/** The two observations of a ward round that are not numbers: consciousness, and whether the patient is given oxygen. */
import { conceptCodes, stripSemanticTag } from '../datatypes/codeable-concept.ts';
import { decimalOf } from '../datatypes/decimal.ts';
import { isPlaceholder } from '../datatypes/placeholder.ts';
import { at, objectsOf, textOf, unitOf, type JsonObject } from '../resource.ts';

/** The question, and then its answers, as SNOMED CT codes with their names. */
export const BEDSIDE_CODES = {
  consciousness: ['1104441000000107', 'Consciousness (ACVPU)'],
  alert: ['248234008', 'Alert'],
  confusion: ['130987000', 'New confusion'],
  voice: ['300202002', 'Responds to voice'],
  pain: ['450847001', 'Responds to pain'],
  unresponsive: ['422768004', 'Unresponsive'],
  therapy: ['57485005', 'Oxygen therapy'],
  air: ['722742002', 'Breathing room air'],
  oxygen: ['371825009', 'Patient on oxygen'],
} as const;

export const CONSCIOUSNESS_LEVELS = ['alert', 'confusion', 'voice', 'pain', 'unresponsive'] as const;
export type Consciousness = (typeof CONSCIOUSNESS_LEVELS)[number];
export type OxygenTherapy = 'air' | 'oxygen';

const CONSCIOUSNESS_CODES = new Set([BEDSIDE_CODES.consciousness[0], '67775-7', '80288-4']);
/** LOINC's answers, in the order of the levels. */
const LOINC_LEVELS = ['la9340-6', 'la6560-2', 'la17108-4', 'la17107-6', 'la9343-0'];
const LOINC_NAMES = ['alert', 'confused', 'verbal', 'painful', 'unresponsive'];
/** The whole answers that mean full consciousness. Any other words are urgent. */
const AWAKE =
  /^(?:a|(?:mentally |awake and )?alert(?:(?:,| and) (?:orient(?:at)?ed(?: ?x ?[34])?|not confused))?|awake|conscious)$/;
/** The whole answers that say nothing about it. */
const NO_ANSWER = /^(?:unknown|unable to assess|not assessed|asleep)$/;
const [OXYGEN_FLOW, OXYGEN_CONCENTRATION] = ['3151-8', '3150-0'];

/** The codes and names of an answer, in lower case. "U - Unresponsive" is both. */
const answersOf = ({ valueCodeableConcept: concept, valueString }: JsonObject): string[] =>
  [
    ...conceptCodes(concept),
    ...objectsOf(concept)
      .flatMap(({ coding }) => objectsOf(coding))
      .map(({ display }) => display),
    at(concept, 'text') ?? valueString,
  ].flatMap((one) =>
    stripSemanticTag(textOf(one) ?? '')
      .trim()
      .toLowerCase()
      .replace(/\.$/, '')
      .replace(/^(\w) ?\((.+)\)$|^(.+) \((\w)\)$/, '$1$4:$2$3')
      .split(/(?<=^\w)\s*[-–=:]\s*(?=[a-z]{4})/),
  );

const asksConsciousness = (part: JsonObject): boolean =>
  conceptCodes(part['code']).some((code) => CONSCIOUSNESS_CODES.has(code));

const consciousnessAnswers = (part: JsonObject): string[] => (asksConsciousness(part) ? answersOf(part) : []);

/** @param part an Observation or one of its components */
export function consciousnessIn(part: JsonObject): Consciousness | undefined {
  const answers = consciousnessAnswers(part);
  if (answers.length === 0) return undefined;
  const isLettered = !answers.some((answer) => answer === 'conscious' || NO_ANSWER.test(answer));
  return CONSCIOUSNESS_LEVELS.findLast((level, i) => {
    const [code, name] = BEDSIDE_CODES[level];
    const known = [code, name.toLowerCase(), LOINC_LEVELS[i], LOINC_NAMES[i], level];
    return answers.some((answer) => known.includes(answer) || (isLettered && answer === level[0]));
  });
}

/** An answer's words. A standard code for "alert" vouches for its names in any language, but not for another text. */
function consciousnessWords(part: JsonObject): string[] {
  const { valueCodeableConcept: concept } = part;
  const codes = conceptCodes(concept).map((code) => code.toLowerCase());
  const isCodedAlert = codes.some((code) => code === BEDSIDE_CODES.alert[0] || code === LOINC_LEVELS[0]);
  const names = isCodedAlert ? answersOf({ valueCodeableConcept: { coding: at(concept, 'coding') } }) : [];
  const words = consciousnessAnswers(part).filter(
    (answer) => /\p{L}{2}/u.test(answer) && !names.includes(answer) && !isPlaceholder(answer),
  );
  const texts = words.filter((answer) => !codes.includes(answer));
  // A local code may be a word, and all that there is.
  return texts.length > 0 ? texts : words.filter((answer) => !/\d/.test(answer));
}

export const hasReducedConsciousness = (part: JsonObject): boolean =>
  asksConsciousness(part) &&
  ((consciousnessIn(part) ?? 'alert') !== 'alert' ||
    consciousnessWords(part).some((answer) => !AWAKE.test(answer) && !NO_ANSWER.test(answer)));

/** Whether the question of consciousness has an answer that does not plainly say "alert", such as an unknown code. */
export const hasUnclearConsciousness = (part: JsonObject): boolean =>
  asksConsciousness(part) &&
  consciousnessIn(part) !== 'alert' &&
  !consciousnessAnswers(part).some((answer) => AWAKE.test(answer));

/** Reads a coded finding, a flow rate or an inspired concentration. */
export function oxygenTherapyIn(part: JsonObject): OxygenTherapy | undefined {
  const codes = conceptCodes(part['code']);
  const named = (some: readonly string[]) =>
    (['oxygen', 'air'] as const).find((one) => some.includes(BEDSIDE_CODES[one][0]));
  const answer = named(answersOf(part));
  if (answer !== undefined) return answer;
  const finding = named(codes);
  const asksForOxygen = finding === 'oxygen' || codes.includes(BEDSIDE_CODES.therapy[0]);
  if (asksForOxygen) {
    const said = [String(part['valueBoolean']), ...answersOf(part)];
    if (said.some((one) => /^(?:true|y|yes|373066001|(?:(?:patient )?on )?oxygen)$/.test(one)))
      return 'oxygen';
    if (said.some((one) => /^(?:false|no|373067005|(?:(?:breathing )?room )?air)$/.test(one))) return 'air';
  }
  const amount = decimalOf(at(part, 'valueQuantity', 'value'));
  if (amount !== undefined) {
    const isConcentration = codes.includes(OXYGEN_CONCENTRATION);
    const isFlow =
      (asksForOxygen || isConcentration) && /^l\/min$/i.test(unitOf(part['valueQuantity']) ?? '');
    if (isFlow || codes.includes(OXYGEN_FLOW) || finding === 'oxygen') return amount > 0 ? 'oxygen' : 'air';
    if (isConcentration) {
      const inAir = amount > 1 ? 21 : 0.21;
      const isAbove = at(part, 'valueQuantity', 'comparator') === '>' ? amount >= inAir : amount > inAir;
      return isAbove ? 'oxygen' : 'air';
    }
  }
  const hasOtherAnswer = Object.keys(part).some((name) => /^(value(?!Boolean)|dataAbsentReason)/.test(name));
  if (finding === undefined || hasOtherAnswer) return undefined;
  return (finding === 'oxygen') === (part['valueBoolean'] !== false) ? 'oxygen' : 'air';
}
