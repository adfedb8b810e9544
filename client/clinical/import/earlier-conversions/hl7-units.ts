/** Releases up to 0.6.0 dropped a unit that was not in the first two components of OBX-6. */
import { utf8 } from '#crypto';
import { isOriginal, originalText } from '../../codes/hl7-names.ts';
import { at, isObject, type Resource } from '../../resource.ts';

/** Whether this is an original message with such a unit. */
export const hasAlternateUnit = (resource: Resource): boolean =>
  isOriginal(resource) && /^OBX(?:\|[^|\r\n]*){5}\|\^\^+[^^|]/m.test(originalText(resource));

/** The bytes of a result without its unit. */
export function formsWithoutUnit(result: Resource): Uint8Array[] {
  if (at(result, 'valueQuantity', 'unit') === undefined) return [];
  const withoutUnit = (_: string, one: unknown): unknown =>
    isObject(one) && 'unit' in one ? { value: one['value'], comparator: one['comparator'] } : one;
  return [utf8(JSON.stringify(result, withoutUnit))];
}
