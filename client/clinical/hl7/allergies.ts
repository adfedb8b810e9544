/**
 * Converts the AL1 segments of an ADT message (v2.5.1, chapter 3). A message only adds or updates allergies: many senders
 * leave AL1 out of some events, so a missing segment does not say that an allergy has ended.
 */
import { lookupOwn, objectsOf, type JsonObject } from '../resource.ts';
import type { ChartDraft } from './chart-draft.ts';
import { compact, concept, conceptText, derivedId, TERMINOLOGY } from './datatypes.ts';
import { Hl7Error } from './hl7-error.ts';
import { HL7_SYSTEM } from './names.ts';
import type { Field, Segment } from './segments.ts';

/** The extension with a digest of what the sender last said about an allergy. */
const SENT_URL = `${HL7_SYSTEM}:sent`;
const ALLERGY_SEGMENTS_MAX = 200;
/** HL7 table 0127. */
const CATEGORIES = {
  DA: 'medication',
  FA: 'food',
  EA: 'environment',
  AA: 'environment',
  PA: 'environment',
  LA: 'environment',
};
/** HL7 table 0128. */
const SEVERITIES = { SV: 'severe', MO: 'moderate', MI: 'mild' };
const UNKNOWN_REACTION = {
  coding: [{ system: `${TERMINOLOGY}/v3-NullFlavor`, code: 'UNK', display: 'unknown' }],
};

export const namesAllergen = (segment: Segment): boolean =>
  segment.name === 'AL1' && conceptText(segment.field(3)) !== '';

/** The elements of each AllergyIntolerance, under a key that is the same in all of a sender's messages. @throws Hl7Error */
export function readAllergies(segments: readonly Segment[], facility: string): Record<string, JsonObject> {
  const named = segments.filter(namesAllergen);
  if (named.length > ALLERGY_SEGMENTS_MAX)
    throw new Hl7Error('too-large', `a patient has more than ${ALLERGY_SEGMENTS_MAX} AL1 segments`);
  // Senders repeat the segment for each reaction, and use one code for all allergens that were typed as text.
  const groups = Map.groupBy(named, (al1) =>
    derivedId(facility, al1.at(3).toUpperCase(), conceptText(al1.field(3)).toUpperCase()),
  );
  return Object.fromEntries(
    [...groups].map(([key, group]) => {
      const [first] = group;
      const reaction = group.map(reactionOf);
      return [
        key,
        compact({
          code: first && allergenOf(first.field(3), facility),
          category: [...new Set(group.map((al1) => lookupOwn(CATEGORIES, al1.at(2).toUpperCase())))],
          criticality: reaction.some(({ severity }) => severity === 'severe') ? 'high' : undefined,
          reaction,
        }),
      ];
    }),
  );
}

/** Senders put plain text, such as `LATEX` or `NKA`, where the code belongs. */
function allergenOf(field: Field, facility: string): JsonObject {
  const text = conceptText(field);
  return text === field.at(1) && !/\d/.test(text) ? { text } : concept(field, facility);
}

function reactionOf(al1: Segment): JsonObject {
  const grade = conceptText(al1.field(4));
  const severity =
    lookupOwn(SEVERITIES, al1.at(4).toUpperCase()) ??
    Object.values(SEVERITIES).find((word) => word === grade.toLowerCase());
  // A sender's own grade, such as "life-threatening", is kept as text.
  const description = severity !== undefined || /^U(?:NK(?:NOWN)?)?$/i.test(al1.at(4)) ? '' : grade;
  const signs = al1
    .repetitions(5)
    .map(conceptText)
    .filter(Boolean)
    .map((text) => ({ text }));
  if (signs.length === 0 && severity === undefined && description === '') return {};
  return { manifestation: signs.length > 0 ? signs : [UNKNOWN_REACTION], severity, description };
}

/** Every ADT message repeats the list, so only a new reaction overrides what a clinician has edited or ruled out. */
export function applyAllergy(draft: ChartDraft, key: string, elements: JsonObject, recorded: string): void {
  const id = derivedId(draft.subject, key);
  const stored = draft.get(`AllergyIntolerance/${id}`);
  const sent = { url: SENT_URL, valueString: derivedId(elements) };
  const extensions = objectsOf(stored?.['extension']);
  const isRepeat = extensions.some(({ valueString }) => valueString === sent.valueString);
  if (stored !== undefined && (isRepeat || elements['reaction'] === undefined)) return;
  draft.put({
    resourceType: 'AllergyIntolerance',
    id,
    patient: { reference: draft.subject },
    recordedDate: recorded,
    ...stored,
    ...elements,
    extension: [...extensions.filter(({ url }) => url !== SENT_URL), sent],
    clinicalStatus: { coding: [{ system: `${TERMINOLOGY}/allergyintolerance-clinical`, code: 'active' }] },
    verificationStatus: undefined,
  });
}
