import { readEntryOrigin } from '../../identity/entry-origin.ts';
import { at, isObject, textOf, type JsonObject } from '../../resource.ts';
import type { RejectCode } from '../import-item.ts';

/** Whether an entry is a `DELETE` request or its response: http://hl7.org/fhir/R4/http.html#delete. */
function isDeletion(entry: JsonObject): boolean {
  const method = textOf(at(entry, 'request', 'method'));
  const status = textOf(at(entry, 'response', 'status')) ?? '';
  // An update can be answered with 204 too.
  return method === 'DELETE' || /^410\b/.test(status) || (method === undefined && /^204\b/.test(status));
}

/** Whether a batch has an error in place of the records that were asked for. */
const hasFailed = (entry: JsonObject): boolean =>
  entry['resource'] === undefined && /^(?!410)[45]\d\d\b/.test(textOf(at(entry, 'response', 'status')) ?? '');

/** A reference in the query is a condition, and not the target. */
const keyInUrl = (url: unknown): string | undefined =>
  /[A-Z][A-Za-z]+\/[A-Za-z0-9.-]{1,64}(?=$|\/_history)/.exec(textOf(url)?.split('?')[0] ?? '')?.[0];

/** The type and id of the resource that a history entry is a version of, from the resource or its URL. */
export function bundleEntryKey(entry: JsonObject): string | undefined {
  const [type, id] = [textOf(at(entry, 'resource', 'resourceType')), textOf(at(entry, 'resource', 'id'))];
  if (type !== undefined && id !== undefined) return `${type}/${id}`;
  return keyInUrl(entry['fullUrl']) ?? keyInUrl(at(entry, 'request', 'url'));
}

/** A patch, or a deletion by a condition, which only the source's server can resolve. A history has the patched resource. */
function isUnapplied(entry: JsonObject): boolean {
  const [method, type] = [at(entry, 'request', 'method'), textOf(at(entry, 'resource', 'resourceType'))];
  if (method === 'PATCH') return [undefined, 'Binary', 'Parameters'].includes(type);
  return (
    method === 'DELETE' && at(entry, 'request', 'url') !== undefined && bundleEntryKey(entry) === undefined
  );
}

/** The entry's key including its server, since a history may combine several servers. */
function identityOf(entry: JsonObject, defaultServer: string | undefined): string | undefined {
  const key = bundleEntryKey(entry);
  return key && `${readEntryOrigin(entry).origin.server ?? defaultServer} ${key}`;
}

const updatedOf = (entry: JsonObject): number =>
  Date.parse(
    textOf(at(entry, 'resource', 'meta', 'lastUpdated')) ??
      textOf(at(entry, 'response', 'lastModified')) ??
      '',
  );

/** The version, from the resource, its versioned URL or an ETag such as `W/"2"`. */
const versionOf = (entry: JsonObject): number =>
  Number(
    textOf(at(entry, 'resource', 'meta', 'versionId')) ??
      /_history\/(\d+)$/.exec(textOf(at(entry, 'request', 'url')) ?? '')?.[1] ??
      /\d+/.exec(textOf(at(entry, 'response', 'etag')) ?? '')?.[0] ??
      Number.NaN,
  );

/** Whether an entry is newer than another. Undefined if neither version nor time decides. */
function isNewer(entry: JsonObject, before: JsonObject): boolean | undefined {
  for (const age of [versionOf, updatedOf]) {
    const difference = age(entry) - age(before);
    if (difference !== 0 && !Number.isNaN(difference)) return difference > 0;
  }
  return Number.isNaN(updatedOf(entry) - updatedOf(before)) ? undefined : false;
}

/**
 * The newest entry for each resource. A history lists the newest first
 * (http://hl7.org/fhir/R4/http.html#history).
 */
function newestOf(entries: readonly JsonObject[], server: string | undefined): Map<string, JsonObject> {
  const newest = new Map<string, JsonObject>();
  for (const [identity, versions] of Map.groupBy(entries, (entry) => identityOf(entry, server))) {
    const [first, last] = [versions[0], versions.at(-1)];
    if (identity === undefined || first === undefined || last === undefined) continue;
    // An undated deletion wins, unless the versions around it show that the resource was created again.
    const isInOrder = isNewer(first, last) === true;
    let latest = first;
    for (const entry of versions)
      if (isNewer(entry, latest) ?? (isDeletion(entry) && !isInOrder)) latest = entry;
    newest.set(identity, latest);
  }
  return newest;
}

/**
 * For each entry of a Bundle, why it is not a patient record given the Bundle's type, or undefined if it is
 * one. See http://hl7.org/fhir/R4/bundle.html.
 */
export function bundleEntryRejections(bundle: JsonObject): (RejectCode | undefined)[] {
  const list = Array.isArray(bundle['entry']) ? bundle['entry'] : [];
  const entries = list.filter(isObject).filter((entry) => !isUnapplied(entry) && !hasFailed(entry));
  // A transaction can also contain deletions.
  const hasVersions =
    bundle['type'] === 'history' ||
    entries.some((entry) => textOf(at(entry, 'request', 'method')) === 'DELETE');
  const versions = hasVersions ? entries : [];
  // A deletion often has no full URL.
  const [server, other] = new Set(versions.flatMap((entry) => readEntryOrigin(entry).origin.server ?? []));
  const defaultServer = other === undefined ? server : undefined;
  const newest = newestOf(versions, defaultServer);
  return list.map((entry: unknown) => {
    if (!isObject(entry)) return undefined;
    if (textOf(at(entry, 'search', 'mode')) === 'outcome') return 'server-remark';
    if (hasFailed(entry)) return 'request-failed';
    if (isUnapplied(entry)) return 'change-unapplied';
    const last = hasVersions ? newest.get(identityOf(entry, defaultServer) ?? '') : undefined;
    if (last && isDeletion(last)) return 'deleted';
    return last && last !== entry ? 'older-version' : undefined;
  });
}
