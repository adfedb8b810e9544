/** Parses and validates the resource in a write request before it is stored. */
import { isObject, parseReference, textOf, type JsonObject, type Resource } from '#client/clinical';
import type { FhirSearchQuery } from '../search/query-parser.ts';
import { isSubsetted, withoutServerTags } from './meta-tags.ts';
import { canonicalJson, parseExactJson } from '../format/exact-json.ts';
import { FhirError, fhirError, type OutcomeIssue } from '../fhir-error.ts';
import { isSupportedType } from '../search/parameters.ts';
import { validateStructure } from '../format/structure.ts';
import type { ResourceView } from '../account/resource-view.ts';

export const RESOURCE_ID = /^[A-Za-z0-9.-]{1,64}$/;

/** A resource that somebody wants to have written. */
export interface ResourceDraft {
  readonly method: 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly resource: Resource;
  /** The addresses by which other entries of the Bundle refer to it. */
  readonly fullUrls: readonly string[];
  /** The id of an update. A new resource keeps it, and a Patient keeps it as an alias. */
  readonly id?: string | undefined;
  readonly condition?: FhirSearchQuery | undefined;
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
    throw fhirError(400, 'structure', 'the body is not valid JSON');
  }
}

/** @throws FhirError */
export function parseObjectBody(body: Uint8Array): JsonObject {
  const value = parseJsonBody(body);
  if (!isObject(value)) throw fhirError(400, 'structure', 'the body must be a FHIR resource');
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

/** What other entries may call it: by its address in the Bundle, or as it was called on the server that it comes from. */
export function draftNames({ method, fullUrls, resource }: ResourceDraft): string[] {
  const id = method === 'DELETE' ? undefined : textOf(resource['id']);
  return [
    ...fullUrls,
    ...(id === undefined
      ? fullUrls.map((url) => parseReference(url).key)
      : [`${resource.resourceType}/${id}`]),
  ];
}

/** Without what a server writes itself. */
export const withoutServerMetadata = (resource: Resource): JsonObject => {
  const { id: _, meta, ...rest } = withoutServerTags(resource);
  const { versionId: _version, lastUpdated: _time, ...kept } = isObject(meta) ? meta : {};
  return Object.keys(kept).length === 0 ? rest : { ...rest, meta: kept };
};

/** Equal for two resources that say the same. */
export const contentOf = (resource: Resource): string => canonicalJson(withoutServerMetadata(resource));
