/**
 * Encodes the origin of a Bundle entry: its full URL, plus an extension in which our exports store the other
 * origin fields.
 */
import { digest64, digestHex } from './digest-set.ts';
import { compactJson } from '../json-bytes.ts';
import { objectsOf, textOf, type JsonObject } from '../resource.ts';
import { parseOrigin, type Origin } from './origin.ts';
import { parseReference } from './reference.ts';

const EXTENSION_URL = 'urn:phr-mesh:origin';

/** Export metadata for an entry, in addition to its origin. */
export interface ExportNote {
  /** Hex id of the record that the entry is a copy of. */
  readonly record?: string;
  /**
   * Digest of the exported resource, so that a resource edited after the export is not mistaken for a copy.
   */
  readonly digest?: string;
  /**
   * Set if the entry is not a record: `placeholder` represents an account or repeats other entries, and `ledger`
   * describes a grant or an access.
   */
  readonly role?: string;
}

export const exportDigestOf = (resource: Uint8Array): string => digestHex(digest64(compactJson(resource)));

/** The origin's part of `Bundle.entry.extension`. Its other members are in the entry's description. */
export function originExtension(origin: Origin & ExportNote): JsonObject[] {
  const {
    copy: _copy,
    duplicate: _duplicate,
    corrected: _corrected,
    correctionOf: _correctionOf,
    ...values
  } = origin;
  const members = Object.entries(values).flatMap(([url, valueString]) =>
    typeof valueString === 'string' ? [{ url, valueString }] : [],
  );
  return [
    { url: EXTENSION_URL, ...(members.length === 0 ? { valueString: 'unknown' } : { extension: members }) },
  ];
}

/** Reads a Bundle entry's origin. `note` is present if the entry is from one of our exports. */
export function readEntryOrigin(entry: JsonObject): { origin: Origin; note?: ExportNote } {
  const fullUrl = textOf(entry['fullUrl']);
  const extension = objectsOf(entry['extension']).find(({ url }) => url === EXTENSION_URL);
  if (extension === undefined)
    return { origin: parseOrigin({ fullUrl, server: parseReference(fullUrl ?? '').server }) };
  const values: Readonly<Record<string, string>> = Object.fromEntries(
    objectsOf(extension['extension']).map(({ url, valueString }) => [
      textOf(url) ?? '',
      textOf(valueString) ?? '',
    ]),
  );
  const { record, digest, role } = values;
  return {
    origin: parseOrigin({ fullUrl, ...values }),
    note: { ...(record && { record }), ...(digest && { digest }), ...(role && { role }) },
  };
}
