/** Parses and validates the resource in a write request before it is stored. */
import { sha256, toHex, utf8 } from '#crypto';
import { isObject, objectsOf, textOf, type JsonObject, type Resource } from '#client/clinical';
import { valuesAtPath } from '../search/element-values.ts';
import { canonicalJson, mapReferences, parseExactJson } from '../format/exact-json.ts';
import { FhirError, fhirError, type OutcomeIssue } from '../fhir-error.ts';
import { isSupportedType, searchParametersFor } from '../search/parameters.ts';
import { validateStructure } from '../format/structure.ts';
import type { ResourceView } from '../account/resource-view.ts';

/** A resource that somebody wants to have written. */
export interface ResourceDraft {
  readonly resource: Resource;
  /** By which others of the same Bundle refer to it. */
  readonly fullUrl?: string | undefined;
  /** Of a new one that was sent by PUT: it keeps this id. */
  readonly chosenId?: string | undefined;
  /** What it is a new version of. */
  readonly replaces?: ResourceView | undefined;
  /** What is there in its place: nothing is written. */
  readonly existing?: ResourceView | undefined;
  /** Where it stands in the request, for what is wrong with it. */
  readonly place: string;
}

/** @throws FhirError */
export function parseJsonBody(body: Uint8Array): unknown {
  try {
    return parseExactJson(new TextDecoder('utf-8', { fatal: true }).decode(body));
  } catch {
    throw fhirError(400, 'structure', 'the body is no JSON');
  }
}

/** @throws FhirError */
export function parseObjectBody(body: Uint8Array): JsonObject {
  const value = parseJsonBody(body);
  if (!isObject(value)) throw fhirError(400, 'structure', 'the body is no resource');
  return value;
}

/** @throws FhirError 400 for another type, 422 for what the type's definition does not allow */
export function requireValidResource(value: unknown, type: string, place = type): Resource {
  const actual = isObject(value) ? textOf(value['resourceType']) : undefined;
  if (actual !== type || !isSupportedType(type))
    throw fhirError(400, 'invalid', `${place} must be of the type ${type}`, `${place}.resourceType`);
  const resource = value as Resource;
  const faults = validateStructure(resource).map((issue) => moved(issue, type, place));
  if (faults.length > 0) throw new FhirError(422, faults);
  return resource;
}

function moved(issue: OutcomeIssue, type: string, place: string): OutcomeIssue {
  const expression = place + (issue.expression ?? type).slice(type.length);
  return { ...issue, expression, diagnostics: issue.diagnostics.replace(issue.expression ?? '', expression) };
}

/** Whom a resource is about, as it says: nobody, as a laboratory, or among others, as an appointment. */
export function subjectReferences(resource: Resource): JsonObject[] {
  const { paths = ['securityContext'] } = searchParametersFor(resource.resourceType).get('patient') ?? {};
  return paths.flatMap((path) => valuesAtPath(resource, path)).filter(isObject);
}

/** `system|value` of all identifiers. */
export const identifierKeys = (resource: JsonObject): string[] =>
  objectsOf(resource['identifier']).flatMap(({ system, value }) =>
    typeof value === 'string' ? [`${textOf(system) ?? ''}|${value}`] : [],
  );

/** Without what a server writes itself. */
export const withoutServerMetadata = (resource: Resource): JsonObject => {
  const { id: _, meta, ...rest } = resource;
  const { versionId: _version, lastUpdated: _time, ...kept } = isObject(meta) ? meta : {};
  return Object.keys(kept).length === 0 ? rest : { ...rest, meta: kept };
};

/**
 * A UUID of version 8 (RFC 9562) out of whose it is and what it says: who sends the same again means the same record.
 * References within a Bundle count by what they lead to, since their UUIDs are drawn anew whenever it is made.
 */
export function contentUuid(
  patient: string,
  draft: ResourceDraft,
  linked: ReadonlyMap<string, ResourceDraft>,
): string {
  const bare = (one: ResourceDraft): string =>
    canonicalJson(mapReferences(withoutServerMetadata(one.resource), (to) => (linked.has(to) ? '' : to)));
  const content = mapReferences(withoutServerMetadata(draft.resource), (to) => {
    const other = linked.get(to);
    return other === undefined ? to : toHex(sha256(utf8(bare(other))));
  });
  const digits = toHex(sha256(utf8(`${patient} ${canonicalJson(content)}`)));
  const [a, b, c, d] = [digits.slice(0, 8), digits.slice(8, 12), digits.slice(13, 16), digits.slice(17, 20)];
  return `${a}-${b}-8${c}-8${d}-${digits.slice(20, 32)}`;
}
