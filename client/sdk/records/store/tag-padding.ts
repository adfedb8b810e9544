import { compareBytes, SEARCH_TAG_BYTES, SHORT_TAG_BYTES } from '#crypto';
import { RECORD_TAGS_MAX } from '#consensus/ledger';
import { FILE_PART_KEYWORD, LISTING_KEYWORD } from '../search/tag-match.ts';

/**
 * A record's tags are padded to a multiple of this, so that its number of keywords is only roughly visible
 * (SCHEME 6).
 */
export const TAG_PADDING = 8;

/**
 * Returns an anchor's tags, padded with indistinguishable random ones and sorted, since their order would
 * leak too. Only full-length tags get an entry in the ledger's index. A listed record needs one for each
 * lane: a reader who finds it there can match its words against the anchor. With `isIndexed`, all tags are
 * full-length.
 */
export function padAndSortTags(
  tags: readonly { readonly keyword: string; readonly tag: Uint8Array }[],
  isIndexed: boolean,
  random: (length: number) => Uint8Array,
): Uint8Array[] {
  const isListed = tags.some(({ keyword }) => keyword === LISTING_KEYWORD);
  // The marker tag of a file part stays short, so that it is indistinguishable from padding.
  const isWhole = (keyword: string): boolean =>
    isIndexed || (isListed ? keyword === LISTING_KEYWORD : keyword !== FILE_PART_KEYWORD);
  const shown = tags.map(({ keyword, tag }) => (isWhole(keyword) ? tag : tag.slice(0, SHORT_TAG_BYTES)));
  const count = Math.min(RECORD_TAGS_MAX, Math.ceil(tags.length / TAG_PADDING) * TAG_PADDING);
  const size = isIndexed ? SEARCH_TAG_BYTES : SHORT_TAG_BYTES;
  const filler = random(Math.max(0, count - shown.length) * size);
  for (let at = 0; at < filler.length; at += size) shown.push(filler.slice(at, at + size));
  return shown.toSorted(compareBytes);
}
