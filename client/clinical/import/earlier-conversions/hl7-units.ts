/** The results that earlier releases made of a unit in OBX-6, so that a resend is recognised after an erasure. */
import { utf8 } from '#crypto';
import { isOriginal, originalText } from '../../codes/hl7-names.ts';
import { at, isObject, textOf, type Resource } from '../../resource.ts';

/** The bytes that each of a message's results may have had. @param resources the results, and their original message */
export function earlierUnitForms(resources: readonly Resource[]): (result: Resource) => Uint8Array[] {
  const fields = resources
    .filter(isOriginal)
    .flatMap((one) => [...originalText(one).matchAll(/^OBX(?:\|[^|\r\n]*){5}\|([^|\r\n]*)/gm)])
    .map(([, field = '']) => field.split('^'));
  const hasAlternate = fields.some(([code, text, ...others]) => !code && !text && others.some(Boolean));
  return (result) => {
    const unit = textOf(at(result, 'valueQuantity', 'unit'));
    const codes = fields.flatMap(([code, ...others]) =>
      code && unit && code !== unit && others.includes(unit) ? code : [],
    );
    return [
      ...(hasAlternate ? formsWithoutUnit(result) : []),
      ...[...new Set(codes)].map((code) => formWithUnit(result, code)),
    ];
  };
}

/** Releases up to 0.9.0 took a local code for the unit. */
function formWithUnit(result: Resource, unit: string | undefined): Uint8Array {
  const replaced = (_: string, one: unknown): unknown =>
    isObject(one) && 'unit' in one ? { value: one['value'], comparator: one['comparator'], unit } : one;
  return utf8(JSON.stringify(result, replaced));
}

/** Releases up to 0.6.0 dropped a unit that was not in the first two components. A number in a text field then stayed a text. */
function formsWithoutUnit(result: Resource): Uint8Array[] {
  const asText = (text: string): Resource =>
    Object.fromEntries(
      Object.entries(result).map(([name, one]) =>
        name.startsWith('value') ? ['valueString', text] : [name, one],
      ),
    ) as Resource;
  const { valueQuantity: quantity, valueString } = result;
  const measure = /^(.*\S) \S+$/.exec(textOf(valueString) ?? '')?.[1];
  const forms = measure === undefined ? [] : [asText(measure)];
  if (isObject(quantity) && 'unit' in quantity)
    forms.push(result, asText(`${textOf(quantity['comparator']) ?? ''}${JSON.stringify(quantity['value'])}`));
  return forms.map((form) => formWithUnit(form, undefined));
}
