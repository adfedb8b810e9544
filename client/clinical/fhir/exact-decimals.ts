/** Undoes `parseJsonKeepingDecimals` for output. Only FHIR's definitions tell the decimal 4.10 from an identifier. */
import { isObject, textOf } from '../resource.ts';
import { elementsOf } from './structure.ts';

const NUMBER_TYPE = /^(?:decimal|integer|positiveInt|unsignedInt)$/;
const KEPT_DECIMAL = /^-?(?:0|[1-9]\d*)\.\d*0$/;

/** A copy of an R4 resource that `JSON.stringify` writes with its kept decimals as numbers. */
export function withExactDecimals(value: unknown, type = ''): unknown {
  if (Array.isArray(value)) return value.map((one) => withExactDecimals(one, type));
  if (typeof value === 'string' && NUMBER_TYPE.test(type) && KEPT_DECIMAL.test(value)) {
    const { rawJSON = Number } = JSON as { rawJSON?: (text: string) => unknown };
    return rawJSON(value);
  }
  if (!isObject(value)) return value;
  const elements = elementsOf(textOf(value['resourceType']) ?? type);
  const typeOf = (name: string): string | undefined =>
    name === 'extension' || name === 'modifierExtension' ? 'Extension' : elements?.get(name)?.type;
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [name, withExactDecimals(inner, typeOf(name))]),
  );
}
