/**
 * The tag of an earlier state of an entry that was stored again without anybody's saying that it applies: after a damaged
 * version was given up, or because an undated file repeats it. Readers ask to check it, until somebody changes the entry.
 */
import { isObject, objectsOf, type JsonObject } from '../resource.ts';

const SYSTEM = 'urn:phr-mesh:reinstated';

const tagsOf = ({ meta }: JsonObject): JsonObject[] => (isObject(meta) ? objectsOf(meta['tag']) : []);

export const isReinstated = (resource: JsonObject): boolean =>
  tagsOf(resource).some(({ system }) => system === SYSTEM);

/** @param code tells one reinstatement of these contents from another */
export function withReinstatedTag<T extends JsonObject>(resource: T, code = 'earlier-version'): T {
  const tag = [...tagsOf(withoutReinstatedTag(resource)), { system: SYSTEM, code }];
  return { ...resource, meta: { ...objectsOf(resource['meta'])[0], tag } };
}

export function withoutReinstatedTag<T extends JsonObject>(resource: T): T {
  if (!isReinstated(resource)) return resource;
  const tag = tagsOf(resource).filter(({ system }) => system !== SYSTEM);
  const { tag: _, ...meta } = objectsOf(resource['meta'])[0] ?? {};
  const kept = tag.length > 0 ? { ...meta, tag } : meta;
  return { ...resource, meta: Object.keys(kept).length > 0 ? kept : undefined };
}
