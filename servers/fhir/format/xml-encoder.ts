import { SaxesParser } from 'saxes';
import { elementsOf, escapeMarkup, isObject, textOf, type JsonObject, type Resource } from '#client/clinical';

/** The inherited elements, which come first, and their types. */
const INHERITED = new Map([
  ['id', 'id'],
  ['meta', 'Meta'],
  ['implicitRules', 'uri'],
  ['language', 'code'],
  ['text', 'Narrative'],
  ['contained', 'Resource'],
  ['extension', 'Extension'],
  ['modifierExtension', 'Extension'],
]);
const XHTML = 'http://www.w3.org/1999/xhtml';

/** Encodes a resource for clients that do not accept JSON: http://hl7.org/fhir/R4/xml.html */
export const encodeFhirXml = (resource: Resource): string =>
  `<?xml version="1.0" encoding="UTF-8"?>${resourceXml(resource, ' xmlns="http://hl7.org/fhir"')}`;

function resourceXml({ resourceType, ...members }: Resource, attributes = ''): string {
  const content = membersXml(members, resourceType);
  return `<${resourceType}${attributes}>${content}</${resourceType}>`;
}

/** Writes members in the order of the definition, which XML parsers may require. */
function membersXml(object: JsonObject, type = ''): string {
  const parts = elementsOf(type);
  // A data type can have a `text` or `language` of its own.
  const inherited = [...INHERITED.keys()].filter((name) => !parts?.has(name));
  const order = [...inherited, ...(parts?.keys() ?? [])];
  const rankOf = (name: string): number => (order.includes(name) ? order.indexOf(name) : order.length);
  const names = [...new Set(Object.keys(object).map((name) => name.replace(/^_/, '')))];
  return names
    .filter((name) => name !== 'fhir_comments')
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .map((name) => {
      const memberType = parts?.get(name)?.type ?? INHERITED.get(name);
      const [value, rest] = [object[name], object[`_${name}`]];
      if (!Array.isArray(value) && !Array.isArray(rest)) return elementXml(name, value, rest, memberType);
      const [values, rests] = [[value ?? []].flat(), [rest ?? []].flat()];
      return Array.from({ length: Math.max(values.length, rests.length) }, (_, i) =>
        elementXml(name, values[i], rests[i], memberType),
      ).join('');
    })
    .join('');
}

/** @param rest the id and extensions of a primitive, which JSON holds in a sibling member */
function elementXml(name: string, value: unknown, rest: unknown, type = ''): string {
  if (name === 'div' && typeof value === 'string') return markupOf(value);
  const isPart = isObject(value) && !('rawJSON' in value);
  if (isPart && typeof value['resourceType'] === 'string')
    return `<${name}>${resourceXml(value as Resource)}</${name}>`;
  const { id, url, ...others } = isPart ? value : isObject(rest) ? rest : {};
  const isExtension = name === 'extension' || name === 'modifierExtension';
  const plain = isPart || value === undefined || value === null ? undefined : plainText(value);
  const attributes = Object.entries({ id, url: isExtension ? url : undefined, value: plain })
    .map(([key, text]) => (typeof text === 'string' ? ` ${key}="${attributeOf(text)}"` : ''))
    .join('');
  const members = isExtension || url === undefined ? others : { ...others, url };
  const content = membersXml(members, type);
  return content === '' ? `<${name}${attributes}/>` : `<${name}${attributes}>${content}</${name}>`;
}

/** Converts a primitive to text. Numbers keep the digits that they were written with. */
const plainText = (value: unknown): string => textOf(value) ?? JSON.stringify(value);

/** XML turns a line break in an attribute into a space unless it is written as a character reference. */
const attributeOf = (text: string): string =>
  escapeMarkup(text).replaceAll(/[\n\r\t]/g, (found) => `&#${found.codePointAt(0)};`);

/**
 * Returns a narrative without its prolog. Malformed XML would break the whole response, so it is included as
 * plain text.
 */
function markupOf(narrative: string): string {
  const div = narrative.replace(/^(?:\s*<(?:\?xml|!DOCTYPE)[^>]*>)*\s*/, '');
  const whole = div.includes('xmlns') ? div : div.replace(/^<div/, `<div xmlns="${XHTML}"`);
  try {
    const parser = new SaxesParser({ xmlns: true });
    parser.on('error', (error) => {
      throw error;
    });
    parser.write(whole).close();
    return whole;
  } catch {
    return `<div xmlns="${XHTML}">${escapeMarkup(div)}</div>`;
  }
}

const XML = /\bxml\b/i;
const OTHERS = /json|\*\/\*|application\/\*|html/i;

/** Whether `_format` or `Accept` allows only XML. */
export const acceptsOnlyXml = (accepted: string): boolean => XML.test(accepted) && !OTHERS.test(accepted);
