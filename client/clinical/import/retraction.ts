/** Handles entries of a file that delete an earlier record or mark it as entered in error. */
import { withOrigin } from '../identity/origin.ts';
import { readEntryOrigin } from '../identity/entry-origin.ts';
import type { RetractedResource } from '../identity/retracted.ts';
import { isEnteredInError } from '../identity/versions.ts';
import { at, textOf, type JsonObject } from '../resource.ts';
import { bundleEntryKey } from './fhir/bundle-entries.ts';
import type { ImportItem } from './import-item.ts';

/** The resource that an entry deletes. A deletion gives only its type and id. */
export function deletedResource(entry: JsonObject): RetractedResource | undefined {
  const [resourceType, id] = bundleEntryKey(entry)?.split('/') ?? [];
  if (resourceType === undefined || id === undefined) return undefined;
  const lastUpdated = textOf(at(entry, 'response', 'lastModified'));
  const { origin } = readEntryOrigin(entry);
  const deleted = { resourceType, id, meta: lastUpdated === undefined ? {} : { lastUpdated } };
  return withOrigin(deleted, origin.server === undefined ? undefined : origin);
}

/** The resource that an import item retracts, if any. */
export function retractionIn(item: ImportItem): RetractedResource | undefined {
  if (item.kind === 'reject') return item.withdraws;
  const isNamed = item.kind === 'record' && textOf(item.resource['id']) !== undefined;
  return isNamed && isEnteredInError(item.resource) ? withOrigin(item.resource, item.origin) : undefined;
}
