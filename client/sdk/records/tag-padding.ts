import { compareBytes, SEARCH_TAG_BYTES, SHORT_TAG_BYTES } from '#crypto';
import { RECORD_TAGS_MAX } from '#consensus/ledger';
import { FILE_PART_KEYWORD, LISTING_KEYWORD } from '../search/tag-match.ts';

/** Tags of a record come in multiples of this: how many keywords it has is only roughly visible (SCHEME 6). */
export const TAG_PADDING = 8;

/**
 * The tags that an anchor shows, filled up with random ones, which nobody can tell from real ones, and ordered: their order
 * would tell too. Whole tags get an entry in the ledger's index. A record that is listed needs one in each lane: whoever has
 * found it there finds its words in the anchor. `isIndexed`: all are whole.
 */
export function padAndSortTags(
  tags: readonly { readonly keyword: string; readonly tag: Uint8Array }[],
  isIndexed: boolean,
  random: (length: number) => Uint8Array,
): Uint8Array[] {
  const isListed = tags.some(({ keyword }) => keyword === LISTING_KEYWORD);
  // A part's marker stays short, so that it looks like the padding that it replaces.
  const isWhole = (keyword: string): boolean =>
    isIndexed || (isListed ? keyword === LISTING_KEYWORD : keyword !== FILE_PART_KEYWORD);
  const shown = tags.map(({ keyword, tag }) => (isWhole(keyword) ? tag : tag.slice(0, SHORT_TAG_BYTES)));
  const count = Math.min(RECORD_TAGS_MAX, Math.ceil(tags.length / TAG_PADDING) * TAG_PADDING);
  const size = isIndexed ? SEARCH_TAG_BYTES : SHORT_TAG_BYTES;
  const filler = random(Math.max(0, count - shown.length) * size);
  for (let at = 0; at < filler.length; at += size) shown.push(filler.slice(at, at + size));
  return shown.toSorted(compareBytes);
}
