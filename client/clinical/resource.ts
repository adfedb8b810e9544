/** An unvalidated JSON object from an external source. */
export type JsonObject = Readonly<Record<string, unknown>>;

/** A FHIR resource of any type; only `resourceType` has been validated. */
export type Resource = JsonObject & { readonly resourceType: string };

export const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const objectsOf = (value: unknown): JsonObject[] =>
  Array.isArray(value) ? value.filter(isObject) : isObject(value) ? [value] : [];

export const textOf = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

/** The digits of a decimal that the servers keep as written with `JSON.rawJSON`, such as 64.0. */
const rawDecimalOf = (value: unknown): string | undefined =>
  isObject(value) && Object.getPrototypeOf(value) === null ? textOf(value['rawJSON']) : undefined;

export function numberOf(value: unknown): number | undefined {
  const number = typeof value === 'number' ? value : Number(rawDecimalOf(value));
  return Number.isFinite(number) ? number : undefined;
}

/** Looks up an untrusted key among a table's own properties, so that `constructor` finds nothing. */
export const lookupOwn = <T>(table: Readonly<Record<string, T>>, key: string): T | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined;

/**
 * Follows a path of member names, taking the first element of any array; undefined if a member is missing.
 */
export function at(value: unknown, ...path: string[]): unknown {
  let here = value;
  for (const name of path) {
    const first: unknown = Array.isArray(here) ? here.find(isObject) : here;
    here = isObject(first) ? first[name] : undefined;
  }
  return here;
}

/** The members in which resources of different types name their subject. */
export const SUBJECT_MEMBERS = ['subject', 'patient', 'individual', 'beneficiary', 'for'] as const;

/** The unit of a Quantity: its code, or else its text. */
export const unitOf = (quantity: unknown): string | undefined =>
  textOf(at(quantity, 'code')) ?? textOf(at(quantity, 'unit'));

export interface Coding {
  readonly system: string;
  readonly code: string;
  readonly display: string | undefined;
}

/** Codings of a CodeableConcept (or a list of them) that have both system and code. */
export function codingsOf(concept: unknown): Coding[] {
  return objectsOf(concept)
    .flatMap((one) => objectsOf(one['coding']))
    .flatMap((coding) => {
      const system = textOf(coding['system']);
      const code = textOf(coding['code']);
      return system !== undefined && code !== undefined
        ? [{ system, code, display: textOf(coding['display']) }]
        : [];
    });
}

export const resourceTypeOf = (resource: unknown): string => textOf(at(resource, 'resourceType')) ?? '';

/**
 * Wraps `make` so that its result is cached for frozen objects, such as the constants shared by our own
 * readings.
 */
export function memoizeFrozen<T>(make: (value: unknown) => T): (value: unknown) => T {
  const known = new WeakMap<object, T>();
  return (value) => {
    if (typeof value !== 'object' || value === null || !Object.isFrozen(value)) return make(value);
    const made = known.get(value) ?? make(value);
    known.set(value, made);
    return made;
  };
}
