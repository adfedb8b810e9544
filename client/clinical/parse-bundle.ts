import { findJsonMember, jsonElements, jsonValueSpan, tryParseJson, withoutBom } from './json-bytes.ts';
import { isObject, type Resource } from './resource.ts';
import { RecordsError } from './records-error.ts';

export const BUNDLE_BYTES_MAX = 64 * 1024 * 1024;
export const BUNDLE_ENTRIES_MAX = 100_000;
export const RESOURCE_BYTES_MAX = 16 * 1024 * 1024;

export interface BundleEntry {
  /** A copy of the resource's exact bytes in the bundle, including white space and number formats. */
  readonly bytes: Uint8Array;
  /** The same bytes, parsed. */
  readonly resource: Resource;
}

function parseJson(bytes: Uint8Array): unknown {
  const value = tryParseJson(bytes);
  if (value === undefined) throw new RecordsError('not-json');
  return value;
}

/**
 * Parses the bytes of an opened record as a FHIR resource.
 * @throws RecordsError `too-large`, `not-json`, or `not-a-bundle` when it has no `resourceType`.
 */
export function parseResource(bytes: Uint8Array): Resource {
  if (bytes.length > RESOURCE_BYTES_MAX)
    throw new RecordsError('too-large', { bytesMax: RESOURCE_BYTES_MAX });
  const resource = parseJson(bytes);
  if (!isObject(resource) || typeof resource['resourceType'] !== 'string')
    throw new RecordsError('not-a-bundle');
  return resource as Resource;
}

/**
 * The resources of a FHIR R4 Bundle, each with its original bytes (FHIR R4, Bundle.entry.resource). This
 * keeps a sender's signature or checksum verifiable, and preserves elements that our schemas do not know.
 * Entries without a resource (deletes, searches) are left out.
 *
 * @throws RecordsError `too-large`, `not-json`, `not-a-bundle`, `ambiguous`.
 */
export function parseBundle(source: Uint8Array): { entries: BundleEntry[] } {
  if (source.length > BUNDLE_BYTES_MAX) throw new RecordsError('too-large', { bytesMax: BUNDLE_BYTES_MAX });
  const bytes = withoutBom(source);
  const bundle = parseJson(bytes);
  if (!isObject(bundle) || bundle['resourceType'] !== 'Bundle') throw new RecordsError('not-a-bundle');
  const root = jsonValueSpan(bytes, 0);
  const list = findJsonMember(bytes, root, 'entry');
  if (!list) return { entries: [] };
  if (!Array.isArray(bundle['entry'])) throw new RecordsError('not-a-bundle');
  if (bundle['entry'].length > BUNDLE_ENTRIES_MAX) {
    throw new RecordsError('too-large', { entriesMax: BUNDLE_ENTRIES_MAX });
  }
  const entries: BundleEntry[] = [];
  for (const element of jsonElements(bytes, list)) {
    if (bytes[element.start] !== 0x7b) throw new RecordsError('not-a-bundle', { at: element.start });
    const span = findJsonMember(bytes, element, 'resource');
    if (!span) continue;
    const slice = bytes.slice(span.start, span.end);
    entries.push({ bytes: slice, resource: parseResource(slice) });
  }
  return { entries };
}
