/** The keywords by which the imported versions of an entry find each other. The ledger does not link them. */
import {
  at,
  formerTypeNames,
  isListEntry,
  isPart,
  objectsOf,
  originOf,
  rowKeywordOf,
  textOf,
  versionKeyOf,
  warningListOf,
  type Resource,
} from '#client/clinical';
import { fileInUrl } from '../files/manifest.ts';
import type { OpenedRecord } from './open-record.ts';
import { digestKeyword } from './placement.ts';

/** Marks an import that has its id keyword. Any other record must be opened to learn its id. */
export const TAGGED_KEYWORD = 'id:tagged';
/** Marks an import whose writer found another version of it, and the correction of an imported event. */
export const VERSION_KEYWORD = 'id:version';

/** The types that can be a directive or an alert. A version that ends one may have little more than its id. */
const WARNING_TYPES = /^(Consent|Flag|DetectedIssue|AdverseEvent|ServiceRequest|CarePlan|Observation)$/;
const CODE_KEYWORD = /^(?:loinc|snomed|rxnorm|cvx):[\w.-]+$/;

/** The keywords of these R4 types, under their names in every version of FHIR. */
export const typeKeywords = (types: readonly string[]): string[] =>
  types.flatMap((type) => [type, ...formerTypeNames(type)]).map((name) => `type:${name}`);

/** The keyword that all versions of an entry have. */
export function idKeywordOf(resource: Resource | undefined): string | undefined {
  if (resource === undefined) return undefined;
  const isFollowed =
    WARNING_TYPES.test(resource.resourceType) ||
    warningListOf(resource) !== undefined ||
    isListEntry(resource) ||
    isFollowedImport(resource);
  return isFollowed ? importedIdKeywordOf(resource) : undefined;
}

/** The id keyword that an imported version of this entry has, even if the entry was written by hand. */
export function importedIdKeywordOf(resource: Resource): string | undefined {
  const id = versionKeyOf(resource);
  return id === undefined ? undefined : digestKeyword('id', id);
}

/**
 * Whether a resource came from a source that may send another version. A table's reading is named after its content, and
 * parts and stored files are filed by rules of their own.
 */
export function isFollowedImport(resource: Resource): boolean {
  const { server, fullUrl, file } = originOf(resource);
  return (
    (server ?? fullUrl ?? file) !== undefined &&
    rowKeywordOf(resource) === undefined &&
    !isPart(resource) &&
    !hasStoredFile(resource)
  );
}

export const hasStoredFile = ({ content }: Resource): boolean =>
  objectsOf(content).some((one) => fileInUrl(textOf(at(one, 'attachment', 'url')) ?? '') !== undefined);

/** Whether an import had another version when it was written. */
export const hadOtherVersion = ({ keywords }: OpenedRecord): boolean =>
  keywords.some(({ keyword }) => keyword === VERSION_KEYWORD);

/** The keyword of a record's first standard code. */
export const codeKeywordIn = (keywords: readonly string[]): string | undefined =>
  keywords.find((keyword) => CODE_KEYWORD.test(keyword));
