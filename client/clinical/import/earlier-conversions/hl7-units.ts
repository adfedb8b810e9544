/** Releases up to 0.6.0 dropped a unit that was not in the first two components of OBX-6. */
import { utf8 } from '#crypto';
import { isOriginal, originalText } from '../../codes/hl7-names.ts';
import { isObject, textOf, type Resource } from '../../resource.ts';

/** Whether this is an original message with such a unit. */
export const hasAlternateUnit = (resource: Resource): boolean =>
  isOriginal(resource) && /^OBX(?:\|[^|\r\n]*){5}\|\^\^+[^^|]/m.test(originalText(resource));

/** The bytes that a result may have had without its unit. A number in a text field then stayed a text. */
export function formsWithoutUnit(result: Resource): Uint8Array[] {
  const asText = (text: string): object =>
    Object.fromEntries(
      Object.entries(result).map(([name, one]) =>
        name.startsWith('value') ? ['valueString', text] : [name, one],
      ),
    );
  const { valueQuantity: quantity, valueString } = result;
  const measure = /^(.*\S) \S+$/.exec(textOf(valueString) ?? '')?.[1];
  const forms = measure === undefined ? [] : [asText(measure)];
  if (isObject(quantity) && 'unit' in quantity)
    forms.push(result, asText(`${textOf(quantity['comparator']) ?? ''}${JSON.stringify(quantity['value'])}`));
  const withoutUnit = (_: string, one: unknown): unknown =>
    isObject(one) && 'unit' in one ? { value: one['value'], comparator: one['comparator'] } : one;
  return forms.map((form) => utf8(JSON.stringify(form, withoutUnit)));
}
