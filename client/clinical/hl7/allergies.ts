/**
 * Converts AL1 and IAM segments (v2.5.1, chapter 3). Many senders leave them out of some events, so a missing segment does
 * not say that an allergy has ended. Only IAM can say so, and only about an allergy that the same facility sent.
 */
import { at, lookupOwn, objectsOf, type JsonObject, type Resource } from '../resource.ts';
import { judgeArrival } from '../identity/source-version.ts';
import { isEqual, keyOf, type ChartDraft } from './chart-draft.ts';
import {
  commentOf,
  compact,
  concept,
  conceptText,
  derivedId,
  localSystem,
  TERMINOLOGY,
  withNotes,
} from './datatypes.ts';
import { Hl7Error } from './hl7-error.ts';
import { HL7_SYSTEM, isOriginal, originalBytes, originalText } from '../codes/hl7-names.ts';
import { decodeStored, type Field, type Segment } from './segments.ts';
import { senderOf } from './sender.ts';

/** The extension that holds a digest of the sender's last version of an allergy. */
const SENT_URL = `${HL7_SYSTEM}:sent`;
/** The digest value that marks a removed allergy. */
const ENDED = 'ended';
const ALLERGY_SEGMENTS_MAX = 200;
/** HL7 table 0127. */
const CATEGORIES = {
  DA: 'medication',
  FA: 'food',
  EA: 'environment',
  AA: 'environment',
  PA: 'environment',
  LA: 'environment',
  DRUG: 'medication',
  FOOD: 'food',
};
/** HL7 table 0128. */
const SEVERITIES = { SV: 'severe', MO: 'moderate', MI: 'mild' };
const UNKNOWN_REACTION = {
  coding: [{ system: `${TERMINOLOGY}/v3-NullFlavor`, code: 'UNK', display: 'unknown' }],
};

export const namesAllergen = (segment: Segment): boolean =>
  ['AL1', 'IAM'].includes(segment.name) && conceptText(segment.field(3)) !== '';

/**
 * Whether IAM-6 deletes the allergy, or IAM-17 marks it as inactive or erroneous (HL7 tables 0323 and 0438).
 */
const isEnded = (segment: Segment): boolean =>
  segment.name === 'IAM' &&
  (/^D(?:ELETED?)?$/i.test(segment.at(6)) ||
    /^(?:[IE]$|inactive|resolved|deleted|erroneous)/i.test(segment.at(17)));

const isAddition = (segment: Segment): boolean =>
  segment.name === 'IAM' && /^A(?:DD(?:ED)?)?$/i.test(segment.at(6));

/** A segment that only confirms its entry, without signs, does not restate it. */
const numberOf = (iam: Segment): JsonObject =>
  iam.at(7) === ''
    ? {}
    : { value: iam.at(7), isRestated: isAddition(iam) || conceptText(iam.field(5)) !== '' };

const statusConcept = (kind: 'clinical' | 'verification', code: string): JsonObject => ({
  coding: [{ system: `${TERMINOLOGY}/allergyintolerance-${kind}`, code }],
});

/** The elements of each AllergyIntolerance, under a key that is the same in all of a sender's messages. @throws Hl7Error */
export function readAllergies(segments: readonly Segment[], facility: string): Record<string, JsonObject> {
  const named = segments.filter(namesAllergen);
  if (named.length > ALLERGY_SEGMENTS_MAX)
    throw new Hl7Error('too-large', `a patient has more than ${ALLERGY_SEGMENTS_MAX} AL1 and IAM segments`);
  // Senders repeat the segment for each reaction, and use one code for all allergens that were typed as text.
  const groups = Map.groupBy(named, (al1) => allergenKey(al1.field(3), facility));
  const allergies: Record<string, JsonObject> = Object.fromEntries(
    [...groups].map(([key, all]) => {
      // One message may delete an allergy and add it again with other details.
      const standing = all.filter((one) => !isEnded(one));
      const group = standing.length > 0 ? standing : all;
      const [first] = group;
      const iam = group.find(({ name }) => name === 'IAM');
      const reaction = group.flatMap((one) => [one, ...following(one, 'IAR', segments)]).map(reactionOf);
      const comments = group.map((one) => following(one, 'NTE', segments).map(commentOf).join('\n'));
      const isDoubted = /^[UPSD]$/i.test(iam?.at(17) ?? '');
      return [
        key,
        compact({
          code: first && allergenOf(first.field(3), facility),
          category: [...new Set(group.map((al1) => lookupOwn(CATEGORIES, al1.at(2).toUpperCase())))],
          criticality:
            reaction.some(({ severity }) => severity === 'severe') || /^high$/i.test(iam?.at(4) ?? '')
              ? 'high'
              : undefined,
          reaction,
          identifier: iam?.at(7) && [{ system: localSystem('allergy', facility), value: iam.at(7) }],
          type: iam?.at(9) === 'IN' ? 'intolerance' : undefined,
          clinicalStatus: standing.length === 0 ? statusConcept('clinical', 'inactive') : undefined,
          verificationStatus: isDoubted ? statusConcept('verification', 'unconfirmed') : undefined,
          // These four only decide what happens to earlier statements, and are not stored.
          numbers: all.filter(({ name }) => name === 'IAM').map(numberOf),
          isAdded: (standing.length === all.length && all.some(isAddition)) || undefined,
          isAllergy: iam?.at(9) === 'AL' || undefined,
          isConfirmed: iam?.at(17) === 'C' || undefined,
          note: [...new Set(comments)].map((text) => ({ text })),
        }),
      ];
    }),
  );
  const further = named.filter(({ name }) => name === 'AL1').flatMap(furtherAllergens);
  if (further.length > ALLERGY_SEGMENTS_MAX)
    throw new Hl7Error('too-large', `AL1-3 repeats more than ${ALLERGY_SEGMENTS_MAX} times`);
  for (const field of further)
    allergies[allergenKey(field, facility)] ??= { code: allergenOf(field, facility) };
  return allergies;
}

function readStored<T>(document: Resource, read: (segments: Segment[], facility: string) => T[]): T[] {
  if (!isOriginal(document)) return [];
  try {
    const segments = decodeStored(originalBytes(document));
    return read(segments, senderOf(segments[0]).facility);
  } catch (error) {
    if (error instanceof Hl7Error) return [];
    throw error;
  }
}

/** The keys of the allergies that a stored message lists. */
export const allergyKeysOf = (document: Resource): string[] =>
  readStored(document, (segments, facility) => Object.keys(readAllergies(segments, facility)));

/**
 * Whether the sender has added the allergen under a further IAM-7, and not ended that entry. Some senders renumber their
 * entries, so a removal with an unknown number ends them all.
 */
function hasOtherEntry(
  draft: ChartDraft,
  key: string,
  numbers: readonly string[],
  isRemoval: boolean,
): boolean {
  if (numbers.length === 0) return false;
  const history = draft
    .stored('DocumentReference')
    .filter((one) => isOriginal(one) && /^IAM/m.test(originalText(one)))
    .toSorted((a, b) => Date.parse(String(a['date'])) - Date.parse(String(b['date'])))
    .flatMap((original) =>
      readStored(original, (segments, facility) =>
        segments.filter((one) => one.name === 'IAM' && allergenKey(one.field(3), facility) === key),
      ),
    );
  const isStanding = new Map<string, boolean>();
  for (const iam of history) {
    const number = iam.at(7);
    if (isStanding.has(number)) isStanding.set(number, !isEnded(iam));
    else if (isEnded(iam)) isStanding.clear();
    else if (number !== '' && isAddition(iam)) isStanding.set(number, true);
  }
  if (isRemoval && !numbers.some((number) => isStanding.has(number))) return false;
  return [...isStanding].some(([number, stands]) => stands && !numbers.includes(number));
}

const allergenKey = (field: Field, facility: string): string =>
  derivedId(facility, field.at(1).toUpperCase(), conceptText(field).toUpperCase());

/** AL1-3 should not repeat. Where it does, the segment's details may not apply to the further allergens. */
function furtherAllergens(al1: Segment): Field[] {
  const first = conceptText(al1.field(3)).toUpperCase();
  return al1.repetitions(3).filter((one) => !['', first].includes(conceptText(one).toUpperCase()));
}

/** The reactions (from v2.7 on) or the comments that follow an allergy's segment. */
function following(allergy: Segment, kind: 'IAR' | 'NTE', segments: readonly Segment[]): Segment[] {
  const rest = segments.slice(segments.indexOf(allergy) + 1);
  const end = rest.findIndex(({ name }) => name !== 'IAR' && name !== 'NTE');
  return (end < 0 ? rest : rest.slice(0, end)).filter(({ name }) => name === kind);
}

/** Senders put plain text, such as `LATEX` or `NKA`, where the code belongs. */
function allergenOf(field: Field, facility: string): JsonObject {
  const text = conceptText(field);
  return text === field.at(1) && !/\d/.test(text) ? { text } : concept(field, facility);
}

function reactionOf(al1: Segment): JsonObject {
  const [gradeAt, signsAt] = al1.name === 'IAR' ? [2, 1] : [4, 5];
  const grade = conceptText(al1.field(gradeAt));
  const severity =
    lookupOwn(SEVERITIES, al1.at(gradeAt).toUpperCase()) ??
    Object.values(SEVERITIES).find((word) => word === grade.toLowerCase());
  // A sender's own grade, such as "life-threatening", is kept as text.
  const description = severity !== undefined || /^U(?:NK(?:NOWN)?)?$/i.test(al1.at(gradeAt)) ? '' : grade;
  const signs = al1
    .repetitions(signsAt)
    .map(conceptText)
    .filter(Boolean)
    .map((text) => ({ text }));
  if (signs.length === 0 && severity === undefined && description === '') return {};
  return { manifestation: signs.length > 0 ? signs : [UNKNOWN_REACTION], severity, description };
}

/**
 * Applies one allergy. Every ADT message repeats the whole list, so only a new reaction, a confirmation or a removal is
 * news. If that would undo a clinician's change, it becomes a second entry, which the sender's later messages update.
 */
export function applyAllergy(
  draft: ChartDraft,
  key: string,
  { note: comments, numbers, isAdded, isAllergy, isConfirmed, ...elements }: JsonObject,
  recorded: string,
): void {
  const id = draft.idOf('AllergyIntolerance', key);
  const isRemoval = elements['clinicalStatus'] !== undefined;
  const first =
    draft.get(`AllergyIntolerance/${id}`) ?? (isRemoval ? findByNumber(draft, elements) : undefined);
  const stored = first && sendersEntry(draft, first);
  const edit = stored && draft.editOf(keyOf(stored));
  const digest = isRemoval ? ENDED : derivedId(elements);
  const addedDigest = derivedId(digest, 'added');
  // A clinician's program may have dropped the extension.
  const before = [...(edit?.earlier ?? []), stored]
    .flatMap((version) => objectsOf(version?.['extension']))
    .findLast(({ url }) => url === SENT_URL)?.['valueString'];
  const endsIntolerance = isAllergy === true && stored?.['type'] === 'intolerance';
  const endsDoubt =
    isConfirmed === true && at(stored, 'verificationStatus', 'coding', 'code') === 'unconfirmed';
  const isNews =
    isRemoval || before === ENDED || elements['reaction'] !== undefined || endsIntolerance || endsDoubt;
  // A list that equals the last addition drops the other reactions, unless a clinician has changed the entry.
  const isSame = before === digest || (before === addedDigest && (isAdded === true || edit !== undefined));
  const isRepeat = isSame && !(endsIntolerance && edit === undefined);
  if (stored !== undefined && (isRepeat || !isNews)) {
    const note = withNotes(stored['note'], comments);
    if (note.length > objectsOf(stored['note']).length) draft.put({ ...stored, note });
    return;
  }
  const own = objectsOf(numbers).map(({ value }) => String(value));
  const isPartial =
    stored !== undefined &&
    ((isAdded === true && before !== ENDED && !isRestatedBy(stored, numbers)) ||
      hasOtherEntry(draft, key, own, isRemoval));
  if (isPartial && isRemoval) return;
  const sent = { url: SENT_URL, valueString: isPartial && isAdded === true ? addedDigest : digest };
  const versionOf = (base: JsonObject | undefined): Resource => ({
    resourceType: 'AllergyIntolerance',
    id,
    patient: { reference: draft.subject },
    recordedDate: recorded,
    ...base,
    clinicalStatus: statusConcept('clinical', 'active'),
    verificationStatus: undefined,
    ...(endsIntolerance && { type: undefined }),
    ...elements,
    ...(isPartial && base === stored && strengthsOf(stored)),
    reaction: mergeReactions(objectsOf(base?.['reaction']), objectsOf(elements['reaction']), isPartial),
    note: withNotes(base?.['note'], comments),
    extension: [...objectsOf(base?.['extension']).filter(({ url }) => url !== SENT_URL), sent],
  });
  const next = versionOf(stored);
  // The sender's new digest and comments take nothing from the clinician's version.
  const judged = compact({ ...next, extension: stored?.['extension'], note: stored?.['note'] });
  const undoes = edit !== undefined && judgeArrival(judged, edit) !== 'replaces';
  draft.put(undoes ? versionOf({ id: secondId(next), meta: labelsOf(next) }) : next);
}

/**
 * Adds the reactions of a message that arrives late, if the newer ones have only added further entries.
 * @param newer the later messages that state the allergy
 */
export function applyLateAllergy(
  draft: ChartDraft,
  key: string,
  late: JsonObject,
  newer: readonly Resource[],
): void {
  const stored = draft.get(`AllergyIntolerance/${draft.idOf('AllergyIntolerance', key)}`);
  if (stored === undefined || late['clinicalStatus'] !== undefined) return;
  if (draft.isImport || draft.editOf(keyOf(stored))) return;
  const [known, sent] = [objectsOf(stored['reaction']), objectsOf(late['reaction'])];
  const onlyAdds = (original: Resource): boolean =>
    readStored(original, (segments, facility) => objectsOf(readAllergies(segments, facility)[key])).some(
      ({ isAdded, numbers }) => isAdded === true && !isRestatedBy(late, numbers),
    );
  if (uncovered(sent, known).length === 0 || !newer.every(onlyAdds)) return;
  const criticality = late['criticality'] ?? stored['criticality'];
  draft.put({ ...stored, ...strengthsOf(late), criticality, reaction: mergeReactions(known, sent, true) });
}

/** An intolerance or a doubt in one entry does not weaken the sender's other entry. */
const strengthsOf = ({ type, verificationStatus }: JsonObject): JsonObject => ({
  ...(type !== 'intolerance' && { type }),
  ...(verificationStatus === undefined && { verificationStatus }),
});

const hasSigns = ({ manifestation }: JsonObject): boolean => !isEqual(manifestation, [UNKNOWN_REACTION]);

/** Whether the first reaction says all that the second says. */
const covers = (whole: JsonObject, part: JsonObject): boolean =>
  Object.keys(part).every((name) =>
    name === 'manifestation'
      ? !hasSigns(part) ||
        objectsOf(part[name]).every((sign) => objectsOf(whole[name]).some((one) => isEqual(one, sign)))
      : isEqual(whole[name], part[name]),
  );

const uncovered = (stored: JsonObject[], sent: JsonObject[]): JsonObject[] =>
  stored.filter((known) => !sent.some((one) => covers(one, known)));

const isRestatedBy = (entry: JsonObject, numbers: unknown): boolean =>
  objectsOf(numbers).some(
    ({ value, isRestated }) => isRestated === true && value === at(entry, 'identifier', 'value'),
  );

/** Only signs replace the stored signs, and only a grade replaces their grade. */
function mergeReactions(stored: JsonObject[], sent: JsonObject[], isPartial: boolean): JsonObject[] {
  if (sent.length === 0) return stored;
  if (isPartial) {
    const added = uncovered(sent, stored);
    return [...uncovered(stored, added), ...added];
  }
  const isSame = (known: JsonObject, one: JsonObject): boolean =>
    covers(known, one) && (!hasSigns(one) || isEqual(known['manifestation'], one['manifestation']));
  const kept = sent.some(hasSigns) ? [] : stored.filter(hasSigns);
  return [...new Set([...kept, ...sent.map((one) => stored.find((known) => isSame(known, one)) ?? one)])];
}

const secondId = ({ id }: Resource): string => derivedId(id, 'beside');

/** A second entry is as restricted as the first. */
const labelsOf = (resource: Resource): JsonObject => ({ security: at(resource, 'meta', 'security') });

/** The entry that the sender updates: the last one that was put beside a clinician's version. */
function sendersEntry(draft: ChartDraft, entry: Resource): Resource {
  const second = draft.get(`AllergyIntolerance/${secondId(entry)}`);
  return second ? sendersEntry(draft, second) : entry;
}

/**
 * Finds an allergy by IAM-7. The allergen code must match too, because some senders renumber a patient's
 * allergies in each message.
 */
const findByNumber = (draft: ChartDraft, { identifier, code }: JsonObject): Resource | undefined =>
  draft
    .stored('AllergyIntolerance')
    .find(
      (one) =>
        identifier !== undefined &&
        isEqual(one['identifier'], identifier) &&
        at(code, 'coding', 'code') !== undefined &&
        at(one, 'code', 'coding', 'code') === at(code, 'coding', 'code'),
    );
