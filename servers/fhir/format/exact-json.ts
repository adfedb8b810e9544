import { isObject } from '#client/clinical';

/**
 * JSON features that the runtime has but TypeScript does not declare yet:
 * https://tc39.es/proposal-json-parse-with-source/
 */
interface ExactJson {
  parse(
    text: string,
    reviver: (key: string, value: unknown, context: { source?: string }) => unknown,
  ): unknown;
  rawJSON(text: string): object;
  isRawJSON(value: unknown): value is { readonly rawJSON: string };
}
const exact = JSON as unknown as ExactJson;

/** Matches JSON that may contain a number whose digits would change in a parse and serialise round trip. */
const HAS_INEXACT = /(?:\d\.\d*0|\d[eE][+-]?\d+|-0)[\s,}\]]|[\d.]{16}|0\.0{6}/;

/**
 * Parses JSON and keeps decimals as written, since 5.10 is more precise than 5.1
 * (http://hl7.org/fhir/R4/datatypes.html#decimal).
 *
 * @throws SyntaxError
 */
export function parseExactJson(text: string): unknown {
  if (!HAS_INEXACT.test(text)) return JSON.parse(text);
  return exact.parse(text, (_, value, { source = '' }) =>
    typeof value === 'number' && String(value) !== source ? exact.rawJSON(source) : value,
  );
}

/** Reads a plain or raw JSON number; undefined for anything else. */
export function exactJsonNumber(value: unknown): number | undefined {
  if (exact.isRawJSON(value)) return Number(value.rawJSON);
  return typeof value === 'number' ? value : undefined;
}

/** Attachments refer to their content by `url`, and an extension can link to another entry by a URI. */
const isReference = (name: string, text: string): boolean =>
  name === 'reference' ||
  ((name === 'valueUri' || name === 'valueUrl') && text.startsWith('urn:uuid:')) ||
  (name === 'url' && /^urn:uuid:|(?:^|\/)Binary\//.test(text));

/** Copies a value, passing every reference through `refer`. */
export function mapReferences(value: unknown, refer: (reference: string) => string): unknown {
  if (Array.isArray(value)) return value.map((one) => mapReferences(one, refer));
  if (!isObject(value) || exact.isRawJSON(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, child]) => [
      name,
      typeof child === 'string' && isReference(name, child) ? refer(child) : mapReferences(child, refer),
    ]),
  );
}

/** Lists the references that `mapReferences` would visit. */
export function listReferences(value: unknown): Set<string> {
  const found = new Set<string>();
  const visit = (one: unknown): void => {
    if (Array.isArray(one)) for (const item of one) visit(item);
    else if (isObject(one))
      for (const [name, child] of Object.entries(one))
        if (typeof child !== 'string') visit(child);
        else if (isReference(name, child)) found.add(child);
  };
  visit(value);
  return found;
}

/** A reference without its version, and the `/_history/n` that followed it, if any. */
export function splitVersion(reference: string): [plain: string, version: string] {
  const at = reference.includes('?') ? -1 : reference.search(/\/_history\/[^/]+$/);
  return at < 0 ? [reference, ''] : [reference.slice(0, at), reference.slice(at)];
}

/** Serialises JSON so that the order of members does not affect the result. */
export function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`;
  if (!isObject(value) || exact.isRawJSON(value)) return JSON.stringify(value);
  const members = Object.entries(value)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, child]) => `${JSON.stringify(name)}:${canonicalJson(child)}`);
  return `{${members.join(',')}}`;
}
