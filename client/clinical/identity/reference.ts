/** The syntax of literal references and full URLs: http://hl7.org/fhir/R4/references.html#literal. */
import { at, isObject, resourceTypeOf, SUBJECT_MEMBERS, textOf, type JsonObject } from '../resource.ts';
import { originOf } from './origin.ts';

/** The base that exports give to resources without a server. No server can have this name (RFC 6761). */
export const EXPORT_HOST = 'https://record.invalid';

export interface ParsedReference {
  /** `Type/id`, or the whole text for other forms of reference, such as `urn:uuid:`. */
  readonly key: string;
  readonly type?: string;
  /** Base URL of an absolute reference. */
  readonly server?: string;
  readonly version?: string;
}

/** Returns the `reference` string of a Reference, or the argument if it is already a string. */
export const referenceTextOf = (reference: unknown): string | undefined =>
  textOf(reference) ?? textOf(at(reference, 'reference'));

export function parseReference(text: string): ParsedReference {
  const parts = text.split('/');
  const version = parts.at(-2) === '_history' ? parts.splice(-2)[1] : undefined;
  const [type = '', id = ''] = parts.splice(-2);
  const server = parts.join('/');
  // The query of a conditional reference may hold a URL of its own.
  if (!/^[A-Z][A-Za-z]+$/.test(type) || id === '' || server.includes('?')) return { key: text };
  const isServer = /^https?:\/\/./.test(server) && !server.startsWith(EXPORT_HOST);
  return {
    key: `${type}/${id}`,
    type,
    ...(isServer && { server }),
    ...(version !== undefined && { version }),
  };
}

export function referenceKeyOf(reference: unknown): string | undefined {
  const text = referenceTextOf(reference);
  return text === undefined ? undefined : parseReference(text).key;
}

/** Returns a resource's `Type/id`, taking it from the full URL if the resource has no id. */
export function resourceKeyOf(resource: JsonObject): string | undefined {
  const id = textOf(resource['id']);
  if (id !== undefined) return `${resourceTypeOf(resource)}/${id}`;
  const { server, fullUrl } = originOf(resource);
  const { key, type } = parseReference(fullUrl ?? '');
  return server === undefined || type === undefined ? undefined : key;
}

/** Whether an id is a UUID or a digest, and therefore unique across servers. */
export const isGloballyUnique = (id: string): boolean =>
  /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?=\d{0,15}[a-f])[0-9a-f]{16}/i.test(id);

/** Whether two sources may use this id for different things. Servers that count upwards do, but not with a long random id. */
export const mayCollide = (key: string): boolean =>
  !isGloballyUnique(key) && !/(?:^|\/)(?=[\w.-]{20,64}$)(?:[\w.-]*?\d[a-z]){2}/i.test(key);

/** Whether an id is one that the import of a table gives to a reading. */
export const isRowId = (id: unknown): boolean => /^r-[\da-f]{16}$/.test(textOf(id) ?? '');

/** Whether a reference names a patient by account id, as all resources written on this network do. */
export const isAccountReference = (reference: unknown): boolean =>
  /^Patient\/[0-9a-f]{64}$/.test(referenceKeyOf(reference) ?? '');

/** The subject reference of a resource. */
export const resourceSubject = (resource: JsonObject): unknown =>
  SUBJECT_MEMBERS.map((member) => resource[member]).find(
    (one) => referenceTextOf(one) !== undefined || textOf(at(one, 'display')) !== undefined,
  );

/** Every literal reference in a resource, except references to contained resources. */
export function referencesIn(resource: JsonObject): string[] {
  const found: string[] = [];
  const pending: unknown[] = [resource];
  for (const value of pending) {
    if (!isObject(value) && !Array.isArray(value)) continue;
    const text = isObject(value) ? textOf(value['reference']) : undefined;
    if (text !== undefined && !text.startsWith('#')) found.push(text);
    for (const inner of Object.values(value)) if (typeof inner === 'object') pending.push(inner);
  }
  return found;
}
