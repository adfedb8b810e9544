import { base64Url, hex32 } from './fields.ts';
import { certifiedHeadSchema } from './ledger.ts';
import { int, list, object, optional } from '../wire-shape.ts';

/** Lists that one request asks about, and lines of an answer, of all lists together. */
export const DIRECTORY_LISTS_MAX = 64;
export const DIRECTORY_LINES_MAX = 2_048;
const SIGNERS_MAX = 255;

/** The newest lines of some lists, or those before a position; at most `lines` of each. */
export const directoryRequestSchema = object({
  lists: list(object({ list: hex32, before: optional(int({ min: 1 })) }), {
    min: 1,
    max: DIRECTORY_LISTS_MAX,
  }),
  lines: int({ min: 1, max: DIRECTORY_LINES_MAX }),
});

/**
 * `ends` proves how far the lists go whose newest lines were asked for: a map with `root`, which validators signed for the
 * block of the header. Of each list the lines in order, and the hash over all before them.
 */
export const directorySchema = object({
  ends: optional(
    object({
      ...certifiedHeadSchema.fields,
      root: hex32,
      signatures: list(object({ node: hex32, signature: base64Url }), { max: SIGNERS_MAX }),
      proof: base64Url,
    }),
  ),
  lists: list(object({ before: hex32, lines: list(base64Url, { max: DIRECTORY_LINES_MAX }) }), {
    max: DIRECTORY_LISTS_MAX,
  }),
});
