/**
 * The tag for a pulled entry that its source no longer exports. Absence proves nothing, because a source may export only
 * recent or active entries, so the entry keeps its status and readers show the tag beside it.
 */
import { isObject, objectsOf, type JsonObject } from '../resource.ts';

const TAG = { system: 'urn:phr-mesh:pull', code: 'not-at-source', display: 'No longer at the source' };

const isTag = ({ system, code }: JsonObject): boolean => system === TAG.system && code === TAG.code;

export const isNotAtSource = ({ meta }: JsonObject): boolean =>
  isObject(meta) && objectsOf(meta['tag']).some(isTag);

/** A resource's `meta`, with or without the tag. */
export function metaWithSourceMark({ meta }: JsonObject, isMarked: boolean): JsonObject {
  const { tag: tags, ...rest } = isObject(meta) ? meta : {};
  const tag = [...objectsOf(tags).filter((one) => !isTag(one)), ...(isMarked ? [TAG] : [])];
  return tag.length === 0 ? rest : { ...rest, tag };
}
