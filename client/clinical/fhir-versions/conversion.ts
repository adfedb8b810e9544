/** The building blocks of the tables that convert elements of other FHIR versions to R4. */
import { NOT_IN_SUMMARY } from '../datatypes/placeholder.ts';
import { at, isObject, lookupOwn, objectsOf, textOf, type JsonObject } from '../resource.ts';

/** Returns the R4 members that replace one member, or undefined to leave it as it is. */
export type Conversion = (value: unknown, holder: JsonObject, member: string) => JsonObject | undefined;

/** Conversions by member, applied in their order. A string renames the member, unless the new name is taken. */
export type Conversions = Readonly<Record<string, Conversion | string>>;

/** List members that a conversion appends to. All other members are replaced. */
const APPENDED = new Set(['note', 'extension', 'modifierExtension', 'statusReason', 'reasonCode']);

/** A converted copy of the element, or the element itself if nothing applies. */
export function convert(element: JsonObject, conversions: Conversions): JsonObject {
  let result = element;
  for (const member in conversions) {
    const [value, conversion] = [result[member], conversions[member]];
    if (value === undefined || value === null) continue;
    const patch =
      typeof conversion === 'string'
        ? renamed(value, result, conversion)
        : conversion?.(value, result, member);
    if (patch === undefined) continue;
    const { [member]: _replaced, ...rest } = result;
    const members = Object.entries(patch)
      .filter(([, one]) => one !== undefined && !(Array.isArray(one) && one.length === 0))
      .map(
        ([name, one]) => [name, APPENDED.has(name) && name in rest ? [rest[name], one].flat() : one] as const,
      );
    result = { ...rest, ...Object.fromEntries(members) };
  }
  return result;
}

const renamed = (value: unknown, holder: JsonObject, name: string): JsonObject | undefined =>
  holder[name] === undefined || APPENDED.has(name) ? { [name]: value } : undefined;

/** Applies a function to an element or to each of a list; undefined if it changes none. */
export const eachWith =
  (change: (element: JsonObject) => JsonObject): Conversion =>
  (value, _holder, member) => {
    const before: unknown[] = [value].flat();
    const after = before.map((one) => (isObject(one) ? change(one) : one));
    if (after.every((one, i) => one === before[i])) return undefined;
    return { [member]: Array.isArray(value) ? after : after[0] };
  };

/** Converts the members of a backbone element or data type. */
export const each = (conversions: Conversions): Conversion => eachWith((one) => convert(one, conversions));

/** Renames a member that is a list in R4. */
export const listIn =
  (name: string): Conversion =>
  (value, holder) =>
    renamed([value].flat(), holder, name);

/** Replaces the codes that R4 spells differently. */
export const recode =
  (codes: Readonly<Record<string, string>>): Conversion =>
  (value, _holder, member) => {
    const code = lookupOwn(codes, textOf(value) ?? '');
    return code === undefined ? undefined : { [member]: code };
  };

/** A boolean that R4 lacks, and that therefore arrives as text in XML. */
export const flag: Conversion = (value, _holder, member) =>
  value === 'true' || value === 'false' ? { [member]: value === 'true' } : undefined;

export const asNote = (value: unknown): JsonObject => ({
  note: [value].flat().map((one) => (isObject(one) ? one : { text: one })),
});

/** Marks a member that may change the meaning and has no conversion. */
export const UNREAD_ELEMENT = 'urn:phr-mesh:unread-element';

/**
 * Replaces a member with an unknown modifier extension, so that all display code treats the resource as
 * unsafe to interpret.
 */
export const unread: Conversion = (value, _holder, member) =>
  value === false || value === 'false'
    ? {}
    : { modifierExtension: [{ url: UNREAD_ELEMENT, valueString: member }] };

/** Sets the status, unless the resource was entered in error. */
export const withStatus = ({ status }: JsonObject, next: string): JsonObject =>
  status === 'entered-in-error' ? {} : { status: next };

/** A flag such as `notGiven`, which R4 turned into a status. In XML it arrives as text. */
export const negation =
  (status: string): Conversion =>
  (value, holder, member) =>
    value === true || value === 'true' ? withStatus(holder, status) : unread(value, holder, member);

/**
 * The two halves of R5's CodeableReference. An older CodeableConcept or Reference fills the corresponding
 * half.
 */
export function splitCodeableReference(value: unknown): { concepts: JsonObject[]; references: JsonObject[] } {
  const all = objectsOf(value);
  const isConcept = (one: JsonObject): boolean => 'coding' in one || 'text' in one;
  const isReference = (one: JsonObject): boolean => typeof one['reference'] === 'string' || 'display' in one;
  return {
    concepts: all.flatMap((one) => (isConcept(one) ? [one] : objectsOf(one['concept']))),
    references: all.flatMap((one) => (isReference(one) ? [one] : objectsOf(one['reference']))),
  };
}

/** `medication` or `item` as R4's choice of a CodeableConcept or a Reference. */
export const conceptOrReference: Conversion = (value, _holder, member) => {
  const { concepts, references } = splitCodeableReference(
    typeof value === 'string' ? { text: value } : value,
  );
  return { [`${member}CodeableConcept`]: concepts[0], [`${member}Reference`]: references[0] };
};

export const reasons: Conversion = (value) => {
  const { concepts, references } = splitCodeableReference(value);
  return { reasonCode: concepts, reasonReference: references };
};

/** A concept with the text of a reference, for a member that takes no reference in R4. */
export const conceptsOf = (value: unknown): JsonObject[] => {
  const { concepts, references } = splitCodeableReference(value);
  return [
    ...concepts,
    ...references.flatMap(({ display }) =>
      display === undefined || display === NOT_IN_SUMMARY ? [] : { text: display },
    ),
  ];
};

export const statusReasons: Conversion = (value) => ({ statusReason: conceptsOf(value) });

export const labelOf = (concept: unknown): string | undefined =>
  textOf(at(concept, 'text') ?? at(concept, 'coding', 'display') ?? at(concept, 'coding', 'code'));

/** A CodeableReference as a Reference, for a member that takes no concept in R4. */
export function referenceOf(value: unknown): JsonObject {
  const { concepts, references } = splitCodeableReference(value);
  return { display: labelOf(concepts), ...references[0] };
}
