/** Parses and validates the resource in a write request before it is stored. */
import {
  isNestedTooDeeply,
  isObject,
  parseReference,
  textOf,
  type JsonObject,
  type Resource,
} from '#client/clinical';
import type { FhirSearchQuery } from '../search/query-parser.ts';
import { isSubsetted, withoutServerTags } from './meta-tags.ts';
import { canonicalJson, parseExactJson } from '../format/exact-json.ts';
import { FhirError, fhirError, type OutcomeIssue } from '../fhir-error.ts';
import { isSupportedType } from '../search/parameters.ts';
import { DEPTH_MAX, validateStructure } from '../format/structure.ts';
import type { ResourceView } from '../account/resource-view.ts';

export const RESOURCE_ID = /^[A-Za-z0-9.-]{1,64}$/;

/** A resource that a caller wants to write. */
export interface ResourceDraft {
  readonly method: 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly resource: Resource;
  /** The addresses by which other entries of the Bundle refer to it. */
  readonly fullUrls: readonly string[];
  /** The id of an update. A new resource keeps it, and a Patient keeps it as an alias. */
  readonly id?: string | undefined;
  readonly condition?: FhirSearchQuery | undefined;
  /** The resource that this is a new version of. */
  readonly replaces?: ResourceView | undefined;
  /** Whether the caller named the current version of `replaces`, and so has seen it. */
  readonly namesVersion?: boolean;
  /** An existing resource that matches, in which case nothing is written. */
  readonly existing?: ResourceView | undefined;
  /** Its position in the request, for error messages. */
  readonly place: string;
}

export const nestedTooDeeply = (): FhirError =>
  fhirError(400, 'too-costly', `the body is nested too deeply: a resource may have ${DEPTH_MAX} levels`);

/** @throws FhirError */
export function parseJsonBody(body: Uint8Array): unknown {
  try {
    return parseExactJson(new TextDecoder('utf-8', { fatal: true }).decode(body));
  } catch {
    if (isNestedTooDeeply(body)) throw nestedTooDeeply();
    throw fhirError(400, 'structure', 'the body is not valid JSON');
  }
}

/** @throws FhirError */
export function parseObjectBody(body: Uint8Array): JsonObject {
  const value = parseJsonBody(body);
  if (!isObject(value)) throw fhirError(400, 'structure', 'the body must be a FHIR resource');
  return value;
}

/** @throws FhirError 400 for the wrong resource type, 422 if the resource violates its type's definition */
export function requireValidResource(value: unknown, type: string, place = type): Resource {
  const actual = isObject(value) ? textOf(value['resourceType']) : undefined;
  if (actual !== type || !isSupportedType(type))
    throw fhirError(400, 'invalid', `${place} must be of the type ${type}`, `${place}.resourceType`);
  const resource = value as Resource;
  const faults = validateStructure(resource).map((issue) => moved(issue, type, place));
  if (faults.length > 0) throw new FhirError(422, faults);
  if (isSubsetted(resource))
    throw fhirError(
      422,
      'invalid',
      `${place} is tagged SUBSETTED: storing it would drop the elements that were left out`,
      `${place}.meta.tag`,
    );
  return resource;
}

function moved(issue: OutcomeIssue, type: string, place: string): OutcomeIssue {
  const expression = place + (issue.expression ?? type).slice(type.length);
  return { ...issue, expression, diagnostics: issue.diagnostics.replace(issue.expression ?? '', expression) };
}

/**
 * The names by which other entries may refer to it: its URL in the Bundle, or its id on its source server.
 */
export function draftNames({ method, fullUrls, resource }: ResourceDraft): string[] {
  const id = method === 'DELETE' ? undefined : textOf(resource['id']);
  return [
    ...fullUrls,
    ...(id === undefined
      ? fullUrls.map((url) => parseReference(url).key)
      : [`${resource.resourceType}/${id}`]),
  ];
}

/** Removes the members that a server sets itself. */
export const withoutServerMetadata = (resource: Resource): JsonObject => {
  const { id: _, meta, ...rest } = withoutServerTags(resource);
  const { versionId: _version, lastUpdated: _time, ...kept } = isObject(meta) ? meta : {};
  return Object.keys(kept).length === 0 ? rest : { ...rest, meta: kept };
};

/** The canonical form of a resource's content, for comparing resources. */
export const contentOf = (resource: Resource): string => canonicalJson(withoutServerMetadata(resource));
