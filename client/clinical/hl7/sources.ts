/**
 * Finds the stored messages and reports that contain a copy of a converted entry's data, without loading the
 * parser.
 */
import { at, objectsOf, textOf, type Resource } from '../resource.ts';
import { isConvertedOriginal, isOriginal, originalText } from '../codes/hl7-names.ts';

/**
 * Search keywords that find every possible source. A converted original has no `type:` keyword, but its type
 * contains the word "HL7".
 */
export const HL7_SOURCE_KEYWORDS = ['hl7', 'type:DiagnosticReport'];

interface Hl7Source {
  readonly resource: Resource;
  /** Whether the source also holds data that does not belong to the entry. */
  readonly isShared: boolean;
}

/**
 * Returns the messages first, and then the reports that lead to them.
 * @param versions all versions of the entry
 * @param others all versions of the other resources that `HL7_SOURCE_KEYWORDS` find
 */
export function findHl7Sources(versions: readonly Resource[], others: readonly Resource[]): Hl7Source[] {
  const own = new Set(versions.map(keyOf));
  const isOwn = (key: string): boolean => own.has(key);
  const reports = Map.groupBy(
    [...versions, ...others].filter(({ resourceType }) => resourceType === 'DiagnosticReport'),
    keyOf,
  );
  const resultsOf = (key: string): string[] =>
    (reports.get(key) ?? []).flatMap(({ result }) => keysIn(result));
  const has = (key: string, member: string): boolean =>
    reports.get(key)?.some((one) => member in one) === true;
  const parents = [...reports.keys()].filter((key) => resultsOf(key).some(isOwn));
  const holdsNothingElse = (key: string): boolean =>
    resultsOf(key).every(isOwn) && (isOwn(key) || (parents.includes(key) && !has(key, 'conclusion')));

  const messages = others.filter(isOriginal).flatMap((resource): Hl7Source[] => {
    const related = keysIn(at(resource, 'context', 'related'));
    const isLinked = [...related, ...keysIn(at(resource, 'context', 'encounter'))].some(
      (key) => isOwn(key) || parents.includes(key),
    );
    // A message has no link to its allergies, and none to its results once their report is erased.
    const isNamed = (entry: Resource): boolean =>
      entry.resourceType === 'AllergyIntolerance'
        ? namesAllergy(resource, entry)
        : parents.length === 0 && related.some((key) => !reports.has(key)) && names(resource, 'OBX', entry);
    if (!isLinked && !versions.some(isNamed)) return [];
    const hasAllergies = /^(?:AL1|IAM)/m.test(originalText(resource));
    const isSole =
      isConvertedOriginal(resource) && !hasAllergies && related.length > 0 && related.every(holdsNothingElse);
    return [{ resource, isShared: !isSole }];
  });
  // A report with several results holds only references to them, and no copy of their data, unless it has
  // attached files or a conclusion.
  const repeating = parents.filter(
    (key) => holdsNothingElse(key) || has(key, 'presentedForm') || has(key, 'conclusion'),
  );
  return [
    ...messages,
    ...repeating.flatMap((key) =>
      (reports.get(key) ?? []).map((resource) => ({ resource, isShared: !holdsNothingElse(key) })),
    ),
  ];
}

export const namesResult = (original: Resource, result: Resource): boolean => names(original, 'OBX', result);

export const namesAllergy = (original: Resource, allergy: Resource): boolean =>
  names(original, 'AL1', allergy) || names(original, 'IAM', allergy);

const keyOf = ({ resourceType, id }: Resource): string => `${resourceType}/${textOf(id) ?? ''}`;

const keysIn = (references: unknown): string[] =>
  objectsOf(references).flatMap(({ reference }) => textOf(reference) ?? []);

/** Whether a segment of a message has the entry's code. Only ASCII is compared, since the message's charset is not stored. */
function names(original: Resource, segment: string, { code }: Resource): boolean {
  const name = textOf(at(code, 'coding', 'code')) ?? textOf(at(code, 'text'));
  if (name === undefined) return false;
  const words = name.match(/[a-z\d]+/gi)?.map((word) => word.toUpperCase()) ?? [];
  return originalText(original)
    .toUpperCase()
    .split(/[\r\n]+/)
    .filter((line) => line.startsWith(segment))
    .some((line) => {
      // A letter of two bytes may end in the byte of a delimiter or of an ASCII letter.
      if (/\P{ASCII}/u.test(line)) return words.every((word) => line.includes(word));
      const sent = line.split(line.charAt(3), 4)[3]?.split(/[^A-Z\d]+/) ?? [];
      return words.every((word) => sent.includes(word));
    });
}
