/**
 * Recognises the answers with which a later observation may replace an earlier one: a code status, a pregnancy status, or
 * a plain yes or no. Only a whole answer counts, because any further word may qualify it.
 */
import { conceptCodes, conceptName, stripSemanticTag } from '../datatypes/codeable-concept.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { mentionsResuscitation } from './directive.ts';
import type { KeyInformationSectionId } from './sections.ts';

/** Only an answer of the same kind replaces another. */
type AnswerKind = 'status' | 'yes-no' | 'figure';

interface Answers {
  /** SNOMED CT and LOINC. */
  readonly codes: readonly string[];
  readonly words: RegExp;
}

const STATUSES: Readonly<Partial<Record<KeyInformationSectionId, Answers>>> = {
  directives: {
    codes: ['304252001', '304253006', '439569004'],
    words:
      /^(full (code|resuscitation)|(for|attempt|no) (cpr|resuscitation)|dna?r|dnacpr|dnr ?\/ ?dni|(do not|not for) (attempt )?(cpr|resuscitat(e|ion)))$/i,
  },
  pregnancy: {
    codes: ['77386006', '60001007', 'LA15173-0', 'LA26683-5'],
    words: /^((not )?pregnant|positive|negative)$/i,
  },
};
const YES_NO: Answers = { codes: ['373066001', '373067005', 'LA33-6', 'LA32-8'], words: /^(yes|no)$/i };

/** Undefined unless everything that the observation says is understood. */
export function answerKindOf(
  observation: Resource,
  section: KeyInformationSectionId,
): AnswerKind | undefined {
  const {
    resourceType,
    code,
    valueBoolean,
    valueString,
    valueCodeableConcept: answer = valueString,
  } = observation;
  const statuses = STATUSES[section];
  const saysMore =
    hasAny(observation, ['note', 'component', 'hasMember', 'dataAbsentReason']) ||
    at(observation, 'text', 'status') === 'additional';
  if (statuses === undefined || saysMore) return undefined;
  if (isAmong(answer, statuses)) return 'status';
  const isYesNo = typeof valueBoolean === 'boolean' || isAmong(answer, YES_NO);
  // One name such as "Advance directive" covers a proxy, a living will and each refusal.
  if (section === 'directives')
    return isYesNo && mentionsResuscitation({ resourceType, code }) ? 'yes-no' : undefined;
  if (isYesNo) return 'status';
  return hasAny(observation, ['valueDateTime', 'valueQuantity', 'valueInteger']) ? 'figure' : undefined;
}

const hasAny = (observation: JsonObject, members: readonly string[]): boolean =>
  members.some((member) => observation[member] !== undefined);

/** A known code does not vouch for its text or display, since either may add a condition in any language. */
function isAmong(answer: unknown, { codes, words }: Answers): boolean {
  const isPlain = (text: string): boolean => words.test(stripSemanticTag(text).trim().replace(/\.$/, ''));
  const own = conceptCodes(answer);
  const wordings = objectsOf(answer)
    .flatMap((concept) => [concept, ...objectsOf(concept['coding'])])
    .flatMap(({ text, display }) => textOf(text ?? display)?.trim() || [])
    .filter((text) => !own.includes(text));
  return (
    wordings.every(isPlain) &&
    (isPlain(textOf(conceptName(answer, 'en')) ?? '') || own.some((code) => codes.includes(code)))
  );
}
